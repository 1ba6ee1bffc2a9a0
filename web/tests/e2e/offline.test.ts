// SPDX-License-Identifier: AGPL-3.0-or-later
// Downloads on a phone, behind a network that swallows requests without an error.
import { createServer, request, type ServerResponse } from 'node:http';

import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { downloadedIds, launch, listen, playsFor, visitor } from './browser';
import { picture } from './encode';
import { phone } from './inspect';
import { freePort, KadenzaNode, tone } from './node';

let browser: Browser;
let node: KadenzaNode;
let page: Page;
let url: string;
const songs: Song[] = [];

let swallows: (path: string) => boolean = () => false;
const swallowed: ServerResponse[] = [];
const network = createServer((from, to) => {
  if (swallows(from.url!)) return void swallowed.push(to);
  const onward = request(node.url + from.url, { method: from.method, headers: from.headers }, (answer) =>
    answer.pipe(to.writeHead(answer.statusCode!, { ...answer.headers, 'cache-control': 'no-store' })),
  );
  from.pipe(onward.on('error', () => to.destroy()));
});

beforeAll(async () => {
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  // Or the player would learn the node's own address, and go around the silent network.
  [browser, node] = await Promise.all([launch(), KadenzaNode.start({ args: ['--public-url', url] })]);
  for (const track of [1, 2, 3, 4]) {
    const song = (await node.upload(tone(200 + 100 * track, 120, { rate: 8_000 }), {
      title: `Mile ${track}`,
      artist: 'Band',
      album: 'Road',
      track: String(track),
    })) as Song;
    await node.api(`/songs/${song.id}/lyrics`, { method: 'PUT', body: `Words of Mile ${track}` });
    songs.push(song);
  }
  await node.api(`/albums/${songs[0].album_id}/cover`, { method: 'PUT', body: new Uint8Array(picture('teal')) });
  network.listen(port, '127.0.0.1');
  ({ page } = await visitor(browser, phone));
  await listen(page);
  await page.goto((await node.oneTimeLink()).replace(node.url, url));
  await page.getByText('Latest addition').waitFor();
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
});
afterAll(async () => {
  await browser?.close();
  network.close().closeAllConnections();
  await node?.destroy();
});

const button = (name: string) => page.getByRole('button', { name, exact: true });
const titles = () => page.locator('.row button.title').allInnerTexts();

it('finishes a download after a reload, and plays the album with covers and lyrics on a silent network', async () => {
  swallows = (path) => path.includes(`${songs[2].id}/audio`);
  await page.goto(`${url}/album/${songs[0].album_id}`);
  await button('Download').click();
  await page.getByText('2 of 4 downloaded').waitFor();
  await page.goto(`${url}/kept`);
  await page.locator('article').getByText('2 of 4 downloaded').waitFor();
  swallows = () => false;
  await page.goto(`${url}/album/${songs[0].album_id}`);
  await button('Remove download').waitFor();

  swallows = () => true;
  await page.reload();
  await page.getByText('Only downloaded music is available').waitFor();
  await button('Play').click();
  const asked = swallowed.find(({ req }) => req.url!.endsWith(`/albums/${songs[0].album_id}`));
  expect(asked?.destroyed, 'the page waited for a timeout').not.toBe(true);
  await page.locator('.dock .title').click();
  const now = page.getByRole('dialog');
  await now.getByRole('tab', { name: 'Lyrics' }).click();
  for (const { title } of songs) {
    await now.getByText(`Words of ${title}`).waitFor();
    await now.locator('img.loaded').waitFor();
    await playsFor(page, 0.3);
    await now.getByRole('slider', { name: 'Seek' }).press('End');
  }
  await now.getByRole('button', { name: 'Play', exact: true }).waitFor();
});

it('follows a downloaded playlist without opening it, and has an offline switch', async () => {
  swallows = () => false;
  for (const response of swallowed) response.destroy();
  const added = await node.upload(tone(700, 1), { title: 'Added', artist: 'Band' });
  await node.upload(tone(800, 1), { title: 'Streamed', artist: 'Band' });
  const { id } = await node.api<{ id: string }>('/playlists', {
    method: 'POST',
    body: JSON.stringify({ name: 'Trip', songs: [songs[0].id] }),
  });
  await page.goto(`${url}/playlist/${id}`);
  await button('Download').click();
  await button('Remove download').waitFor();
  await node.api(`/playlists/${id}`, { method: 'PATCH', body: JSON.stringify({ add: [added.id] }) });
  await page.goto(`${url}/kept`);
  await page.getByText('5 songs ·').waitFor();

  await page.getByLabel('Offline mode').check();
  await page.getByText('Offline mode is on').waitFor();
  await page.goto(`${url}/songs`);
  await expect.poll(titles).toEqual(['Added', ...songs.map(({ title }) => title)]);
  await button('Go online').click();
  await expect.poll(titles).toContain('Streamed');
});

it("keeps a playlist's finished songs when its download is cancelled", async () => {
  const done = await node.upload(tone(900, 1), { title: 'Done', artist: 'Band' });
  const stuck = await node.upload(tone(950, 1), { title: 'Stuck', artist: 'Band' });
  const body = JSON.stringify({ name: 'Gym', songs: [done.id, stuck.id] });
  const { id } = await node.api<{ id: string }>('/playlists', { method: 'POST', body });
  swallows = (path) => path.includes(`${stuck.id}/audio`);
  await page.goto(`${url}/playlist/${id}`);
  await button('Download').click();
  await page.getByText('1 of 2 downloaded').waitFor();
  await button('Cancel download').click();
  await button('Download').waitFor();
  swallows = () => false;
  await page.goto(`${url}/kept`);
  await expect.poll(titles).toContain('Done');
  expect(await titles()).not.toContain('Stuck');
});

it('deletes the download of a song that is removed from the library only when Undo has expired', async () => {
  const [undone, removed] = songs;
  for (const { title, album_id, id } of [undone, removed]) {
    await page.evaluate((path) => {
      history.pushState(null, '', path);
      dispatchEvent(new PopStateEvent('popstate'));
    }, `/album/${album_id}`);
    await button(`More options for ${title}`).click();
    await page.getByRole('menuitem', { name: 'Remove from library' }).click();
    await button('Remove').click();
    await button('Undo').waitFor();
    expect(await downloadedIds(page)).toContain(id);
    if (id === undone.id) await button('Undo').click();
  }
  await expect.poll(() => downloadedIds(page), { timeout: 30_000 }).not.toContain(removed.id);
  expect(await downloadedIds(page)).toContain(undone.id);
});

it('installs the service worker without a reload after a request of the first attempt failed', async () => {
  const { context, page: fresh } = await visitor(browser, phone);
  const before = swallowed.length;
  swallows = (path) => path === '/index.html'; // only the worker requests it by this name
  await fresh.goto(url);
  await expect.poll(() => swallowed.length).toBeGreaterThan(before);
  swallows = () => false;
  swallowed.pop()!.writeHead(502).end();
  await expect.poll(() => fresh.evaluate(() => navigator.serviceWorker.controller !== null)).toBe(true);
  await context.close();
});
