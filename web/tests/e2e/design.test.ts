// SPDX-License-Identifier: AGPL-3.0-or-later
// Layout and shortcuts of the player on a small phone, upright and sideways, and on a laptop.
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Playlist } from '../../src/api/personal';
import type { Song } from '../../src/api/types';
import { loaded } from './axe';
import { launch, listen, playing, playsFor, signIn, visitor } from './browser';
import { encode } from './encode';
import { inspect, laptop, phone, sideways } from './inspect';
import { KadenzaNode, tone, until } from './node';

const long = 'The Ballad of a Title That Goes On and On, Long After the Last Listener Has Left the Room (Live)';
const lyrics = Array.from({ length: 40 }, (_, line) => `Line ${line}`).join('\n');

let browser: Browser;
let node: KadenzaNode;
/** The phone speaks Spanish, whose words are longer. */
let small: Page;
let large: Page;
const complaints: (() => string[])[] = [];
const songs: Record<string, Song> = {};

async function open(options: object): Promise<Page> {
  const made = await visitor(browser, { ...options, serviceWorkers: 'block' });
  complaints.push(made.complaints);
  await listen(made.page);
  return made.page;
}
const post = <T>(path: string, body: object) =>
  node.api<T>(path, { method: 'POST', body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
const button = (on: Page | Locator, name: string) => on.getByRole('button', { name, exact: true });
const item = (page: Page, name: string) => page.getByRole('menuitem', { name, exact: true });
const titles = (page: Page) => page.locator('.row button.title').allInnerTexts();
const album = (title: string) => `${node.url}/album/${songs[title].album_id}`;
const entries = async (id: string) =>
  (await node.api<Playlist>(`/playlists/${id}`)).entries.map(({ song }) => song.title);
async function expectInView(page: Page, ...parts: Locator[]): Promise<void> {
  const { width, height } = page.viewportSize()!;
  const margin = async (part: Locator) => {
    const box = (await part.boundingBox())!;
    return Math.min(box.x, box.y, width - box.x - box.width, height - box.y - box.height);
  };
  for (const part of parts) await expect.poll(() => margin(part), { message: `${part}` }).toBeGreaterThanOrEqual(0);
}

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  // The sample rates differ, so the first song is a stream of its own.
  const files: [Buffer, string, string, string][] = [
    [encode(tone(300, 120, { rate: 16_000 }), 'alac'), 'Anchor', 'Ana', 'Bay'],
    [encode(tone(400, 120, { rate: 8_000 }), 'flac', { lyrics }), long, 'Ana', 'Bay'],
    [tone(500, 120, { rate: 8_000 }), 'Moon', 'The Mills', 'Night'],
    [tone(600, 120, { rate: 8_000 }), 'Zenith', 'Zoe', 'Sky'],
  ];
  for (const [index, [file, title, artist, name]] of files.entries()) {
    const tags = { title, artist, album: name, track: String(index + 1), genre: artist === 'Ana' ? 'Folk' : 'Jazz' };
    songs[title] = await node.api<Song>(`/songs/${(await node.upload(file, tags)).id}`);
  }
  [small, large] = await Promise.all([open({ ...phone, locale: 'es-ES' }), open(laptop)]);
  await Promise.all([small, large].map((page) => signIn(page, node, '/', false)));
});
afterEach(() => expect(complaints.flatMap((heard) => heard())).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

it('gives a visitor the player, which seeks in a transcoded song', async () => {
  const { url, path } = await post<{ url: string; path: string }>('/shares', {
    items: [{ type: 'album', id: songs.Anchor.album_id }],
  });
  const token = /[^=/]+$/.exec(path)![0];
  const page = await open(phone);
  const refused: string[] = [];
  page.on('response', (response) => Math.floor(response.status() / 100) === 4 && refused.push(response.url()));
  await page.goto(url);
  await button(page.getByRole('main'), 'Play').click();
  await playsFor(page, 0.2);
  const seek = page.getByRole('slider', { name: 'Seek' });
  const stream = page.waitForRequest(/shared\/songs\/\w+\/transcode.*offset_ms=\d{5}/);
  await seek.click();
  await stream;
  await until('playback from the middle', async () => Number(await seek.getAttribute('aria-valuenow')) > 61);
  await button(page, 'Next').click();
  await expect.poll(() => page.title()).toBe(`${long} · Ana`);
  expect(await page.locator('a:not([download])').count(), 'links that need an account').toBe(0);
  await inspect(page, 'share_page');
  await page.locator('.dock .wave:not(.plain)').waitFor();
  await page.locator('.dock .title').click();
  await page.getByRole('tab', { name: 'Lyrics' }).click();
  await page.getByText('Line 39').waitFor();
  expect(refused).toEqual([]);
  expect(await page.evaluate(() => JSON.stringify(localStorage)), 'a saved queue').not.toContain('Anchor');
  for (const form of [`share/${token}`, `share?token=${token}`]) {
    await page.goto(`${node.url}/${form}`);
    await page.getByRole('heading', { name: 'Bay' }).waitFor();
  }
  await page.context().close();
});

it('has Favorites in the tabs of a phone, and Network in the account menu', async () => {
  const tabs = await small.getByRole('navigation', { name: 'Principal' }).getByRole('link').allInnerTexts();
  expect(tabs.map((text) => text.trim())).toEqual(['Inicio', 'Buscar', 'Biblioteca', 'Listas', 'Favoritos']);
  await button(small, 'Cuenta de admin').click();
  await item(small, 'Subir').waitFor();
  await item(small, 'Red').click();
  await small.getByRole('heading', { name: 'Red', exact: true }).waitFor();
});

it('keeps Spanish buttons in one row, and ends a long title in an ellipsis', async () => {
  await small.goto(album('Anchor'));
  await button(small, 'Reproducir').waitFor();
  await loaded(small);
  const boxes = await small
    .locator('.actions > button')
    .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().toJSON()));
  expect(Math.max(...boxes.map(({ top }) => top))).toBeLessThan(Math.min(...boxes.map(({ bottom }) => bottom)));
  expect(await small.locator('.actions .cut').evaluate((label) => label.scrollWidth <= label.clientWidth)).toBe(true);
  const title = small.locator('.row button.title > span', { hasText: long });
  expect(
    await title.evaluate((one) => [one.scrollHeight > one.clientHeight, getComputedStyle(one).webkitLineClamp]),
  ).toEqual([true, '2']);
});

