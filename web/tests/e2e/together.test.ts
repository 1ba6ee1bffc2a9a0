// SPDX-License-Identifier: AGPL-3.0-or-later
// A listening session with friends: Ana hosts, Bo listens and Cy only adds songs. The tests continue one another.
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { launch, visitor } from './browser';
import { inspect, phone } from './inspect';
import { Account, Listener } from './listener';
import { KadenzaNode, tone } from './node';
import { fallsSilent, interrupt, sound, sounds, titles, uploadTimecode } from './timecode';

let browser: Browser;
let node: KadenzaNode;
let songs: Song[];
let jingle: Song;
let album: string;
let link: string;
let ana: Listener;
let bo: Listener;
let cy: Listener;

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  songs = await uploadTimecode(node);
  jingle = (await node.upload(tone(440, 6), { title: 'Jingle', artist: 'Clock', album: 'Short' })) as Song;
  album = `/album/${songs[0].album_id}`;
  [ana, bo] = await Promise.all(
    ['ana', 'bo'].map(async (user) => Listener.open(browser, await Account.create(node, user), { bypassCSP: true })),
  );
});
afterEach(() => expect([ana, bo, cy].flatMap((one) => one?.complaints() ?? [])).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

it('lets a friend join from Home, hear the same song, add one, and return to their own queue', async () => {
  await Promise.all([ana.visit(album), bo.visit(album)]);
  await Promise.all([ana.tap('One'), bo.tap('Three')]);
  await sounds(bo.page, 'Three');
  link = await ana.invite();
  await bo.join('ana');
  await sounds(bo.page, 'One');

  await bo.visit(album);
  await bo.tap('Four');
  await expect.poll(() => ana.queued()).toEqual(['One', 'Four', 'Two', 'Three', 'Four']);
  await ana.queue.getByRole('listitem').nth(1).getByText('Added by bo').waitFor();
  await ana.press('Next');
  await Promise.all([sounds(ana.page, 'Four'), sounds(bo.page, 'Four')]);

  await bo.button('Leave', bo.strip).click();
  await expect.poll(() => bo.queued()).toEqual(titles);
  await bo.press('Play');
  await Promise.all([sounds(ana.page, 'Four'), sounds(bo.page, 'Three')]);
});

it('pauses only the device that gets a phone call', async () => {
  await bo.join('ana');
  await sounds(bo.page, 'Four');
  // A device that has just joined may be holding its decks to correct its drift, and then there is nothing to interrupt.
  await expect.poll(() => interrupt(bo.page).then(() => bo.strip.innerText())).toContain('Paused on this device');
  await fallsSilent(bo.page);
  await ana.seek(70);
  await sounds(ana.page, 'Four', 71);
  expect(await sound(bo.page)).toBeNull();
  await bo.button('Rejoin').click();
  await sounds(bo.page, 'Four', 71);
});

it('tells a stranger where the link leads and whom to ask', async () => {
  const { context, page } = await visitor(browser, phone);
  await page.goto(link);
  await page.getByText('Sign in to join ana’s listening session').waitFor();
  await page.getByText('No account? Ask ana').waitFor();
  await inspect(page, 'sign_in_to_session');
  await context.close();
});

it('lets a guest join by the link only to add songs, and counts plays for those who heard them', async () => {
  cy = await Listener.open(browser, await Account.create(node, 'cy'), phone);
  await cy.page.goto(link);
  await cy.button('Only add songs').waitFor();
  await inspect(cy.page, 'join');
  await cy.button('Only add songs').click();
  await cy.strip.getByText('Adding songs to ana’s session').waitFor();
  await ana.strip.getByText('3 people').waitFor();
  await cy.visit(`/album/${jingle.album_id}`);
  await cy.tap('Jingle');
  await ana.queue.getByText('Added by cy').waitFor();

  // On repeat, since a busy machine may miss half of so short a song.
  await ana.account.api('POST', '/listening/ana/commands', { action: 'repeat', repeat: 'one' });
  await ana.button('Play Jingle by Clock', ana.queue).click();
  const played = async ({ account }: Listener) =>
    (await account.api<{ items: Song[] }>('GET', '/me/songs?order=recent')).items.map(({ title }) => title);
  for (const one of [ana, bo]) await expect.poll(() => played(one)).toContain('Jingle');
  expect(await sound(cy.page)).toBeNull();
  await ana.tap('One');
  await cy.dock.getByText('One').waitFor();
  expect(await played(cy)).toEqual([]);
});

it('lets the host allow only adding, remove a guest, and end the session', async () => {
  await ana.page.setViewportSize(phone.viewport!);
  await ana.visit('/');
  await ana.button('Listen together', ana.page.getByRole('main')).click();
  const dialog = ana.page.getByRole('dialog', { name: 'Listen together' });
  await dialog.getByRole('textbox', { name: 'Link' }).waitFor();
  const [end, close] = await Promise.all(
    ['End session', 'Close'].map((name) => ana.button(name, dialog).boundingBox()),
  );
  expect(end!.y).toBeGreaterThan(0);
  expect(end!.y + end!.height).toBeLessThan(close!.y);
  await inspect(ana.page, 'session');
  await dialog.getByRole('checkbox', { name: 'Guests can only add songs' }).click();
  await ana.button('Close', dialog).click();
  await inspect(ana.page, 'hosting');
  await ana.page.setViewportSize({ width: 1280, height: 720 });
  await ana.button('Listen together', ana.page.getByRole('banner')).waitFor();
  await ana.visit(album);
  await expect.poll(() => bo.button('Next', bo.dock).isDisabled()).toBe(true);
  await bo.visit(album);
  await bo.tap('Three');
  await expect.poll(() => ana.queued()).toEqual(['One', 'Three', 'Two', 'Three', 'Four']);

  await cy.visit(album);
  await cy.button('Add').waitFor();
  for (const name of ['Play', 'Pause']) await expect.poll(() => cy.button(name).count()).toBe(0);
  await cy.button('Add').click();
  await expect.poll(() => ana.queued()).toEqual(['One', 'Three', ...titles, 'Two', 'Three', 'Four']);
  await inspect(cy.page, 'added');
  await cy.button('Undo').last().click();
  await expect.poll(() => ana.queued()).toEqual(['One', 'Three', 'Two', 'Three', 'Four']);

  await cy.button('More options for Two', cy.page.getByRole('main')).click();
  await cy.page.getByRole('menuitem', { name: 'Add to queue' }).waitFor();
  expect(await cy.page.getByRole('menuitem', { name: 'Play next' }).count()).toBe(0);
  await cy.page.getByRole('menuitem', { name: 'Add to queue' }).click();
  await expect.poll(() => ana.queued()).toHaveLength(6);
  await cy.button('Undo').last().click();
  await expect.poll(() => ana.queued()).toHaveLength(5);

  // Without a network, the phone stays in the session and stays silent.
  await cy.page.context().setOffline(true);
  await cy.strip.getByText('No connection').waitFor();
  await cy.button('Add').click();
  await cy.page
    .getByText(/Can’t reach/)
    .first()
    .waitFor();
  await cy.page.context().setOffline(false);
  await cy.strip.getByText('No connection').waitFor({ state: 'detached' });

  await cy.button('Add').click();
  await expect.poll(() => ana.queued()).toHaveLength(9);
  await bo.tap('Four');
  await expect
    .poll(async () => (await ana.queued()).slice(0, 6))
    .toEqual(['One', 'Three', 'One', 'Four', 'Two', 'Three']);

  await ana.strip.getByRole('button').first().click();
  await inspect(ana.page, 'session');
  await Promise.all([cy.page.getByText('The host removed you').first().waitFor(), ana.button('Remove cy').click()]);
  await ana.button('Close', dialog).click();
  await expect.poll(() => ana.queued()).toEqual(['One', 'Three', 'Four', 'Two', 'Three', 'Four']);
  await cy.page.goto(link);
  await cy.page.getByRole('main').getByText('The host removed you').waitFor();

  const ends = ana.inSession((dialog) => ana.button('End session', dialog).click());
  await Promise.all([bo.page.getByText('This session has ended').first().waitFor(), ends]);
  await fallsSilent(bo.page);
  await expect.poll(() => bo.queued()).toEqual(titles);
  await sounds(ana.page, 'One');
});

it('updates an open playlist, and what friends are playing, without a reload', async () => {
  const playlist = { name: 'Party', visibility: 'collaborative', songs: [songs[0].id] };
  const { id } = await ana.account.api<{ id: string }>('POST', '/playlists', playlist);
  const rows = () => bo.page.locator('.row button.title').allInnerTexts();
  await bo.visit(`/playlist/${id}`);
  await expect.poll(rows).toEqual(['One']);
  await cy.account.api('PATCH', `/playlists/${id}`, { add: [jingle.id] });
  await expect.poll(rows).toEqual(['One', 'Jingle']);
  for (const reloads of [false, true]) {
    await ana.account.api('PATCH', `/playlists/${id}`, { visibility: 'private' });
    if (reloads) await bo.page.reload();
    await bo.page.getByRole('main').getByText('Not found').waitFor();
    await ana.account.api('PATCH', `/playlists/${id}`, { visibility: 'collaborative' });
    await expect.poll(rows).toEqual(['One', 'Jingle']);
  }

  await bo.visit('/');
  const friends = bo.page.getByRole('region', { name: 'Friends are listening to' });
  await friends.getByText('One · Clock').waitFor();
  await ana.tap('Two');
  await friends.getByText('Two · Clock').waitFor();
});
