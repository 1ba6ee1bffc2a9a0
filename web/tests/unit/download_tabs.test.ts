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
let decoded: 'intact' | 'damaged' | 'pending';
let served: Playlist | undefined;
let online: boolean[];
let laptops: boolean[];
let songResponse: () => Response;
let channels: FakeChannel[];
/** Confirms the open dialog. */
let confirm: (() => Promise<unknown>) | undefined;

/** Delivers nothing unless a test calls it, like a tab that the browser has frozen. */
class FakeChannel {
  onmessage = () => {};
  postMessage = () => {};
  constructor() {
    channels.push(this);
  }
}
const lost = { ...song('lost'), missing: true };
const rotten = { ...song('rotten'), audio_hash: 'other', generation: 1 };
const notFound = (message_id: string) => Response.json({ message_id }, { status: 404 });
const afterDays = (days: number) => vi.setSystemTime(Date.now() + days * 86_400_000);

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
  audioState: async () => decoded,
  isServed: async (id: string) => id !== 'unreadable',
  downloadAudio: ({ id }: Song) => transfer().then(() => void audio.add(id)),
  downloadDetails: () => details(),
}));
vi.mock('../../src/ui/dialogs.svelte', () => ({
  confirmAction: (_title: string, _text: string, _action: string, run: typeof confirm) => (confirm = run),
}));
vi.setConfig({ testTimeout: 120_000 });

async function openTab() {
  vi.resetModules();
  const { kept } = await import('../../src/library/kept.svelte');
  const { syncDownloads } = await import('../../src/library/download_sync.svelte');
  const removal = await import('../../src/library/removal.svelte');
  await kept.start();
  return { kept, syncDownloads, ...removal, idle: () => vi.waitUntil(() => !kept.running, 60_000) };
}
const playlist = (id: string, ...songs: string[]) =>
  ({ id, song_count: songs.length, entries: songs.map((one) => ({ id: one, song: song(one) })) }) as Playlist;

beforeEach(() => {
  for (const store of [records, audio, settings]) store.clear();
  transfer = async () => {};
  details = async () => true;
  [deletion, confirm] = [undefined, undefined];
  decoded = 'intact';
  vi.stubGlobal('navigator', {});
  [online, laptops, channels] = [[true, true, true], [false], []];
  songResponse = () => Response.json({}, { status: 503 });
  vi.stubGlobal('BroadcastChannel', FakeChannel);
  vi.stubGlobal('fetch', async (url: string) => {
    if (url.includes('/playlists/trip')) return served ? Response.json(served) : notFound('playlist_not_found');
    if (url.endsWith('/star')) return new Response(null, { status: 204 });
    if (url.endsWith('/songs/lookup'))
      return Response.json({ items: [song('a'), song('b'), lost, song('unreadable'), rotten] });
    if (!url.includes('/network')) return songResponse();
    const nodes = [
      ...online.map((healthy) => ({ healthy, capacity_bytes: 1e9 })),
      ...laptops.map((healthy) => ({ healthy, capacity_bytes: 0 })),
    ];
    return Response.json({ settings: { write_quorum: 2 }, nodes });
  });
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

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

const [earlier, now, later] = ['2027-01-01T10:00:00Z', '2027-01-01T11:00:00Z', '2027-01-01T12:00:00Z'];

it.each([
  { nodes: [true, false], awake: [] },
  { nodes: [true, true, false], awake: [] },
  { nodes: [true, false, false], awake: [true] },
])('keeps the downloads that an older playlist lacks while a storing node is offline: %j', async ({ nodes, awake }) => {
  const { kept, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'b'), changed: now }).then(idle);
  [online, laptops, served] = [nodes, awake, { ...playlist('trip', 'a', 'c'), changed: earlier }];
  await syncDownloads().then(idle);
  expect([...audio]).toEqual(['a', 'b', 'c']);

  [online, laptops] = [nodes.map(() => true), [false]];
  await syncDownloads().then(idle);
  expect([...audio]).toEqual(['a', 'c']);
});

it('follows a newer playlist while a node is offline', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'b'), changed: now }).then(idle);
  [online, served] = [[true, false], { ...playlist('trip', 'a'), changed: later }];
  await syncDownloads().then(idle);
  expect([...audio]).toEqual(['a']);
});

it('keeps a song that left a smart playlist for a week if a node stays offline', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'b'), smart: true, changed: now }).then(idle);
  [online, served] = [[true, false], { ...playlist('trip', 'a'), smart: true, changed: later }];
  for (const days of [0, 6]) {
    afterDays(days);
    await syncDownloads();
    expect([...audio]).toEqual(['a', 'b']);
  }
  afterDays(2);
  await syncDownloads();
  expect([...audio]).toEqual(['a']);
});

