// SPDX-License-Identifier: AGPL-3.0-or-later
// An admin invites a friend, who uses the player on a small phone. The tests continue one another.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Playlist, PlaylistInfo } from '../../src/api/personal';
import type { Song } from '../../src/api/types';
import { launch, listen, playing, playsFor, signIn, visitor } from './browser';
import { encode } from './encode';
import { inspect, laptop, phone } from './inspect';
import { KadenzaNode, tone, until } from './node';

const work = 'Symphony No. 9 in D minor, Op. 125';
const titles = ['I. Allegro', 'II. Molto vivace', 'III. Adagio', 'IV. Finale'].map(
  (movement) => `${work}: ${movement}`,
);
const password = 'a long password';
/** Of each movement: long enough not to end while a test looks at it. */
const seconds = 120;

let browser: Browser;
let node: KadenzaNode;
let admin: Page;
let friend: Page;
let complaints: () => string[];
let album: string;
let token: string;

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  for (const [index, format] of ['alac', 'aiff', 'flac', 'mp3'].entries()) {
    const tags = { title: titles[index], artist: 'City Orchestra', album: 'Ninth', track: String(index + 1) };
    album = (
      await node.api<Song>(`/songs/${(await node.upload(encode(tone(300 + 100 * index, seconds), format), tags)).id}`)
    ).album_id!;
  }
  await node.upload(tone(800, 8), { title: 'Short', artist: 'City Orchestra', album: 'Encores' });
  admin = (await visitor(browser, laptop)).page;
  ({ page: friend, complaints } = await visitor(browser, phone));
  await listen(friend);
  await signIn(admin, node);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const asFriend = <T>(path: string, init: RequestInit = {}) =>
  node.api<T>(path, { ...init, headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' } });
async function choose(page: Page, about: string, item: string): Promise<void> {
  await button(page, `More options for ${about}`).first().click();
  await page.getByRole('menuitem', { name: item, exact: true }).click();
}
async function storedOrder(): Promise<number[]> {
  const [{ id }] = (await asFriend<{ items: PlaylistInfo[] }>('/playlists')).items;
  return (await asFriend<Playlist>(`/playlists/${id}`)).entries.map(({ song }) => song.track!);
}
const logIn = (user: string, secret: string) =>
  node.api<{ token: string }>('/session', {
    method: 'POST',
    body: JSON.stringify({ user, password: secret }),
    headers: { 'Content-Type': 'application/json' },
  });

it('an invitation lets a friend choose a name and a password, once', async () => {
  await admin.getByRole('link', { name: 'Admin' }).click();
  await admin.getByRole('link', { name: 'Users' }).click();
  await button(admin, 'Invite a friend').click();
  await button(admin, 'Create invitation').click();
  const link = await admin.getByRole('textbox', { name: 'Invitation link' }).inputValue();
  await inspect(admin, 'invitation');
  await button(admin, 'Close').click();
  await inspect(admin, 'admin');

  await friend.goto(link);
  await friend.getByText('admin invited you').waitFor();
  await friend.getByLabel('Your name').fill('ana');
  await friend.getByLabel('Username').fill('admin');
  await friend.getByLabel('New password').fill(password);
  await friend.getByLabel('Confirm password').fill(password);
  await button(friend, 'Create account').click();
  await friend.getByText('That username is taken').waitFor();
  await inspect(friend, 'sign_up');
  await friend.getByLabel('Username').fill('ana');
  await button(friend, 'Create account').click();
  await friend.getByText('Latest addition').waitFor();
  await friend.waitForFunction(() => navigator.serviceWorker.controller !== null);
  expect(friend.url()).toBe(`${node.url}/`);
  await button(friend, 'Account of ana').click();
  await friend.getByRole('menuitem', { name: 'Settings' }).waitFor();
  expect(await friend.locator('a[href$="upload"]').count()).toBe(0);
  await friend.keyboard.press('Escape');
  ({ token } = await logIn('ana', password));

  const late = await visitor(browser);
  await late.page.goto(link);
  await late.page.getByText('This invitation has expired or was already used').waitFor();
  await late.context.close();
});

it('plays formats that the browser lacks, and seeks in them', async () => {
  await friend.goto(`${node.url}/album/${album}`);
  for (const title of titles.slice(0, 3)) {
    await friend.getByRole('button', { name: `Play ${title}` }).click();
    await playsFor(friend, 0.5);
    expect(await friend.locator('.dock .title').innerText()).toBe(`${title.slice(work.length + 2)} · ${work}`);
  }
  expect(await friend.locator('li .row button.title').allInnerTexts()).toEqual([
    'I. Allegro',
    'II. Molto vivace',
    'III. Adagio',
    'IV. Finale',
  ]);
  await inspect(friend, 'album');

  await friend.goto(`${node.url}/search?q=allegro`);
  await friend.getByRole('button', { name: `Play ${titles[0]}` }).click();
  await friend.locator('.dock .title').click();
  const seek = friend.getByRole('dialog').getByRole('slider', { name: 'Seek' });
  for (const key of ['Home', 'PageUp', 'PageUp', 'PageUp']) await seek.press(key);
  await until('playback from 1:30', async () => Number(await seek.getAttribute('aria-valuenow')) > 90);
  await friend.keyboard.press('Escape');
});

it('shows the controls of Now playing without scrolling, and Space pauses there', async () => {
  for (const page of [friend, admin]) {
    await page.goto(`${node.url}/album/${album}`);
    await page.getByRole('button', { name: `Play ${titles[2]}` }).click();
    if (page === admin) await inspect(page, 'album');
    const tops = await page
      .locator('main .actions > button')
      .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().top));
    expect(Math.max(...tops) - Math.min(...tops), 'the buttons are in one row').toBeLessThan(10);
    await page.locator('.dock .title').click();
    const now = page.getByRole('dialog', { name: 'Now playing' });
    await inspect(page, 'now_playing');
    const box = (await now.getByRole('button', { name: 'Pause' }).boundingBox())!;
    expect(box.y + box.height).toBeLessThanOrEqual(page.viewportSize()!.height);
    await page.keyboard.press('Space');
    await now.getByRole('button', { name: 'Play', exact: true }).waitFor();
    await page.keyboard.press('Escape');
  }
});

