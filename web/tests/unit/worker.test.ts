// SPDX-License-Identifier: AGPL-3.0-or-later
// The browser's middleware: which node is asked, and how a song survives its node.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { askNodes, askWaiting, type Ask, type Fetch } from '../../src/worker/forward';
import { addressesIn, NodeBook } from '../../src/worker/node_book';
import { answerFrom, parseContentRange, parseRange } from '../../src/worker/range';
import { relay } from '../../src/worker/relay';

vi.mock('../../src/storage/database', () => ({
  setting: async (name: string) => (name === 'nodes' ? [{ url: second, name: '' }] : undefined),
}));

const own = 'https://own.example';
const [second, third] = ['https://second.example', 'https://third.example'];
const ask: Ask = { path: '/api/v1/songs/x/audio', method: 'GET', headers: { Authorization: 'Bearer t' } };
const whole = Uint8Array.from({ length: 1000 }, (_, index) => (index * 7) % 251);

let now = 0;
function bookOf(...nodes: string[]): NodeBook {
  const book = new NodeBook(own, () => now);
  book.learn(nodes.map((url) => ({ url, name: '' })));
  return book;
}

/** A node that has the song and serves ranges; `dieAt`: breaks off before this byte; `hangAt`: sends nothing more. */
function node(options: { dieAt?: number; hangAt?: number; status?: number; etag?: string; bytes?: Uint8Array; endEarly?: boolean } = {}) {
  const bytes = options.bytes ?? whole;
  return (init: RequestInit): Response => {
    if (options.status) return Response.json({}, { status: options.status });
    const range = parseRange((init.headers as Record<string, string>).Range ?? null);
    const first = range?.first ?? 0;
    const last = range?.last ?? bytes.length - 1;
    let at = first;
    const body = new ReadableStream<Uint8Array>({
      pull(controller) {
        if (options.dieAt !== undefined && at >= options.dieAt)
          return options.endEarly ? controller.close() : controller.error(new TypeError('network error'));
        if (options.hangAt !== undefined && at >= options.hangAt) return new Promise(() => {});
        if (at > last) return controller.close();
        const end = Math.min(at + 100, last + 1, options.dieAt ?? Infinity, options.hangAt ?? Infinity);
        controller.enqueue(bytes.slice(at, end));
        at = end;
      },
    });
    const headers: Record<string, string> = {
      'Content-Type': 'audio/mpeg', 'Content-Length': String(last - first + 1), ETag: options.etag ?? '"audio"', 'X-Secret': 'kept back',
    };
    if (range) headers['Content-Range'] = `bytes ${first}-${last}/${bytes.length}`;
    return new Response(body, { status: range ? 206 : 200, headers });
  };
}

/** Fetches from pretended nodes; one that is missing refuses connections. */
function network(nodes: Record<string, ReturnType<typeof node>>) {
  const asked: { node: string; range?: string }[] = [];
  const fetcher: Fetch = (url, init) => {
    const { origin, pathname } = new URL(url);
    // A node that hangs does not reply to probes either.
    if (pathname === '/readyz') return new Promise(() => {});
    asked.push({ node: origin, range: (init.headers as Record<string, string>).Range });
    return nodes[origin] ? Promise.resolve(nodes[origin](init)) : Promise.reject(new TypeError('refused'));
  };
  return { fetcher, asked };
}
const bytesOf = async (response: Response) => new Uint8Array(await response.arrayBuffer());

beforeEach(() => void (now = 0));
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe('a song whose nodes are offline', () => {
  const media = { ...ask, media: true };
  const offline = () => Response.json({ message_id: 'song_node_offline', message_args: ['attic'] }, { status: 503 });

  it('is reported without waiting for each other node, and asked for once', async () => {
    vi.useFakeTimers();
    const asked: string[] = [];
    const fetcher: Fetch = (url, { signal }) => {
      asked.push(new URL(url).origin);
      if (url.startsWith(own)) return Promise.resolve(offline());
      return new Promise((_, reject) => signal!.addEventListener('abort', reject));
    };
    const book = bookOf(second, third);
    let response: Response | undefined;
    void relay(book, fetcher, media).then((answer) => (response = answer));
    await vi.advanceTimersByTimeAsync(1_000);
    expect(response?.status).toBe(503);
    expect(await (await relay(book, fetcher, media))!.json()).toMatchObject({ message_args: ['attic'] });
    expect(asked).toEqual([own, second, third]);

    await vi.advanceTimersByTimeAsync(2_000);
    void relay(book, fetcher, media);
    await vi.advanceTimersByTimeAsync(0);
    expect(asked.length).toBeGreaterThan(3);
  });

  it('plays from another node if the first is the one that is cut off', async () => {
    const { fetcher } = network({ [own]: offline, [third]: node() });
    expect(await bytesOf((await relay(bookOf(second, third), fetcher, media))!)).toEqual(whole);
  });
});

