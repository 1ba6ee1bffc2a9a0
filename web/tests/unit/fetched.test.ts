// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { linkOf, lookUp } from '../../src/api/fetched';

const reply = (state: string) => async () => new Response(JSON.stringify({ state }));
const fetcher = vi.fn<() => Promise<Response>>();

async function outcome(signal = new AbortController().signal) {
  let settled = false;
  const result = lookUp('/songs/a/fetched-lyrics', signal).finally(() => (settled = true));
  while (!settled) await vi.advanceTimersToNextTimerAsync();
  return result;
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'Date'] });
  vi.stubGlobal('fetch', fetcher.mockReset());
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it.each(['found', 'instrumental'])('repeats a pending lookup until it is %s', async (state) => {
  fetcher.mockImplementationOnce(reply('pending')).mockImplementation(reply(state));
  expect(await outcome()).toEqual({ state, found: { state } });
  expect(fetcher).toHaveBeenCalledTimes(2);
});

it.each(['off', 'none', 'unavailable', 'hidden', 'removed'])('takes %s as final', async (state) => {
  fetcher.mockImplementation(reply(state));
  expect(await outcome()).toEqual({ state });
  expect(fetcher).toHaveBeenCalledOnce();
});

it('pauses ever longer, and then calls a pending lookup unavailable', async () => {
  const [began, times] = [Date.now(), [] as number[]];
  fetcher.mockImplementation(() => (times.push(Date.now() - began), reply('pending')()));
  expect(await outcome()).toEqual({ state: 'unavailable' });
  expect(times).toEqual([0, 500, 1_500, 3_500, 7_500, 15_500]);
});

it('makes no further request once it is aborted', async () => {
  const controller = new AbortController();
  fetcher.mockImplementation(reply('pending'));
  setTimeout(() => controller.abort(), 0);
  await outcome(controller.signal);
  expect(fetcher).toHaveBeenCalledOnce();
});

it.each([
  ['a server error', async () => new Response('', { status: 500 })],
  ['a page that is not JSON', async () => new Response('<html>')],
  ['a lost connection', () => Promise.reject(new TypeError('failed'))],
])('treats %s as off', async (_, answer) => {
  fetcher.mockImplementation(answer);
  expect(await outcome()).toEqual({ state: 'off' });
});

it('links only to https', () => {
  const link = (url: string) => linkOf({ name: 'Wikipedia', url, licence: '', author: '' });
  expect(link('https://en.wikipedia.org/wiki/Ida')).toBe('https://en.wikipedia.org/wiki/Ida');
  for (const url of ['javascript:alert(1)//https://', 'http://example.org', '//example.org', ''])
    expect(link(url)).toBeUndefined();
});
