// SPDX-License-Identifier: AGPL-3.0-or-later
// A folder arrives through the browser as its owner expects, and mistakes are corrected there.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { downloadedIds, launch, listen, playing, signIn, visitor } from './browser';
import { encode, picture } from './encode';
import { inspect, laptop, phone } from './inspect';
import { KadenzaNode, tone, until } from './node';

const root = mkdtempSync(join(tmpdir(), 'kadenza-collection-'));
const music = join(root, 'Music');
let browser: Browser;
let node: KadenzaNode;
let page: Page;
let complaints: () => string[];

const flac = (hertz: number, tags: Record<string, string>, seconds = 1) => encode(tone(hertz, seconds), 'flac', tags);
const duet = { title: 'Duet', artist: 'Ana feat. Luis', album: 'Harbour', album_artist: 'Ana', track: '1' };
const cue = `PERFORMER "Trio"\nTITLE "Live"\nFILE "live.flac" WAVE
  TRACK 01 AUDIO\n    TITLE "Opening"\n    INDEX 01 00:00:00\n  TRACK 02 AUDIO\n    TITLE "Última canción"\n    INDEX 01 00:02:00\n`;

function write(files: Record<string, Buffer | string>): void {
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(music, path)), { recursive: true });
    writeFileSync(join(music, path), bytes);
  }
}

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  ({ page, complaints } = await visitor(browser, laptop));
  await listen(page);
  await signIn(page, node);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
  rmSync(root, { recursive: true });
});

const button = (name: string, on = page) => on.getByRole('button', { name, exact: true });
const songs = async () => (await node.api<{ items: Song[] }>('/songs?limit=100')).items;
const stored = async (title: string) => (await songs()).find((song) => song.title === title)!;
async function choose(about: string, item: string): Promise<void> {
  await button(`More options for ${about}`).first().click();
  await page.getByRole('menuitem', { name: item }).click();
}
async function uploadFolder(summary: string): Promise<void> {
  await page.goto(`${node.url}/upload`);
  await page.locator('input[webkitdirectory]').setInputFiles(music);
  await page.getByText(summary).waitFor({ timeout: 60_000 });
}

it('applies the folder rules and lists every skipped file with its reason', async () => {
  write({
    'Harbour/CD1/01.flac': flac(300, duet, 60),
    'Harbour/CD1/01.lrc': '[00:00.00]First line\n[00:01.00]Second line\n[00:50.00]Last line\n',
    'Harbour/CD2/01.flac': flac(310, { ...duet, title: 'Solo', artist: 'Ana' }),
    'Harbour/cover.jpg': picture('teal'),
    'Harbour/rip.log': 'log',
    ...Object.fromEntries(
      ['Uno', 'Dos', 'Tres'].map((artist, n) => [
        `Hits/${n}.flac`,
        flac(400 + n, { title: `Hit ${n}`, artist, album: 'Hits', track: `${n + 1}` }),
      ]),
    ),
    'Live/live.flac': flac(500, {}, 5),
    'Live/live.cue': Buffer.from(cue, 'latin1'),
    'Live/broken.mp3': 'this is no music',
  });
  await uploadFolder('Done: 7 songs added');
  await page.getByText('7 added · 1 rejected · 1 other file skipped').waitFor();
  await page.getByText('Other skipped files').click();
  await page.getByText('Music/Harbour/rip.log · Not an audio file').waitFor();
  await inspect(page, 'upload');

  const [first, second] = [await stored('Duet'), await stored('Solo')];
  expect([first.disc, second.disc, second.album_id]).toEqual([1, 2, first.album_id]);
  expect(second.cover_hash).not.toBeNull();
  expect(new Set((await songs()).filter(({ album }) => album === 'Hits').map(({ album_id }) => album_id)).size).toBe(1);
  expect([(await stored('Opening')).duration_ms, (await stored('Última canción')).duration_ms]).toEqual([2_000, 3_000]);
});