it('opens a menu as a bottom sheet, and a tap beside it only closes it', async () => {
  await small.goto(`${node.url}/songs`);
  await button(small, 'Más opciones de Moon').click();
  await small.getByRole('menu').waitFor();
  await inspect(small, 'sheet');
  const { x, y, width, height } = (await small.getByRole('menu').boundingBox())!;
  expect([x, width, Math.round(y + height)]).toEqual([0, 360, 640]);
  await small.touchscreen.tap(32, 36); // the link to Home lies below
  await small.getByRole('menu').waitFor({ state: 'detached' });
  expect(small.url()).toBe(`${node.url}/songs`);
});

it('keeps the cover, title and controls in view with lyrics, upright and sideways', async () => {
  await small.goto(album('Anchor'));
  await small.getByRole('button', { name: `Reproducir ${long}` }).click();
  await small.locator('.dock .title').click();
  const now = small.getByRole('dialog');
  const parts = [
    now.locator('.cover .cover').first(),
    now.getByRole('heading'),
    button(now, 'Pausar'),
    now.getByRole('tablist'),
  ];
  for (const { viewport } of [sideways, phone]) {
    await small.setViewportSize(viewport!);
    await loaded(small);
    await expectInView(small, ...parts, now.getByRole('slider', { name: 'Volumen' }));
    await expect.poll(async () => (await parts[0].boundingBox())!.height).toBeGreaterThan(180);
    await now.getByRole('tab', { name: 'Letra' }).click();
    await now.getByText('Line 39').scrollIntoViewIfNeeded();
    await inspect(small, 'lyrics');
    await expectInView(small, ...parts);
    await now.getByRole('tab', { name: 'Letra' }).click();
  }
  await button(now, 'Pausar').click();
});

it('sets the volume in Now playing, and names the song in the tab while it plays', async () => {
  await large.goto(album('Moon'));
  await large.getByRole('button', { name: 'Play Moon' }).click();
  await expect.poll(() => large.title()).toBe('Moon · The Mills');
  await large.locator('.dock .title').click();
  await large.getByRole('dialog').getByRole('slider', { name: 'Volume' }).fill('0.3');
  await large.keyboard.press('Escape');
  expect(await large.locator('.dock [type=range]').inputValue()).toBe('0.3');
  await button(large.locator('.dock'), 'Pause').click();
  await expect.poll(() => large.title()).toBe('Night · Kadenza');
});