describe('ranges', () => {
  it('are read strictly', () => {
    expect(parseRange('bytes=5-')).toEqual({ first: 5, last: null });
    expect(parseRange('bytes=5-9')).toEqual({ first: 5, last: 9 });
    for (const text of [null, '', 'bytes=-5', 'bytes=9-5', 'bytes=1-2,4-5', 'items=1-2']) expect(parseRange(text)).toBeNull();
    expect(parseContentRange('bytes 5-9/100')).toEqual({ first: 5, last: 9, size: 100 });
    expect(parseContentRange('bytes */100')).toBeNull();
  });
  it('of a kept song are answered like a node answers them', async () => {
    const blob = new Blob([whole]);
    const part = answerFrom(blob, 'audio/flac', 'bytes=10-19');
    expect(part.status).toBe(206);
    expect(part.headers.get('Content-Range')).toBe('bytes 10-19/1000');
    expect(await bytesOf(part)).toEqual(whole.slice(10, 20));
    expect(answerFrom(blob, 'audio/flac', null).status).toBe(200);
    expect(answerFrom(blob, 'audio/flac', 'bytes=1000-').status).toBe(416);
    expect(answerFrom(blob, 'audio/flac', 'bytes=990-5000').headers.get('Content-Length')).toBe('10');
  });
});

describe('the book of nodes', () => {
  it('puts the own node first, then the quickest', () => {
    const book = bookOf(second, third);
    book.succeeded(second, 80);
    book.succeeded(third, 5);
    book.succeeded(own, 300);
    expect(book.order()).toEqual([own, third, second]);
  });
  it('puts those that failed last, and has them probed when their rest is over', () => {
    const book = bookOf(second);
    book.failed(own);
    expect(book.order()).toEqual([second, own]);
    expect(book.dueForProbe()).toEqual([]);
    now = 1_000;
    expect(book.dueForProbe()).toEqual([own]);
    expect(book.dueForProbe()).toEqual([]);
    book.succeeded(own, 5);
    expect(book.order()).toEqual([own, second]);
  });
  it('rests longer after each failure, at most half a minute', () => {
    const book = bookOf();
    for (let i = 0; i < 10; i += 1) book.failed(own);
    now = 29_999;
    expect(book.dueForProbe()).toEqual([]);
    now = 30_000;
    expect(book.dueForProbe()).toEqual([own]);
  });
  it('knows every address of a node that has several', () => {
    const book = bookOf();
    book.learn(addressesIn({ nodes: [{ id: 'a', name: 'attic', http: [second, third], state: 'live', round_trip_ms: 1 }] }));
    expect(book.order()).toEqual([own, second, third]);
    expect(book.remembered()[1]).toEqual({ url: second, name: 'attic' });
  });
  it('drops the addresses that a member no longer has', () => {
    const book = bookOf();
    const moved = 'https://moved.example';
    book.update([{ url: own, name: 'attic' }, { url: second, name: 'attic' }, { url: third, name: 'cellar' }]);
    book.update([{ url: `${moved}/`, name: 'attic' }]);
    expect(book.order()).toEqual([own, third, moved]);
  });
  it('learns only addresses that a page of HTTPS may ask', () => {
    expect(bookOf('http://plain.example', 'ftp://x', 'nonsense', `${second}/`).order()).toEqual([own, second]);
  });
});

