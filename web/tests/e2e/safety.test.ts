// SPDX-License-Identifier: AGPL-3.0-or-later
// The safety page and the banner, on two nodes that back up each other's folder. Each test continues the last.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Schemas, Song } from '../../src/api/types';
import { launch, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { encode } from './encode';
import { inspect, laptop, phone } from './inspect';
import { program, tone, until, type KadenzaNode } from './node';

const root = mkdtempSync(join(tmpdir(), 'kadenza-safety-'));
const [music, friendsMusic] = [join(root, 'node1'), join(root, 'node2')];
const cluster = new Cluster((name) => ({ args: ['--check-every', '1s', '--folder', join(root, name)] }));
// Over 300 bytes, with what a shell or a page could misread.
const russian = `${'Оркестр'.repeat(12)}/<b>Ана's  ${'Пластинка'.repeat(8)}`;
const damaged = join(music, russian, 'Ржавый.flac');

let browser: Browser;
let own: KadenzaNode;
let friend: KadenzaNode;
let page: Page;
let complaints: () => string[];
let good: Buffer;

function write(path: string, hertz: number, title: string, album: string): Buffer {
  const bytes = encode(tone(hertz, 2), 'flac', { title, album, artist: 'Ana' });
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, bytes);
  return bytes;
}
const tides = ['Ebb', 'Flow', 'Neap'];
const writeTides = (hertz: number) =>
  tides.forEach((title, index) => write(join(music, 'Tides', `${title}.flac`), hertz + 20 * index, title, 'Tides'));

const reported = (what: string, holds: (report: Schemas['Safety']) => unknown) =>
  until(what, async () => holds(await own.api<Schemas['Safety']>('/safety')));
const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true });
const card = (name: string) => page.getByRole('article', { name, exact: true });
const region = (name: string) => page.getByRole('region', { name });
const banner = () => page.getByRole('complementary', { name: 'Problems' });
const problem = (hasText: string) =>
  page.getByRole('list', { name: 'Problems' }).getByRole('listitem').filter({ hasText });
function runOnHost(command: string): void {
  const env = { ...own.environment, KADENZA_SERVER: own.url, PATH: `${dirname(program)}:${process.env.PATH}` };
  execFileSync('sh', ['-c', command], { env, cwd: root });
}
const returnToTab = () => page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));

beforeAll(async () => {
  good = write(damaged, 200, 'Ржавый', 'Пластинка');
  writeTides(300);
  write(join(music, 'Live', 'Gone.flac'), 400, 'Gone', 'Live');
  write(join(friendsMusic, 'Far.flac'), 500, 'Far', 'Away');
  [browser, [own, friend]] = await Promise.all([launch(), cluster.grow(2)]);
  ({ page, complaints } = await visitor(browser, { ...laptop, permissions: ['clipboard-read'] }));
  await signIn(page, own);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser.close();
  await cluster.destroy();
  rmSync(root, { recursive: true });
});

it('says that the music is safe, and shows the folders of both nodes', async () => {
  await reported('both folders are backed up', ({ verdict, folders, nodes }) => {
    const done = folders.filter((folder) => folder.verdict === 'backed_up' && folder.files);
    // A node asks its members for their used space every few seconds, so that of a new one comes later.
    return verdict.state === 'safe' && done.length === 2 && nodes.every((node) => node.used_bytes !== undefined);
  });
  await page.getByRole('link', { name: 'Admin' }).click();
  await region('Is my music safe?').getByText('Your music is safe').waitFor();
  for (const [path, copies] of [
    [music, 'node2'],
    [friendsMusic, 'node1'],
  ]) {
    // Both nodes of this test share a disk.
    const text = (await card(path).innerText()).replace('The backup is on the same disk as the folder.', '');
    expect(text).toMatch(new RegExp(`Backed up\\s+100%\\s+Copies on\\s+${copies}`));
  }
  expect(await card('node2').innerText()).toMatch(/Online.* used · .* free/s);
  await page.getByText('Nobody is notified').waitFor();
  expect(await page.getByRole('group', { name: 'checks passed' }).innerText()).toMatch(/^\s*\d+ checks passed\s*$/);
  await inspect(page, 'safety_healthy');
});

it('lets the owner test and pause the backup, and make the folder browsable, on its own node', async () => {
  expect(await card(friendsMusic).getByRole('checkbox').count()).toBe(0);
  await button(card(music), 'Run restore test').click();
  await card(music).getByText('Passed: 5 files came back intact.').waitFor();
  await card(music).getByText('Passed on').waitFor();
  await card(music).getByLabel('Pause backup').click();
  await card(music).getByText('Copying is paused.').waitFor();
  await card(music).getByLabel('Pause backup').click();
  await card(music).getByText('Copying is paused.').waitFor({ state: 'detached' });
  await card(music).getByLabel('Browsable').click();
  await until('it can be browsed', async () => (await own.api<{ items: [] }>('/directories')).items.length);
  await inspect(page, 'safety_controls');
});

