// SPDX-License-Identifier: AGPL-3.0-or-later
import { albumLoudness } from '../api/client';
import type { Song } from '../api/types';
import { factsOf } from './facts';
import { levelGain, type Level } from './level';

const timeoutMs = 1_500;

/** How long to wait for a node's answer. Null stands for none. */
type Wait = <T>(answer: Promise<T | null>) => Promise<T | null>;
const eventually: Wait = (answer) => answer.catch(() => null);
const inTime: Wait = (answer) =>
  Promise.race([eventually(answer), new Promise<null>((done) => setTimeout(() => done(null), timeoutMs))]);

/** A mono file plays on both speakers, which doubles its measured power. */
async function trackLevel(song: Song, wait: Wait): Promise<Level | null> {
  const level = (await wait(factsOf(song.id)))?.loudness ?? null;
  return level && song.channels === 1 ? { ...level, integrated_lufs: level.integrated_lufs + 3 } : level;
}

/** Measured by the server; while it is still analysing, from ReplayGain tags or the song that starts. */
async function albumLevel(song: Song, answer: ReturnType<typeof albumLoudness>, wait: Wait): Promise<Level | null> {
  const measured = await wait(answer);
  if (typeof measured?.integrated_lufs === 'number')
    return { integrated_lufs: measured.integrated_lufs, true_peak: measured.album_peak ?? 1 };
  if (typeof song.album_gain_db === 'number')
    return { integrated_lufs: -18 - song.album_gain_db, true_peak: song.album_peak ?? 1 };
  const track = await trackLevel(song, wait);
  // The other songs may reach full scale.
  return track && { ...track, true_peak: Math.max(1, track.true_peak) };
}

interface Gains {
  /** Resolves within seconds, to an estimate if the node is slow. */
  first: Promise<number>;
  final: Promise<number>;
}

const gainsOf = (level: (wait: Wait) => Promise<Level | null>): Gains => ({
  first: level(inTime).then(levelGain),
  final: level(eventually).then(levelGain),
});

/** Chooses the gain of each song. An album that plays in a row keeps its final gain to its end. */
export class Leveller {
  #album: (Gains & { id: string | null }) | null = null;

  gainsFor(song: Song, inAlbum: boolean): Gains {
    if (!inAlbum) return gainsOf((wait) => trackLevel(song, wait));
    if (this.#album?.id !== song.album_id) {
      const answer = albumLoudness(song.album_id!);
      this.#album = { id: song.album_id, ...gainsOf((wait) => albumLevel(song, answer, wait)) };
    }
    const { first, final } = this.#album;
    return { first: Promise.race([final, first]), final };
  }
}