it('has a heart on each row, and plays or shuffles favorites and genres', async () => {
  await large.goto(`${node.url}/songs`);
  for (const title of ['Moon', 'Zenith']) await button(large, `Favorite: ${title}`).click();
  await expect.poll(async () => (await node.api<{ items: Song[] }>('/me/songs?order=starred')).items.length).toBe(2);
  expect((await playing(large)).paused).toBe(true);
  // Play keeps the saved queue's shuffle setting, so it goes first.
  for (const name of ['Play', 'Shuffle'])
    for (const [path, expected] of [
      ['favorites', ['Moon', 'Zenith']],
      ['genre/Folk', ['Anchor', long]],
    ] as const) {
      await large.goto(`${node.url}/${path}`);
      await button(large.getByRole('main'), name).click();
      await button(large.locator('.dock'), 'Pause').click();
      await large.locator('.dock .title').click();
      const queued = large.getByRole('list', { name: 'Queue' }).getByRole('button', { name: /^Play / });
      await expect.poll(async () => (await queued.allInnerTexts()).sort()).toEqual(expected);
      const shuffle = button(large.getByRole('dialog'), 'Shuffle');
      expect(await shuffle.getAttribute('aria-pressed')).toBe(String(name === 'Shuffle'));
    }
});

it('opens menus at the pointer on a right click, and tells Download from Save file', async () => {
  await large.goto(`${node.url}/songs`);
  const row = large.locator('.row', { hasText: 'Anchor' });
  await row.click({ button: 'right', position: { x: 300, y: 20 } });
  await item(large, 'Download').getByText('To listen offline in Kadenza').waitFor();
  await item(large, 'Save file')
    .getByText(/A copy for other apps \(ALAC, \d/)
    .waitFor();
  expect((await large.getByRole('menu').boundingBox())!.x).toBeCloseTo((await row.boundingBox())!.x + 300, -1);
  await inspect(large, 'context_menu');

  await large.goto(`${node.url}/albums`);
  await large.locator('article', { hasText: 'Sky' }).click({ button: 'right' });
  await item(large, 'Add to queue').click();
  await large.locator('.dock .title').click();
  await large.getByRole('list', { name: 'Queue' }).getByRole('button', { name: 'Play Zenith' }).last().waitFor();
  // Up next would outlast this test.
  await button(large.getByRole('dialog'), 'Clear').click();
});

it('jumps to a letter', async () => {
  const cards = (selector: string) => () => large.locator(selector).allInnerTexts();
  for (const [path, shown, expected] of [
    ['artists', cards('main .name'), ['The Mills', 'Zoe']],
    ['albums?order=title', cards('article .title'), ['Night', 'Sky']],
    ['songs', () => titles(large), ['Moon', long, 'Zenith']],
  ] as const) {
    await large.goto(`${node.url}/${path}`);
    await button(large, 'M').click();
    await expect.poll(shown).toEqual(expected);
  }
  await button(large, 'From the beginning').click();
  await expect.poll(() => titles(large)).toHaveLength(4);
});

it('lists playlists in the sidebar, and warns before adding a duplicate', async () => {
  async function add(about: string, choose: () => Promise<void>): Promise<void> {
    await button(large, `More options for ${about}`).click();
    await item(large, 'Add to playlist').click();
    await choose();
  }
  const existing = () =>
    large
      .getByRole('dialog')
      .getByRole('button', { name: /Morning/ })
      .click();
  await large.goto(album('Anchor'));
  await add('Anchor', () => large.getByRole('textbox', { name: 'Name' }).fill('Morning'));
  await button(large, 'Add').click();
  const link = large.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Morning' });
  const id = (await link.getAttribute('href'))!.split('/')[1];

  await add('Bay', existing);
  await large.getByText('1 of these songs is already in Morning.').waitFor();
  expect(await entries(id)).toEqual(['Anchor']);
  await button(large, 'Add').click();
  await expect.poll(() => entries(id)).toEqual(['Anchor', long]);
  await add('Anchor', existing);
  await button(large, 'Add anyway').click();
  await expect.poll(() => entries(id)).toEqual(['Anchor', long, 'Anchor']);

  await link.click();
  await button(large, 'More options for Morning').click();
  await item(large, 'Delete').click();
  await button(large, 'Delete').click();
  await link.waitFor({ state: 'detached' });
});

it('shows and plays the start of a long playlist before the rest has arrived', async () => {
  const ids = [...Array<string>(299).fill(songs.Moon.id), songs.Zenith.id];
  const { id } = await post<Playlist>('/playlists?entries=0', { name: 'Long', songs: ids });
  let release!: () => void;
  const held = new Promise<void>((done) => (release = done));
  await large.route(`**/api/v1/playlists/${id}`, (route) => held.then(() => route.continue()));
  await large.goto(`${node.url}/playlist/${id}`);
  await large.getByRole('main').getByText('300 songs').waitFor();
  await large.getByRole('button', { name: 'Play Moon' }).first().click();
  await button(large.locator('.dock'), 'Pause').click();
  expect(await large.locator('.handle').count(), 'editing waits').toBe(0);
  release();
  await large.locator('.handle').first().waitFor();
  await large.locator('.dock .title').click();
  await large.getByRole('dialog').getByText('299 songs').waitFor();
});

it('fits the table of nodes on a phone', async () => {
  const nodes = ['live', 'suspected', 'dead'].map((state, n) => ({
    id: String(n).repeat(64),
    name: `raspberrypi_livingroom_${n}`,
    state,
    round_trip_ms: 23,
    stored_bytes: 4e10,
    capacity_bytes: 2e11,
  }));
  await small.route('**/api/v1/network', (route) => route.fulfill({ json: { self: nodes[0].id, buckets: [], nodes } }));
  await small.goto(`${node.url}/network`);
  await small.getByRole('table').waitFor();
  await inspect(small, 'nodes');
});

it('fits the folder and domain panels on a phone, and scrolls to the error of a dialog', async () => {
  const kinds = ['exact', 'pending', 'other_rip', 'not_covered', 'unknown', 'deleted', 'missing'];
  const folder = {
    id: 'f',
    path: '/media/usb/Music',
    state: 'scanning',
    scan: { files: 104_233, files_done: 52_011 },
    coverage: Object.fromEntries(kinds.map((kind) => [kind, { files: 1 }])),
    backup: { possible: false },
    warnings: [],
  };
  const setup = { running: false, steps: [], error: { detail: 'urn:ietf:params:acme:error:'.repeat(3) } };
  const card = { id: folder.id, path: folder.path, node: 'attic', owner: 'admin', local: true, online: true };
  const safety = { verdict: { state: 'copying', detail: 'Copying.' }, findings: [], nodes: [], folders: [card] };
  await small.route('**/api/v1/safety', (route) => route.fulfill({ json: safety }));
  await small.route('**/api/v1/folders', (route) => route.fulfill({ json: { folders: [folder] } }));
  await small.route('**/api/v1/domain', (route) =>
    route.request().method() === 'GET'
      ? route.fulfill({ json: { domain: null, setup, warnings: [] } })
      : route.fulfill({ status: 409, json: { code: 'conflict', detail: setup.error.detail.repeat(2) } }),
  );
  await small.goto(`${node.url}/admin`);
  await small.getByText('Escaneando').waitFor();
  await small.getByText('Detalles').click();
  await small.getByText('Borrados, sin copia: 1').waitFor();
  await inspect(small, 'admin_folder');
  await expect.poll(async () => (await small.getByText(folder.path).boundingBox())?.width).toBeGreaterThan(200);

  await small.goto(`${node.url}/admin/settings`);
  await small.getByText(setup.error.detail).waitFor();
  await inspect(small, 'admin_panels');
  await button(small, 'Configurar un dominio').click();
  const dialog = small.getByRole('dialog');
  await dialog.getByLabel('Nombre de dominio').fill('attic.invalid');
  await dialog.getByLabel('Token').fill('token');
  await dialog.getByRole('checkbox').check();
  await button(dialog, 'Configurar').click();
  await expectInView(small, dialog.getByRole('alert'));
  await small.unrouteAll();
});

it('shows the whole title of a lost song, and says what no copy means', async () => {
  const none = { count: 0, songs: [] };
  const json = {
    replicas: 2,
    copies: [{ copies: 0, songs: 1 }],
    nodes: [],
    lost: { count: 1, songs: [songs[long]] },
    unavailable: none,
  };
  await small.route('**/api/v1/health', (route) => route.fulfill({ json }));
  await small.goto(`${node.url}/admin`);
  await small.getByText('Copias de las canciones').click();
  await small.getByRole('listitem').filter({ hasText: '0 copias' }).getByText('No se puede reproducir').waitFor();
  const title = small.getByRole('main').getByText(long);
  expect(
    await title.evaluate((one) => one.scrollWidth <= one.clientWidth && one.scrollHeight <= one.clientHeight + 1),
  ).toBe(true);
});
