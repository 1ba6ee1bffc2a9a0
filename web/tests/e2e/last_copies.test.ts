// SPDX-License-Identifier: AGPL-3.0-or-later
// "Remove download" asks the nodes first, so a page that is out of date deletes no last copy.
import { readFileSync } from 'node:fs';

import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';

import type { Playlist } from '../../src/api/personal';
import type { Holders, Song } from '../../src/api/types';
import { downloadedIds, launch, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { encode } from './encode';
import { tone, until, type KadenzaNode } from './node';
import { answerPings } from './pings';

// The listener's node has only what it has cached.
const cluster = new Cluster((name) => (name === 'node2' ? { args: ['--no-replicas'] } : {}));
let friend: KadenzaNode;
let own: KadenzaNode;
let browser: Browser;
let context: BrowserContext;
let page: Page;
let complaints: () => string[];

const button = (name: string) => page.getByRole('button', { name, exact: true });
const idsOf = (songs: Song[]) => songs.map(({ id }) => id).sort();
/** The page watches for the toast, which may be gone before this process looks. */
const shows = (text: string) => page.waitForFunction((wanted) => document.body.innerText.includes(wanted), text);
const pressInToast = (label: string) =>
  page.waitForFunction((wanted) => {
    const found = [...document.querySelectorAll('button')].find(({ innerText }) => innerText === wanted);
    found?.click();
    return !!found;
  }, label);

let hertz = 200;
const newTone = () => tone((hertz += 20), 1);
async function addAlbum(album: string, files = [newTone(), newTone()]): Promise<Song[]> {
  const songs: Song[] = [];
  for (const [at, title] of ['First', 'Second'].entries())
    songs.push((await friend.upload(files[at], { title, artist: album, album, track: `${at + 1}` })) as Song);
  await until('the listener’s node lists the album', () =>
    own.api<{ songs: Song[] }>(`/albums/${songs[0].album_id}`).then(
      (found) => found.songs.length === songs.length,
      () => false,
    ),
  );
  return songs;
}

async function download(path: string): Promise<void> {
  await signIn(page, own, path);
  await button('Download').click();
  await button('Remove download').waitFor();
}

async function removeFromLibrary({ id }: Song): Promise<void> {
  await own.api(`/songs/${id}`, { method: 'DELETE' });
}

beforeAll(async () => {
  [browser, [friend, own]] = await Promise.all([launch(), cluster.grow(2)]);
});
beforeEach(async () => {
  ({ page, context, complaints } = await visitor(browser));
  await answerPings(page);
});
afterEach(async () => {
  await context.close();
  expect(complaints()).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await cluster.destroy();
});

it('keeps a song that was removed after its album was opened, until the listener insists', async () => {
  const songs = await addAlbum('Harbour');
  await download(`/album/${songs[0].album_id}`);
  await removeFromLibrary(songs[1]);
  await Promise.all([shows('1 song stays in Downloads'), button('Remove download').click()]);
  expect(await downloadedIds(page)).toEqual([songs[1].id]);

  await page.goto(`${own.url}/kept`);
  await button('More options for Second').click();
  await Promise.all([pressInToast('Remove anyway'), page.getByRole('menuitem', { name: 'Remove download' }).click()]);
  await expect.poll(() => downloadedIds(page)).toEqual([]);
});

it('keeps a song that was removed after its smart playlist was opened', async () => {
  const songs = await addAlbum('Lantern');
  const body = JSON.stringify({ name: 'Night', rules: { all: [{ is: { album: 'Lantern' } }] } });
  const { id } = await own.api<Playlist>('/playlists', { method: 'POST', body });
  await download(`/playlist/${id}`);
  await removeFromLibrary(songs[1]);
  await Promise.all([shows('1 song stays in Downloads'), button('Remove download').click()]);
  expect(await downloadedIds(page)).toEqual([songs[1].id]);
});

it('asks before it removes downloads that it cannot check', async () => {
  const songs = await addAlbum('Orchard');
  await download(`/album/${songs[0].album_id}`);
  await context.setOffline(true);
  await button('Remove download').click();
  await page.locator('dialog').getByText('cannot check').waitFor();
  await button('Cancel').click();
  expect(await downloadedIds(page)).toEqual(idsOf(songs));

  await button('Remove download').click();
  await button('Remove anyway').click();
  await expect.poll(() => downloadedIds(page)).toEqual([]);
});

it('saves last copies as files and in a ZIP archive, also one that was converted', async () => {
  // Chromium does not play AIFF, so that one is downloaded as FLAC.
  const original = newTone();
  const songs = await addAlbum('Willow', [original, encode(newTone(), 'aiff')]);
  const body = JSON.stringify({ name: 'Trees', songs: songs.map(({ id }) => id) });
  const { id } = await own.api<Playlist>('/playlists', { method: 'POST', body });
  await download(`/playlist/${id}`);
  for (const song of songs) await removeFromLibrary(song);
  async function save(subject: string, item: string): Promise<[name: string, content: Buffer]> {
    await button(`More options for ${subject}`).click();
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('menuitem', { name: item }).click(),
    ]);
    return [saved.suggestedFilename(), readFileSync(await saved.path())];
  }

  await page.reload();
  await expect.poll(() => page.locator('main .row').getByText('Removed').count()).toBe(2);
  const [, zip] = await save('Trees', 'Save as ZIP');
  await page.goto(`${own.url}/kept`);
  expect(await save('First', 'Save file')).toEqual(['Willow - First.wav', original]);
  const [name, converted] = await save('Second', 'Save file');
  expect([name, converted.toString('latin1', 0, 4)]).toEqual(['Willow - Second.flac', 'fLaC']);
  for (const part of ['Trees/01 First.wav', original, 'Trees/02 Second.flac', converted])
    expect(zip.includes(part)).toBe(true);
});

// Last, because it stops the friend's node.
it('does not count a node’s cache as a copy', async () => {
  const songs = await addAlbum('Quarry');
  await download(`/album/${songs[0].album_id}`);
  const { holders } = await own.api<Holders>(`/songs/${songs[0].id}/holders`);
  expect(holders.map(({ name }) => name)).toEqual(['node1']);
  await friend.kill();
  await Promise.all([shows('2 songs stay in Downloads'), button('Remove download').click()]);
  expect(await downloadedIds(page)).toEqual(idsOf(songs));
});
