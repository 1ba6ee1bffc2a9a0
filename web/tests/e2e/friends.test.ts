// SPDX-License-Identifier: AGPL-3.0-or-later
// What comes after an album, and what two users see of each other. The tests continue one another.
import { createServer } from 'node:http';

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';

import type { Song } from '../../src/api/types';
import { shelfLength } from '../../src/home/shelves';
import { launch, listen, playsFor, signIn, visitor } from './browser';
import { encode } from './encode';
import { freePort, KadenzaNode, tone } from './node';

let browser: Browser;
let node: KadenzaNode;
let page: Page;
let complaints: () => string[];
let token: string;
const songs: Record<string, Song> = {};

const asFriend = <T>(method: string, path: string, body?: object) =>
  node.api<T>(path, {
    method,
    body: body instanceof Buffer ? new Uint8Array(body) : JSON.stringify(body),
    headers: { Authorization: `Bearer ${token}` },
  });

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  const body = JSON.stringify({ user: 'bo', password: 'a long enough password', role: 'uploader' });
  await node.api('/users', { method: 'POST', body });
  ({ token } = await node.api<{ token: string }>('/session', {
    method: 'POST',
    body,
    headers: { 'Content-Type': 'application/json' },
  }));
  ({ page, complaints } = await visitor(browser));
  await listen(page);
  await signIn(page, node);
  await page.getByText('Add a music folder').waitFor();
  for (const [title, artist, album, genre, seconds] of [
    ['Dawn', 'Trio', 'Day', 'Jazz', 1],
    ['Dusk', 'Trio', 'Day', 'Jazz', 2],
    ['Blue', 'Quartet', 'Colors', 'Jazz', 300],
    ['Chapter 1', 'Trio', 'Memoirs', 'Audiobook', 3],
    ['Anvil', 'Forge', 'Iron', 'Metal', 200],
  ] as const) {
    const file = encode(tone(300 + seconds, seconds, { rate: 8_000 }), 'flac', {
      title,
      artist,
      album,
      genre,
      date: '1999',
    });
    songs[title] = (await asFriend<{ song: Song }>('POST', '/songs', file)).song;
  }
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const button = (name: string) => page.getByRole('button', { name, exact: true });
const region = (name: string) => page.getByRole('region', { name });
const titles = () => page.locator('.row button.title').allInnerTexts();
async function choose(about: string, item: string): Promise<void> {
  await button(`More options for ${about}`).click();
  await page.getByRole('menuitem', { name: item, exact: true }).click();
}

it('goes on with fitting music when an album ends', async () => {
  await page.goto(`${node.url}/album/${songs.Dawn.album_id}`);
  await region('More by Trio').getByText('Memoirs').waitFor();
  await button('Play').click();
  await page.locator('.dock', { hasText: /Blue|Anvil/ }).waitFor();
  await playsFor(page, 0.5);
  await expect
    .poll(() => page.evaluate(() => Math.max(...(window as unknown as { heard: Float32Array[] }).heard.at(-1)!)))
    .toBeGreaterThan(0.05);
  await button('Queue').click();
  const queue = page.getByRole('complementary', { name: 'Queue' });
  await queue.getByRole('heading', { name: 'Radio' }).waitFor();
  // All but the spoken word. The order depends on chance, and on how far the analysis is.
  expect((await queue.locator('.names button').allInnerTexts()).sort()).toEqual(['Anvil', 'Blue', 'Dawn', 'Dusk']);
});

it('shows what friends add and play, unless they hide it', async () => {
  const listeners = async () =>
    (await asFriend<{ items: { user: string }[] }>('GET', '/now-playing')).items.map(({ user }) => user);
  await expect.poll(listeners).toEqual(['admin']);
  await page.goto(`${node.url}/settings`);
  await page.getByLabel('Show friends what').uncheck();
  await expect.poll(listeners).toEqual([]);

  await asFriend('PUT', '/me/now-playing', { song: songs.Anvil.id });
  await asFriend('POST', '/playlists', {
    name: 'Jazzy',
    visibility: 'collaborative',
    songs: [songs.Dusk.id, songs.Blue.id],
  });
  // No album is on two shelves, so older ones appear only once Recently added is full.
  for (let n = 0; n <= shelfLength; n += 1)
    await node.upload(tone(700 + n, 1), { title: 'Filler', artist: 'Mine', album: `Mine ${n}` });
  await page.goto(node.url);
  await region('Friends are listening to').getByText('Anvil').waitFor();
  await region('From friends, new to you').getByText('Added by bo').first().waitFor();
  await region('From friends, new to you').getByText('Iron').waitFor();
  await region('Friends’ playlists').getByText('bo · 2 songs').waitFor();
});

it('finds, sorts and filters a playlist, and undoes its clearing and its deletion', async () => {
  await page.fill('#search', 'jazz');
  await page.getByRole('link', { name: 'Jazz', exact: true }).waitFor();
  await page.getByRole('main').getByRole('link', { name: 'Jazzy' }).click();
  await page.getByLabel('Sort by').selectOption('title');
  await expect.poll(titles).toEqual(['Blue', 'Dusk']);
  await page.getByLabel('Find in playlist').fill('trio');
  await expect.poll(titles).toEqual(['Dusk']);
  await page.getByLabel('Find in playlist').fill('');

  await page.getByLabel('Select Dusk').check();
  for (const name of ['Select all', 'Remove', 'Undo']) await button(name).click();
  await expect.poll(titles).toEqual(['Dusk', 'Blue']);
  await choose('Jazzy', 'Delete');
  for (const name of ['Delete', 'Undo']) await button(name).click();
  await expect.poll(() => page.getByTitle('Added by bo').count()).toBe(2);
});

it('lets an admin revoke the link of a friend', async () => {
  await asFriend('POST', '/shares', { items: [{ type: 'album', id: songs.Anvil.album_id }], expires: null });
  await page.goto(`${node.url}/admin/settings`);
  for (const name of ['Revoke “Iron”', 'Revoke']) await button(name).click();
  await page.getByText('Nobody has a public link').waitFor();
});

it('plays a station from another origin, and returns to the queue', async () => {
  const port = await freePort();
  const stream = createServer((_, response) => response.end(tone(500, 120, { rate: 8_000 }))).listen(port, '127.0.0.1');
  onTestFinished(() => stream.close().closeAllConnections());
  await page.getByRole('link', { name: 'Stations' }).click();
  await button('Add station').click();
  await page.getByLabel('Name').fill('Tone FM');
  await page.getByLabel('Stream URL').fill(`http://127.0.0.1:${port}/live`);
  for (const name of ['Add', 'Play Tone FM']) await button(name).click();
  await region('Player').getByText('Live').waitFor();
  await playsFor(page, 0.3);
  await page.fill('#search', 'anvil');
  await button('Play Anvil by Forge').click();
  await region('Player').getByText('Anvil').waitFor();
});
