// SPDX-License-Identifier: AGPL-3.0-or-later
// What a browser keeps across tabs, reloads and users.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import type { Session } from '../../src/api/types';
import { song } from './fixtures';
import { FakeChannel, fakeLocalStorage, settings } from './storage';

vi.mock('../../src/storage/database', () => import('./storage'));

const sessionOf = (token: string): Session => ({ token, user: 'ana', role: 'listener', expires: '' });

beforeEach(() => {
  settings.clear();
  FakeChannel.open = [];
  vi.resetModules();
  vi.stubGlobal('BroadcastChannel', FakeChannel);
  vi.stubGlobal('localStorage', fakeLocalStorage());
  vi.stubGlobal('navigator', {});
  vi.stubGlobal('window', { addEventListener: () => {} });
  vi.stubGlobal('location', { hash: '' });
  vi.stubGlobal('history', { replaceState: () => {} });
});
afterEach(() => vi.unstubAllGlobals());

describe('the session', () => {
  async function openTab() {
    vi.resetModules();
    const { session } = await import('../../src/session.svelte');
    await session.start();
    return { session, api: await import('../../src/api/client') };
  }
  beforeEach(() => {
    settings.set('session', sessionOf('old'));
    vi.stubGlobal('fetch', async (_: string, { headers }: { headers: Record<string, string> }) =>
      Response.json({ songs: 1 }, { status: headers.Authorization === 'Bearer new' ? 200 : 401 }),
    );
  });

  it('survives a tab that slept through a password change', async () => {
    const [stale, active] = [await openTab(), await openTab()];
    FakeChannel.open = [];
    await active.session.replace(sessionOf('new'));
    expect(await stale.api.totals()).toEqual({ songs: 1 });
    expect([settings.get('session'), stale.session.current]).toEqual([sessionOf('new'), sessionOf('new')]);
  });

  it('survives the refusal of a request that was sent before the change', async () => {
    const { session, api } = await openTab();
    await Promise.all([session.replace(sessionOf('new')), api.totals()]);
    expect(session.current).toEqual(sessionOf('new'));
  });

  it('ends in every tab when it is refused', async () => {
    const [first, second] = [await openTab(), await openTab()];
    await expect(first.api.totals()).rejects.toMatchObject({ status: 401 });
    await vi.waitFor(() => expect(second.session.current).toBeNull());
    expect([first.session.expired, settings.get('session')]).toEqual([true, undefined]);
  });
});

describe('the queue of an earlier release', () => {
  const queue = { entries: [{ key: 1, song: song('a') }], index: 0, repeat: 'off', unshuffled: null, nextKey: 2 };
  const load = async (user: string) => new (await import('../../src/player/saved_queue')).SavedQueue(user).load();
  beforeEach(() => localStorage.setItem('kadenza.queue', JSON.stringify({ queue, timeS: 7 })));

  it('goes to the user who is signed in', async () => {
    settings.set('session', sessionOf('old'));
    expect([await load('ben'), await load('ana')]).toMatchObject([null, { queue, timeS: 7 }]);
  });

  it('does not go to whoever signs in next', async () => {
    expect([await load('ben'), localStorage.getItem('kadenza.queue')]).toEqual([null, null]);
  });
});

it('stays outdated if it read the songs before another tab had stored them', async () => {
  const { SavedQueue } = await import('../../src/player/saved_queue');
  const { emptyQueue } = await import('../../src/player/queue');
  const of = (id: string) => ({ queue: { ...emptyQueue, entries: [{ key: 1, song: song(id) }], index: 0 }, timeS: 0 });
  const [playing, idle] = [new SavedQueue('ana'), new SavedQueue('ana')];
  playing.save(of('old'));
  const before = settings.get('queue/ana');
  playing.save(of('new'));
  const after = settings.get('queue/ana');
  settings.set('queue/ana', before);
  expect([await idle.load(), idle.isOutdated]).toEqual([of('old'), true]);
  settings.set('queue/ana', after);
  expect([await idle.load(), idle.isOutdated]).toEqual([of('new'), false]);
});

describe('favorites and ratings', () => {
  const starred = { starred: '2026-01-01T00:00:00Z', rating: 0, plays: 0, last_played: null };
  let writes: string[];
  async function reload(user: string) {
    vi.resetModules();
    const { annotations } = await import('../../src/personal/annotations.svelte');
    annotations.open(user);
    await annotations.restored;
    return annotations;
  }
  const goOffline = () => vi.stubGlobal('fetch', () => Promise.reject(new TypeError('offline')));
  function goOnline() {
    writes = [];
    vi.stubGlobal('fetch', async (url: string, { method }: { method: string }) => {
      if (method === 'GET') return Response.json({ songs: { a: starred }, albums: {}, artists: {} });
      writes.push(`${method} ${url.replace('api/v1/songs/', '')}`);
      return new Response(null, { status: url.includes('removed') ? 404 : 204 });
    });
  }

  it('can be seen and set offline, and reach the server later and in order', async () => {
    goOnline();
    await (await reload('ana')).sync();
    goOffline();
    let annotations = await reload('ana');
    expect(annotations.of('songs', 'a')).toEqual(starred);
    for (const id of ['a', 'removed', 'b']) await annotations.toggleStar('songs', id);
    await annotations.rate('songs', 'b', 4);

    annotations = await reload('ana');
    expect(annotations.of('songs', 'a').starred).toBeNull();
    expect(annotations.of('songs', 'b')).toMatchObject({ starred: expect.any(String), rating: 4 });
    goOnline();
    await annotations.sync();
    await annotations.sync();
    expect(writes).toEqual(['DELETE a/star', 'PUT removed/star', 'PUT b/star', 'PUT b/rating']);
  });

  it('are taken back when the server refuses them', async () => {
    goOnline();
    const annotations = await reload('ana');
    await annotations.toggleStar('songs', 'removed');
    expect(annotations.of('songs', 'removed').starred).toBeNull();
  });

  it('are neither shown to the next user nor sent in their name', async () => {
    goOffline();
    await (await reload('ana')).toggleStar('songs', 'b');
    goOnline();
    const annotations = await reload('ben');
    await annotations.sync();
    expect([annotations.of('songs', 'b').starred, writes]).toEqual([null, []]);
  });
});