it('shows four tracks of an album on a laptop, and mutes with the speaker icon', async () => {
  await admin.goto(`${node.url}/album/${album}`);
  await admin.getByRole('button', { name: `Play ${titles[2]}` }).click();
  const [last, dock] = await Promise.all([
    admin.locator('.row').nth(3).boundingBox(),
    admin.locator('.dock').boundingBox(),
  ]);
  expect(last!.y + last!.height).toBeLessThanOrEqual(dock!.y);
  const volume = admin.getByRole('slider', { name: 'Volume' });
  await volume.fill('0.2');
  await button(admin, 'Mute').click();
  await expect.poll(() => volume.inputValue()).toBe('0');
  await button(admin, 'Unmute').click();
  await expect.poll(() => volume.inputValue()).toBe('0.2');
  await button(admin, 'Pause').click();
});

it('streams at a lower quality when asked to', async () => {
  await friend.goto(`${node.url}/settings`);
  await friend.getByLabel('Audio quality').selectOption('low');
  await inspect(friend, 'settings');
  await friend.goto(`${node.url}/search?q=adagio`);
  await friend.getByRole('button', { name: `Play ${titles[2]}` }).click();
  await playsFor(friend, 0.5);
  expect(await friend.evaluate(() => (window as unknown as { decks: HTMLAudioElement[] }).decks[0].src)).toContain(
    'format=opus&bitrate=64',
  );
  await friend.goto(`${node.url}/settings`);
  await friend.getByLabel('Audio quality').selectOption('original');
});

