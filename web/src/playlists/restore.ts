// SPDX-License-Identifier: AGPL-3.0-or-later
import { changePlaylist, restorePlaylist } from '../api/personal';
import { syncDownloads } from '../library/download_sync.svelte';
import { kept } from '../library/kept.svelte';
import { current, go, refreshPage } from '../router.svelte';
import { attempt } from '../ui/attempt';
import { refreshPlaylists } from './listed.svelte';

export const undoRemoval = (id: string, removal: string): Promise<boolean> =>
  attempt(async () => {
    await changePlaylist(id, { restore: removal });
    if (current().path === `/playlist/${id}`) refreshPage();
    else void syncDownloads();
  });

export const undoDeletion = (id: string, download = false): Promise<boolean> =>
  attempt(async () => {
    const playlist = await restorePlaylist(id);
    refreshPlaylists();
    go(`/playlist/${playlist.id}`);
    if (download) await kept.keepPlaylist(playlist);
  });
