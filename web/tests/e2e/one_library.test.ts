// SPDX-License-Identifier: AGPL-3.0-or-later
// Two friends' collections as one library: versions, mixes and a friend's page. The tests continue one another.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Album, Song } from '../../src/api/types';
import { launch, signIn, visitor } from './browser';
import { encode } from './encode';
import { inspect, phone } from './inspect';
import { KadenzaNode, tone } from './node';

let browser: Browser;
let node: KadenzaNode;
let page: Page;
let complaints: () => string[];
let token: string;
let mine: Song;
let theirs: Song;

let hertz = 200;
async function add(as: string, format: string, titles: string[], tags: Record<string, string>): Promise<Song> {
  const songs: Song[] = [];
  for (const [at, title] of titles.entries()) {
    const file = encode(tone((hertz += 15), 40, { rate: 8_000 }), format, { ...tags, title, track: `${at + 1}` });
    const init = { method: 'POST', body: new Uint8Array(file), headers: { Authorization: `Bearer ${as}` } };
    songs.push((await node.api<{ song: Song }>('/songs', init)).song);
  }
  return songs[0];
}

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  const body = JSON.stringify({ user: 'bo', password: 'a long enough password', role: 'uploader' });
  const init = { method: 'POST', body, headers: { 'Content-Type': 'application/json' } };
  await node.api('/users', init);
  ({ token } = await node.api<{ token: string }>('/session', init));
  mine = await add(node.token, 'flac', ['Ebb', 'Flow'], { artist: 'The Tides', album: 'Shore', date: '1997' });
  theirs = await add(token, 'mp3', ['Ebb', 'Flow', 'Spray'], {
    artist: 'Tides',
    album: 'Shore (Deluxe)',
    date: '2007',
  });
  await add(token, 'flac', ['Encore'], { artist: 'Tides', album: 'On Stage', releasetype: 'live' });
  await add(token, 'flac', ['Bells'], { artist: 'Guest', album_artist: 'Choir', album: 'Snow', genre: 'Christmas' });
  for (const artist of ['Ida', 'Max', 'Ulf'])
    await add(token, 'flac', [`${artist} wakes`, `${artist} sleeps`], {
      artist,
      album: `${artist} alone`,
      genre: 'Folk',
    });
  ({ page, complaints } = await visitor(browser, { ...phone, serviceWorkers: 'block' }));
  await signIn(page, node, '/albums', false);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
const link = (name: string | RegExp) => page.getByRole('link', { name, exact: true });
const region = (name: string | RegExp) => page.getByRole('region', { name });
const texts = (selector: string) => () => page.locator(selector).allInnerTexts();
const titles = texts('.row button.title');

async function chooseForAlbum(item: string, version: string): Promise<void> {
  await page.goto(`${node.url}/album/${theirs.album_id}`);
  await button(/More options for Shore/).click();
  await page.getByRole('menuitem', { name: item }).click();
  await page.getByRole('radio', { name: version }).check();
  await inspect(page, 'choose_version');
  await button('Continue').click();
}

it('lists an album that both have once, and offers its versions', async () => {
  await link(/^Shore/).click();
  await expect.poll(titles).toEqual(['Ebb', 'Flow', 'Spray']);
  await inspect(page, 'versions');
  await link(/FLAC · 1997 · admin/).click();
  await expect.poll(titles).toEqual(['Ebb', 'Flow']);
  await link(/MP3 · 2007 · bo/).click();
  await expect.poll(titles).toHaveLength(3);
  await Promise.all([page.waitForRequest(new RegExp(`${theirs.id}/audio`)), button('Play').click()]);
  await button('Pause').click();
});

it('shares the chosen version, without the names of its owners', async () => {
  await chooseForAlbum('Share', 'FLAC');
  const [sent] = await Promise.all([page.waitForRequest(/v1\/shares$/), button('Create link').click()]);
  expect(sent.postDataJSON()).toMatchObject({ items: [{ id: mine.album_id }], description: 'Shore' });
});