it('builds a playlist and reorders it by dragging, by keyboard and by selection', async () => {
  await friend.goto(`${node.url}/album/${album}`);
  await choose(friend, 'Ninth', 'Add to playlist');
  await friend.getByRole('textbox', { name: 'Name' }).fill('Evening <b>');
  await inspect(friend, 'add_to_playlist');
  await button(friend, 'Add').click();
  await friend.getByText('Added to Evening <b>').waitFor();
  await friend.getByRole('link', { name: 'Playlists' }).click();
  await inspect(friend, 'playlists');
  await friend.getByRole('link', { name: /Evening/ }).click();
  await button(friend, 'Select and reorder').click();
  const handle = (index: number) => button(friend, `Move ${titles[index]}`);

  await handle(0).evaluate((element) => element.scrollIntoView({ block: 'center' }));
  const { x, y } = (await handle(0).boundingBox())!;
  await friend.mouse.move(x + 20, y + 20);
  await friend.mouse.down();
  await friend.mouse.move(x + 20, y + 110, { steps: 3 });
  await friend.mouse.up();
  await expect.poll(storedOrder).toEqual([2, 1, 3, 4]);

  await handle(3).press('ArrowUp');
  await friend.getByText('position 3 of 4').waitFor({ state: 'attached' });
  await friend.keyboard.press('Home');
  await expect.poll(storedOrder).toEqual([4, 2, 1, 3]);

  for (const index of [1, 2]) await friend.getByLabel(`Select ${titles[index]}`).check();
  await inspect(friend, 'playlist');
  await button(friend, 'Remove').click();
  await expect.poll(storedOrder).toEqual([4, 1]);
});

it('imports a playlist and lists the lines that it did not find', async () => {
  await admin.goto(`${node.url}/playlists`);
  const buffer = Buffer.from(
    '#EXTM3U\n#EXTINF:8,City Orchestra - Short\nCity Orchestra/Encores/Short.wav\nNobody/Nothing.mp3\n',
  );
  await admin.locator('input[type=file]').setInputFiles({ name: 'Old.m3u', mimeType: 'audio/x-mpegurl', buffer });
  await admin.getByText('1 song imported').waitFor();
  await admin.getByText('1 line not found').click();
  await admin.getByText('Nobody/Nothing.mp3').waitFor();
  await admin.getByRole('main').getByRole('link', { name: /Old/ }).click();
  await inspect(admin, 'playlist');
  const saved = admin.waitForEvent('download');
  await choose(admin, 'Old', 'Export M3U');
  expect(readFileSync(await (await saved).path(), 'utf8')).toContain('Short');
});

it('keeps favourites, ratings and plays on the server, and starts a radio', async () => {
  await friend.goto(`${node.url}/search?q=short`);
  await choose(friend, 'Short', 'Add to favorites');
  await button(friend, 'More options for Short').click();
  await inspect(friend, 'song_menu');
  await friend.getByRole('menuitemradio', { name: '4 stars' }).click();
  await choose(friend, 'Short', 'Start radio');
  await friend.locator('.dock', { hasText: work }).waitFor();
  const annotations = async () =>
    (await asFriend<{ items: { annotation: object }[] }>('/me/songs?order=starred')).items[0]?.annotation;
  await expect.poll(annotations).toMatchObject({ rating: 4, plays: 1 });
  for (const path of ['favorites', 'history']) {
    await friend.goto(`${node.url}/${path}`);
    await friend.getByRole('button', { name: 'Play Short by' }).waitFor();
    await inspect(friend, path);
  }
  await button(friend, 'Most played').click();
  await friend.getByRole('list', { name: 'Most played' }).getByRole('button', { name: 'Play Short by' }).waitFor();
});

it('starts a radio from an artist', async () => {
  await friend.goto(`${node.url}/album/${album}`);
  await friend.getByRole('main').getByRole('link', { name: 'City Orchestra' }).first().click();
  await button(friend, 'Start radio').click();
  await playsFor(friend, 0.5);
  await inspect(friend, 'artist');
  await button(friend, 'Pause').click();
});

