// SPDX-License-Identifier: AGPL-3.0-or-later
// Lyrics, biographies and artist pictures from the stand-ins of the system tests.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import type { Browser, BrowserContextOptions, Page, Route } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Role, Song } from '../../src/api/types';
import { launch, visitor } from './browser';
import { inspect, laptop, phone, sideways } from './inspect';
import { KadenzaNode, repository, tone, until } from './node';

const standIns = spawn('/usr/bin/python3', ['-B', join(repository, 'tests/system/metadata_services.py')], {
  stdio: ['pipe', 'pipe', 'inherit'],
});
const replies = createInterface({ input: standIns.stdout })[Symbol.asyncIterator]();

/** Calls a method of `MetadataServices`. */
async function services<T>(method: string, args: unknown[] = [], keywords = {}): Promise<T> {
  standIns.stdin.write(`${JSON.stringify([method, args, keywords])}\n`);
  return JSON.parse((await replies.next()).value!) as T;
}

const markup = '<img src=x onerror=alert(1)> & <b>more</b>';
const english = `Ida is a singer. ${markup}\n${'She toured the northern coast for many years. '.repeat(30)}\nThe end.`;
const songs: Record<string, Song> = {};
let browser: Browser;
let node: KadenzaNode;
let users = 0;
let visitors: Awaited<ReturnType<typeof visitor>>[] = [];

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start({ args: await services('options') })]);
  const artists = { Dusk: 'Ida', Interlude: 'Ida', Own: 'Ida', Late: 'Max', Unknown: 'Ulf' };
  for (const [index, [title, artist]] of Object.entries(artists).entries()) {
    const { id } = await node.upload(tone(300 + index, 300, { rate: 8_000 }), { title, artist, album: `${title} EP` });
    songs[title] = await node.api<Song>(`/songs/${id}`);
  }
  await node.api(`/songs/${songs.Own.id}/lyrics`, { method: 'PUT', body: 'Words from the file' });
  const verses = Array.from({ length: 30 }, (_, line) => `[04:${20 + line}.00] Verse ${line}`);
  const synced = ['[00:00.00] First line', `[04:10.00] ${markup}`, ...verses].join('\n');
  await services('add_lyrics', ['Dusk', 'Ida', 300], { synced });
  await services('add_lyrics', ['Interlude', 'Ida', 300], { instrumental: true });
  await services('add_lyrics', ['Late', 'Max', 300], { plain: 'Better late' });
  await services('add_artist', ['Ida', ['Dusk EP'], { en: english, es: 'Ida es una cantante.' }, true]);
  await services('add_artist', ['Max', ['Late EP'], { en: 'Max plays the oboe.' }]);
});
afterEach(async () => {
  const complaints = visitors.flatMap((one) => one.complaints());
  await Promise.all(visitors.map(({ context }) => context.close()));
  visitors = [];
  expect(complaints).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
  standIns.stdin.end();
});

