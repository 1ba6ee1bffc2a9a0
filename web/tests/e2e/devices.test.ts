// SPDX-License-Identifier: AGPL-3.0-or-later
// One user's devices: moving the sound between them, and remote control. The tests continue one another.
import { execFileSync } from 'node:child_process';

import type { Browser, Page } from 'playwright-core';
import { SubsonicAPI } from 'subsonic-api';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { launch } from './browser';
import { Account, Listener } from './listener';
import { KadenzaNode, program, until } from './node';
import { fallsSilent, sound, sounds, titles, uploadTimecode } from './timecode';

let browser: Browser;
let node: KadenzaNode;
let songs: Song[];
let album: string;
let laptop: Listener;
let tablet: Listener;

beforeAll(async () => {
  [browser, node] = await Promise.all([
    launch('--autoplay-policy=document-user-activation-required'),
    KadenzaNode.start(),
  ]);
  songs = await uploadTimecode(node);
  album = `/album/${songs[0].album_id}`;
  const ana = await Account.create(node, 'ana');
  [laptop, tablet] = await Promise.all([
    Listener.open(browser, ana),
    Listener.open(browser, ana, { userAgent: 'Mozilla/5.0 (Linux; Android 14) Chrome/130.0' }),
  ]);
});
afterEach(() => expect([...laptop.complaints(), ...tablet.complaints()]).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const gain = async ({ page }: Listener) => (await sound(page))?.gain ?? NaN;

it('moves the sound to another device with its queue and position', async () => {
  await laptop.visit(album);
  await laptop.tap('One');
  await sounds(laptop.page, 'One');
  await laptop.seek(40);
  const before = await sounds(laptop.page, 'One', 39);

  await tablet.dock.getByText('Playing on Chrome (Linux)').waitFor();
  await tablet.press('Play here');
  const after = await sounds(tablet.page, 'One');
  expect(after.positionS).toBeGreaterThan(before.positionS - 1);
  expect(after.originMs, 'nothing was skipped').toBeGreaterThan(before.originMs - 2_000);
  await fallsSilent(laptop.page);
  await expect.poll(() => tablet.queued()).toEqual(titles);
  await laptop.dock.getByText('Playing on Chrome (Android)').waitFor();
});

it('shows a device by the name that it was given, also after a reload', async () => {
  const rename = (name: string) => laptop.inDevices((dialog) => dialog.getByLabel('Name of this device').fill(name));
  const listed = (name: string) => tablet.inDevices((dialog) => dialog.getByText(name, { exact: true }).waitFor());
  await rename('台'.repeat(30));
  await listed('台'.repeat(21));
  await rename('<b>Kitchen');
  await laptop.page.reload();
  await laptop.dock.getByText('Playing on').waitFor();
  await listed('<b>Kitchen');
  await rename('');
  await listed('Chrome (Linux)');
});

it('pauses, seeks, edits the queue, skips and sets the volume from the silent device', async () => {
  await laptop.press('Pause');
  await fallsSilent(tablet.page);
  await laptop.seek(110);
  await laptop.press('Queue');
  await laptop.button('Remove Two from queue').press('Enter');
  await expect.poll(() => tablet.queued()).toEqual(['One', 'Three', 'Four']);
  await laptop.press('Play');
  await sounds(tablet.page, 'One', 109);
  await laptop.press('Next');
  await sounds(tablet.page, 'Three');
  await laptop.dock.getByRole('slider', { name: 'Volume' }).fill('0.5');
  await expect.poll(() => gain(tablet)).toBeLessThan(0.6);
  expect(await sound(laptop.page)).toBeNull();
});

it('lets a Subsonic app control the browser that plays', async () => {
  const command = ['account', 'app-password', 'add', 'ana', '--label', 'phone', '--data', node.data, '--json'];
  const { password } = JSON.parse(execFileSync(program, command, { env: node.environment, encoding: 'utf8' }));
  const app = new SubsonicAPI({ url: node.url, auth: { username: 'ana', password } });
  await app.jukeboxControl({ action: 'add', id: songs[1].id });
  await app.jukeboxControl({ action: 'skip', index: 3, offset: 70 });
  await sounds(tablet.page, 'Two', 69);
  await app.jukeboxControl({ action: 'setGain', gain: 1 });
  await expect.poll(() => gain(tablet)).toBeCloseTo(1);
  await app.jukeboxControl({ action: 'stop' });
  await fallsSilent(tablet.page);
  await app.jukeboxControl({ action: 'start' });
  await sounds(tablet.page, 'Two', 69);
  expect(await sound(laptop.page)).toBeNull();
});

it('keeps one poll for seven tabs, which would otherwise use up the browser’s six connections', async () => {
  const context = laptop.page.context();
  const others = await Promise.all(Array.from({ length: 6 }, () => context.newPage()));
  const tabs = [laptop.page, ...others];
  await Promise.all(others.map((tab) => tab.goto(`${node.url}/genres`)));
  for (const tab of others) await laptop.button('Devices', tab).waitFor();
  await laptop.tap('One');
  await laptop.button('Play here', laptop.dock).click();
  await sounds(laptop.page, 'One');

  // A change ends every waiting poll, so each tab that polls sends a new one.
  const polling = new Set<Page>();
  for (const tab of tabs) tab.on('request', (request) => request.url().includes('/me/events') && polling.add(tab));
  let current = 0;
  await until('one tab polls for all', async () => {
    polling.clear();
    current = 1 - current;
    await laptop.tap(titles[current]);
    await Promise.all(tabs.map((tab) => tab.locator('.dock .title', { hasText: titles[current] }).waitFor()));
    return polling.size === 1;
  });

  await Promise.all(tabs.slice(0, -1).map((tab) => tab.close()));
  laptop = new Listener(laptop.account, tabs.at(-1)!, laptop.complaints);
  await laptop.visit(album);
  await laptop.tap('Three');
  await sounds(laptop.page, 'Three');
  await tablet.dock.getByText('Three').waitFor();
});

it('asks for one tap in a browser that may not sound yet', async () => {
  // Playwright's locators count as a gesture, so none may touch the new tab before it is blocked.
  const untouched = await tablet.page.context().newPage();
  await tablet.page.close();
  tablet = new Listener(tablet.account, untouched, tablet.complaints);
  await Promise.all([untouched.waitForResponse(/\/me\/events/), untouched.goto(node.url + album)]);
  await laptop.tap('One');
  await laptop.choose('Play there: Chrome (Android)');
  await laptop.dock.getByText('Chrome (Android) is waiting for a tap').waitFor();
  await tablet.button('Tap to listen').click();
  await sounds(tablet.page, 'One');
  await laptop.dock.getByText('Playing on Chrome (Android)').waitFor();
});

it('goes on alone with its downloads when the node is lost after a transfer', async () => {
  await tablet.button('Download').click();
  await tablet.button('Remove download').waitFor();
  await laptop.tap('Two');
  await sounds(tablet.page, 'Two');

  await node.kill();
  await tablet.press('Next');
  await sounds(tablet.page, 'Three');
  await tablet.seek(148);
  await sounds(tablet.page, 'Four');
  await tablet.press('Pause');
  await fallsSilent(tablet.page);
});