it('links each artist, and follows synced lyrics', async () => {
  await page.goto(`${node.url}/album/${(await stored('Duet')).album_id}`);
  await page.getByRole('button', { name: 'Play Duet' }).click();
  await page.locator('.dock .title').click();
  await page.getByRole('tab', { name: 'Lyrics' }).click();
  await page.locator('[aria-current]', { hasText: 'Second line' }).waitFor();
  await page.getByRole('dialog').getByRole('button', { name: 'Pause' }).click();
  await inspect(page, 'lyrics');
  await button('Last line').click();
  await page.locator('[aria-current]', { hasText: 'Last line' }).waitFor();
  await until('the last line', async () => (await playing(page)).time >= 50);
  await page.getByRole('dialog').getByRole('link', { name: 'Luis', exact: true }).click();
  await page.getByRole('heading', { level: 1, name: 'Luis' }).waitFor();
  await page.getByText('1 song', { exact: true }).waitFor();
  await inspect(page, 'artist');
});

it('edits a song and an album, and shows a new cover at once', async () => {
  const before = await stored('Solo');
  await page.goto(`${node.url}/album/${before.album_id}`);
  await choose('Solo', 'Edit song');
  await page.getByLabel('Title').fill('Alone');
  await inspect(page, 'edit_song');
  await button('Save').click();
  await page.getByRole('button', { name: 'Play Alone' }).waitFor();

  await choose('Harbour', 'Edit album');
  await page.getByLabel('Title').fill('Harbor');
  await page.getByLabel('Year').fill('1998');
  await page
    .getByLabel('Cover', { exact: true })
    .setInputFiles({ name: 'new.jpg', mimeType: 'image/jpeg', buffer: picture('red') });
  await button('Save').click();
  await page.getByRole('heading', { level: 1, name: 'Harbor' }).waitFor();
  const after = await stored('Alone');
  expect(after).toMatchObject({ id: before.id, album: 'Harbor', year: 1998 });
  expect(after.cover_hash).not.toBe(before.cover_hash);
  await page.locator(`main img.loaded[src*="${after.cover_hash}"]`).waitFor();
});

it('replaces audio and goes back to the previous', async () => {
  await choose('Alone', 'Replace audio');
  await page
    .getByLabel('Audio file')
    .setInputFiles({ name: 'better.flac', mimeType: 'audio/flac', buffer: flac(310, {}, 7) });
  await button('Replace').click();
  await page.locator('.row', { hasText: 'Alone' }).getByText('0:07').waitFor();
  await choose('Alone', 'Replace audio');
  await button('Restore previous audio').click();
  await page.locator('.row', { hasText: 'Alone' }).getByText('0:01').waitFor();
});

it('removes an album, keeps it out of a second upload, and restores it', async () => {
  await page.goto(`${node.url}/album/${(await stored('Hit 0')).album_id}`);
  await choose('Hits', 'Remove from library');
  await button('Remove').click();
  await page.getByText('Removed “Hits”').waitFor();
  await uploadFolder('3 removed songs skipped');
  await page.getByText('Done: 0 songs added').waitFor();
  await page.getByRole('link', { name: 'Removed songs' }).click();
  await inspect(page, 'removed');
  await button('Restore album').click();
  await page.getByText('No removed songs').waitFor();
  expect(await songs()).toHaveLength(7);
});

it('offers to update a song from a retagged file', async () => {
  rmSync(music, { recursive: true });
  write({ 'a.flac': flac(700, { title: 'Typo', artist: 'Ana', album: 'Singles', track: '1' }) });
  await uploadFolder('Done: 1 song added');
  write({ 'a.flac': flac(700, { title: 'Fixed', artist: 'Ana', album: 'Singles', track: '1' }) });
  await uploadFolder('1 with different tags');
  await button('Update from file').click();
  await page.getByText('1 updated').waitFor();
  expect((await songs()).filter(({ album }) => album === 'Singles').map(({ title }) => title)).toEqual(['Fixed']);
});

