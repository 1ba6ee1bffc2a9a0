// SPDX-License-Identifier: AGPL-3.0-or-later
import { offline, replication, type Query } from '../api/client';
import { t } from '../i18n/index.svelte';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import { toast } from '../ui/toasts.svelte';
import { kept } from './kept.svelte';
import { offlineAnswer } from './offline';

/**
 * Whether the last request reached a node, and whether the last change reached enough of them. While no node is
 * reachable, the library is served from the downloads.
 */
export const connection = $state({ reachable: true, replicated: true });

function answer(path: string, query: Query): unknown {
  const [, kind, id] = path.split('/');
  if (kind !== 'playlists')
    return offlineAnswer(
      kept.songs.map(({ song }) => song),
      path,
      query,
    );
  const items = downloadedPlaylists.mine.map((playlist) => ({
    ...playlist,
    owned: false,
    editable: false,
    entries: playlist.entries.filter(({ song }) => kept.has(song.id)),
  }));
  if (id) return items.find((playlist) => playlist.id === id);
  return items.length > 0 ? { items } : undefined;
}

export async function startOffline(): Promise<void> {
  offline.reachable = (reachable) => (connection.reachable = reachable);
  offline.answer = answer;
  replication.report = (replicated) => {
    // The notice at the top of the page may have scrolled out of view.
    if (connection.replicated && !replicated) toast(t('state.unreplicated'));
    connection.replicated = replicated;
  };
  connection.reachable = navigator.onLine;
  addEventListener('online', () => (connection.reachable = true));
  addEventListener('offline', () => (connection.reachable = false));
  await Promise.all([kept.start(), downloadedPlaylists.start()]);
}
