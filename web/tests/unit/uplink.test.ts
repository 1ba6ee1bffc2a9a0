// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';

import { ApiError } from '../../src/api/client';
import { speak } from '../../src/i18n/index.svelte';
import { Refused } from '../../src/upload/send';
import { Uplink, type Job } from '../../src/upload/uplink';

type Send = Job<string>['send'];
const unreachable = new ApiError('unreachable', 0, '');
const second = () => new Promise((done) => setTimeout(done, 1000));
let uplink: Uplink;
let running: number;
let requests: number;

beforeAll(async () => {
  vi.stubGlobal('document', { documentElement: {} });
  await speak('en');
});
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
  [uplink, running, requests] = [new Uplink(), 0, 0];
});
afterEach(() => void vi.useRealTimers());

/** Requests share one byte a second, and fail after a minute. */
function limited(size: number, error: ApiError): Send {
  return async (_node, onprogress) => {
    [running, requests] = [running + 1, requests + 1];
    let sent = 0;
    for (let time = 0; time < 60 && sent < size; time += 1) {
      await second();
      onprogress((sent += 1 / running));
    }
    running -= 1;
    if (sent < size) throw error;
    return 'sent';
  };
}
const start = (size: number, send: Send, nodes = ['proxy'], { signal } = new AbortController()) =>
  uplink
    .send({ size, send, signal, nodes: async () => nodes, canRetry: () => false, pause: second })
    .catch((error: Error) => (error instanceof ApiError ? error.code : error.message));
const finish = (...jobs: Promise<string>[]) => vi.runAllTimersAsync().then(() => Promise.all(jobs));

it.each([unreachable, ...[408, 499, 502, 504, 524].map((status) => new Refused({}, status))])(
  'takes turns after $code, and names the limit for a song that exceeds it alone',
  async (error) => {
    const outcomes = await finish(...[40, 100, 50].map((size) => start(size, limited(size, error))));
    expect(outcomes).toEqual(['sent', expect.stringMatching(/after 60 s.*readTimeout/), 'sent']);
    expect(requests).toBe(7);
  },
);

it('uses a node without the limit, and names it if the others are unreachable', async () => {
  const send: Send = (node, onprogress) => {
    if (node === 'proxy') return limited(100, unreachable)(node, onprogress);
    return node === 'direct' ? Promise.resolve('sent') : Promise.reject(unreachable);
  };
  expect(await finish(start(100, send, ['proxy', 'direct']))).toEqual(['sent']);
  expect((await finish(start(100, send, ['proxy', 'a', 'b', 'c'])))[0]).toContain('after 60 s');
});

it('does not blame a proxy for a node that dies or is down behind it', async () => {
  const dying = vi.fn<Send>().mockImplementationOnce(limited(100, unreachable)).mockRejectedValue(unreachable);
  expect(await finish(start(100, dying))).toEqual(['unreachable']);
  const buffered: Send = (...args) =>
    limited(30, unreachable)(...args).then(() => Promise.reject(new Refused({}, 502)));
  expect(await finish(start(30, buffered))).toEqual(['http_502']);
});

it('tells the size limit of a proxy from that of the node', async () => {
  const errors = [new Refused({}, 413), new Refused({ code: 'too_large' }, 413)];
  const outcomes = await finish(...errors.map((error) => start(150e6, () => Promise.reject(error))));
  expect(outcomes).toEqual([expect.stringMatching(/proxy.*150.MB/), 'too_large']);
});

it('cancels an upload at once while it waits for its turn', async () => {
  const others = [40, 40].map((size) => start(size, limited(size, unreachable)));
  await vi.advanceTimersByTimeAsync(70_000);
  const controller = new AbortController();
  const waiting = start(1, limited(1, unreachable), ['proxy'], controller);
  await vi.advanceTimersByTimeAsync(1000);
  controller.abort();
  expect(await waiting).toContain('aborted');
  expect(await finish(...others)).toEqual(['sent', 'sent']);
});