it('continues a queue from another device', async () => {
  const songs = (await node.api<{ songs: Song[] }>(`/albums/${album}`)).songs.map(({ id }) => id);
  await asFriend('/me/queue', {
    method: 'PUT',
    body: JSON.stringify({ songs, current: 3, position_ms: 70_000, client: 'Kitchen' }),
  });
  await friend.goto(node.url);
  await friend.getByText('From another device · Kitchen').waitFor();
  await inspect(friend, 'home');
  await button(friend, 'Continue').click();
  await until('playback from 1:10', async () => (await playing(friend)).time > 70.2);
  await button(friend, 'Pause').click();
  await until('this device has saved the queue', async () =>
    (await asFriend<{ client: string }>('/me/queue')).client.startsWith('Chrome'),
  );
});

it('shares an album with someone who has no account, until the link is revoked', async () => {
  await friend.goto(`${node.url}/album/${album}`);
  await choose(friend, 'Ninth', 'Share');
  await button(friend, 'Create link').click();
  const link = await friend.getByRole('textbox', { name: 'Link' }).inputValue();
  const { page, context } = await visitor(browser, phone);
  await listen(page);
  await page.goto(link);
  for (const index of [2, 0]) {
    await page.getByRole('button', { name: `Play ${titles[index]}` }).click();
    await playsFor(page, 0.2);
  }
  await inspect(page, 'shared');
  await friend.goto(`${node.url}/account`);
  await button(friend, 'Revoke “Ninth”').click();
  await friend.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click();
  await friend.getByText('No links yet').waitFor();
  await page.reload();
  await expect.poll(() => page.innerText('body')).toContain('This link has expired or was revoked');
  await context.close();
});

it('saves an album as a ZIP file with the original audio', async () => {
  await admin.goto(`${node.url}/album/${album}`);
  const saved = admin.waitForEvent('download');
  await choose(admin, 'Ninth', 'Save as ZIP');
  const zip = readFileSync(await (await saved).path());
  expect(zip.includes('Ninth/02 Symphony No. 9 in D minor, Op. 125_ II. Molto vivace.aiff')).toBe(true);
  expect(zip.includes(encode(tone(400, seconds), 'aiff'))).toBe(true);
});

it('makes an app password with which a Subsonic app signs in', async () => {
  await friend.goto(`${node.url}/account`);
  await button(friend, 'Connect an app').click();
  await friend.getByLabel('App name').fill('Phone');
  await button(friend, 'Create').click();
  const [server, u, secret] = await Promise.all(
    ['Server address', 'Username', 'App password'].map((name) => friend.getByRole('textbox', { name }).inputValue()),
  );
  await friend.getByRole('img', { name: 'QR code: App password' }).waitFor();
  await inspect(friend, 'app_password');
  await button(friend, 'Close').click();
  await inspect(friend, 'account');
  const saved = friend.waitForEvent('download');
  await button(friend, 'Export').click();
  expect(readFileSync(await (await saved).path(), 'utf8')).toContain('Evening');
  const query = new URLSearchParams({
    u,
    s: 'salt1234',
    t: createHash('md5').update(`${secret}salt1234`).digest('hex'),
    v: '1.16.1',
    c: 'test',
    f: 'json',
  });
  expect(await (await fetch(`${server}/rest/getPlaylists?${query}`)).text()).toContain('Evening');
});

it('changes the password, stays signed in and ends the other sessions', async () => {
  await friend.goto(`${node.url}/account`);
  await button(friend, 'Change password').click();
  await friend.getByLabel('Current password').fill(password);
  for (const label of ['New password', 'Confirm password']) await friend.getByLabel(label).fill('another password');
  await button(friend, 'Save').click();
  await friend.getByText('Password changed').waitFor();
  await friend.getByText('This device').waitFor();
  await expect(asFriend('/totals')).rejects.toThrow('401');
  ({ token } = await logIn('ana', 'another password'));
});

it('signs out the other devices', async () => {
  await friend.goto(`${node.url}/account`);
  await button(friend, 'Sign out other devices').click();
  await button(friend, 'Sign out other devices').waitFor({ state: 'detached' });
  await expect(asFriend('/totals')).rejects.toThrow('401');
});

