// SPDX-License-Identifier: AGPL-3.0-or-later
import { offline, replication, type Query } from '../api/client';
import type { Ranking } from '../api/personal';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { annotations } from '../personal/annotations.svelte';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import { toast } from '../ui/toasts.svelte';
import { kept } from './kept.svelte';
import { offlineAnswer, offlineRanking } from './offline';

/**
 * Whether the last request reached a node, and whether the last change reached enough of them. While no node is
 * reachable, the library is served from the downloads. `online` is whether the device has a network at all.
 * `stale` is whether pages may still show such an answer.
 */
export const connection = $state({ reachable: true, replicated: true, online: true, stale: false });

/** What to do about a request that reached no node. */
export function unreachableAdvice(): string {
  const advice = t(connection.online ? 'state.unreachable.node' : 'state.unreachable.device');
  return kept.songs.length > 0 && !middleware.missing ? `${advice} ${t('state.unreachable.downloads')}` : advice;
}

async function answer(path: string, query: Query): Promise<unknown> {
  const [, kind, id] = path.split('/');
  const songs = kept.songs.map(({ song }) => song);
  if (kind === 'me' && (id === 'songs' || id === 'albums' || id === 'artists') && songs.length > 0 && !query.offset) {
    await annotations.restored;
    return offlineRanking(songs, id, query.order as Ranking, (one) => annotations.of(id, one));
  }
  if (kind !== 'playlists') return offlineAnswer(songs, path, query);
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
  offline.answer = async (path, query) => {
    const local = await answer(path, query);
    if (local !== undefined) connection.stale = true;
    return local;
  };
  replication.report = (replicated) => {
    // The notice at the top of the page may have scrolled out of view.
    if (connection.replicated && !replicated) toast(t('state.unreplicated'));
    connection.replicated = replicated;
  };
  const followDevice = () => (connection.reachable = connection.online = navigator.onLine);
  followDevice();
  addEventListener('online', followDevice);
  addEventListener('offline', followDevice);
  await Promise.all([kept.start(), downloadedPlaylists.start()]);
}
