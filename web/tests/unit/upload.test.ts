// SPDX-License-Identifier: AGPL-3.0-or-later
import { createHash } from 'node:crypto';

import { afterEach, describe, expect, it, vi } from 'vitest';

import { base32 } from '../../src/library/base32';
import { send, sentBefore } from '../../src/upload/send';

const fileOf = (bytes: number) => new Blob([new Uint8Array(bytes)]) as File;
const answering = (answer: object, status = 200) => {
  const fetch = vi.fn(async (_: string) => new Response(JSON.stringify(answer), { status }));
  vi.stubGlobal('fetch', fetch);
  return fetch;
};
afterEach(() => vi.unstubAllGlobals());

describe('a file that was sent before', () => {
  const { signal } = new AbortController();

  it('is known by its hash', async () => {
    const fetch = answering({ song: { id: 's1' } });
    expect(await sentBefore(fileOf(300_000), new URLSearchParams({ title: 'Tren' }), signal)).toMatchObject({ song: { id: 's1' }, added: false, same_audio: true });
    const hash = base32(createHash('sha256').update(new Uint8Array(300_000)).digest());
    expect(fetch.mock.calls.map(([address]) => address)).toEqual([`api/v1/audio/${hash}?title=Tren`]);
  });
  it('is sent again when no node has it, or none says so', async () => {
    answering({ song: null });
    expect(await sentBefore(fileOf(300_000), new URLSearchParams(), signal)).toBeNull();
    answering({ code: 'not_found' }, 404);
    expect(await sentBefore(fileOf(300_000), new URLSearchParams(), signal)).toBeNull();
  });
  it('is not asked for when it is small', async () => {
    const fetch = answering({ song: null });
    expect(await sentBefore(fileOf(8_000), new URLSearchParams(), signal)).toBeNull();
    expect(fetch).not.toHaveBeenCalled();
  });
  it('is not sent after all when it was cancelled', async () => {
    const cancelled = AbortSignal.abort();
    vi.stubGlobal('fetch', async () => Promise.reject(new DOMException('cancelled', 'AbortError')));
    await expect(sentBefore(fileOf(300_000), new URLSearchParams(), cancelled)).rejects.toThrow();
  });
});

it('is not sent when it was cancelled between two attempts', async () => {
  vi.stubGlobal('XMLHttpRequest', vi.fn());
  await expect(send('https://node.example', fileOf(10), new URLSearchParams(), AbortSignal.abort(), () => {})).rejects.toThrow('aborted');
  expect(XMLHttpRequest).not.toHaveBeenCalled();
});

it('takes the empty 200 of a proxy for a timeout, not for success', async () => {
  const request = { status: 200, response: null, upload: {}, open() {}, setRequestHeader() {}, getResponseHeader() {}, onload() {}, send: () => request.onload() };
  vi.stubGlobal('XMLHttpRequest', vi.fn(function () { return request; }));
  await expect(send('', fileOf(10), new URLSearchParams(), new AbortController().signal, () => {})).rejects.toMatchObject({ code: 'http_408' });
});