it('shows a banner for a damaged file, and three problems on the page', async () => {
  await page.getByRole('link', { name: 'Albums' }).click();
  expect(await banner().count()).toBe(0);
  truncateSync(damaged, good.length >> 2);
  writeTides(600);
  rmSync(join(music, 'Live', 'Gone.flac'));
  await own.api('/folders/scan', { method: 'POST' });
  await reported('the changes are backed up, and the damage is an alert', ({ findings, folders }) => {
    const { verdict, changed, deleted } = folders.find(({ local }) => local)!;
    return verdict === 'backed_up' && changed === 3 && deleted === 1 && findings.some(({ alert }) => alert);
  });
  await returnToTab();
  await banner().getByText(`Damaged files in ${music}`).waitFor();
  await inspect(page, 'safety_banner');

  await friend.kill();
  await reported('the friend is missed', ({ findings }) => findings.some(({ id }) => id?.startsWith('node_offline')));
  await banner().getByRole('link').click();
  await region('Is my music safe?').getByText('at risk').waitFor();
  const titles = await page.getByRole('list', { name: 'Problems' }).getByRole('heading').allInnerTexts();
  expect(titles[0]).toBe(`Damaged files in ${music}`);
  expect(titles).toEqual(expect.arrayContaining([`Audio has changed in ${music}`, 'The node node2 is offline']));
  expect(await card('node2').innerText()).toMatch(/Offline\s+Since \w+ \d/);
  expect(await card(friendsMusic).innerText()).toMatch(/Backed up \(last known\).*its state on \w+ \d/s);
  expect(await card(music).innerText()).not.toMatch(/\b0%/);
  await region('1 damaged file').getByRole('group', { name: '<b>Ана' }).getByText('Ржавый.flac').first().waitFor();
  await region('1 deleted file').getByText('Live').click();
  await region('1 deleted file').getByRole('listitem').getByText('Gone.flac').waitFor();
  expect(await region('1 deleted file').locator('code').innerText()).toContain('folder restore');
  await inspect(page, 'safety_problems');
  await card(music).getByText('Details').click();
  // Repair may have fetched a copy before the friend went off.
  expect((await card(music).innerText()).match(/Deleted.*\s+.*/g)).toEqual([
    expect.stringMatching(/1 file · (in the backup|.*node is offline)/),
  ]);

  const changed = problem('Audio has changed');
  expect(await changed.innerText()).toMatch(
    /3 files.*\s+Tides\s+Listen to these files[^.]*\.\s+Show the files\s+Details\s*$/,
  );
  await button(changed, 'Show the files').press('Enter');
  expect(await page.locator(':focus').innerText()).toContain('Tides');
  await changed.getByText('Details').click();
  await changed.getByText('kadenza folder accept').waitFor();
});

it('fits a phone, in Spanish, with the verdict and the first problem on the first screen', async () => {
  const { context, page: small } = await visitor(browser, { ...phone, locale: 'es' });
  await signIn(small, own);
  await small.getByRole('link', { name: 'Ver qué hacer' }).click();
  await small.getByRole('region', { name: '3 archivos modificados' }).waitFor();
  const first = small.getByRole('list', { name: 'Problemas' }).getByRole('heading').first();
  expect(await first.innerText()).not.toContain('Damaged');
  await small.getByText('Recupera las versiones buenas de la copia').waitFor();
  const { y, height } = (await first.boundingBox())!;
  expect(y + height).toBeLessThan(400);
  await inspect(small, 'safety_problems');

  await small.goBack();
  await button(small, 'Descartar hasta que algo cambie').click();
  await small.getByRole('link', { name: 'Ver qué hacer' }).waitFor({ state: 'detached' });
  await context.close();
});

it('shows a listener nothing, and sends no request for it', async () => {
  const [user, password] = ['guest', 'a long password'];
  await friend.launch();
  await reported('the friend is back', ({ nodes }) => nodes.every(({ online }) => online));
  await own.api('/users', { method: 'POST', body: JSON.stringify({ user, password, role: 'listener' }) });
  const { context, page: guest } = await visitor(browser, { serviceWorkers: 'block' });
  const requests: string[] = [];
  guest.on('request', (request) => requests.push(request.url()));
  await guest.goto(`${own.url}/admin`);
  await guest.fill('[name=username]', user);
  await guest.fill('[name=password]', password);
  await guest.keyboard.press('Enter');
  await guest.getByRole('heading', { name: 'Admin' }).waitFor();
  await guest.getByRole('link', { name: 'Albums' }).click();
  await guest.getByText('Tides').first().waitFor();
  expect(await guest.getByRole('complementary', { name: 'Problems' }).count()).toBe(0);
  expect(requests.filter((url) => /v1\/(problems|safety|doctor|folders)|Banner/.test(url))).toEqual([]);
  await context.close();
});

