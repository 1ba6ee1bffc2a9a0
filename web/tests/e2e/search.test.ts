// SPDX-License-Identifier: AGPL-3.0-or-later
// Search by lyrics and by decade, on a phone.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { SearchResults } from '../../src/api/types';
import { launch, signIn, visitor } from './browser';
import { inspect, phone } from './inspect';
import { KadenzaNode, tone, until } from './node';

let browser: Browser;
let node: KadenzaNode;
let page: Page;
let complaints: () => string[];

const headings = () => page.locator('main h2').allInnerTexts();
const titles = () => page.locator('main ol .title').allInnerTexts();

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  const songs = [
    ['Crossing', '1984', 'Oh\nThe ferry leaves at <b>dawn</b>, and nobody on the pier knows where it is going\nOh'],
    ['The Ferry', '1994', 'Wait for the ferry'],
  ];
  for (const [index, [title, year, body]] of songs.entries()) {
    const { id } = await node.upload(tone(300 + 100 * index, 60), { title, year, artist: 'Grove', genre: 'Rock' });
    await node.api(`/songs/${id}/lyrics`, { method: 'PUT', body });
  }
  // The index of names follows an upload, and the page does not ask again.
  await until('both are found', async () => (await node.api<SearchResults>('/search?q=grove')).songs.length === 2);
  ({ page, complaints } = await visitor(browser, phone));
  await signIn(page, node, '/search');
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

it('shows a song with its line below the names, and plays it', async () => {
  await page.fill('#search', 'the ferry');
  await expect.poll(headings).toEqual(['Songs', 'In the lyrics']);
  await expect.poll(titles).toEqual(['The Ferry', 'Crossing']);
  expect(await page.locator('main q').innerText()).toContain('The ferry leaves at <b>dawn</b>,');
  expect(await page.locator('main q mark').innerText()).toBe('The ferry');
  await inspect(page, 'lyrics_search');
  await page.getByRole('list', { name: 'In the lyrics' }).locator('.title').tap();
  await expect.poll(() => page.locator('.dock .title').innerText()).toBe('Crossing');
});

it('says which word was dropped, and then puts the lyrics first', async () => {
  await page.fill('#search', 'ferry leaves');
  await page.getByText('Showing results without “leaves”.').waitFor();
  await expect.poll(headings).toEqual(['In the lyrics', 'Songs']);
  await inspect(page, 'dropped_word');
});

it('finds a decade', async () => {
  await page.fill('#search', '80s rock');
  await expect.poll(titles).toEqual(['Crossing']);
  expect(await page.getByText('Showing results without').count()).toBe(0);
});

it('offers the lyrics of hidden music separately', async () => {
  const send = <T>(method: string, path: string, body: object) =>
    node.api<T>(path, { method, body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
  const bo = { user: 'bo', password: 'a long enough password', role: 'uploader' };
  await send('POST', '/users', bo);
  const { token } = await send<{ token: string }>('POST', '/session', bo);
  const init = { method: 'POST', body: new Uint8Array(tone(700, 1)), headers: { Authorization: `Bearer ${token}` } };
  const { song } = await node.api<{ song: { id: string } }>('/songs?title=Snow&artist=Choir', init);
  await node.api(`/songs/${song.id}/lyrics`, { method: 'PUT', body: 'Gulls above cold water' });
  await send('PATCH', '/me/hidden', { people: ['bo'] });
  await page.fill('#search', 'above cold water');
  await expect.poll(headings).toEqual(['In lyrics of music that you hide']);
  await expect.poll(titles).toEqual(['Snow']);
});

it('shows the names if the search in lyrics fails', async () => {
  const { page: failing, context } = await visitor(browser, { ...phone, serviceWorkers: 'block' });
  await failing.route(/in=lyrics/, (route) => route.fulfill({ status: 500, json: { code: 'internal' } }));
  await signIn(failing, node, '/search?q=nobody+on+the+pier', false);
  await failing.getByText('No results for').waitFor();
  await failing.fill('#search', 'the ferry');
  await expect.poll(() => failing.locator('main ol .title').allInnerTexts()).toEqual(['The Ferry']);
  await context.close();
});