/** Signs in a new user, since a closed page would remain the device that an earlier one plays on. */
async function open(options: BrowserContextOptions, role: Role = 'listener'): Promise<Page> {
  const opened = await visitor(browser, options);
  visitors.push(opened);
  const post = <T>(path: string, body?: object, headers: HeadersInit = { 'Content-Type': 'application/json' }) =>
    node.api<T>(path, { method: 'POST', body: JSON.stringify(body), headers });
  const account = { user: `user${(users += 1)}`, password: 'a long enough password' };
  await post('/users', { ...account, role });
  const { token } = await post<{ token: string }>('/session', account);
  const { code } = await post<{ code: string }>('/session/code', undefined, { Authorization: `Bearer ${token}` });
  await opened.page.goto(`${node.url}/#code=${encodeURIComponent(code)}`);
  await opened.page.waitForSelector('main h1', { state: 'attached' });
  if (options.serviceWorkers !== 'block')
    await opened.page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  return opened.page;
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const lyricsTab = (page: Page) => page.getByRole('tab', { name: /^(Lyrics|Letra)$/ });
const picture = (page: Page) => page.locator('main img.loaded[src*="fetched-picture"]');
const showArtist = (page: Page, title: string) => page.goto(`${node.url}/artist/${songs[title].artist_id}`);

async function play(page: Page, title: string): Promise<void> {
  await page.goto(`${node.url}/album/${songs[title].album_id}`);
  await page.getByRole('button', { name: new RegExp(`^(Play|Reproducir) ${title} (by|de) `) }).click();
  await page.locator('.dock .title', { hasText: title }).click();
  await lyricsTab(page).waitFor();
}

async function showLyrics(page: Page, title: string): Promise<void> {
  await play(page, title);
  await lyricsTab(page).click();
}

async function choose(page: Page, menu: string, item: string): Promise<void> {
  await button(page, menu).click();
  await page.getByRole('menuitem', { name: item }).click();
}

/** The page's requests for fetched results from now on. */
function lookups(page: Page): string[] {
  const urls: string[] = [];
  page.on('request', (request) => request.url().includes('/fetched-') && urls.push(request.url()));
  return urls;
}

it('fetches lyrics once their tab is open, and shows them timed, as text and with their source', async () => {
  const page = await open(laptop);
  const requested = lookups(page);
  await showLyrics(page, 'Own');
  await page.getByText('Words from the file').waitFor();
  expect(await button(page, 'Wrong lyrics?').count()).toBe(0);
  await play(page, 'Dusk');
  expect(requested).toEqual([]);
  await lyricsTab(page).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Pause' }).click();
  await button(page, markup).click();
  await page.locator('[aria-current]', { hasText: /onerror|Verse/ }).waitFor();
  expect(requested).not.toEqual([]);
  expect(await page.getByRole('link', { name: 'LRCLIB' }).getAttribute('href')).toBe('https://lrclib.net');
  await inspect(page, 'fetched_lyrics');

  await showLyrics(page, 'Interlude');
  await page.getByText('Instrumental', { exact: true }).waitFor();
  await inspect(page, 'fetched_instrumental');
  await showLyrics(page, 'Unknown');
  await page.getByText('No lyrics for this song.').waitFor();
});

it('hides lyrics for one listener, and lets an admin remove them for everyone', async () => {
  const [small, admin] = [await open({ ...phone, locale: 'es-ES' }), await open(laptop, 'admin')];
  await showLyrics(small, 'Dusk');
  await button(small, 'First line').waitFor();
  for (const { viewport } of [sideways, phone]) {
    await small.setViewportSize(viewport!);
    await inspect(small, 'fetched_lyrics');
  }
  await button(small, '¿Letra incorrecta?').click();
  await expect.poll(() => small.getByRole('menuitem').allInnerTexts()).toEqual(['Ocultar para mí']);
  await small.getByRole('menuitem').click();
  await small.locator(':focus', { hasText: /^Volver a mostrar$/ }).waitFor();
  expect(await button(small, 'First line').count()).toBe(0);
  await inspect(small, 'fetched_lyrics_hidden');
  await showLyrics(admin, 'Dusk');
  await button(admin, 'First line').waitFor();
  await button(small, 'Volver a mostrar').click();
  await button(small, 'First line').waitFor();

  await choose(admin, 'Wrong lyrics?', 'Remove for everyone');
  await admin.getByText('These lyrics were removed for everyone.').waitFor();
  await showLyrics(small, 'Dusk');
  await small.getByText('Esta canción no tiene letra.').waitFor();
  expect(await small.getByRole('tabpanel').getByRole('button').count()).toBe(0);
  await button(admin, 'Look up again').click();
  await button(admin, 'First line').waitFor();
});

it('offers to try again while lyrics are unavailable, and shows no error if the request fails', async () => {
  const page = await open({ ...phone, serviceWorkers: 'block' });
  // The node would pause its requests to a service that refuses, so the outage is staged in the browser.
  const unavailable = { state: 'unavailable', synced: false, lines: [], source: null };
  await page.route(/fetched-lyrics/, (route) => route.fulfill({ json: unavailable }), { times: 1 });
  await showLyrics(page, 'Late');
  await page.getByText('Lyrics can’t be looked up right now.').waitFor();
  await inspect(page, 'fetched_unavailable');
  await button(page, 'Try again').click();
  await page.getByText('Better late').waitFor();

  await page.route(/fetched-/, (route) => route.fulfill({ status: 500, json: { code: 'internal' } }));
  await showLyrics(page, 'Late');
  await page.getByText('No lyrics for this song.').waitFor();
  expect(await page.getByRole('alert').count()).toBe(0);
});

it('keeps fetched lyrics when the network is lost, and requests none until it is back', async () => {
  const page = await open({ ...laptop, serviceWorkers: 'block' });
  await showLyrics(page, 'Late');
  await page.getByText('Better late').waitFor();
  const requested = lookups(page);
  await page.context().setOffline(true);
  await page.waitForFunction(() => !navigator.onLine);
  expect(await page.getByText('Better late').count()).toBe(1);
  // After a response that was still on its way, the player counts as online until a request fails.
  await until('the tab without lyrics', async () => {
    await page.getByRole('tab', { name: 'Queue' }).click();
    await lyricsTab(page).click();
    await page.getByText('Loading…').waitFor({ state: 'detached' });
    return page.getByText('No lyrics for this song.').count();
  });
  expect(requested).toEqual([]);
  await page.context().setOffline(false);
  await page.getByText('Better late').waitFor();
});

it('shows an artist without waiting, and then the picture and biography with their credits', async () => {
  const page = await open({ ...laptop, serviceWorkers: 'block' }, 'admin');
  const about = page.getByRole('region', { name: 'About' });
  let held: Route | undefined;
  await page.route(/fetched-info/, (route) => (held = route), { times: 1 });
  await showArtist(page, 'Dusk');
  await page.getByRole('heading', { name: 'Ida', exact: true }).waitFor();
  expect(await about.count()).toBe(0);
  await (await until('the request', () => held)).continue();
  await about.locator('[lang=en]').getByText(markup).waitFor();
  await picture(page).waitFor();
  await inspect(page, 'fetched_hero');
  await page.getByText('Text: Wikipedia · CC BY-SA 4.0').scrollIntoViewIfNeeded();
  await page.getByText('Picture: Wikimedia Commons · Ana & Bo (photo) · CC BY 2.0').scrollIntoViewIfNeeded();
  const target = (name: string) => page.getByRole('link', { name }).getAttribute('href');
  expect(await target('Wikipedia')).toBe('https://en.wikipedia.org/wiki/Ida');
  expect(await target('Wikimedia Commons')).toMatch(/^https:\/\/commons\.wikimedia\.org\/wiki\/File:Ida/);
  await button(page, 'Show more').waitFor();
  await inspect(page, 'fetched_about');
  const collapsed = (await about.boundingBox())!.height;
  await button(page, 'Show more').click();
  await button(page, 'Show less').waitFor();
  expect((await about.boundingBox())!.height).toBeGreaterThan(collapsed);

  await choose(page, 'Wrong artist?', 'Remove for everyone');
  await page.getByText('The biography and picture were removed for everyone.').waitFor();
  expect([await about.count(), await picture(page).count()]).toEqual([0, 0]);
  await button(page, 'Look up again').click();
  await about.waitFor();
  await picture(page).waitFor();
});

it('shows the biography in Spanish where there is one, and hides it with the picture', async () => {
  const page = await open({ ...phone, locale: 'es-ES' });
  const about = page.getByRole('region', { name: 'Biografía' });
  await showArtist(page, 'Dusk');
  await about.locator('[lang=es]').getByText('Ida es una cantante.').waitFor();
  await picture(page).waitFor();
  expect(await button(page, 'Mostrar más').count()).toBe(0);
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  await inspect(page, 'fetched_about');
  await choose(page, '¿Artista incorrecto?', 'Ocultar para mí');
  await button(page, 'Volver a mostrar').waitFor();
  await page.reload();
  await page.getByText('Has ocultado la biografía y la foto.').scrollIntoViewIfNeeded();
  expect([await about.count(), await picture(page).count()]).toEqual([0, 0]);
  await inspect(page, 'fetched_about_hidden');
  await button(page, 'Volver a mostrar').click();
  await picture(page).waitFor();

  await showArtist(page, 'Late');
  await about.locator('[lang=en]').getByText('Max plays the oboe.').waitFor();
  expect(await page.getByText('Foto:').count()).toBe(0);
});