it('accepts a file and then its album, whose earlier audio is then in the trash', async () => {
  await button(page, 'Accept: Ebb.flac').click();
  await page.getByRole('dialog').getByText('Its earlier audio goes to the trash').waitFor();
  await button(page.getByRole('dialog'), 'Accept').click();
  await button(region('2 changed files'), 'Accept album: Tides').click();
  await button(page.getByRole('dialog'), 'Accept').click();
  await page.getByText('Accepted 2 files').waitFor();
  await page.getByRole('heading', { name: 'Audio has changed' }).waitFor({ state: 'detached' });

  await page.getByRole('link', { name: 'Trash' }).click();
  const rows = page.getByRole('group', { name: 'Tides' }).getByRole('listitem').locator('strong');
  await expect.poll(async () => (await rows.allInnerTexts()).sort()).toEqual(tides.map((title) => `${title}.flac`));
  await inspect(page, 'safety_trash');
});

it('copies a command that repairs the file, after which the banner goes', async () => {
  await banner().getByRole('link').click();
  const clipboard = await page.evaluateHandle(() => navigator.clipboard);
  // As on a page without HTTPS.
  await page.evaluate(() => Object.defineProperty(navigator, 'clipboard', { value: undefined }));
  await button(region('1 damaged file'), 'Copy').click();
  await page.getByText('Copied').waitFor();
  const command = await clipboard.evaluate((one) => one.readText());
  expect(command).toBe(await region('1 damaged file').locator('code').textContent());

  await page.getByRole('link', { name: 'Albums' }).click();
  await banner().waitFor();
  runOnHost(command);
  expect(readFileSync(damaged).equals(good)).toBe(true);
  await until(
    'the problem is over',
    async () => (await own.api<Schemas['Findings']>('/problems')).findings.length === 0,
  );
  await returnToTab();
  await banner().waitFor({ state: 'detached' });
});

it('names a deleted album, and shows the commands that bring music back', async () => {
  rmSync(join(music, 'Tides'), { recursive: true });
  await own.api('/folders/scan', { method: 'POST' });
  await reported('it is missed', ({ findings }) =>
    findings.some(({ id, files }) => id?.startsWith('files_vanished') && files === 3),
  );
  await page.goto(`${own.url}/admin`);
  await card(music).getByText('4 files · in the backup').waitFor();
  expect(await problem('vanished').locator('bdi').allInnerTexts()).toEqual(['Tides']);
  await inspect(page, 'safety_vanished');
  const present = () => ['Tides/Ebb.flac', 'Live/Gone.flac'].map((path) => existsSync(join(music, path)));
  runOnHost(await problem('vanished').locator('code').innerText());
  expect(present()).toEqual([true, false]);
  await card(music).getByText('Get deleted music back').click();
  runOnHost(await card(music).locator('code').first().innerText());
  expect(present()).toEqual([true, true]);
});

it('says on a phone how far back a folder can be restored', async () => {
  const { context, page: small } = await visitor(browser, { ...phone, serviceWorkers: 'block' });
  const json = await own.api<Schemas['Safety']>('/safety');
  json.folders[0].restorable_since = new Date(2025, 2, 14, 12).toISOString();
  json.nodes = json.nodes.map((node, n) => ({ ...node, zone: ['home', 'club'][n], often_off: n === 1 }));
  await small.route('**/api/v1/safety', (route) => route.fulfill({ json }));
  await signIn(small, own, '/admin', false);
  await small.getByRole('article').filter({ hasText: 'Zone: club' }).getByText('Often offline').waitFor();
  const folder = small.getByRole('article', { name: music, exact: true });
  await folder.getByText('Can be restored as it was on any day since Mar 14, 2025').waitFor();
  await folder.getByLabel('Browsable').waitFor();
  await folder.getByText('Get deleted music back').click();
  await folder.getByText(/kadenza folder restore .* --at "/).scrollIntoViewIfNeeded();
  await inspect(small, 'safety_restore');
  await context.close();
});

it('restores replaced audio as an alternate, and chooses between the two files', async () => {
  const { id, audio_hash: first } = await own.upload(tone(700, 1), { title: 'Twice', artist: 'Ana' });
  const { audio_hash: second } = await own.upload(encode(tone(800, 1), 'flac'), { replace: id });
  const plays = async () => (await own.api<Song>(`/songs/${id}`)).audio_hash;
  const dialog = page.getByRole('dialog', { name: 'Alternates of “Twice”' });
  async function choose(format: string) {
    const row = dialog.getByRole('listitem').filter({ hasText: format });
    await button(row, 'Use this file').click();
    await row.getByText('In use').waitFor();
  }

  await page.goto(`${own.url}/admin/trash`);
  await button(page, 'Restore Twice').click();
  await choose('WAV');
  expect(await plays()).toBe(first);

  await page.goto(`${own.url}/songs`);
  await button(page, 'More options for Twice').click();
  await page.getByRole('menuitem', { name: 'Alternates' }).click();
  await choose('FLAC');
  expect(await plays()).toBe(second);
  await button(dialog, 'Use this file').waitFor();
  await inspect(page, 'alternates');
});
