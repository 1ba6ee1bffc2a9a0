// SPDX-License-Identifier: AGPL-3.0-or-later
// Two tabs that share one store of downloads.
import { setTimeout as sleep } from 'node:timers/promises';

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import type { Playlist } from '../../src/api/personal';
import type { Song } from '../../src/api/types';
import type { KeptSong } from '../../src/storage/database';
import { song } from './fixtures';
import { settings } from './storage';

const records = new Map<string, KeptSong>();
const audio = new Set<string>();
let transfer: () => Promise<void>;
let details: () => Promise<boolean>;
let deletion: (() => Promise<void>) | undefined;
let served: Playlist;
let online: boolean[];

vi.mock('../../src/middleware.svelte', () => ({ middleware: {} }));
vi.mock('../../src/router.svelte', () => ({}));
vi.mock('../../src/storage/kept', () => ({
  keptAudio: async (id: string) => audio.has(id),
  removeBytes: async (id: string) => {
    audio.delete(id);
    await deletion?.();
  },
}));
vi.mock('../../src/storage/database', async () => ({
  ...(await import('./storage')),
  keptSongs: async () => [...records.values()],
  keptSong: async (id: string) => records.get(id),
  putKept: async (one: KeptSong) => records.set(one.id, one),
  removeKept: async (id: string) => records.delete(id),
}));
vi.mock('../../src/library/download', () => ({
  downloadAudio: ({ id }: Song) => transfer().then(() => void audio.add(id)),
  downloadDetails: () => details(),
}));
vi.setConfig({ testTimeout: 120_000 });

async function openTab() {
  vi.resetModules();
  const { kept } = await import('../../src/library/kept.svelte');
  const { syncDownloads } = await import('../../src/library/download_sync.svelte');
  await kept.start();
  return { kept, syncDownloads, idle: () => vi.waitUntil(() => !kept.running, 60_000) };
}
const playlist = (id: string, ...songs: string[]) =>
  ({ id, song_count: songs.length, entries: songs.map((one) => ({ id: one, song: song(one) })) }) as Playlist;

beforeEach(() => {
  for (const store of [records, audio, settings]) store.clear();
  transfer = async () => {};
  details = async () => true;
  deletion = undefined;
  vi.stubGlobal('navigator', {});
  online = [true, true, false];
  vi.stubGlobal('fetch', async (url: string) => {
    if (url.includes('/playlists/trip')) return Response.json(served);
    if (url.includes('/network'))
      return Response.json({ settings: { write_quorum: 2 }, nodes: online.map((healthy) => ({ healthy })) });
    return Response.json({}, { status: url.includes('/songs/unknown') ? 404 : 503 });
  });
});
afterEach(() => vi.unstubAllGlobals());

it('keeps a song that one tab has finished when its download fails in the other', async () => {
  const [slow, fast] = [await openTab(), await openTab()];
  transfer = async () => {
    transfer = async () => {};
    await fast.kept.keep([song('a')]).then(fast.idle);
    throw new Error('the network is gone');
  };
  await slow.kept.keep([song('a')]).then(slow.idle);
  expect([[...records.keys()], [...audio]]).toEqual([['a'], ['a']]);
});

it('keeps what another tab has downloaded when an idle tab follows a playlist', async () => {
  const old = await openTab();
  await old.kept.keepPlaylist(playlist('trip', 'a', 'b')).then(old.idle);
  const used = await openTab();
  await used.kept.keep([song('a')]);
  await used.kept.keepPlaylist(playlist('gym', 'c')).then(used.idle);
  served = playlist('trip');
  await old.syncDownloads();
  expect([...audio]).toEqual(['a', 'c']);
  expect(settings.get('playlists')).toHaveLength(2);
});

it.each([0, 1, 2, 3])('completes a changed playlist whose page was closed after %i writes', async (writes) => {
  const closed = await openTab();
  await closed.kept.keepPlaylist(playlist('trip', 'a')).then(closed.idle);
  served = playlist('trip', 'a', 'b');
  const stalled = (transfer = vi.fn(() => new Promise<void>(() => {})));
  const store = settings.set.bind(settings);
  const lossy = vi.spyOn(settings, 'set').mockImplementation((...entry) => (writes-- > 0 ? store(...entry) : settings));
  await closed.syncDownloads();
  await vi.waitUntil(() => stalled.mock.calls.length, 60_000);
  lossy.mockRestore();

  transfer = async () => {};
  const next = await openTab();
  await next.syncDownloads().then(next.idle);
  expect([...audio]).toEqual(['a', 'b']);
  await next.kept.releasePlaylist('trip');
  expect([...audio]).toEqual([]);
});