describe('small answers', () => {
  it('come from the next node when one is dead or cannot', async () => {
    const { fetcher, asked } = network({ [second]: node({ status: 503 }), [third]: node() });
    const answered = await askNodes(bookOf(second, third), fetcher, ask);
    expect(answered?.node).toBe(third);
    expect(asked.map((one) => one.node)).toEqual([own, second, third]);
  });
  it('do not end a login that only a fallback node refuses', async () => {
    const { fetcher } = network({ [own]: node({ status: 503 }), [second]: node({ status: 401 }) });
    expect((await askNodes(bookOf(second), fetcher, ask))?.response.status).toBe(503);
  });
  it('that settle the matter are not asked for again', async () => {
    const { fetcher, asked } = network({ [own]: node({ status: 404 }), [second]: node() });
    expect((await askNodes(bookOf(second), fetcher, ask))?.response.status).toBe(404);
    expect(asked).toHaveLength(1);
  });
  it('say what the last one said when none can, and nothing when none lives', async () => {
    const busy = network({ [own]: node({ status: 503 }) });
    expect((await askNodes(bookOf(second), busy.fetcher, ask))?.response.status).toBe(503);
    expect(await askNodes(bookOf(second), network({}).fetcher, ask)).toBeUndefined();
  });
  it('are not awaited from a node that hangs', async () => {
    vi.useFakeTimers();
    const live = node();
    const fetcher: Fetch = (url, init) =>
      url.startsWith(own)
        ? new Promise((_, reject) => init.signal!.addEventListener('abort', () => reject(new Error('aborted'))))
        : Promise.resolve(live(init));
    const answered = askNodes(bookOf(second), fetcher, ask);
    await vi.advanceTimersByTimeAsync(4_000);
    expect((await answered)?.node).toBe(second);
  });
  it('are not awaited from each address in another home', async () => {
    vi.useFakeTimers();
    const homes = [1, 2, 3, 4, 5].map((host) => `https://192.168.1.${host}`);
    const waitedFor: string[] = [];
    const fetcher: Fetch = (url, init) => {
      if (url.endsWith(ask.path)) waitedFor.push(new URL(url).origin);
      return url.startsWith(second)
        ? Promise.resolve(node()(init))
        : new Promise((_, reject) => init.signal!.addEventListener('abort', () => reject(new Error('aborted'))));
    };
    const answered = askNodes(bookOf(...homes, second), fetcher, ask);
    await vi.runAllTimersAsync();
    expect((await answered)?.node).toBe(second);
    expect(waitedFor).toEqual([own, second]);
  });
});

