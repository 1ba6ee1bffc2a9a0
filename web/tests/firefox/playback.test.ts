// SPDX-License-Identifier: AGPL-3.0-or-later
// Playback and downloads in Firefox, through a proxy that can slow the audio down or cut it short.
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream';

import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { freePort, KadenzaNode, sha256, sleep, tone, until } from '../e2e/node';
import { counter, faults, hum, humErrors, record, recording, tapModule, total, uploadAlbum } from '../e2e/samples';
import { Firefox } from './firefox';

const firefox = new Firefox();
/** 10.6 MB, which take 48 s at the slow rate. */
const long = tone(440, 60, { channels: 2 });
const slowBytesPerMs = 220;
let node: KadenzaNode;
let proxy: Server;
let url: string;
let song: Song;
/** The responses with audio of `song`. */
let transfers: { path: string; bytes: number }[] = [];
/** Ends each such response after this many bytes, without an error, as Firefox does when it stops a worker. */
let cutAfter = Infinity;
/** Whether `Range` reaches the node. */
let resumable = true;

beforeEach(() => {
  transfers = [];
  cutAfter = Infinity;
  resumable = true;
});

async function* impaired(source: AsyncIterable<Buffer>, path: string): AsyncGenerator<Buffer> {
  const transfer = { path, bytes: 0 };
  transfers.push(transfer);
  for await (const chunk of source) {
    const part = chunk.subarray(0, cutAfter - transfer.bytes);
    transfer.bytes += part.length;
    yield part;
    if (transfer.bytes === cutAfter) return;
    if (cutAfter === Infinity) await sleep(chunk.length / slowBytesPerMs);
  }
}

beforeAll(async () => {
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  // Or the player would learn the node's own address, and go around the proxy.
  [node] = await Promise.all([KadenzaNode.start({ args: ['--public-url', url] }), firefox.start()]);
  song = await node.api<Song>(
    `/songs/${(await node.upload(long, { title: 'Long', artist: 'Test', album: 'Slow' })).id}`,
  );
  proxy = createServer((from, to) => {
    if (from.url === '/tap.js') return void to.writeHead(200, { 'Content-Type': 'text/javascript' }).end(tapModule);
    if (!resumable) delete from.headers.range;
    from.pipe(
      request(node.url + from.url, { method: from.method, headers: from.headers }, (answer) => {
        // pipeline() throws if the browser has left already.
        if (to.destroyed) return void answer.destroy();
        if (!from.url!.includes(`${song.id}/audio`))
          return void pipeline(answer, to.writeHead(answer.statusCode!, answer.headers), () => {});
        if (cutAfter < Infinity) delete answer.headers['content-length'];
        to.writeHead(answer.statusCode!, { ...answer.headers, 'cache-control': 'no-store' });
        pipeline(impaired(answer, from.url!), to, () => {});
      }).on('error', () => to.destroy()),
    );
  }).listen(port, '127.0.0.1');
  await once(proxy, 'listening');
  await firefox.goto((await node.oneTimeLink()).replace(node.url, url));
  await until(
    'signed in, with a worker',
    () => firefox.evaluate(() => !!navigator.serviceWorker.controller && !!document.querySelector('#main')),
    60_000,
  );
  await firefox.evaluate(() => localStorage.setItem('kadenza.preferences', '{"levelling":false,"autoplay":false}'));
});
afterAll(async () => {
  await firefox.stop();
  proxy?.closeAllConnections();
  proxy?.close();
  await node?.destroy();
});

const position = () => firefox.evaluate(() => Number(document.querySelector('.dock [role=slider]')?.ariaValueNow));
const shows = (text: string) => firefox.evaluate((wanted) => document.body.innerText.includes(wanted), text);
const isDownloaded = () => firefox.evaluate(() => !!document.querySelector('[aria-label=Downloaded]'));

/** The hash of the downloaded audio, or null. */
const storedHash = () =>
  firefox.evaluate(async (id) => {
    const stored = await caches.match(`/kept/${id}/audio`);
    if (!stored) return null;
    const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', await stored.arrayBuffer()));
    return [...digest].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  }, song.id);

