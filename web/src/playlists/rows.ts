// SPDX-License-Identifier: AGPL-3.0-or-later
// A playlist as this device shows and downloads it.
import type { Playlist, PlaylistEntry } from '../api/personal';
import { asDownloaded } from '../library/copies';
import { kept } from '../library/kept.svelte';
import { annotations } from '../personal/annotations.svelte';
import type { StoredPlaylist } from '../storage/database';
import { allNodesOnline, inLibrary, isPastGrace, lastCopies } from './absence';
import { downloadedPlaylists, favoritesId } from './downloaded.svelte';

/** With the entries of removed songs in their places. Applying it again changes nothing. */
export function withAllRows(playlist: Playlist): Playlist {
  const all = [...playlist.entries];
  for (const { index, ...entry } of [...(playlist.removed_entries ?? [])].reverse()) all.splice(index, 0, entry);
  const stored = new Map(downloadedPlaylists.get(playlist.id)?.entries.map(({ id, song }) => [id, song]));
  const entries = all.map((entry) => ({ ...entry, song: asDownloaded(entry.song, stored.get(entry.id)) }));
  return { ...playlist, entries, removed_entries: [] };
}

/** Whether the listener is known to have removed the entry, so that its absence is not a stale node's. */
function wasEditedOut({ song }: PlaylistEntry, stored: Playlist, listed: Playlist): boolean {
  if (listed.id === favoritesId) return annotations.unstarred.has(`songs/${song.id}`);
  return !listed.smart && Date.parse(listed.changed) > Date.parse(stored.changed);
}

/**
 * What to store of a downloaded playlist. The download of a song that no node can serve may be the last copy, so it
 * stays, whoever has removed its row. So does a song that the node may have missed.
 */
export async function forDownload(listed: Playlist): Promise<StoredPlaylist> {
  const playlist = withAllRows(listed);
  const ids = new Set(playlist.entries.map(({ song }) => song.id));
  const stored = downloadedPlaylists.get(playlist.id);
  if (!stored) return playlist;
  const omitted = stored.entries.filter(({ song }) => !ids.has(song.id));
  let doubtful = omitted.filter((entry) => !wasEditedOut(entry, stored, playlist) && !isPastGrace(entry));
  if (doubtful.length > 0 && (await allNodesOnline())) doubtful = [];
  const held = new Set(doubtful);
  const dropped = omitted.filter((entry) => !held.has(entry) && kept.has(entry.song.id));
  const last = await lastCopies(dropped.map(({ song }) => song)).catch(() => null);
  if (!last) doubtful = [...doubtful, ...dropped];
  const absent = new Set(last);
  const present = await inLibrary(doubtful.map(({ song }) => song)).catch(() => null);
  const entries = [
    ...playlist.entries,
    ...doubtful.map((entry) => ({
      ...entry,
      missingSince: entry.missingSince ?? Date.now(),
      absent: present ? !present.has(entry.song.id) : entry.absent,
    })),
    ...dropped
      .filter(({ song }) => absent.has(song))
      .map((entry) => ({ ...entry, missingSince: undefined, absent: true })),
  ];
  // Keeping the stored `changed` makes the next update ask again.
  return { ...playlist, changed: doubtful.length > 0 ? stored.changed : playlist.changed, entries };
}
