// SPDX-License-Identifier: AGPL-3.0-or-later
import { albumLoudness } from '../api/client';
import type { Song } from '../api/types';
import { factsOf } from './facts';
import { levelGain, type Level } from './level';

const timeoutMs = 1_500;

const inTime = <T>(answer: Promise<T | null>) =>
  Promise.race([answer.catch(() => null), new Promise<null>((done) => setTimeout(() => done(null), timeoutMs))]);

const trackLevel = async (song: Song): Promise<Level | null> => (await inTime(factsOf(song.id)))?.loudness ?? null;

/** Measured by the server; while it is still analysing, from ReplayGain tags or the song that starts. */
async function albumLevel(song: Song): Promise<Level | null> {
  const measured = await inTime(albumLoudness(song.album_id!));
  if (typeof measured?.integrated_lufs === 'number')
    return { integrated_lufs: measured.integrated_lufs, true_peak: measured.album_peak ?? 1 };
  if (typeof song.album_gain_db === 'number')
    return { integrated_lufs: -18 - song.album_gain_db, true_peak: song.album_peak ?? 1 };
  const track = await trackLevel(song);
  // The other songs may reach full scale.
  return track && { ...track, true_peak: Math.max(1, track.true_peak) };
}

/** Chooses the gain of each song. An album that plays in a row keeps one gain from start to end. */
export class Leveller {
  #album: { id: string | null; gain: Promise<number> } | null = null;

  async gainFor(song: Song, inAlbum: boolean): Promise<number> {
    if (!inAlbum) return levelGain(await trackLevel(song));
    if (this.#album?.id !== song.album_id) this.#album = { id: song.album_id, gain: albumLevel(song).then(levelGain) };
    return this.#album.gain;
  }
}