it("does not download a playlist's song again after the listener has removed it", async () => {
  const first = await openTab();
  served = playlist('trip', 'a', 'b');
  await first.kept.keepPlaylist(served).then(first.idle);
  await first.kept.drop(['b']);
  const next = await openTab();
  await next.syncDownloads().then(next.idle);
  expect([...audio]).toEqual(['a']);
});

it.each(['playlist', 'album'])('downloads the songs of a new %s that are just being removed', async (kind) => {
  const { kept, idle } = await openTab();
  await kept.keepPlaylist(playlist('trip', 'a', 'b')).then(idle);
  await Promise.all([
    kept.releasePlaylist('trip'),
    kind === 'album' ? kept.keep([song('b')]) : kept.keepPlaylist(playlist('gym', 'b')),
  ]).then(idle);
  expect([...audio]).toEqual(['b']);
});

it("finishes a playlist's removal after a reload", async () => {
  const closed = await openTab();
  await closed.kept.keep([song('a')]);
  await closed.kept.keepPlaylist(playlist('trip', 'a', 'b')).then(closed.idle);
  settings.set('playlists', []);
  await openTab();
  await expect.poll(() => [...audio]).toEqual(['a']);
});

it("keeps another window's downloads when an open playlist changes", async () => {
  const old = await openTab();
  await old.kept.keepPlaylist(playlist('trip', 'a', 'b')).then(old.idle);
  const used = await openTab();
  await used.kept.keepPlaylist(playlist('gym', 'a'));
  await old.kept.followPlaylist(playlist('trip'));
  expect([...audio]).toEqual(['a']);
  expect(settings.get('playlists')).toHaveLength(2);
});

/** Starts `second` that many microtasks after `first`, and waits for both. */
async function overlap(first: () => Promise<void>, delay: number, second: () => Promise<void>): Promise<void> {
  const running = first();
  for (let tick = 0; tick < delay; tick += 1) await Promise.resolve();
  await Promise.all([running, second()]);
}
const delays = Array.from({ length: 40 }, (_, delay) => delay);

it('removes a playlist at any moment of its update', async () => {
  const { kept, idle } = await openTab();
  const trip = playlist('trip', 'a', 'b');
  for (const delay of delays) {
    await kept.keepPlaylist(trip).then(idle);
    await overlap(
      () => kept.followPlaylist(trip),
      delay,
      () => kept.releasePlaylist('trip'),
    ).then(idle);
    expect([[...audio], settings.get('playlists')], `delay ${delay}`).toEqual([[], []]);
  }
});

it.each(['an edit', 'new audio', 'a conversion'])('does not undo a running removal for %s', async (cause) => {
  const { kept, idle } = await openTab();
  const changed = { ...song('b'), ...(cause === 'an edit' ? { title: 'Edited' } : { audio_hash: 'new' }) };
  for (const delay of delays) {
    await kept.keep([song('a'), song('b')]).then(idle);
    await overlap(
      () => kept.drop(['a', 'b']),
      delay,
      () => (cause === 'a conversion' ? kept.convert(song('b')) : kept.refresh(changed)),
    ).then(idle);
    expect([[...records.keys()], [...audio], kept.songs], `delay ${delay}`).toEqual([[], [], []]);
  }
});

it("does not undo a running removal by retrying a song's cover", async () => {
  const { kept, idle } = await openTab();
  await kept.keep([song('a')]).then(idle);
  details = async () => false;
  await kept.keep([song('b')]).then(idle);
  deletion = () => sleep(100);
  const removal = kept.drop(['a', 'b']);
  details = () => removal.then(() => true);
  await Promise.all([removal, kept.resume()]);
  expect([[...records.keys()], kept.songs]).toEqual([[], []]);
});

