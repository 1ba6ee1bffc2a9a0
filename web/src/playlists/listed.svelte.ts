// SPDX-License-Identifier: AGPL-3.0-or-later
import { playlists, type PlaylistInfo } from '../api/personal';
import { session } from '../session.svelte';

let last = $state.raw<{ user?: string; items: PlaylistInfo[] }>({ items: [] });
let reads = 0;

/** The signed-in user's playlists as they were last read, for the sidebar. */
export const listedPlaylists = (): PlaylistInfo[] => (last.user === session.originalName ? last.items : []);

export async function readPlaylists(): Promise<PlaylistInfo[]> {
  const [user, read] = [session.originalName, ++reads];
  const items = await playlists();
  if (read === reads) last = { user, items };
  return items;
}

/** Call after creating, renaming or deleting a playlist. On a failure the sidebar keeps what it has. */
export function refreshPlaylists(): void {
  readPlaylists().catch(() => {});
}
