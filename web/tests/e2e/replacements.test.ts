// SPDX-License-Identifier: AGPL-3.0-or-later
// A friend removes her version of an album, and a listener loses nothing. The tests continue one another.
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Playlist } from '../../src/api/personal';
import type { Song } from '../../src/api/types';
import { downloadedIds, launch, listen, playsFor, signIn, visitor } from './browser';
import { inspect, phone } from './inspect';
import { KadenzaNode, tone } from './node';
import { answerPings } from './pings';

let browser: Browser;
let node: KadenzaNode;
let context: BrowserContext;
let page: Page;
let complaints: () => string[];
let hers: Song[];
let his: Song[];
let playlist: Playlist;

const send = <T>(method: string, path: string, body?: object) =>
  node.api<T>(path, { method, body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
const titles = (rows = '.row') => page.locator(`main ${rows} button.title`).allInnerTexts();
const downloaded = () => page.locator('main .row').getByRole('img', { name: 'Downloaded' }).count();
const playingId = () =>
  page.evaluate(() => {
    const { decks } = window as unknown as { decks: HTMLAudioElement[] };
    return decks
      .find((deck) => !deck.paused && deck.currentTime > 0)
      ?.src.split('/')
      .at(-2);
  });

let hertz = 200;
async function addAlbum(artist: string, album: string, names: string[]): Promise<Song[]> {
  const songs: Song[] = [];
  for (const [at, title] of names.entries()) {
    const file = tone((hertz += 20), 40, { rate: 8_000 });
    songs.push((await node.upload(file, { title, artist, album, track: `${at + 1}` })) as Song);
  }
  return songs;
}

async function remove(songs: Song[]): Promise<void> {
  for (const { id } of songs) await send('DELETE', `/songs/${id}`);
}

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  hers = await addAlbum('The Tides', 'Shore', ['Ebb', 'Rare', 'Flow']);
  his = await addAlbum('Tides', 'Shore (Deluxe)', ['Ebb', 'Spray', 'Flow']);
  playlist = await send('POST', '/playlists', { name: 'Beach', songs: hers.map(({ id }) => id) });
  await send('PUT', `/songs/${hers[0].id}/star`);
  await send('PUT', `/songs/${hers[1].id}/star`);
  ({ page, context, complaints } = await visitor(browser, phone));
  await listen(page);
  await answerPings(page);
  // A radio may continue with the same album, and a gapless stream does not show which song it plays.
  await page.addInitScript(() => localStorage.setItem('kadenza.preferences', '{"autoplay":false}'));
  await signIn(page, node, `/playlist/${playlist.id}`);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

it('warns before another copy of a song is added to a playlist', async () => {
  await page.goto(`${node.url}/album/${his[0].album_id}/${his[0].album_id}`);
  await button('More options for Ebb').tap();
  await page.getByRole('menuitem', { name: 'Add to playlist' }).tap();
  await page
    .locator('dialog')
    .getByRole('button', { name: /^Beach/ })
    .tap();
  await page.getByText('“Ebb” is already in Beach.').waitFor();
});

it('goes on with the other copy of a queued song that is removed', async () => {
  // A playlist's page would read the replacement by itself.
  await page.goto(`${node.url}/album/${hers[0].album_id}/${hers[0].album_id}`);
  await expect.poll(() => titles()).toEqual(['Ebb', 'Rare', 'Flow']);
  await remove(hers);
  await button('Play Flow by The Tides').tap();
  await expect.poll(playingId).toBe(his[2].id);
});

it('greys out a song without a copy, and says why', async () => {
  for (const [path, all] of [
    ['favorites', ['Ebb', 'Rare']],
    [`playlist/${playlist.id}`, ['Ebb', 'Rare', 'Flow']],
  ] as const) {
    await page.goto(`${node.url}/${path}`);
    await expect.poll(() => titles()).toEqual(all);
    expect(await titles('.row.unavailable')).toEqual(['Rare']);
  }
  // The page watches for the toast, which may be gone before this process looks.
  await Promise.all([
    page.waitForFunction(() => document.body.innerText.includes('nobody has another copy')),
    button('Play Rare by The Tides').tap(),
  ]);
  await inspect(page, 'removed_song');
});

it('keeps the downloads of removed songs, and downloads no second copy', async () => {
  for (const { id } of hers) await send('POST', `/songs/${id}/restore`);
  await page.reload();
  await button('Download').tap();
  await expect.poll(downloaded).toBe(3);
  await remove(hers);
  await page.reload();
  await page.locator('main .row').getByText('Removed').waitFor();
  expect(await downloaded()).toBe(3);

  await context.setOffline(true);
  await page.goto(`${node.url}/kept`);
  await expect.poll(() => page.locator('main .sum').innerText()).toMatch(/^3 songs/);
  await page.goto(`${node.url}/playlist/${playlist.id}`);
  await button('Play Rare by The Tides').tap();
  await playsFor(page, 0.3);
  expect(await playingId()).toBe(hers[1].id);
});

it('downloads another copy of a song that cannot be read, and shows it on the other version’s page', async () => {
  await context.setOffline(false);
  const [first] = await addAlbum('Dunes', 'Sand', ['Grain']);
  const [second] = await addAlbum('The Dunes', 'Sand', ['Grain']);
  await page.goto(`${node.url}/album/${first.album_id}`);
  await expect.poll(() => titles()).toEqual(['Grain']);
  await remove([first]);
  await button('Download').tap();
  await expect.poll(downloaded).toBe(1);
  await page.goto(`${node.url}/album/${second.album_id}`);
  await expect.poll(downloaded).toBe(1);
});

it('keeps the last copy of a song in a downloaded playlist, smart or not', async () => {
  const named = await addAlbum('Reeds', 'Marsh', ['Heron']);
  const replacement = await addAlbum('The Reeds', 'Marsh', ['Heron']);
  const matched = await addAlbum('Pines', 'Needles', ['Cone', 'Resin']);
  const lists = [
    await send<Playlist>('POST', '/playlists', { name: 'Birds', songs: [named[0].id] }),
    await send<Playlist>('POST', '/playlists', { name: 'Trees', rules: { all: [{ is: { album: 'Needles' } }] } }),
  ];
  await remove(named);
  for (const [at, { id }] of lists.entries()) {
    await page.goto(`${node.url}/playlist/${id}`);
    await button('Download').tap();
    await expect.poll(downloaded).toBe(at + 1);
  }
  await remove([...replacement, matched[0]]);
  const added = await node.upload(tone(900, 2), { title: 'Bark', artist: 'Pines', album: 'Needles', track: '3' });
  await send('PATCH', `/playlists/${lists[0].id}`, { add: [added.id] });
  for (const { id } of lists) {
    await page.goto(`${node.url}/playlist/${id}`);
    await expect.poll(downloaded).toBe(2);
  }
  await page.goto(`${node.url}/kept`);
  await expect.poll(() => page.locator('main .sum').innerText()).toMatch(/^8 songs/);
});

it('keeps a last copy when its playlist is deleted, so that Undo loses nothing', async () => {
  const songs = await addAlbum('Ferns', 'Glen', ['Frond', 'Spore']);
  const { id } = await send<Playlist>('POST', '/playlists', { name: 'Walk', songs: songs.map((song) => song.id) });
  await page.goto(`${node.url}/playlist/${id}`);
  await button('Download').tap();
  await expect.poll(downloaded).toBe(2);
  await remove([songs[1]]);
  await page.reload();
  await expect.poll(downloaded).toBe(2);
  await page.locator('main').getByRole('button', { name: /More/ }).first().tap();
  await page.getByRole('menuitem', { name: /Delete/ }).tap();
  await page.locator('dialog').getByRole('button', { name: 'Delete' }).tap();
  await page.waitForURL('**/playlists');
  expect(await downloadedIds(page)).toContain(songs[1].id);
  expect(await downloadedIds(page)).not.toContain(songs[0].id);
});

it('removes the download of a smart playlist that lists nothing any more', async () => {
  const songs = await addAlbum('Moths', 'Lamp', ['Wing']);
  const { id } = await send<Playlist>('POST', '/playlists', {
    name: 'Night',
    rules: { all: [{ is: { album: 'Lamp' } }] },
  });
  await page.goto(`${node.url}/playlist/${id}`);
  await button('Download').tap();
  await expect.poll(downloaded).toBe(1);
  await remove(songs);
  await page.reload();
  await button('Remove download').tap();
  await button('Download').waitFor();
  await expect.poll(() => downloadedIds(page)).toContain(songs[0].id);
});