it('asks which text encoding is right, and stores the chosen reading', async () => {
  const id3v1 = Buffer.alloc(128);
  for (const [at, text] of [
    [0, 'TAG'],
    [3, 'K\xfdz'],
    [33, 'Ali'],
    [63, 'Y'],
    [127, '\xff'],
  ] as const)
    id3v1.write(text, at, 'latin1');
  rmSync(music, { recursive: true });
  write({ '1.mp3': Buffer.concat([encode(tone(710, 1), 'mp3'), id3v1]) });
  await uploadFolder('1 with unknown encoding');
  await button('Kýz').waitFor();
  await inspect(page, 'upload_encoding');
  await button('Kız').click();
  await page.getByText('Done: 1 song added').waitFor();
  expect(await stored('Kız')).toMatchObject({ artist: 'Ali' });
});

it('tags untagged files from their file and folder names', async () => {
  rmSync(music, { recursive: true });
  write({ 'Marta/2001 - Tides/01 Ebb.flac': flac(720, {}), 'Marta/2001 - Tides/02 Flow.flac': flac(730, {}) });
  await uploadFolder('2 missing tags');
  await inspect(page, 'upload_untagged');
  await button('Use file and folder names').click();
  await page.getByText('Done: 2 songs added').waitFor();
  for (const [index, title] of ['Ebb', 'Flow'].entries())
    expect(await stored(title)).toMatchObject({ artist: 'Marta', album: 'Tides', year: 2001, track: index + 1 });
});

it('shows more than the first 30 search results, also on a busy page', async () => {
  for (let n = 0; n < 35; n += 1)
    await node.upload(tone(900 + n, 0.2), {
      title: `Etude ${n}`,
      artist: 'Pianist',
      album: 'Studies',
      track: String(n + 1),
    });
  const busy = await visitor(browser, laptop);
  // As on a busy page, an observer hears that its target is out of view only together with the next change.
  await busy.page.addInitScript(() => {
    window.IntersectionObserver = class extends IntersectionObserver {
      constructor(report: IntersectionObserverCallback, options?: IntersectionObserverInit) {
        const queued: IntersectionObserverEntry[] = [];
        super((entries, observer) => {
          queued.push(...entries);
          if (queued.at(-1)!.isIntersecting) report(queued.splice(0), observer);
          else document.body.dataset.observed = '';
        }, options);
      }
    };
  });
  await signIn(busy.page, node, '/search?q=etude');
  await busy.page.waitForSelector('[data-observed]');
  expect(await busy.page.locator('.row').count()).toBe(30);
  await busy.page.keyboard.press('End');
  await expect.poll(() => busy.page.locator('.row').count()).toBe(35);
  await busy.context.close();
});

it('searches again while the index is behind', async () => {
  await page.goto(`${node.url}/search`);
  await page.evaluate(() => {
    const { fetch: real } = window;
    const behind = { songs: [], albums: [], artists: [], next: null, partial: true, partial_reason: 'indexing' };
    let answers = 0;
    window.fetch = async (url, init) =>
      String(url).includes('/search?') && (answers += 1) <= 2 ? Response.json(behind) : real(url, init);
  });
  await page.fill('#search', 'etude');
  await page.locator('.row').first().waitFor();
  expect(await page.getByText('results may be incomplete').count()).toBe(0);
});

it('keeps the songs that another download needs when one is removed', async () => {
  const all = await songs();
  const [album, shared, alone] = ['Harbor', 'Live', 'Singles'].map((name) => all.filter((song) => song.album === name));
  const create = async (name: string, entries: Song[]) =>
    `/playlist/${(await node.api<{ id: string }>('/playlists', { method: 'POST', body: JSON.stringify({ name, songs: entries.map(({ id }) => id) }) })).id}`;
  const [first, second] = [
    await create('First', [album[0], shared[0], alone[0]]),
    await create('Second', [album[1], shared[0]]),
  ];
  const albumPath = `/album/${album[0].album_id}`;
  const downloaded = () => downloadedIds(page);
  async function toggle(path: string, name: string, left: Song[]): Promise<void> {
    await page.goto(node.url + path);
    await button(name).click();
    await button(name === 'Download' ? 'Remove download' : 'Download').waitFor();
    await expect.poll(downloaded).toEqual(left.map(({ id }) => id).sort());
  }
  const everything = [...album, shared[0], alone[0]];
  await toggle(first, 'Download', [album[0], shared[0], alone[0]]);
  await toggle(second, 'Download', everything);
  await toggle(albumPath, 'Download', everything);
  await toggle(first, 'Remove download', [...album, shared[0]]);
  await toggle(albumPath, 'Remove download', [album[1], shared[0]]);
  await toggle(second, 'Remove download', []);
});

