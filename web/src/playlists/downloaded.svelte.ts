// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Playlist } from '../api/personal';
import type { Song } from '../api/types';
import { session } from '../session.svelte';
import { setSetting, setting, type KeptPlaylist } from '../storage/database';

/** The playlists that were downloaded, so that they open offline. Their audio is in `library/kept`. */
class DownloadedPlaylists {
  #all = $state.raw<KeptPlaylist[]>([]);

  async reload(): Promise<void> {
    const before = this.#all;
    const stored = await setting('playlists');
    if (this.#all === before) this.#all = stored ?? [];
  }

  /** Those of the signed-in user. */
  get mine(): Playlist[] {
    return this.#all.filter(({ user }) => user === session.originalName).map(({ playlist }) => playlist);
  }

  has(id: string): boolean {
    return this.mine.some((playlist) => playlist.id === id);
  }

  /** Of all users, since they share the downloads. */
  get songs(): Song[] {
    return this.#all.flatMap(({ playlist }) => playlist.entries.map(({ song }) => song));
  }

  put(playlist: Playlist): Promise<void> {
    return this.#store([...this.#without(playlist.id), { user: session.originalName!, playlist }]);
  }

  remove(id: string): Promise<void> {
    return this.#store(this.#without(id));
  }

  clear(): Promise<void> {
    return this.#store([]);
  }

  #without(id: string): KeptPlaylist[] {
    return this.#all.filter(({ user, playlist }) => playlist.id !== id || user !== session.originalName);
  }

  #store(all: KeptPlaylist[]): Promise<void> {
    this.#all = all;
    return setSetting('playlists', all);
  }
}

export const downloadedPlaylists = new DownloadedPlaylists();