it('does not draw a random playlist again at each update while a node is offline', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  const draw = (id: string) => ({ ...playlist('trip', id), smart: true, rules: { sort: 'random' } });
  await kept.keepPlaylist(draw('a')).then(idle);
  [online, served] = [[true, false], draw('c')];
  await kept.followPlaylist(draw('b')).then(idle);
  await syncDownloads().then(idle);
  expect([...audio]).toEqual(['a', 'b']);
});

it('removes a favorite whose star this tab took, and no other, while a node is offline', async () => {
  const { kept, idle } = await openTab();
  const stored = new Map<string, string>();
  vi.stubGlobal('localStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
  settings.set('annotations/ana', [['songs/a', { starred: now }]]);
  const { annotations } = await import('../../src/personal/annotations.svelte');
  annotations.open('ana');
  await annotations.restored;
  await kept.keepPlaylist(playlist('favorites', 'a', 'b')).then(idle);
  online = [true, false];
  await annotations.toggleStar('songs', 'a');
  await kept.followPlaylist(playlist('favorites'));
  expect([...audio]).toEqual(['b']);
});

it('keeps a playlist that a node does not know, until all nodes have been online for a while', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist(playlist('trip', 'a')).then(idle);
  served = undefined;
  for (const otherIsOnline of [false, false, true, false, true]) {
    online = [true, otherIsOnline];
    await syncDownloads();
    expect([...audio]).toEqual(['a']);
    afterDays(0.01);
  }
  await syncDownloads();
  expect([[...audio], settings.get('playlists')]).toEqual([[], []]);
});

it('removes a playlist that has been unknown for a whole week while a node is offline', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  online = [true, false];
  const trip = playlist('trip', 'a');
  await kept.keepPlaylist(trip).then(idle);
  for (served of [undefined, trip, undefined, undefined]) {
    await syncDownloads();
    expect([...audio]).toEqual(['a']);
    afterDays(4);
  }
  await syncDownloads();
  expect([[...audio], settings.get('playlists')]).toEqual([[], []]);
});

it.each([
  ['a node has never seen the song', () => notFound('replica_not_found'), true],
  ['a proxy has no backend', () => new Response('404 page not found', { status: 404 }), true],
  ['a node knows that the song was removed', () => notFound('song_not_found'), false],
])('gives up a pending download only for a removed song: %s', async (_, response, stays) => {
  const { kept, idle } = await openTab();
  transfer = () => Promise.reject(new Error('not found'));
  songResponse = response;
  await kept.keep([song('a')]).then(idle);
  expect(kept.isMissing('a')).toBe(stays);
});

it('does not replace a download with the audio that a stale node lists', async () => {
  const { kept, idle } = await openTab();
  const withAudio = (generation: number) => ({
    ...playlist('trip', 'a'),
    entries: [{ id: 'a', song: { ...song('a'), generation, audio_hash: `audio ${generation}` } }],
  });
  await kept.keepPlaylist(withAudio(1)).then(idle);
  await kept.followPlaylist(withAudio(0)).then(idle);
  expect(kept.get('a')?.song.audio_hash).toBe('audio 1');
  await kept.followPlaylist(withAudio(2)).then(idle);
  expect(kept.get('a')?.song.audio_hash).toBe('audio 2');
});

it('replaces a download only when its new audio has been decoded without damage', async () => {
  const { kept, idle } = await openTab();
  await kept.keep([song('a')]).then(idle);
  const replaced = { ...song('a'), audio_hash: 'new', generation: 1 };
  for (const [state, wishes] of [
    ['pending', 1],
    ['damaged', 0],
  ] as const) {
    decoded = state;
    await kept.refresh(replaced).then(idle);
    expect([records.get('a')!.song, settings.get('wanted')]).toEqual([song('a'), Array(wishes).fill(replaced)]);
  }
  decoded = 'intact';
  await kept.refresh(replaced).then(idle);
  expect(records.get('a')!.song).toEqual(replaced);
});

it('remembers a removed download while its song is in the trash', async () => {
  const { kept, idle } = await openTab();
  const trip = playlist('trip', 'a');
  await kept.keepPlaylist(trip).then(idle);
  await kept.drop(['a']);
  await kept.followPlaylist({ ...trip, entries: [{ id: 'a', song: { ...song('a'), removed: now } }] }).then(idle);
  await kept.followPlaylist(trip).then(idle);
  expect([...audio]).toEqual([]);
});

