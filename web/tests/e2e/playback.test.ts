// SPDX-License-Identifier: AGPL-3.0-or-later
// Playback through interruptions, long lists, the Back button and outages.
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { ArtistDetail, Song } from '../../src/api/types';
import { loaded } from './axe';
import { launch, listen, playsFor, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { encodeAs } from './encode';
import { inspect, phone } from './inspect';
import { watchLaterParts } from './later';
import { KadenzaNode, tone, until } from './node';

/** More than one page of any list. */
const manyCount = 230;
const rareFormats = { mp2: 'mp2', adpcm_ms: 'wav', alac: 'mka' };

let browser: Browser;
let node: KadenzaNode;
let page: Page;
let complaints: () => string[];
let rare: Song[];
let band: Song;

const upload = async (audio: Buffer, tags: Record<string, string>) => (await node.upload(audio, tags)) as Song;

beforeAll(async () => {
  [browser, node] = await Promise.all([
    launch('--host-resolver-rules=MAP *.kadenza.test 127.0.0.1'),
    KadenzaNode.start(),
  ]);
  for (const [index, title] of ['B2', 'A1', 'B1', 'A2'].entries()) {
    const tags = { title, artist: 'Band', album: title[0], track: title[1], year: title[0] === 'A' ? '2001' : '1999' };
    band = await upload(tone(300 + index, 120, { rate: 8_000 }), tags);
  }
  rare = await Promise.all(
    Object.entries(rareFormats).map(([codec, extension], index) =>
      upload(encodeAs(tone(400, 40), codec, extension), {
        title: codec,
        artist: 'Rare',
        album: 'Rare',
        track: `${index + 1}`,
      }),
    ),
  );
  const short = tone(500, 0.1, { rate: 8_000 });
  for (let from = 0; from < manyCount; from += 2)
    await Promise.all(
      [from, from + 1].map((n) => upload(short, { title: `Song ${n}`, artist: 'Many', album: `Album ${n}` })),
    );
  ({ page, complaints } = await visitor(browser, phone));
  await listen(page);
  await signIn(page, node);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const button = (name: string | RegExp, on = page) => on.getByRole('button', { name, exact: true });
const nowPlaying = () => page.getByRole('dialog', { name: 'Now playing' });
const queue = () => page.getByRole('list', { name: 'Queue' });
const queued = () => queue().locator('.names button').allInnerTexts();
const currentTitle = () => page.evaluate(() => navigator.mediaSession.metadata?.title);
async function openQueue(): Promise<void> {
  await page.locator('body').press('f');
  await page.getByRole('tab', { name: 'Queue' }).click();
}

it('plays an artist album by album, and reorders the queue by touch and by key', async () => {
  const { albums } = await node.api<ArtistDetail>(`/artists/${band.artist_id}`);
  const [a, b, c, d] = albums.flatMap(({ title }) => [`${title}1`, `${title}2`]);
  await page.goto(`${node.url}/artist/${band.artist_id}`);
  await page.getByRole('main').getByRole('button', { name: 'Play', exact: true }).click();
  await playsFor(page, 0.1);
  await openQueue();
  await expect.poll(queued).toEqual([a, b, c, d]);

  await button(`Move ${d}`).hover();
  const { x, y } = (await button(`Move ${d}`).boundingBox())!;
  const devtools = await page.context().newCDPSession(page);
  for (const [type, up] of [
    ['touchStart', 0],
    ['touchMove', 40],
    ['touchMove', 112],
  ] as const)
    await devtools.send('Input.dispatchTouchEvent', { type, touchPoints: [{ x: x + 18, y: y + 22 - up }] });
  await devtools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await expect.poll(queued).toEqual([a, d, b, c]);
  await button(`Move ${d}`).press('ArrowDown');
  await expect.poll(queued).toEqual([a, b, d, c]);
  await inspect(page, 'queue');
});

it('closes a dialog, then Now Playing, with Back', async () => {
  const url = page.url();
  await button('Add to playlist').click();
  await page.locator('dialog.form').waitFor();
  await page.goBack();
  await page.locator('dialog.form').waitFor({ state: 'detached' });
  expect(await nowPlaying().isVisible()).toBe(true);
  await page.goBack();
  await nowPlaying().waitFor({ state: 'detached' });
  expect(page.url()).toBe(url);
});

it('shows Play after a pause from outside, and plays what another tab chooses', async () => {
  const dock = page.getByRole('region', { name: 'Player' });
  await page.evaluate(() => (window as unknown as { decks: HTMLAudioElement[] }).decks.forEach((deck) => deck.pause()));
  await dock.getByRole('button', { name: 'Play', exact: true }).click();
  await playsFor(page, 0.1);
  const other = await page.context().newPage();
  await other.goto(`${node.url}/album/${band.album_id}`);
  await other.getByText('Sound is in another tab').waitFor();
  await button('Play A2 by Band', other).click();
  await dock.getByText('A2').waitFor();
  await playsFor(page, 0.1);
  await other.close();
});

it('returns to the same place in the same random order, with one Back', async () => {
  await page.goto(`${node.url}/albums?order=random`);
  const cards = page.getByRole('main').locator('article');
  await until('a second page of albums', async () => {
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    return (await cards.count()) > 100;
  });
  const link = cards.nth(90).getByRole('link').first();
  const href = await link.getAttribute('href');
  await loaded(page);
  const y = await link.evaluate((element: HTMLElement) => {
    element.scrollIntoView({ block: 'center' });
    const left = scrollY;
    element.click();
    return left;
  });
  await button('Download').waitFor();
  await page.locator('body').press('f');
  await nowPlaying().press('Escape');
  await nowPlaying().waitFor({ state: 'detached' });
  await page.goBack();
  await expect.poll(() => page.evaluate(() => scrollY)).toBe(y);
  expect(await link.getAttribute('href')).toBe(href);
});

it('shuffles all songs, and shows the whole queue', async () => {
  await page.goto(`${node.url}/songs`);
  await button('Shuffle all').click();
  await playsFor(page, 0);
  await button('Pause').click();
  await openQueue();
  const last = queue().locator(`[aria-posinset="${manyCount + 7}"]`);
  await until('the last song is drawn', async () => {
    await queue().evaluate((list) => list.scrollIntoView({ block: 'end' }));
    return (await last.count()) > 0;
  });
  expect(await queue().getByRole('listitem').count()).toBeLessThan(40);
});

it('plays downloads of formats that the browser only claims to play, and sends offline changes later', async () => {
  await page.goto(`${node.url}/album/${rare[0].album_id}`);
  await button('Download').click();
  await button('Remove download').waitFor();
  await node.kill();
  await page.reload();
  for (const { title } of rare) {
    await button(`Play ${title} by Rare`).click();
    await expect.poll(currentTitle).toBe(title);
    await playsFor(page, 0.2);
  }
  await page.locator('body').press('ArrowRight');
  await page.locator('body').press('Space');
  await until('a seek', async () =>
    page.evaluate(() =>
      (window as unknown as { decks: HTMLAudioElement[] }).decks.some((deck) => deck.currentTime > 5),
    ),
  );

  await button('More options for mp2').click();
  await page.getByRole('menuitem', { name: 'Add to favorites' }).click();
  await page.goto(`${node.url}/favorites`);
  await expect.poll(() => page.locator('.row button.title').allInnerTexts()).toEqual(['mp2']);
  await page.goto(`${node.url}/artists`);
  const artists = () => page.locator('main .name').allInnerTexts();
  await expect.poll(artists).toEqual(['Rare']);
  await node.launch();
  await expect.poll(artists).toEqual(['Band', 'Many', 'Rare']);
  await expect
    .poll(async () => (await node.api<{ items: Song[] }>('/me/songs?order=starred')).items.map(({ title }) => title))
    .toEqual(['mp2']);
});

const hasStoredNodes = () =>
  new Promise<boolean>((resolve) => {
    const opening = indexedDB.open('kadenza');
    opening.onsuccess = () => {
      const counting = opening.result.transaction('settings').objectStore('settings').count('nodes');
      counting.onsuccess = () => resolve(counting.result > 0);
    };
  });

it.each(['localhost', 'corrupt.kadenza.test'])(
  'skips a song whose only copy is corrupt in the middle, at %s',
  async (host) => {
    const cluster = new Cluster(() => ({ host }));
    try {
      const own = await cluster.add();
      const tags = { artist: 'Band', album: 'Worn' };
      await own.upload(tone(330, 1), { ...tags, title: 'Intro', track: '1' });
      const worn = (await own.upload(tone(440, 20), { ...tags, title: 'Worn', track: '2' })) as Song;
      await own.upload(tone(550, 60), { ...tags, title: 'Whole', track: '3' });
      await own.kill();
      const file = join(own.data, 'blobs/objects', worn.audio_hash.slice(0, 2), worn.audio_hash);
      const bytes = readFileSync(file);
      bytes[500_000] ^= 1;
      chmodSync(file, 0o600);
      writeFileSync(file, bytes);
      await own.launch();

      const { page: listener, context } = await visitor(browser);
      await signIn(listener, own, '/', host === 'localhost');
      await listener.goto(`${own.url}/album/${worn.album_id}`);
      await listener.getByRole('button', { name: 'Play Intro by Band' }).click();
      await until('the next song plays', () =>
        listener.evaluate(() => navigator.mediaSession.metadata?.title === 'Whole'),
      );
      await context.close();
    } finally {
      await cluster.destroy();
    }
  },
);

it('without a secure context, says why it cannot download, and leads to another node when its own dies', async () => {
  const cluster = new Cluster((name) => ({ host: `${name}.kadenza.test` }));
  try {
    const [first, second] = await cluster.grow(2);
    const { album_id } = (await first.upload(tone(440, 1), { title: 'One', artist: 'Band', album: 'One' })) as Song;
    await until('the album is listed', () => first.api(`/albums/${album_id}`).catch(() => null));
    const { page: insecure } = await visitor(browser, phone);
    const laterParts = watchLaterParts(insecure);
    await signIn(insecure, first, '/', false);
    await insecure.goto(`${first.url}/album/${album_id}`);
    await until('the notice, which does not last', async () => {
      await button('Download', insecure).click();
      return (await insecure.getByText('need a trusted HTTPS connection').count()) > 0;
    });
    await until('the page knows the nodes', () => insecure.evaluate(hasStoredNodes));
    await laterParts();

    await first.kill();
    await insecure.fill('#search', 'one');
    await button('Continue on node2', insecure).waitFor();
    expect(await insecure.locator('body').innerText()).not.toMatch(/offline|your connection|node1/);
    await inspect(insecure, 'node_down');
    await button('Continue on node2', insecure).click();
    await insecure.waitForURL(`${second.url}/search?q=one`);
    await button('Account of admin', insecure).waitFor();
  } finally {
    await cluster.destroy();
  }
});
