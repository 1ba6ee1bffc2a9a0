// SPDX-License-Identifier: AGPL-3.0-or-later
// Resumes downloads, and keeps downloaded playlists up to date, whenever a node is reachable.
import { untrack } from 'svelte';

import { getFromNode, type ApiError } from '../api/client';
import type { Playlist, PlaylistInfo } from '../api/personal';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import type { StoredPlaylist } from '../storage/database';
import { connection } from './connection.svelte';
import { kept } from './kept.svelte';

const followEveryMs = 5 * 60_000;

async function noteMissing(id: string): Promise<void> {
  const { isDeleted, lastCopies } = await import('../playlists/absence');
  const before = downloadedPlaylists.get(id);
  const deleted = before && (await isDeleted(before));
  const spared = deleted ? await lastCopies(before.entries.map(({ song }) => song)) : [];
  await kept.reload();
  if (deleted) return kept.releasePlaylist(id, spared);
  const stored = downloadedPlaylists.get(id);
  if (stored && !stored.missingSince) await downloadedPlaylists.put({ ...stored, missingSince: Date.now() });
}

async function follow(stored: StoredPlaylist): Promise<void> {
  const path = `/playlists/${stored.id}`;
  try {
    const { changed, song_count, duration_ms } = await getFromNode<PlaylistInfo>(`${path}?entries=0`);
    // A random smart playlist differs at every read, so it is renewed only when its length changes or it is opened.
    const redrawn = JSON.stringify(stored.rules?.sort ?? '').includes('random');
    const holdsSongs = stored.entries.some(({ missingSince }) => missingSince);
    if (
      !stored.missingSince &&
      changed === stored.changed &&
      song_count === stored.song_count &&
      (redrawn || (duration_ms === stored.duration_ms && !holdsSongs))
    )
      return;
    await kept.followPlaylist(await getFromNode<Playlist>(path));
  } catch (error) {
    if ((error as ApiError).problem?.message_id === 'playlist_not_found') await noteMissing(stored.id).catch(() => {});
  }
}

export async function syncDownloads(): Promise<void> {
  await kept.reload();
  void kept.resume();
  for (const playlist of downloadedPlaylists.mine) await follow(playlist);
}

/** Call from the component that lives as long as the user is signed in. */
export function startDownloadSync(): void {
  $effect(() => {
    if (connection.offlineMode) kept.interrupt();
    if (!connection.reachable) return;
    untrack(() => void syncDownloads());
    const timer = setInterval(syncDownloads, followEveryMs);
    return () => clearInterval(timer);
  });
}
