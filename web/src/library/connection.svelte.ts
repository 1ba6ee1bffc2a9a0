// SPDX-License-Identifier: AGPL-3.0-or-later
import { untrack } from 'svelte';

import { ApiError, offline, replication, request, type Query } from '../api/client';
import type { Ranking } from '../api/personal';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { annotations } from '../personal/annotations.svelte';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import { session } from '../session.svelte';
import { setSetting, setting } from '../storage/database';
import { keptDetails } from '../storage/kept';
import { toast } from '../ui/toasts.svelte';
import { kept } from './kept.svelte';

/**
 * Whether the last request reached a node, and whether the last change reached enough of them. While no node is
 * reachable, the library is served from the downloads. `online` is whether the device has a network at all.
 * `stale` is whether pages may still show such an answer. `offlineMode` is the switch that keeps the player off the network.
 */
export const connection = $state({ reachable: true, replicated: true, online: true, stale: false, offlineMode: false });

/** Browser tests scale it, as they do the nodes' timeouts. */
const silenceMs = 600 * ((globalThis as { kadenzaTestTimeoutScale?: number }).kadenzaTestTimeoutScale ?? 1);
const silenceMaxMs = 10_000;
const slowLinkMs = 60_000;
let heardAt = 0;
let pingedAt = -Infinity;
/** After a false alarm, the link gets more time for a while. */
let slowLink = { allowedMs: 0, until: 0 };

/** What to do about a request that reached no node. */
export function unreachableAdvice(): string {
  if (connection.offlineMode) return t('offline.on');
  const advice = t(connection.online ? 'state.unreachable.node' : 'state.unreachable.device');
  return kept.songs.length > 0 && !middleware.missing ? `${advice} ${t('state.unreachable.downloads')}` : advice;
}

async function answer(path: string, query: Query): Promise<unknown> {
  const [, kind, id, below] = path.split('/');
  if (below === 'top') return answer('/songs', { artist: id });
  // With an empty draw, Shuffle all reads /songs.
  if (path === '/me/shuffle') return { items: [] };
  if (below) return undefined;
  if (kind === 'playlists') {
    const items = downloadedPlaylists.mine.map((playlist) => ({
      ...playlist,
      owned: false,
      editable: false,
    }));
    if (id) return items.find((playlist) => playlist.id === id);
    return items.length > 0 ? { items } : undefined;
  }
  const songs = kept.songs.map(({ song }) => song);
  if (songs.length + kept.missing.length === 0) return undefined;
  const { offlineAnswer, offlineRanking } = await import('./offline_responses');
  if (kind === 'me' && (id === 'songs' || id === 'albums' || id === 'artists') && songs.length > 0 && !query.offset) {
    await annotations.restored;
    return offlineRanking(songs, id, query.order as Ranking, (one) => annotations.of(id, one));
  }
  // An album's page also lists the songs that are still missing.
  if (kind === 'albums' && id) {
    const all = [...songs, ...kept.missing];
    if (query.grouped) return offlineAnswer(all, path, query);
    return offlineAnswer(
      all.map((song) => ({ ...song, group_id: undefined })),
      path,
      query,
    );
  }
  return offlineAnswer(songs, path, query);
}

/** The lyrics or waveform of a downloaded song. */
async function storedDetail(path: string): Promise<unknown> {
  const [, kind, id, part] = path.split('/');
  if (kind !== 'songs' || (part !== 'lyrics' && part !== 'waveform') || !kept.has(id)) return undefined;
  return (await keptDetails(id).catch(() => undefined))?.[part];
}

/**
 * Whether the network has gone silent before `asking` settles. Dropped packets cause no error for half a minute. A
 * cheap second request tells them from a slow query: any response counts as a sign of life.
 */
async function fallsSilent(asking: Promise<unknown>): Promise<boolean> {
  const settled = asking.then(
    () => true,
    () => true,
  );
  const settlesIn = (ms: number) => Promise.race([settled, new Promise((done) => setTimeout(done, ms))]);
  for (;;) {
    const since = performance.now();
    const allowedMs = since < slowLink.until ? slowLink.allowedMs : silenceMs;
    if (await settlesIn(allowedMs / 4)) return false;
    if (pingedAt < since && heardAt <= since) {
      pingedAt = performance.now();
      request('GET', '/session').catch(() => {});
    }
    if (await settlesIn((allowedMs * 3) / 4)) return false;
    if (heardAt <= since) return true;
  }
}

async function read(path: string, query: Query, ask: () => Promise<unknown>): Promise<unknown> {
  if (untrack(() => kept.songs.length + kept.missing.length) === 0) return ask();
  const detail = await storedDetail(path);
  // After an edit of the song, the stored one is only a fallback until it is renewed.
  if (detail && kept.get(path.split('/')[2])?.hasDetails) return detail;
  const asking = connection.reachable ? ask() : null;
  if (asking && !(await fallsSilent(asking))) {
    try {
      return await asking;
    } catch (error) {
      if (!(error instanceof ApiError && error.unreachable)) throw error;
    }
  }
  const local = detail ?? (await answer(path, query));
  if (local === undefined) return asking ?? ask();
  [connection.reachable, connection.stale] = [false, true];
  return local;
}

function noteOutcome(reached: boolean, began: number): void {
  const now = performance.now();
  // A request from before the network returned may time out long after.
  if (!reached && began < heardAt) return;
  if (reached && !connection.reachable && 3 * (now - began) > silenceMs)
    slowLink = { allowedMs: Math.min(silenceMaxMs, 3 * (now - began)), until: now + slowLinkMs };
  if (reached) heardAt = now;
  connection.reachable = reached && !connection.offlineMode;
}

function followDevice(): void {
  connection.online = navigator.onLine;
  connection.reachable = connection.online && !connection.offlineMode;
}

/** All tabs share the switch, since they share the worker. */
async function followOfflineMode(): Promise<void> {
  const on = (await setting('offlineMode').catch(() => false)) ?? false;
  if (on === connection.offlineMode) return;
  connection.offlineMode = on;
  connection.stale ||= !on;
  followDevice();
}

export async function setOfflineMode(on: boolean): Promise<void> {
  await setSetting('offlineMode', on);
  middleware.sessionChanged();
  await followOfflineMode();
}

export async function startOffline(): Promise<void> {
  Object.assign(offline, {
    read,
    reachable: noteOutcome,
    heard: () => (heardAt = performance.now()),
    chosen: () => untrack(() => connection.offlineMode),
  });
  replication.report = (replicated) => {
    // A listener can do nothing about it, and loses nothing by it.
    if (!session.isAdmin) return;
    // The notice at the top of the page may have scrolled out of view.
    if (connection.replicated && !replicated) toast(t('state.unreplicated'));
    connection.replicated = replicated;
  };
  followDevice();
  addEventListener('online', followDevice);
  addEventListener('offline', followDevice);
  addEventListener('focus', () => void Promise.all([followOfflineMode(), kept.reload()]));
  await Promise.all([followOfflineMode(), kept.start()]);
}