it('lets the admin revoke an invitation, and reset, disable and delete an account', async () => {
  await node.api('/users', { method: 'POST', body: JSON.stringify({ user: 'guest', password }) });
  await admin.goto(`${node.url}/admin/users`);
  await button(admin, 'Invite a friend').click();
  await button(admin, 'Create invitation').click();
  await admin.getByRole('textbox', { name: 'Invitation link' }).waitFor();
  await button(admin, 'Close').click();
  await button(admin, 'Revoke').click();
  await admin.getByText('No pending invitations').waitFor();

  await choose(admin, 'guest', 'Reset password');
  for (const label of ['New password', 'Confirm password']) await admin.getByLabel(label).fill('a reset password');
  await button(admin, 'Save').click();
  await admin.getByRole('dialog').waitFor({ state: 'detached' });
  await logIn('guest', 'a reset password');
  await choose(admin, 'guest', 'Disable');
  await admin.getByText('Disabled').waitFor();
  await expect(logIn('guest', 'a reset password')).rejects.toThrow(/40[13]/);
  await choose(admin, 'guest', 'Delete');
  await button(admin, 'Delete').click();
  await button(admin, 'More options for guest').waitFor({ state: 'detached' });
});

it('offers the friend Upload when the admin changes the role', async () => {
  await admin.goto(`${node.url}/admin/users`);
  await button(admin, 'More options for ana').click();
  await admin.getByRole('menuitemradio', { name: 'Uploader' }).click();
  await admin.getByRole('listitem').filter({ hasText: 'ana' }).getByText('Uploader').first().waitFor();
  await friend.reload();
  await button(friend, 'Account of ana').click();
  await friend.getByRole('menuitem', { name: 'Upload' }).waitFor();
});

it('plays, browses and searches downloads while the node is down, and removes an album at once', async () => {
  await friend.goto(`${node.url}/album/${album}`);
  await button(friend, 'Download').click();
  await friend.getByText('4 songs downloaded').waitFor({ timeout: 60_000 });
  await friend.getByRole('link', { name: 'Playlists' }).click();
  await friend.getByRole('link', { name: /Evening/ }).click();
  await button(friend, 'Download').click();
  await button(friend, 'Remove download').waitFor();
  await node.kill();

  await friend.goto(`${node.url}/playlists`);
  await friend.getByRole('link', { name: /Evening/ }).click();
  await friend.getByRole('button', { name: `Play ${titles[0]}` }).click();
  await playsFor(friend, 0.5);
  await friend.fill('#search', 'adagio');
  await expect.poll(() => friend.locator('.row button.title').allInnerTexts()).toEqual([titles[2]]);
  await friend.goto(`${node.url}/kept`);
  await friend.getByRole('heading', { name: 'Songs' }).waitFor();
  await inspect(friend, 'downloads');
  await friend.getByRole('heading', { name: 'Songs' }).scrollIntoViewIfNeeded();
  await expect.poll(() => friend.locator('.row button.title').allInnerTexts()).toEqual(titles);
  await friend.locator('article').getByRole('link', { name: 'Ninth' }).click();
  await friend.getByRole('button', { name: `Play ${titles[2]}` }).click();
  await playsFor(friend, 0.5);
  await button(friend, 'Remove download').click();
  await button(friend, 'Remove anyway').click();
  await button(friend, 'Download').waitFor();
  await expect
    .poll(() => friend.locator('.row button.title').allInnerTexts())
    .toEqual(['I. Allegro', 'II. Molto vivace', 'III. Adagio', 'IV. Finale']);
  await expect
    .poll(() => friend.getByRole('img', { name: 'Downloaded' }).count(), { message: 'the songs of the playlist' })
    .toBe(2);
  await friend.goto(`${node.url}/kept`);
  await button(friend, 'Remove all downloads').click();
  await button(friend, 'Remove').click();
  await friend.getByText('To listen offline').waitFor();
});