it('stops a running download that another tab cancels', async () => {
  const first = await openTab();
  let finish = () => {};
  const started = (transfer = vi.fn(() => new Promise<void>((done) => (finish = done))));
  await first.kept.keep([song('a'), song('b')]);
  await vi.waitUntil(() => started.mock.calls.length, 60_000);
  const second = await openTab();
  channels[1].postMessage = () => channels[0].onmessage();
  await second.kept.drop(['a', 'b']);
  await expect.poll(() => first.kept.missing).toEqual([]);
  finish();
  await first.idle();
  expect([[...audio], started.mock.calls.length]).toEqual([[], 1]);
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

it.each([earlier, later])(
  'keeps the last copy of a song that a node restored from a backup lacks: %s',
  async (changed) => {
    const { kept, syncDownloads, idle } = await openTab();
    await kept.keepPlaylist({ ...playlist('trip', 'a', 'b', 'new'), changed: now }).then(idle);
    served = { ...playlist('trip', 'a'), changed };
    for (const days of [0, 8]) {
      afterDays(days);
      await syncDownloads();
      expect([...audio]).toEqual(['a', 'new']);
    }
  },
);

it('keeps the last copy of a song whose playlist no node knows any more', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist(playlist('trip', 'a', 'new')).then(idle);
  served = undefined;
  await syncDownloads();
  afterDays(1);
  await syncDownloads();
  expect([[...audio], settings.get('playlists'), kept.isPlaylistOnly('new')]).toEqual([['new'], [], false]);
});

it('keeps a last copy whose greyed row somebody takes out of the playlist', async () => {
  const { kept, removePlaylist, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'gone'), changed: now }).then(idle);
  const entries = [{ id: 'gone', song: { ...song('gone'), removed: now } }];
  await kept.followPlaylist({ ...playlist('trip'), entries, changed: now });
  await kept.followPlaylist({ ...playlist('trip'), changed: later });
  expect([...audio]).toEqual(['gone']);
  await removePlaylist(playlist('trip'));
  expect([...audio]).toEqual(['gone']);
  await kept.release(['gone']);
  expect([...audio]).toEqual([]);
});

it("keeps only the last copies when a playlist's download is removed without a network", async () => {
  const { kept, removePlaylist, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'lost', 'new'), smart: true }).then(idle);
  await kept.followPlaylist({
    ...playlist('trip', 'a'),
    entries: [
      { id: 'a', song: song('a') },
      { id: 'lost', song: lost },
    ],
    smart: true,
  });
  vi.stubGlobal('fetch', () => Promise.reject(new Error('the network is gone')));
  await removePlaylist(playlist('trip', 'a'));
  expect([...audio]).toEqual(['a', 'lost', 'new']);
  await confirm!();
  expect([[...audio], settings.get('playlists')]).toEqual([['lost', 'new'], []]);
});

it('asks again whether a download is the last copy after the lookup has failed', async () => {
  const { kept, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'b'), changed: now }).then(idle);
  served = { ...playlist('trip', 'a'), changed: later };
  const respond = fetch;
  vi.stubGlobal('fetch', async (url: string) =>
    url.endsWith('/lookup') ? Response.json({}, { status: 500 }) : respond(url),
  );
  await syncDownloads();
  expect([...audio]).toEqual(['a', 'b']);
  vi.stubGlobal('fetch', respond);
  await syncDownloads();
  expect([...audio]).toEqual(['a']);
});

it('does not tie a song to a playlist while another tab is downloading it for its own sake', async () => {
  const [first, second] = [await openTab(), await openTab()];
  transfer = () => Promise.reject(new Error('the network is gone'));
  await first.kept.keep([song('a')]).then(first.idle);
  transfer = async () => {};
  await second.kept.keepPlaylist(playlist('trip', 'a', 'b')).then(second.idle);
  await second.kept.releasePlaylist('trip');
  expect([...audio]).toEqual(['a']);
});

it('keeps what another tab downloads while an update waits for the node', async () => {
  const slow = await openTab();
  await slow.kept.keepPlaylist({ ...playlist('trip', 'a', 'b'), smart: true }).then(slow.idle);
  const fast = await openTab();
  const respond = fetch;
  vi.stubGlobal('fetch', async (url: string) => {
    if (url.includes('/network')) await fast.kept.keepPlaylist(playlist('gym', 'b')).then(fast.idle);
    return respond(url);
  });
  await slow.kept.followPlaylist({ ...playlist('trip', 'a'), smart: true });
  expect([...audio]).toEqual(['a', 'b']);
  expect(settings.get('playlists')).toHaveLength(2);
});

it('keeps the download of a song that leaves a smart playlist because its file is lost', async () => {
  const { kept, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'lost'), smart: true }).then(idle);
  await kept.followPlaylist({ ...playlist('trip'), smart: true });
  expect([...audio]).toEqual(['lost']);
});