it('starts no download if offline mode is chosen while it waits for a removal', async () => {
  const { kept, idle } = await openTab();
  const { offline } = await import('../../src/api/client');
  await kept.keep([song('a')]).then(idle);
  transfer = () => Promise.reject(new Error('the network is gone'));
  await kept.keep([song('b')]).then(idle);
  transfer = async () => {};
  deletion = async () => void (offline.chosen = () => true);
  await Promise.all([kept.drop(['a']), kept.resume()]);
  expect([[...audio], kept.isMissing('b')]).toEqual([[], true]);
});

it.each([[[true, false]], [[true, false, false]], [[true, true, false, false, false]]])(
  'deletes no download on the word of a node that is cut off: %j',
  async (nodes) => {
    const { kept, syncDownloads, idle } = await openTab();
    await kept.keepPlaylist({ ...playlist('trip', 'a', 'b'), changed: 'before' }).then(idle);
    [online, served] = [nodes, { ...playlist('trip', 'a', 'c'), changed: 'after' }];
    await syncDownloads().then(idle);
    expect([...audio]).toEqual(['a', 'b', 'c']);

    online = nodes.map(() => true);
    await syncDownloads().then(idle);
    expect([...audio]).toEqual(['a', 'c']);
  },
);

it('gives up a pending download only when a node with a quorum does not know the song', async () => {
  const { kept, idle } = await openTab();
  transfer = () => Promise.reject(new Error('not found'));
  online = [true, false];
  await kept.keep([song('unknown')]).then(idle);
  expect(kept.isMissing('unknown')).toBe(true);

  online = [true, true];
  await kept.resume();
  expect(kept.isMissing('unknown')).toBe(false);
});

it('does not download a removed song again when its playlist is opened or grows', async () => {
  const { kept, idle } = await openTab();
  await kept.keepPlaylist(playlist('trip', 'a', 'b')).then(idle);
  await kept.drop(['b']);
  await kept.followPlaylist(playlist('trip', 'a', 'b', 'c')).then(idle);
  expect([...audio]).toEqual(['a', 'c']);

  await kept.keepPlaylist(playlist('trip', 'a', 'b', 'c')).then(idle);
  expect([...audio]).toEqual(['a', 'c', 'b']);
});

it("keeps the finished songs when a playlist's download is cancelled", async () => {
  const { kept, idle } = await openTab();
  await kept.keepPlaylist(playlist('trip', 'a')).then(idle);
  transfer = () => Promise.reject(new Error('the network is gone'));
  await kept.followPlaylist(playlist('trip', 'a', 'b')).then(idle);
  await kept.cancelPlaylist('trip');
  expect([[...audio], kept.missing, settings.get('playlists')]).toEqual([['a'], [], []]);
});

it('restores downloads as they were when their removal is undone', async () => {
  const { kept, idle } = await openTab();
  await kept.keep([song('a')]);
  await kept.keepPlaylist(playlist('trip', 'b')).then(idle);
  const undo = kept.dropWithUndo([song('a'), song('b'), song('c')]);
  await expect.poll(() => kept.songs).toEqual([]);
  await undo().then(idle);
  expect([...audio]).toEqual(['a', 'b']);
  await kept.releasePlaylist('trip');
  expect([...audio]).toEqual(['a']);
});

it('does not continue a download that another tab has cancelled', async () => {
  const first = await openTab();
  transfer = () => Promise.reject(new Error('the network is gone'));
  await first.kept.keep([song('a'), song('b')]).then(first.idle);
  await (await openTab()).kept.drop(['a']);
  transfer = async () => {};
  await first.syncDownloads().then(first.idle);
  expect([...audio]).toEqual(['b']);
});

it('deletes the audio of a cancelled download that a closed page had not recorded', async () => {
  const closed = await openTab();
  details = () => new Promise(() => {});
  await closed.kept.keep([song('a')]);
  await expect.poll(() => [...audio]).toEqual(['a']);
  await (await openTab()).kept.drop(['a']);
  expect([...audio]).toEqual([]);
});

it('records no download whose audio another tab has just deleted', async () => {
  const first = await openTab();
  details = async () => (await openTab()).kept.drop(['a']).then(() => true);
  await first.kept.keep([song('a')]).then(first.idle);
  expect([[...records.keys()], [...audio]]).toEqual([[], []]);
});