describe('a song', () => {
  it('passes through unchanged, without fields that are not for the page', async () => {
    const { fetcher } = network({ [own]: node() });
    const answer = (await relay(bookOf(second), fetcher, ask))!;
    expect(answer.status).toBe(200);
    expect(answer.headers.get('Content-Length')).toBe('1000');
    expect(answer.headers.get('X-Secret')).toBeNull();
    expect(await bytesOf(answer)).toEqual(whole);
  });
  for (const [what, options] of Object.entries({ breaks: { dieAt: 350 }, 'ends too early': { dieAt: 350, endEarly: true } })) {
    it(`goes on at the byte on another node when its node ${what}`, async () => {
      const { fetcher, asked } = network({ [own]: node(options), [second]: node() });
      const sources: string[] = [];
      const answer = await relay(bookOf(second), fetcher, ask, { onSource: (source) => sources.push(source) });
      expect(await bytesOf(answer!)).toEqual(whole);
      expect(asked[1]).toEqual({ node: second, range: 'bytes=350-999' });
      expect(sources).toEqual([own, second]);
    });
  }
  it('survives one node after the other', async () => {
    const { fetcher } = network({ [own]: node({ dieAt: 200 }), [second]: node({ dieAt: 640 }), [third]: node() });
    expect(await bytesOf((await relay(bookOf(second, third), fetcher, ask))!)).toEqual(whole);
  });
  it('resumes within the range that was asked', async () => {
    const { fetcher, asked } = network({ [own]: node({ dieAt: 350 }), [second]: node() });
    const ranged = { ...ask, headers: { ...ask.headers, Range: 'bytes=300-599' } };
    const answer = (await relay(bookOf(second), fetcher, ranged))!;
    expect(answer.status).toBe(206);
    expect(answer.headers.get('Content-Range')).toBe('bytes 300-599/1000');
    expect(await bytesOf(answer)).toEqual(whole.slice(300, 600));
    expect(asked[1].range).toBe('bytes=350-599');
  });
  it('leaves a node that stands still while somebody listens', async () => {
    vi.useFakeTimers();
    const { fetcher } = network({ [own]: node({ hangAt: 500 }), [second]: node() });
    const bytes = relay(bookOf(second), fetcher, ask).then((answer) => bytesOf(answer!));
    await vi.advanceTimersByTimeAsync(2_600);
    expect(await bytes).toEqual(whole);
  });
  it('that nobody wants any more is asked of nobody, and no node is to blame', async () => {
    vi.useFakeTimers();
    const { fetcher, asked } = network({ [own]: node({ hangAt: 100 }), [second]: node() });
    const book = bookOf(second);
    const reader = (await relay(book, fetcher, ask))!.body!.getReader();
    await reader.read();
    await vi.advanceTimersByTimeAsync(100);
    await reader.cancel();
    await vi.advanceTimersByTimeAsync(10_000);
    expect(asked).toHaveLength(1);
    expect(book.order()).toEqual([own, second]);
  });
  it('that nobody wants any more is not taken from the node that was being asked for the rest', async () => {
    vi.useFakeTimers();
    const { fetcher, asked } = network({ [own]: node({ dieAt: 100 }), [second]: node() });
    let answer = () => {};
    let ended: AbortSignal;
    const slow: Fetch = async (url, init) => {
      ended = init.signal!;
      const response = await fetcher(url, init);
      if (url.startsWith(second)) await new Promise<void>((done) => (answer = done));
      return response;
    };
    const reader = (await relay(bookOf(second), slow, ask))!.body!.getReader();
    await reader.read();
    await vi.advanceTimersByTimeAsync(100);
    await reader.cancel();
    answer();
    await vi.advanceTimersByTimeAsync(10_000);
    expect(asked.map((one) => one.node)).toEqual([own, second]);
    expect(ended!.aborted).toBe(true);
  });
  it('is never mixed with other audio', async () => {
    const { fetcher } = network({ [own]: node({ dieAt: 350 }), [second]: node({ etag: '"other"' }), [third]: node() });
    expect(await bytesOf((await relay(bookOf(second, third), fetcher, ask))!)).toEqual(whole);
    const alone = network({ [own]: node({ dieAt: 350 }), [second]: node({ etag: '"other"' }) });
    await expect(bytesOf((await relay(bookOf(second), alone.fetcher, ask))!)).rejects.toThrow();
  });
  it('fails when nobody has the rest', async () => {
    const { fetcher } = network({ [own]: node({ dieAt: 350 }) });
    await expect(bytesOf((await relay(bookOf(), fetcher, ask))!)).rejects.toThrow('no node has the rest');
  });
});

