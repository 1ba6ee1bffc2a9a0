// SPDX-License-Identifier: AGPL-3.0-or-later
// Removes downloads at the listener's request. A possible last copy goes only after a second request.
import { SvelteSet } from 'svelte/reactivity';

import type { Playlist } from '../api/personal';
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import { confirmAction } from '../ui/dialogs.svelte';
import { toast } from '../ui/toasts.svelte';
import { kept } from './kept.svelte';

/** Ids of the songs and playlists whose removal is waiting for the nodes. */
export const checking = new SvelteSet<string>();

type Remove = (ids: string[]) => Promise<void>;

const idsOf = (songs: Song[]) => songs.map(({ id }) => id);

/** Resolves to null if the nodes could not be asked. Other tabs may change the downloads before and meanwhile. */
async function findLastCopies(songs: () => Song[], subjects: string[]): Promise<Song[] | null> {
  for (const id of subjects) checking.add(id);
  try {
    await kept.reload();
    const last = await (await import('../playlists/absence')).lastCopies(songs());
    await kept.reload();
    return last;
  } catch {
    return null;
  } finally {
    for (const id of subjects) checking.delete(id);
  }
}

function confirmUnchecked(remove: () => Promise<void>): void {
  confirmAction(t('kept.drop'), t('kept.unchecked'), t('kept.drop_anyway'), remove);
}

function reportSpared(songs: Song[], remove: Remove): void {
  const ids = [...new Set(idsOf(songs))].filter((id) => kept.has(id));
  if (ids.length === 0) return;
  toast(t('kept.last_copies', { n: ids.length }), { label: t('kept.drop_anyway'), run: () => void remove(ids) });
}

async function removeExcept(songs: Song[], last: Song[], remove: Remove): Promise<void> {
  await remove(idsOf(songs.filter((song) => !last.includes(song))));
  reportSpared(last, remove);
}

export async function removeSongs(songs: Song[], remove: Remove): Promise<void> {
  const last = await findLastCopies(() => songs, idsOf(songs));
  if (last) await removeExcept(songs, last, remove);
  else confirmUnchecked(() => remove(idsOf(songs)));
}

/**
 * Call before the songs are removed from the library, since all of them look like last copies afterwards. Resolves to
 * a function that deletes the downloads of those that a node could restore.
 */
export async function prepareRemoval(songs: Song[]): Promise<() => Promise<void>> {
  const last = (await findLastCopies(() => songs, [])) ?? songs;
  return () => removeExcept(songs, last, (ids) => kept.drop(ids));
}

/** Includes the songs that other playlists have too, because those may be removed during the check. */
const downloadsOf = (playlistId: string) =>
  (downloadedPlaylists.get(playlistId)?.entries ?? [])
    .map(({ song }) => song)
    .filter(({ id }) => kept.isPlaylistOnly(id));

async function releasePlaylist(id: string, spared: Song[]): Promise<void> {
  await kept.releasePlaylist(id, spared);
  reportSpared(spared, (ids) => kept.release(ids));
}

export async function removePlaylist(playlist: Playlist): Promise<void> {
  const last = await findLastCopies(() => downloadsOf(playlist.id), [playlist.id]);
  if (last) return releasePlaylist(playlist.id, last);
  confirmUnchecked(async () => {
    await kept.reload();
    await releasePlaylist(playlist.id, kept.knownLastCopies(playlist));
  });
}

/** If the check fails, the download stays until `syncDownloads` finds that the playlist is gone. */
export async function removeDeletedPlaylist(id: string): Promise<void> {
  const last = await findLastCopies(() => downloadsOf(id), [id]);
  if (last) await releasePlaylist(id, last);
}
