// SPDX-License-Identifier: AGPL-3.0-or-later
// Pictures of the player at real nodes, for README.md and docs/: run by scripts/screenshots.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, it } from 'vitest';

import type { Schemas } from '../../src/api/types';
import { loaded } from '../e2e/axe';
import { launch, listen, playsFor, signIn, visitor } from '../e2e/browser';
import { Cluster } from '../e2e/cluster';
import { findAlbum } from '../e2e/music';
import { freePort, KadenzaNode, program, repository, until } from '../e2e/node';
import { makeLibrary } from './library.mjs';

const folder = process.env.KADENZA_PICTURES ?? join(repository, 'docs/images');
const phone: BrowserContextOptions = { viewport: { width: 360, height: 740 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };

let browser: Browser;
let node: KadenzaNode;
const cluster = new Cluster();
const invented = join(repository, 'build/invented');

async function paint(svg: string): Promise<Buffer> {
  const page = await browser.newPage({ viewport: { width: 600, height: 600 } });
  await page.setContent(`<style>body{margin:0}</style>${svg}`);
  const picture = await page.screenshot({ type: 'jpeg', quality: 85 });
  await page.close();
  return picture;
}

function songsBelow(path: string): string[] {
  return readdirSync(path, { recursive: true, encoding: 'utf8' }).filter((name) => /\.(ogg|mp3|wav)$/.test(name)).map((name) => join(path, name));
}

beforeAll(async () => {
  browser = await launch();
  [node] = await cluster.grow(3);
  const files = [...songsBelow(findAlbum()), ...songsBelow(await makeLibrary(invented, paint))];
  const songs: string[] = [];
  for (const file of files) songs.push((await node.upload(readFileSync(file), {})).id);
  await until('every song is found', async () => (await node.api<{ songs: number }>('/totals')).songs === files.length);
  // Nodes compute waveforms after uploads, one song after another.
  for (const id of songs)
    await until('its waveform is known', () => node.api(`/songs/${id}/waveform`).then(() => true, () => false), 60_000);
  // Home's first shelf and its mixes come from the plays of earlier days.
  const day = 86_400_000;
  const heard = songs.filter((_, index) => index % 9 === 0);
  const plays = heard.flatMap((song, index) => [0, 1, 2].map((again) => ({ song, time: Date.now() - (2 + 12 * index + again) * day })));
  await node.api('/me/plays', { method: 'POST', body: JSON.stringify({ plays }) });
}, 900_000);
afterAll(async () => {
  await browser?.close();
  await cluster.destroy();
});

const picture = async (page: Page, name: string) => {
  await loaded(page);
  await page.waitForFunction(() =>
    [...document.images]
      .filter((image) => image.checkVisibility() && image.getBoundingClientRect().top < innerHeight)
      .every((image) => image.complete && image.naturalWidth > 0));
  await page.screenshot({ path: join(folder, `player_${name}.jpg`), type: 'jpeg', quality: 78, animations: 'disabled' });
};

async function play(page: Page, query: string): Promise<void> {
  await page.goto(`${node.url}/search?q=${query}`);
  await page.getByRole('button', { name: /^(Play|Reproducir) .+/ }).first().click();
  await playsFor(page, 1);
}

const looks = [{ locale: 'en-GB', colorScheme: 'dark' }, { locale: 'es-ES', colorScheme: 'light' }] as const;

for (const { locale, colorScheme } of looks) {
  const language = locale.slice(0, 2);
  it(`shows the main views, ${language}, ${colorScheme}`, async () => {
    const { page, context } = await visitor(browser, { locale, colorScheme });
    await listen(page);
    await signIn(page, node);
    await play(page, 'far+lights');
    await page.getByRole('main').getByRole('button', { name: /^(More options for|Más opciones de) / }).first().click();
    await page.getByRole('menuitem', { name: /radio$/ }).click();
    const queue = page.locator('.dock').getByRole('button', { name: /^(Queue|Cola)$/ });
    await queue.click();
    await page.getByRole('heading', { name: 'Radio' }).waitFor();
    await page.getByText(/^Radio (started|iniciada)/).waitFor({ state: 'hidden' });
    // Through a link, so that the song plays on.
    const go = async (path: string) => {
      await page.evaluate((href) => {
        const link = document.body.appendChild(Object.assign(document.createElement('a'), { href }));
        link.click();
        link.remove();
      }, path);
      await page.waitForURL(node.url + path);
    };
    await go('/');
    await page.getByRole('button', { name: /^(Don’t ask again|No volver a preguntar)$/ }).dispatchEvent('click');
    await picture(page, `home_${language}`);
    await queue.click();
    // The manual is in English; only the README is also in Spanish.
    if (language === 'en') {
      for (const [name, path] of [['search', '/search?q=singularty'], ['network', '/network']]) {
        await go(path);
        await page.locator('main').getByRole('heading').first().waitFor({ state: 'attached' });
        await picture(page, `${name}_en`);
      }
      await go('/playlists');
      await page.getByRole('link', { name: 'New smart playlist' }).click();
      await page.getByRole('button', { name: 'Not played this year', exact: true }).click();
      await page.getByRole('region', { name: 'Preview' }).locator('li').first().waitFor();
      await picture(page, 'smart_playlist_en');
      await page.locator('.dock button.cover').click();
      await page.getByRole('dialog').waitFor();
      await picture(page, 'now_playing_en');
    }
    await context.close();
  }, 90_000);

  it(`fits a phone, ${language}, ${colorScheme}`, async () => {
    const { page, context } = await visitor(browser, { locale, colorScheme, ...phone });
    await listen(page);
    await signIn(page, node);
    await play(page, 'slow+harbour');
    await page.locator('.dock button.cover').click();
    await page.getByRole('dialog').waitFor();
    await picture(page, `phone_${language}`);
    await context.close();
  }, 90_000);
}

const run = (at: KadenzaNode, ...command: string[]) =>
  execFileSync(program, [...command, '--data', at.data], { env: { ...at.environment, KADENZA_SERVER: at.url }, encoding: 'utf8', stdio: 'pipe' }).trim();

it('shows the safety page of two friends', async ({ onTestFinished }) => {
  // The page shows these paths, so they have no random part.
  const music = ['ana', 'bob'].map((name) => join(tmpdir(), `${name}-music`));
  const albums = readdirSync(invented, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const nodes: KadenzaNode[] = [];
  for (const path of music) {
    mkdirSync(path);
    onTestFinished(() => rmSync(path, { recursive: true }));
  }
  onTestFinished(async () => void (await Promise.all(nodes.map((one) => one.destroy()))));
  albums.forEach(({ name }, index) => cpSync(join(invented, name), join(music[index % 2], name), { recursive: true }));
  for (const [index, name] of ['attic', 'cellar'].entries()) {
    const entry = nodes.flatMap((first) => ['--join', run(first, 'cluster', 'invite', '--friend', 'bob')]);
    const args = ['--rpc', `127.0.0.1:${await freePort()}`, '--name', name, '--folder', music[index], '--check-every', '1s', ...entry];
    nodes.push(await KadenzaNode.start({ args }));
  }
  const folders = async () => (await nodes[0].api<Schemas['Safety']>('/safety')).folders;
  await until('both folders are backed up', async () => (await folders()).filter((one) => one.verdict === 'backed_up' && one.files).length === 2, 180_000);
  for (const one of nodes) run(one, 'folder', 'verify');
  await until('both restore tests are known', async () => (await folders()).every((one) => one.restore_test?.passed));
  for (const look of looks) {
    const { page, context } = await visitor(browser, look);
    await signIn(page, nodes[0]);
    await page.goto(`${nodes[0].url}/admin`);
    await page.getByRole('article', { name: music[1] }).waitFor();
    await picture(page, `safety_${look.locale.slice(0, 2)}`);
    await context.close();
  }
}, 300_000);