describe('a slow node', () => {
  const after = (ms: number) => new Promise((done) => setTimeout(done, ms));
  const ready = async () => new Response('ready');

  /** The own node sends its head after `headMs`, and a piece of the song after each of `pausesMs`. */
  function slowNode(headMs: number, pausesMs: number[], probe: () => Promise<Response>) {
    const { fetcher: others, asked } = network({ [second]: node() });
    const fetcher: Fetch = async (url, init) => {
      if (!url.startsWith(own)) return url.endsWith(ask.path) ? others(url, init) : ready();
      if (url.endsWith('/readyz')) return probe();
      await after(headMs);
      const size = whole.length / pausesMs.length;
      const body = new ReadableStream<Uint8Array>({
        async start(controller) {
          for (const [index, ms] of pausesMs.entries()) {
            await after(ms);
            controller.enqueue(whole.slice(index * size, (index + 1) * size));
          }
        },
      });
      return new Response(body, { headers: { 'Content-Length': '1000', ETag: '"audio"' } });
    };
    return { fetcher, asked };
  }

  /** How long the song took, and whether the second node was asked for it. */
  async function play({ fetcher, asked }: ReturnType<typeof slowNode>, book = bookOf(second)) {
    const began = Date.now();
    const playing = relay(book, fetcher, { ...ask, media: true }).then(async (answer) => {
      expect(await bytesOf(answer!)).toEqual(whole);
      return [Date.now() - began, asked.length > 0];
    });
    await vi.advanceTimersByTimeAsync(60_000);
    return playing;
  }
  beforeEach(() => void vi.useFakeTimers());

  const never = () => new Promise<Response>(() => {});
  const cutOff = async () => new Response('ready', { headers: { 'Kadenza-Quorum': 'false' } });
  it.each([
    ['keeps a song while it replies to probes', 1, [6_000, 6_000], ready, 12_001, false],
    ['keeps a request whose head is late', 9_000, [1], ready, 9_001, false],
    ['keeps a song on a link whose queue grows', 1, [9_000], (() => { let ms = 1_000; return () => after((ms *= 1.5)).then(ready); })(), 9_001, false],
    ['loses a song after 2.5 s of silence', 1, [1, 50_000], never, 2_502, true],
    ['loses a request after 4 s of silence', 50_000, [1], never, 4_000, true],
    ['loses a song if it has no quorum', 1, [1, 50_000], cutOff, 2_502, true],
    ['loses a song of which nothing comes for 15 s', 1, [1, 50_000], ready, 15_002, true],
  ])('%s', async (_, headMs, pausesMs, probe, ms, left) => {
    expect(await play(slowNode(headMs, pausesMs, probe))).toEqual([ms, left]);
  });

  it('keeps a song while another fills the link and no probe gets through', async () => {
    const book = bookOf(second);
    setInterval(() => book.received(own, 1_000), 1_000);
    expect(await play(slowNode(1, [8_000], never), book)).toEqual([8_001, false]);
  });

  it('stays the first choice when a request times out behind a song', async () => {
    const book = bookOf(second);
    setInterval(() => book.received(own, 1_000), 1_000);
    const fetcher: Fetch = (url, { signal }) =>
      url.startsWith(own) ? new Promise((_, reject) => signal!.addEventListener('abort', reject)) : ready();
    const answered = askNodes(book, fetcher, ask);
    await vi.advanceTimersByTimeAsync(4_000);
    expect([(await answered)?.node, book.order()[0]]).toEqual([second, own]);
  });
});

it('tells the nodes that it knew before the browser stopped it', async () => {
  const listeners: Record<string, (event: object) => void> = {};
  vi.stubGlobal('self', { location: new URL(`${own}/sw.js`), addEventListener: (type: string, listener: () => void) => (listeners[type] = listener) });
  vi.stubGlobal('__EDITION__', '');
  await import('../../src/worker/sw');
  const source = { postMessage: vi.fn() };
  await new Promise((waitUntil) => listeners.message({ data: { type: 'nodes' }, source, waitUntil }));
  expect(source.postMessage).toHaveBeenCalledWith({ type: 'nodes', urls: [own, second] });
});

describe('a long poll', () => {
  const poll: Ask = { ...ask, path: '/api/v1/me/events?wait=20' };
  /** The own node answers after `ownMs`, the others at once. Each answers with the URL that it was asked for. */
  const answering = (ownMs: number): Fetch => (url, { signal }) =>
    new Promise((resolve, reject) => {
      setTimeout(() => resolve(new Response(url)), url.startsWith(own) ? ownMs : 0);
      signal!.addEventListener('abort', reject);
    });
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it.each([
    ['waits on its node', 20_000, `${own}/api/v1/me/events?wait=20`, own],
    ['leaves a silent node, and does not wait on the next', 1e6, `${second}/api/v1/me/events?wait=0`, second],
  ])('%s', async (_, ownMs, url, best) => {
    const book = bookOf(second);
    const asking = askWaiting(book, answering(ownMs), poll);
    await vi.advanceTimersByTimeAsync(25_000);
    expect([await (await asking)!.response.text(), book.order()[0]]).toEqual([url, best]);
  });

  it('blames no node when it is cancelled', async () => {
    const [book, controller] = [bookOf(second), new AbortController()];
    const asking = askWaiting(book, answering(1e6), { ...poll, signal: controller.signal });
    controller.abort();
    expect([await asking, book.order()[0]]).toEqual([undefined, own]);
  });
});

it.each([404, 502, 503, 504])('takes a %i that is not from Kadenza for a proxy whose node is down', async (status) => {
  const fetcher: Fetch = async (url) => (url.startsWith(own) ? new Response('no backend', { status }) : Response.json({}));
  for (const send of [askNodes, askWaiting]) {
    const book = bookOf(second);
    expect((await send(book, fetcher, ask))?.node).toBe(second);
    expect(book.order()).toEqual([second, own]);
  }
});