/** How many bytes one request through the worker yields. */
const fetchedBytes = () =>
  firefox.evaluate(
    (id) =>
      fetch(`/api/v1/songs/${id}/audio`)
        .then((answer) => answer.blob())
        .then(
          ({ size }) => size,
          () => 0,
        ),
    song.id,
  );

async function heardOf(album: string, sampleRate: number): Promise<number[]> {
  await firefox.goto(`${url}/album/${album}`);
  await firefox.evaluate(record, { sampleRate, tapUrl: '/tap.js' });
  await firefox.click('Play Part 1');
  const ended = () =>
    document.querySelector('.dock .title')?.textContent === 'Part 3' &&
    !!document.querySelector('.dock [aria-label=Play]');
  await until('the end of the album', () => firefox.evaluate(ended), 60_000);
  return (await firefox.evaluate(recording)).split(',').map(Number);
}

it.each(['flac', 'alac'])('joins the tracks of an album in %s sample for sample', async (format) => {
  expect(faults(await heardOf(await uploadAlbum(node, format, 44_100, counter), 44_100))).toEqual([`ends at ${total}`]);
});

it.each([
  ['mp3', 44_100],
  ['m4a', 44_100],
  ['opus', 48_000],
])('cuts the encoder delay and padding of an album in %s', async (format, rate) => {
  const { extra, atJoins } = humErrors(await heardOf(await uploadAlbum(node, format, rate, hum(rate)), rate), rate);
  expect(Math.abs(extra)).toBeLessThan(200);
  expect(Math.max(...atJoins)).toBeLessThan(2_000);
});

it('keeps the service worker running through a transfer of more than 30 s', async () => {
  await firefox.goto(`${url}/album/${song.album_id}`);
  expect(await fetchedBytes()).toBe(long.length);
});

it('plays on when Firefox stops the worker all the same', async () => {
  await firefox.goto(`${url}/album/${song.album_id}`);
  // Neither messages nor the saving of the queue keep the worker busy.
  await firefox.evaluate(() => {
    const { fetch: real } = window;
    ServiceWorker.prototype.postMessage = () => {};
    window.fetch = (url, init) => (String(url).includes('/me/') ? new Promise(() => {}) : real(url, init));
  });
  await firefox.click('Play Long');
  expect(await fetchedBytes(), 'the worker was stopped').toBeLessThan(long.length);
  await until('second 55', async () => (await position()) >= 55, 150_000);
});

it('resumes a download that ends early, and does not keep one that stays short', async () => {
  await firefox.goto(`${url}/album/${song.album_id}`);
  cutAfter = 4_000_000;
  resumable = false;
  await firefox.click('Download');
  await until('the error', () => shows('Couldn’t download “Long”'));
  expect([await isDownloaded(), await storedHash()]).toEqual([false, null]);

  transfers = [];
  resumable = true;
  await firefox.goto(`${url}/album/${song.album_id}`);
  await until('the download', isDownloaded);
  expect(await storedHash()).toBe(sha256(long));
  expect(transfers.map(({ bytes }) => bytes)).toEqual([cutAfter, cutAfter, long.length - 2 * cutAfter]);
  await firefox.click('Remove download');
  await until('its removal', async () => !(await isDownloaded()));
});

it('plays, downloads and saves a song whose transfer takes that long', async () => {
  await firefox.goto(`${url}/album/${song.album_id}`);
  for (const name of ['Play Long', 'Download', 'More options for Long', 'Save file']) await firefox.click(name);
  await until('second 50', async () => (await position()) >= 50, 150_000);
  await until('the download', isDownloaded);
  expect(await storedHash()).toBe(sha256(long));
  const saved = () =>
    join(firefox.downloads, readdirSync(firefox.downloads).find((name) => name.endsWith('.wav')) ?? 'none');
  await until('the saved file', () => existsSync(saved()) && sha256(readFileSync(saved())) === sha256(long), 60_000);
  expect(
    transfers.filter(({ path }) => path.includes('download')).map(({ bytes }) => bytes),
    'neither was interrupted',
  ).toEqual([long.length, long.length]);

  await node.kill();
  await firefox.goto(`${url}/kept`);
  await firefox.click('Play Long');
  await until('the start of the song', async () => (await position()) < 40);
  await until('offline playback', async () => (await position()) >= 2);
});
