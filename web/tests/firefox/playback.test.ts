// SPDX-License-Identifier: AGPL-3.0-or-later
// Playback and downloads in Firefox, through a proxy that can slow the audio down.
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';

import { afterAll, beforeAll, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { KadenzaNode, sha256, sleep, tone, until } from '../e2e/node';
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
let slowRequests = 0;

async function* slowly(source: AsyncIterable<Buffer>) {
  for await (const chunk of source) {
    yield chunk;
    await sleep(chunk.length / slowBytesPerMs);
  }
}

beforeAll(async () => {
  [node] = await Promise.all([KadenzaNode.start(), firefox.start()]);
  song = await node.api<Song>(`/songs/${(await node.upload(long, { title: 'Long', artist: 'Test', album: 'Slow' })).id}`);
  proxy = createServer((from, to) => {
    if (from.url === '/tap.js') return void to.writeHead(200, { 'Content-Type': 'text/javascript' }).end(tapModule);
    const slow = from.url!.includes(`${song.id}/audio`);
    if (slow) slowRequests += 1;
    from.pipe(request(node.url + from.url, { method: from.method, headers: from.headers }, (answer) => {
      to.writeHead(answer.statusCode!, { ...answer.headers, ...(slow && { 'cache-control': 'no-store' }) });
      if (slow) pipeline(answer, slowly, to, () => {});
      else pipeline(answer, to, () => {});
    }).on('error', () => to.destroy()));
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await firefox.goto((await node.oneTimeLink()).replace(node.url, url));
  await until('signed in, with a worker', () => firefox.evaluate(() => !!navigator.serviceWorker.controller && !!document.querySelector('#main')), 60_000);
  await firefox.evaluate(() => localStorage.setItem('kadenza.preferences', '{"levelling":false}'));
});
afterAll(async () => {
  await firefox.stop();
  proxy?.closeAllConnections();
  proxy?.close();
  await node?.destroy();
});

const position = () => firefox.evaluate(() => Number(document.querySelector('.dock [role=slider]')?.ariaValueNow));

async function heardOf(album: string, sampleRate: number): Promise<number[]> {
  await firefox.goto(`${url}/album/${album}`);
  await firefox.evaluate(record, { sampleRate, tapUrl: '/tap.js' });
  await firefox.click('Play Part 1');
  const ended = () => document.querySelector('.dock .title')?.textContent === 'Part 3' && !!document.querySelector('.dock [aria-label=Play]');
  await until('the end of the album', () => firefox.evaluate(ended), 60_000);
  return (await firefox.evaluate(recording)).split(',').map(Number);
}

it.each(['flac', 'alac'])('joins the tracks of an album in %s sample for sample', async (format) => {
  expect(faults(await heardOf(await uploadAlbum(node, format, 44_100, counter), 44_100))).toEqual([`ends at ${total}`]);
});

it.each([['mp3', 44_100], ['m4a', 44_100], ['opus', 48_000]])('cuts the encoder delay and padding of an album in %s', async (format, rate) => {
  const { extra, atJoins } = humErrors(await heardOf(await uploadAlbum(node, format, rate, hum(rate)), rate), rate);
  expect(Math.abs(extra)).toBeLessThan(200);
  expect(Math.max(...atJoins)).toBeLessThan(2_000);
});

it('keeps the service worker running through a transfer of more than 30 s', async () => {
  await firefox.goto(`${url}/album/${song.album_id}`);
  const bytes = await firefox.evaluate(async (id) => (await (await fetch(`/api/v1/songs/${id}/audio`)).arrayBuffer()).byteLength, song.id);
  expect(bytes).toBe(long.length);
});

it('plays, downloads and saves a song whose transfer takes that long', async () => {
  await firefox.goto(`${url}/album/${song.album_id}`);
  for (const name of ['Play Long', 'Download', 'More options for Long', 'Save file']) await firefox.click(name);
  await until('second 50', async () => (await position()) >= 50, 150_000);
  await until('the download', () => firefox.evaluate(() => !!document.querySelector('[aria-label=Downloaded]')), 60_000);
  const saved = () => join(firefox.downloads, readdirSync(firefox.downloads).find((name) => name.endsWith('.wav')) ?? 'none');
  await until('the saved file', () => existsSync(saved()) && sha256(readFileSync(saved())) === sha256(long), 60_000);

  slowRequests = 0;
  await node.kill();
  await firefox.goto(`${url}/kept`);
  await firefox.click('Play Long');
  await until('offline playback', async () => [2, 3, 4].includes(await position()));
  expect(slowRequests).toBe(0);
});