it.each(['emptied', 'deleted'])(
  'keeps the downloads of unreadable and damaged songs when their playlist is %s',
  async (how) => {
    const { kept, syncDownloads, idle } = await openTab();
    await kept.keepPlaylist({ ...playlist('trip', 'a', 'unreadable', 'rotten'), changed: now }).then(idle);
    decoded = 'damaged';
    served = how === 'emptied' ? { ...playlist('trip'), changed: later } : undefined;
    await syncDownloads();
    afterDays(1);
    await syncDownloads();
    expect([...audio]).toEqual(['unreadable', 'rotten']);
  },
);

it("keeps last copies when a playlist's download is removed while a node is offline", async () => {
  const { kept, removePlaylist, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'b', 'gone', 'rotten'), smart: true }).then(idle);
  [online, decoded] = [[true, false], 'damaged'];
  const listed = {
    ...playlist('trip'),
    entries: [song('a'), rotten].map((one) => ({ id: one.id, song: one })),
    smart: true,
  };
  await kept.followPlaylist(listed).then(idle);
  await removePlaylist(listed);
  expect([...audio]).toEqual(['gone', 'rotten']);
});

it("keeps last copies when a playlist's download is removed before it has followed the playlist", async () => {
  const { kept, removePlaylist, idle } = await openTab();
  await kept.keepPlaylist({ ...playlist('trip', 'a', 'gone', 'unreadable'), smart: true }).then(idle);
  const emptied = { ...playlist('trip'), smart: true };
  await Promise.all([removePlaylist(emptied), kept.followPlaylist(emptied)]);
  expect([[...audio], settings.get('playlists')]).toEqual([['gone', 'unreadable'], []]);
});

it('keeps a last copy when both of its playlists are removed at once', async () => {
  const { kept, removePlaylist, idle } = await openTab();
  const both = [playlist('trip', 'a', 'gone'), playlist('gym', 'b', 'gone')];
  for (const one of both) await kept.keepPlaylist(one).then(idle);
  await Promise.all(both.map(removePlaylist));
  expect([[...audio], settings.get('playlists')]).toEqual([['gone'], []]);
});

it('keeps what another tab downloads while a removal waits for the node', async () => {
  const slow = await openTab();
  await slow.kept.keepPlaylist(playlist('trip', 'a', 'b')).then(slow.idle);
  const fast = await openTab();
  const respond = fetch;
  vi.stubGlobal('fetch', async (url: string) => {
    if (url.endsWith('/lookup')) await fast.kept.keepPlaylist(playlist('gym', 'b')).then(fast.idle);
    return respond(url);
  });
  await slow.removePlaylist(playlist('trip', 'a', 'b'));
  expect([...audio]).toEqual(['b']);
});

it("removes a deleted playlist's download later if its songs cannot be checked at once", async () => {
  const { kept, removeDeletedPlaylist, syncDownloads, idle } = await openTab();
  await kept.keepPlaylist(playlist('trip', 'a', 'gone')).then(idle);
  const respond = fetch;
  vi.stubGlobal('fetch', () => Promise.reject(new Error('the network is gone')));
  await removeDeletedPlaylist('trip');
  expect([...audio]).toEqual(['a', 'gone']);
  vi.stubGlobal('fetch', respond);
  served = undefined;
  await syncDownloads();
  afterDays(1);
  await syncDownloads();
  expect([...audio]).toEqual(['gone']);
});

it.each(['removePlaylist', 'removeDeletedPlaylist'] as const)(
  'checks the songs that another tab has added to the playlist: %s',
  async (how) => {
    const stale = await openTab();
    await stale.kept.keepPlaylist(playlist('trip', 'a')).then(stale.idle);
    const other = await openTab();
    await other.kept.followPlaylist(playlist('trip', 'a', 'gone')).then(other.idle);
    await (how === 'removePlaylist' ? stale[how](playlist('trip', 'a')) : stale[how]('trip'));
    expect([...audio]).toEqual(['gone']);
  },
);

it.each(['keep', 'release', 'drop', 'cancelPlaylist'] as const)(
  'does not take back the last copies that another tab has spared: %s',
  async (action) => {
    const first = await openTab();
    await first.kept.keepPlaylist(playlist('trip', 'gone')).then(first.idle);
    await first.kept.keepPlaylist(playlist('gym', 'a')).then(first.idle);
    const stale = await openTab();
    await first.removePlaylist(playlist('trip', 'gone'));
    if (action === 'keep') await stale.kept.keep([song('b')]).then(stale.idle);
    else if (action === 'cancelPlaylist') await stale.kept.cancelPlaylist('gym');
    else await stale.kept[action](['a']);
    const next = await openTab();
    expect([audio.has('gone'), next.kept.isPlaylistOnly('gone')]).toEqual([true, false]);
  },
);
