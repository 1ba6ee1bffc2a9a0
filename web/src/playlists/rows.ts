// SPDX-License-Identifier: AGPL-3.0-or-later
// A playlist as this device shows and downloads it.
import { request } from '../api/client';
import type { Playlist } from '../api/personal';
import { hasQuorum } from '../api/quorum';
import type { Song } from '../api/types';
import { asDownloaded } from '../library/copies';
import { kept } from '../library/kept.svelte';
import { downloadedPlaylists, favoritesId } from './downloaded.svelte';

/** The rest waits for the next update. */
const lookupMax = 1_000;

/** With the entries of removed songs in their places. Applying it again changes nothing. */
export function withAllRows(playlist: Playlist): Playlist {
  const all = [...playlist.entries];
  for (const { index, ...entry } of [...(playlist.removed_entries ?? [])].reverse()) all.splice(index, 0, entry);
  const stored = new Map(downloadedPlaylists.get(playlist.id)?.entries.map(({ id, song }) => [id, song]));
  const entries = all.map((entry) => ({ ...entry, song: asDownloaded(entry.song, stored.get(entry.id)) }));
  return { ...playlist, entries, removed_entries: [] };
}

/**
 * What to store of a downloaded playlist. Smart playlists and favorites stop listing a song that is removed from the
 * library, but its download may be the last copy, so that stays. So does every song that a cut-off node omits.
 */
export async function forDownload(listed: Playlist): Promise<Playlist> {
  const playlist = withAllRows(listed);
  const ids = new Set(playlist.entries.map(({ song }) => song.id));
  const stored = downloadedPlaylists.get(playlist.id);
  const omitted = stored?.entries.filter(({ song }) => !ids.has(song.id)) ?? [];
  // Keeping the stored `changed` makes the next update ask again.
  if (stored && omitted.length > 0 && !(await hasQuorum()))
    return { ...playlist, changed: stored.changed, entries: [...playlist.entries, ...omitted] };
  const dropped = omitted.filter(({ song }) => kept.has(song.id));
  if (dropped.length === 0 || !(playlist.smart || playlist.id === favoritesId)) return playlist;
  const songs = dropped.slice(0, lookupMax).map(({ song }) => song.id);
  const { items } = await request<{ items: Song[] }>('POST', '/songs/lookup', { songs }).catch(() => ({ items: [] }));
  const present = new Set(items.map(({ id }) => id));
  return { ...playlist, entries: [...playlist.entries, ...dropped.filter(({ song }) => !present.has(song.id))] };
}