it('lists album artists, with the releases of every spelling', async () => {
  await page.goto(`${node.url}/artists`);
  await expect.poll(texts('main .name')).toHaveLength(5);
  await page.getByRole('combobox', { name: 'Show' }).selectOption('all');
  await link(/Guest/).waitFor();
  await page.goto(`${node.url}/artist/${mine.artist_id}`);
  await region('Live albums').getByText('On Stage').waitFor();
});

it('shows top songs and dates once something was played', async () => {
  const [top] = await Promise.all([page.waitForResponse(/\/top\?/), page.reload()]);
  expect(await top.json()).toEqual({ items: [] });
  await link('All songs').waitFor();
  expect(await titles()).toEqual([]);
  const plays = [{ song: theirs.id, time: Date.parse('2024-05-15T12:00') }];
  await node.api('/me/plays', { method: 'POST', body: JSON.stringify({ plays }) });
  await page.reload();
  await expect.poll(titles).toEqual(['Ebb']);
  await page.goto(`${node.url}/history`);
  await page.getByRole('heading', { name: 'May 15, 2024' }).waitFor();
});

it("leads with a friend's mix, which can be saved, and repeats no album", async () => {
  await node.api('/me/profile', {
    method: 'PATCH',
    body: JSON.stringify({ name: 'Bob' }),
    headers: { Authorization: `Bearer ${token}` },
  });
  await page.goto(node.url);
  await link(/From Bob, for you/).waitFor();
  await region('Continue listening').getByText('Shore').waitFor();
  await inspect(page, 'home_mixes');
  expect(await page.locator('main a[href^="album/"]:not([aria-hidden])').count()).toBe(6);
  await link(/From Bob, for you/).click();
  await button('Save as playlist').waitFor();
  await inspect(page, 'mix');
  const mixed = await titles();
  expect(mixed).not.toContain('Bells');
  await button('Save as playlist').click();
  await page.waitForURL(/playlist/);
  await expect.poll(titles).toEqual(mixed);
});

it("leads from the empty search to a friend's page", async () => {
  await link('Search').click();
  await link(/^Folk/).waitFor();
  await inspect(page, 'search_empty');
  await link('Bob').click();
  await region(/^You both have\D+1\b/)
    .getByText('Shore')
    .waitFor();
  await inspect(page, 'person');
  await region(/^Only Bob has\D+5\b/)
    .getByText('Show all')
    .click();
  await expect.poll(texts('article .title')).toHaveLength(5);
});

it('asks the founder for a name, and stores the settings of the account', async () => {
  await link('Home').click();
  await link('Set your name').click();
  await page.getByLabel('Display name').fill('Ana');
  await page.keyboard.press('Enter');
  await region('Skipped genres').getByRole('textbox').fill('Folk; Polka');
  await region('Skipped genres').getByRole('button', { name: 'Save' }).click();
  await page.getByLabel('Group versions').uncheck();
  await expect
    .poll(() => node.api('/me/profile'))
    .toEqual({ name: 'Ana', grouped: false, skipped_genres: ['Folk', 'Polka'] });
  await inspect(page, 'profile');
  await button('Restore defaults').click();
  await expect.poll(() => region('Skipped genres').getByRole('textbox').inputValue()).toContain('Christmas');
});

it('removes one named version, and leaves the other', async () => {
  await chooseForAlbum('Remove from library', 'FLAC');
  await page.getByText(/FLAC · 1997 · Ana.*Other people’s playlists/).waitFor();
  await button('Remove').click();
  await page.waitForURL(/albums$/);
  const { items } = await node.api<{ items: Album[] }>('/albums');
  expect(items.filter(({ title }) => title.startsWith('Shore'))).toMatchObject([
    { id: theirs.album_id, song_count: 3 },
  ]);
});