it('cuts a long right-to-left title at its end', async () => {
  const title = Array.from({ length: 14 }, () => 'أغنية طويلة')
    .join(' ')
    .slice(0, 130)
    .trim();
  const { id } = await node.upload(tone(990, 30), { title, artist: 'Singer', album: 'Long titles' });
  await page.goto(`${node.url}/album/${(await node.api<Song>(`/songs/${id}`)).album_id}`);
  await page.locator('.row button.title').click();
  await inspect(page, 'right_to_left');
  const { cut, startShown } = await page.locator('.dock .title').evaluate((element) => {
    const range = document.createRange();
    range.selectNodeContents(element);
    const [text, box] = [range.getBoundingClientRect(), element.getBoundingClientRect()];
    return { cut: text.width > box.width, startShown: text.right <= box.right + 1 };
  });
  expect([cut, startShown]).toEqual([true, true]);
});

it('uses the service worker after a forced reload', async () => {
  const { page, context } = await visitor(browser);
  await signIn(page, node);
  const devtools = await context.newCDPSession(page);
  await Promise.all([page.waitForEvent('load'), devtools.send('Page.reload', { ignoreCache: true })]);
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  expect(
    await page.evaluate(
      () => (performance.getEntriesByType('navigation')[0] as PerformanceNavigationTiming).workerStart,
    ),
  ).toBe(0);
  await context.close();
});

it.each([
  ['laptop', laptop],
  ['phone', phone],
])('fits every page on a %s', async (_, screen) => {
  const { page, context } = await visitor(browser, screen);
  await page.goto(node.url);
  await inspect(page, 'page_sign_in');
  await signIn(page, node, `/album/${(await stored('Duet')).album_id}`);
  await page.getByRole('button', { name: 'Play Duet' }).click();
  await button('Pause', page).click();
  const paths = [
    '',
    'albums',
    'artists',
    'songs',
    'genres',
    'search?q=ana',
    'playlists',
    'favorites',
    'history',
    'kept',
    'upload',
    'removed',
    'network',
    'settings',
    'account',
    'admin',
    'admin/users',
    'admin/trash',
    'admin/settings',
    'certificate',
    'nowhere',
  ];
  for (const path of paths) {
    await page.goto(`${node.url}/${path}`);
    await inspect(page, `page_${path.split('?')[0].replace('/', '_') || 'home'}`);
  }
  await context.close();
});

it('draws only the visible part of a playlist of 10,000 songs, and moves a song to its end', async () => {
  const [first, other] = await songs();
  const body = JSON.stringify({ name: 'Long', songs: [first.id, ...Array<string>(9_999).fill(other.id)] });
  const { id } = await node.api<{ id: string }>('/playlists?entries=0', {
    method: 'POST',
    body,
    headers: { 'Content-Type': 'application/json' },
  });
  await page.goto(`${node.url}/playlist/${id}`);
  await button(`Move ${first.title}`).press('End');
  await page.locator('[aria-posinset="10000"] .handle:focus').waitFor();
  expect(await page.locator('.row').count()).toBeLessThan(40);
  await until(
    'the stored order',
    async () =>
      (await node.api<{ entries: { song: Song }[] }>(`/playlists/${id}`)).entries.at(-1)!.song.id === first.id,
  );
});
