// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { lookUpSongs, type SessionEntry } from './api';

/** The songs about to play are looked up first, since a whole queue can be a megabyte. */
const firstBatch = 20;
const laterBatch = 200;
const retryMs = 3_000;
/** A song that was just uploaded may not have reached this node yet. */
const missingRetryMs = 30_000;

/** The songs behind a session's entries, which carry only ids. */
export class SessionSongs {
  /** Null for a song that the node does not have. */
  #songs = $state.raw<Record<string, Song | null | undefined>>({});
  #nextAt = 0;
  #askedAt = 0;

  /** No lookup is under way or waiting for a retry. */
  get complete(): boolean {
    return this.#nextAt === 0;
  }

  has(id: string): boolean {
    return !!this.#songs[id];
  }

  isMissing(id: string): boolean {
    return this.#songs[id] === null;
  }

  /** A placeholder until the song is known. */
  of({ song_id: id, duration_ms }: SessionEntry): Song {
    const song = this.#songs[id];
    if (song) return song;
    const title = song === null ? t('together.unavailable') : '…';
    return { id, duration_ms, title, artist: '', artist_id: '', album: '', format: '', genres: [] } as unknown as Song;
  }

  learn(songs: Song[], asked: string[] = []): void {
    const found = [...asked.map((id) => [id, null]), ...songs.map((song) => [song.id, song])];
    this.#songs = { ...this.#songs, ...Object.fromEntries(found) };
  }

  /** Looks up one batch, starting at the current entry. Resolves to whether it did. */
  async load(entries: SessionEntry[], index: number): Promise<boolean> {
    if (performance.now() < this.#nextAt) return false;
    this.#nextAt = 0;
    const ids = [...entries.slice(index), ...entries.slice(0, index)].map(({ song_id }) => song_id);
    const retries = performance.now() - this.#askedAt > missingRetryMs;
    const unknown = ids.filter((id, at) => (retries && at < 2 ? !this.has(id) : !(id in this.#songs)));
    if (unknown.length === 0) return false;
    const asked = unknown.slice(0, unknown[0] === ids[0] ? firstBatch : laterBatch);
    this.#nextAt = Infinity;
    const songs = await lookUpSongs(asked).catch(() => null);
    this.#askedAt = performance.now();
    this.#nextAt = songs ? 0 : this.#askedAt + retryMs;
    if (songs) this.learn(songs, asked);
    return songs !== null;
  }
}
