// SPDX-License-Identifier: AGPL-3.0-or-later
// When the downloads answer in place of a node, in virtual time.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { song } from './fixtures';

vi.mock('../../src/router.svelte', () => ({}));
vi.mock('../../src/storage/database', async () => ({
  ...(await import('./storage')),
  keptSongs: async () => [{ id: 'downloaded', song: song('downloaded') }],
}));

let delayMs: (url: string) => number;
let read: () => Promise<[string, number]>;

beforeEach(async () => {
  vi.resetModules();
  vi.stubGlobal('navigator', { onLine: true });
  vi.stubGlobal('addEventListener', () => {});
  vi.stubGlobal('fetch', async (url: string) => {
    await new Promise((done) => setTimeout(done, delayMs(url)));
    return { ok: true, json: async () => ({ items: [song('remote')] }) };
  });
  await (await import('../../src/library/connection.svelte')).startOffline();
  const { songs } = await import('../../src/api/client');
  vi.useFakeTimers();
  read = async () => {
    const began = Date.now();
    const reading = songs({}).then(({ items }): [string, number] => [items[0].id, Date.now() - began]);
    await vi.advanceTimersByTimeAsync(10_000);
    return reading;
  };
}, 120_000);
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('answers within a second when packets are dropped, and then at once', async () => {
  delayMs = () => 1e6;
  expect([await read(), await read()]).toEqual([
    ['downloaded', 600],
    ['downloaded', 0],
  ]);
});

it('waits for a slow query on a working link', async () => {
  delayMs = (url) => (url.includes('songs') ? 5_000 : 20);
  expect(await read()).toEqual(['remote', 5_000]);
});

it('gives a slow link more time after a false alarm', async () => {
  delayMs = () => 1_500;
  expect([await read(), await read()]).toEqual([
    ['downloaded', 600],
    ['remote', 1_500],
  ]);
});
