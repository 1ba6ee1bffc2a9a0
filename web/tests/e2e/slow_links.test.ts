// SPDX-License-Identifier: AGPL-3.0-or-later
// Playback over a slow link to the node, and from replicas with slow uplinks.
import { randomInt } from 'node:crypto';

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { AlbumDetail, Holders, Song } from '../../src/api/types';
import { launch, listen, playsFor, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { encode } from './encode';
import { inspect, phone } from './inspect';
import { tone, until, useRealTimeouts, type KadenzaNode } from './node';
import { Uplinks } from './uplinks';

useRealTimeouts();

const rpcPorts: number[] = [];
const cluster = new Cluster((name, rpcPort) => {
  rpcPorts.push(rpcPort);
  return { args: name === 'node4' ? ['--no-replicas'] : [] };
});
let uplinks: Uplinks;
let browser: Browser;
let replica: KadenzaNode;
/** Stores nothing. */
let entry: KadenzaNode;
let album: Song[];

/** Noise, which FLAC compresses to about 1,000 kbit/s. */
function noise(seconds: number): Buffer {
  const wav = tone(0, seconds, { channels: 2 });
  for (let at = 44; at < wav.length; at += 2) wav.writeInt16LE(randomInt(-1_050, 1_050), at);
  return encode(wav, 'flac');
}

async function upload(name: string, lengthsS: number[]): Promise<Song[]> {
  const songs: Song[] = [];
  for (const [index, seconds] of lengthsS.entries()) {
    const tags = { title: `Part ${index + 1}`, artist: 'Noise', album: name, track: String(index + 1) };
    const { id } = await replica.upload(noise(seconds), tags);
    await until(
      'three replicas',
      async () => (await replica.api<Holders>(`/songs/${id}/holders`)).holders.length === 3,
    );
    await until('the analysis', () => replica.api(`/songs/${id}/waveform`).catch(() => null));
    songs.push(await replica.api<Song>(`/songs/${id}`));
  }
  // A page reads its album once, and the songs reach each catalogue one by one.
  for (const node of [replica, entry])
    await until('the whole album', async () => {
      const listed = await node.api<AlbumDetail>(`/albums/${songs[0].album_id}`).catch(() => null);
      return listed?.songs.length === songs.length;
    });
  expect(songs[0].bit_rate).toSatisfy((rate: number) => rate > 950_000 && rate < 1_050_000);
  return songs;
}

function limitReplicas(kbps?: number): void {
  for (const port of rpcPorts.slice(0, 3)) uplinks.limit(port, kbps);
}

beforeAll(async () => {
  uplinks = new Uplinks();
  [replica, , , entry] = await cluster.grow(4);
  browser = await launch();
  album = await upload('Album', [10, 6, 6]);
});
afterEach(async () => {
  limitReplicas();
  uplinks.limit(replica.port);
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await cluster.destroy();
});

interface Log {
  /** From the first click to the first sound. */
  startMs: number;
  /** The silences of half a second or more after that. */
  stallsMs: number[];
  /** What has sounded, in order: "original", or the query of a transcode. */
  qualities: string[];
  /** A node for each request that the worker has made for audio. */
  nodes: string[];
}

/** Runs in the page. */
function keepLog(): void {
  const log: Log = { startMs: 0, stallsMs: [], qualities: [], nodes: [] };
  const scope = Object.assign(window as unknown as { decks: HTMLAudioElement[] }, { log });
  navigator.serviceWorker.addEventListener(
    'message',
    ({ data }) => data.type === 'source' && log.nodes.push(data.node),
  );
  let [clickedAt, movedAt, stillAt] = [0, 0, 0];
  addEventListener('click', () => (clickedAt ||= performance.now()), true);
  const times = new Map<HTMLAudioElement, number>();
  setInterval(() => {
    const moving = scope.decks.find((deck) => !deck.paused && deck.currentTime > (times.get(deck) ?? 0));
    for (const deck of scope.decks) times.set(deck, deck.currentTime);
    if (!moving) {
      // An element that has audio and is told to play it waits only for the machine's audio clock.
      const isFed = (deck: HTMLAudioElement) =>
        !deck.paused && deck.playbackRate > 0 && deck.readyState >= deck.HAVE_FUTURE_DATA;
      if (!scope.decks.some(isFed)) stillAt = performance.now();
      return;
    }
    if (!movedAt) log.startMs = Math.round(performance.now() - clickedAt);
    else if (stillAt - movedAt >= 500) log.stallsMs.push(Math.round(stillAt - movedAt));
    movedAt = performance.now();
    const quality = /format=\w+&bitrate=\d+/.exec(moving.src)?.[0] ?? 'original';
    if (quality !== log.qualities.at(-1)) log.qualities.push(quality);
  }, 50);
}

const logOf = (page: Page) => page.evaluate(() => (window as unknown as { log: Log }).log);

/** A new phone, at the album of `song`. */
async function open(node: KadenzaNode, song: Song): Promise<Page> {
  const { page } = await visitor(browser, phone);
  await listen(page);
  await page.addInitScript(keepLog);
  await page.addInitScript(() => localStorage.setItem('kadenza.preferences', '{"autoplay":false}'));
  await signIn(page, node, `/album/${song.album_id}`);
  await page.getByRole('button', { name: 'Play Part 1' }).waitFor();
  // On a link that is limited by then, the page's first reads can time out and make the replicas look offline.
  await page.waitForFunction(() => {
    const loaded = performance.getEntriesByType('resource');
    return ['me/events', 'me/bookmarks'].every((path) => loaded.some(({ name }) => name.includes(path)));
  });
  return page;
}

async function play(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Play Part 1' }).click();
  await page.getByRole('button', { name: 'Open Now playing' }).first().click();
}

async function logAtEnd(page: Page, lastTitle: string): Promise<Log> {
  const now = page.getByRole('dialog').filter({ has: page.getByRole('heading', { name: lastTitle }) });
  await now.getByRole('button', { name: 'Play', exact: true }).waitFor();
  const log = await logOf(page);
  console.log(JSON.stringify(log));
  return log;
}

it('plays the original on a fast link', async () => {
  const page = await open(replica, album[0]);
  await play(page);
  await playsFor(page, 3);
  expect((await logOf(page)).qualities).toEqual(['original']);
  expect(await page.getByRole('dialog').innerText()).toMatch(/FLAC · [\d,]+ kbps/);
  expect(await page.getByText('playing as').count()).toBe(0);
});

it('plays a FLAC album at 400 kbit/s with at most one short stall, and shows the quality', async () => {
  const page = await open(replica, album[0]);
  uplinks.limit(replica.port, 400);
  await play(page);
  await page.getByText(/Slow connection: playing as Opus · (192|128) kbps/).waitFor();
  const { stallsMs, qualities } = await logAtEnd(page, 'Part 3');
  await inspect(page, 'reduced_quality');
  expect(stallsMs).toSatisfy((stalls: number[]) => stalls.length <= 1 && stalls.every((ms) => ms < 5_000));
  expect(qualities.at(-1)).toContain('opus');
});

it('lowers the quality of a single song, and returns to the original at the next once the link is fast', async () => {
  // The player tests the link once, when the transcode has arrived. That must take long enough to lift the limit first.
  const [single] = await upload('Single', [36]);
  const page = await open(replica, single);
  uplinks.limit(replica.port, 400);
  await play(page);
  await page.getByText('Slow connection').waitFor();
  uplinks.limit(replica.port);
  await logAtEnd(page, 'Part 1');
  await page.getByRole('dialog').getByRole('button', { name: 'Play', exact: true }).click();
  await expect
    .poll(async () => (await logOf(page)).qualities.slice(-2))
    .toEqual([expect.stringContaining('opus'), 'original']);
});

it('stays with an entry node that is alive but waits for slow replicas', async () => {
  const [song] = await upload('Trickle', [2]);
  const page = await open(entry, song);
  // A chunk of 64 KiB takes longer than a silent node is given.
  limitReplicas(100);
  const fetched = await page.evaluate(
    async (id) => (await (await fetch(`api/v1/songs/${id}/audio`)).arrayBuffer()).byteLength,
    song.id,
  );
  // The page also fetches the song's start by itself.
  expect([fetched, new Set((await logOf(page)).nodes)]).toEqual([song.size, new Set([entry.url])]);
});

it.each([
  ['a song', [15]],
  ['an album', [8, 8]],
])('plays %s of 1,000 kbit/s from three uplinks of 500 kbit/s without a stall', async (name, lengthsS) => {
  const [song] = await upload(name, lengthsS);
  const page = await open(entry, song);
  limitReplicas(500);
  await play(page);
  expect(await logAtEnd(page, `Part ${lengthsS.length}`)).toMatchObject({ stallsMs: [], qualities: ['original'] });
});

it('keeps the original when it is the replicas that are too slow', async () => {
  const [song] = await upload('Starved', [6, 4]);
  const page = await open(entry, song);
  limitReplicas(200);
  await play(page);
  expect((await logAtEnd(page, 'Part 2')).qualities).toEqual(['original']);
});
