// SPDX-License-Identifier: AGPL-3.0-or-later
// The favorite songs as a playlist: on their page, and as a download that follows the stars.
import { get, getFromNode, grouped, withQuery, type Query } from '../api/client';
import type { Kind, Playlist } from '../api/personal';
import type { Page, Song } from '../api/types';
import { kept } from '../library/kept.svelte';
import { allPages, pageSizeMax } from '../player/lists';
import { downloadedPlaylists, favoritesId } from '../playlists/downloaded.svelte';
import { annotations } from './annotations.svelte';

/** Changes when a node has confirmed that a star was given or taken. */
export function starsVersion(kind: Kind): string {
  let [count, latestMs] = [0, 0];
  for (const [key, { starred }] of annotations.confirmed)
    if (starred && key.startsWith(kind)) [count, latestMs] = [count + 1, Math.max(latestMs, Date.parse(starred))];
  return `${count} ${latestMs}`;
}

/** `changed` holds the `starsVersion` that the songs are known to match. */
export const favoritesPlaylist = (songs: Song[], changed = ''): Playlist =>
  ({ id: favoritesId, changed, entries: songs.map((song) => ({ id: song.id, song })) }) as Playlist;

/** The removed songs come last. They are still favorites, and may be downloaded. */
export async function favoritesPage(offset: string | null, read = get): Promise<Page<Song>> {
  const query = { order: 'starred', offset, limit: pageSizeMax, grouped };
  const {
    items,
    removed = [],
    more,
  } = await read<{ items: Song[]; removed?: Song[]; more: boolean }>('/me/songs', query);
  return { items: [...items, ...removed], next: more ? String(Number(offset) + pageSizeMax) : null, partial: false };
}

/** While songs are held for an offline node, the stored version stays behind. */
const askAgainMs = 5 * 60_000;
let asked = { version: '', at: 0 };

/** Brings downloaded favorites up to date. It asks only a node, since the downloads would confirm themselves. */
export async function followFavorites(): Promise<void> {
  await annotations.restored;
  const [stored, version] = [downloadedPlaylists.get(favoritesId), starsVersion('songs')];
  if (!stored || stored.changed === version) return;
  const holdsSongs = stored.entries.some(({ missingSince }) => missingSince);
  if (holdsSongs && asked.version === version && Date.now() - asked.at < askAgainMs) return;
  asked = { version, at: Date.now() };
  const read = <T>(path: string, query: Query = {}): Promise<T> => getFromNode<T>(withQuery(path, query));
  const songs = await allPages((offset) => favoritesPage(offset, read)).catch(() => null);
  if (songs && version === starsVersion('songs')) await kept.followPlaylist(favoritesPlaylist(songs, version));
}
