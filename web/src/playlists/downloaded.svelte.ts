// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Song } from '../api/types';
import { session } from '../session.svelte';
import { setSetting, setting, type KeptPlaylist, type StoredPlaylist } from '../storage/database';

/** The favorite songs are stored like a playlist, under this id. */
export const favoritesId = 'favorites';

/** The playlists that were downloaded, so that they open offline. Their audio is in `library/kept`. */
class DownloadedPlaylists {
  #all = $state.raw<KeptPlaylist[]>([]);

  async reload(): Promise<void> {
    const before = this.#all;
    const stored = await setting('playlists');
    if (this.#all === before) this.#all = stored ?? [];
  }

  /** Those of the signed-in user, without the favorites. */
  get mine(): StoredPlaylist[] {
    return this.#all
      .filter(({ user, playlist }) => user === session.originalName && playlist.id !== favoritesId)
      .map(({ playlist }) => playlist);
  }

  get(id: string): StoredPlaylist | undefined {
    return this.#all.find(({ user, playlist }) => user === session.originalName && playlist.id === id)?.playlist;
  }

  has(id: string): boolean {
    return !!this.get(id);
  }

  /** Of all users, since they share the downloads. */
  get songs(): Song[] {
    return this.#all.flatMap(({ playlist }) => playlist.entries.map(({ song }) => song));
  }

  put(playlist: StoredPlaylist): Promise<void> {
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
