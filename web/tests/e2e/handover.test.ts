// SPDX-License-Identifier: AGPL-3.0-or-later
// Sessions must cost a listener neither queue nor place: interruptions, outages, reloads and stale tabs.
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import type { Session } from '../../src/together/api';
import { launch } from './browser';
import { Account, Listener, whileFrozen } from './listener';
import { KadenzaNode, tone } from './node';
import { fallsSilent, interrupt, rampS, songS, sound, sounds, titles, uploadRamp, uploadTimecode } from './timecode';

let browser: Browser;
/** Stays awake while the other one is frozen. */
let awake: Browser;
let node: KadenzaNode;
let songs: Song[];
let album: string;
let users = 0;
let user: string;
let account: Account;
let devices: Listener[];
let laptop: Listener;

beforeAll(async () => {
  [browser, awake, node] = await Promise.all([launch(), launch(), KadenzaNode.start()]);
  songs = await uploadTimecode(node);
  album = `/album/${songs[0].album_id}`;
});
beforeEach(async () => {
  user = `user${(users += 1)}`;
  account = await Account.create(node, user);
  devices = [];
  laptop = await open();
  await laptop.visit(album);
  await laptop.tap('One');
  await sounds(laptop.page, 'One');
});
afterEach(async () => {
  const complaints = devices.flatMap((one) => one.complaints());
  await Promise.all(devices.map(({ page }) => page.context().close()));
  expect(complaints).toEqual([]);
});
afterAll(async () => {
  await Promise.all([browser?.close(), awake?.close()]);
  await node?.destroy();
});

async function open(of = account, on = browser): Promise<Listener> {
  return devices[devices.push(await Listener.open(on, of)) - 1];
}

async function openRemote(on = browser): Promise<Listener> {
  const remote = await open(account, on);
  await remote.dock.getByText('Playing on').waitFor();
  return remote;
}

const session = () => account.api<Session>('GET', `/listening/${user}`);
const command = (body: object, by = account) => by.api<Session>('POST', `/listening/${user}/commands`, body);
const titlesOf = ({ entries }: Session) => entries.map(({ song_id }) => songs.find(({ id }) => id === song_id)?.title);
const played = async () => (await account.api<{ items: Song[] }>('GET', '/me/songs?order=recent')).items.length;

async function download(): Promise<void> {
  await laptop.button('Download').click();
  await laptop.button('Remove download').waitFor();
}

const savedLength = () =>
  laptop.page.evaluate(async (key) => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((done) => (request.onsuccess = () => done(request.result)));
    const database = await result(indexedDB.open('kadenza'));
    const saved = await result(database.transaction('settings').objectStore('settings').get(key));
    database.close();
    return JSON.parse(saved).queue.entries.length;
  }, `queue/${user}`);

const isFollowing = () => Object.keys(localStorage).some((key) => key.includes('following'));

async function whileOffline<T>(action: () => Promise<T>): Promise<T> {
  await laptop.page.context().setOffline(true);
  await expect.poll(() => laptop.page.evaluate(isFollowing)).toBe(false);
  return action().finally(() => laptop.page.context().setOffline(false));
}

it('pauses the session for a phone call on its only output, which a remote control can restart', async () => {
  const remote = await openRemote();
  await remote.page.keyboard.press('f');
  await remote.page.getByRole('dialog').getByText('Playing on').waitFor();
  await remote.page.keyboard.press('Escape');
  await interrupt(laptop.page);
  await expect.poll(session).toMatchObject({ timeline: { paused: true } });
  await remote.press('Play');
  await sounds(laptop.page, 'One');
});

it('plays a paused session where Play here is pressed, and counts a song that two devices shared', async () => {
  const tablet = await open();
  await laptop.seek(71);
  await sounds(laptop.page, 'One', 70);
  await laptop.press('Pause');
  await tablet.choose('Play here');
  await sounds(tablet.page, 'One', 70);
  await tablet.seek(140);
  await expect.poll(played).toBe(1);
});

it('plays on the remote control when its output has gone', async () => {
  const remote = await openRemote();
  await laptop.page.goto('about:blank');
  await remote.dock.getByText('The device that was playing is gone').waitFor();
  await remote.press('Play');
  await sounds(remote.page, 'One');
});

it('goes on from where a sleeping output stopped, and is not called back when that wakes', async () => {
  const remote = await openRemote(awake);
  await remote.seek(40);
  await sounds(laptop.page, 'One', 39);
  await whileFrozen(browser, async () => {
    const stoppedMs = (await session()).current.position_ms;
    await remote.dock.getByText('The device that was playing is gone').waitFor();
    await expect.poll(async () => (await session()).current.position_ms).toBeGreaterThan(stoppedMs + 22_000);
    await remote.choose('Play here');
    expect((await sounds(remote.page, 'One', 39)).positionS).toBeLessThan(stoppedMs / 1000 + 20);
    await command({ action: 'skip', entry: (await session()).entries[1].id });
  });
  await fallsSilent(laptop.page);
  await laptop.dock.getByText('Two').waitFor();
  await sounds(remote.page, 'Two');
  expect((await session()).timeline.index).toBe(1);
});

it.each([
  ['Next', 1],
  ['Previous', 0],
  ['the link', 0],
])('goes on with %s from where a gone output was, not from what ran by unheard', async (control, index) => {
  const link = await laptop.invite();
  const { entries } = await command({ action: 'output', device: 'gone' });
  await fallsSilent(laptop.page);
  const unheard = await command({ action: 'skip', entry: entries[0].id, position_ms: (songS - 1) * 1000 });
  await expect.poll(session).toSatisfy(({ current }: Session) => current.index === 1 && current.position_ms > 5_000);
  if (control === 'the link') {
    await laptop.visit(new URL(link).pathname);
    await laptop.button('Listen here').click();
  } else {
    await laptop.press(control);
  }
  await expect.poll(() => sound(laptop.page)).not.toBeNull();
  await expect.poll(session).toMatchObject({ timeline: { index, paused: false } });
  expect((await session()).timeline.time_ms).toBeGreaterThan(unheard.timeline.time_ms);
});

it('keeps the place of a gone output through an edit', async () => {
  await laptop.invite();
  const { entries } = await command({ action: 'output', device: 'gone' });
  await fallsSilent(laptop.page);
  await command({ action: 'skip', entry: entries[0].id, position_ms: (songS - 1) * 1000 });
  await laptop.dock.getByText('Two').waitFor();
  await laptop.enqueue('Four', 'Play next');
  await expect.poll(async () => titlesOf(await session())).toEqual(['One', 'Four', 'Two', 'Three', 'Four']);
  expect((await session()).current).toMatchObject({ index: 0, paused: true });
});

it('plays a radio on the device that starts it when the output has gone', async () => {
  await laptop.invite();
  await command({ action: 'output', device: 'gone' });
  await fallsSilent(laptop.page);
  await laptop.visit(`/artist/${songs[0].artist_id}`);
  await laptop.button('Start radio').click();
  await expect.poll(() => sound(laptop.page)).not.toBeNull();
});

it('counts nothing as heard on a guest’s phone that only adds songs', async () => {
  const link = await laptop.invite();
  const guest = await Account.create(node, `guest${users}`);
  const [phone, speaker] = [await open(guest), await open(guest)];
  await phone.page.goto(link);
  await phone.button('Only add songs').click();
  await phone.strip.getByText('Adding songs').waitFor();
  await command({ action: 'skip', entry: (await session()).entries[0].id, position_ms: 73_000, paused: true });
  await speaker.join(user);
  await command({ action: 'play' });
  await sounds(speaker.page, 'One', 79);
  expect(await guest.api('GET', '/me/songs?order=recent')).toHaveProperty('items', []);
});

it('keeps Up next when a remote control whose output has closed picks other music', async () => {
  const remote = await openRemote();
  await command({ action: 'add', songs: [songs[1].id] });
  await laptop.page.goto('about:blank');
  await remote.dock.getByText('The device that was playing is gone').waitFor();
  await remote.visit(album);
  await remote.tap('Three');
  await sounds(remote.page, 'Three');
  await expect.poll(() => remote.queued()).toEqual(['One', 'Two', 'Three', 'Two', 'Four']);
});

it('silences a waking output whose remote control has gone on with other music', async () => {
  const remote = await openRemote(awake);
  await whileFrozen(browser, async () => {
    await remote.choose('Stop controlling');
    await remote.visit(album);
    await Promise.all([remote.page.waitForResponse(/playing=1/), remote.tap('Three')]);
    await sounds(remote.page, 'Three', 9);
  });
  await laptop.dock.getByText('Playing on').waitFor();
  await fallsSilent(laptop.page);
  await sounds(remote.page, 'Three');
});

it('keeps the queue of an open session from the host’s other devices', async () => {
  const [tablet, phone] = [await openRemote(), await openRemote()];
  // Listed before the laptop.
  await tablet.page.evaluate(() => localStorage.setItem('kadenza.device.id', '0'));
  await tablet.page.goto(node.url + album);
  await laptop.invite();
  await laptop.press('Pause');
  await (await open(await Account.create(node, `guest${users}`))).join(user);
  for (const one of [tablet, phone]) await one.choose('Stop controlling');
  await tablet.tap('Four');
  await sounds(tablet.page, 'Four');
  await phone.choose('Control Chrome (Linux)');
  await phone.page.getByText('End the session first').first().waitFor();
  await tablet.press('Pause');
  await phone.strip.waitFor({ state: 'detached' });
  await phone.choose('Play here');
  await phone.strip.getByText('Listening together').waitFor();
  await phone.press('Play');
  await sounds(phone.page, 'One');
});

it('takes the saved queue of a listed device that does not respond, which falls silent when it wakes', async () => {
  await expect.poll(() => account.api('GET', '/me/queue')).toHaveProperty('songs.length', 4);
  const tablet = await whileFrozen(browser, async () => {
    const one = await open(account, awake);
    await Promise.all([one.page.waitForResponse(/playing=1/), one.button('Play here', one.strip).click()]);
    return one;
  });
  await laptop.dock.getByText('Playing on').waitFor();
  await fallsSilent(laptop.page);
  await sounds(tablet.page, 'One');
  await expect.poll(() => tablet.queued()).toEqual(titles);
});

it('seeks exactly in a variable bit rate MP3 once friends can join', async () => {
  const ramp = await uploadRamp(node);
  expect(ramp.size, 'an exact seek in it has no deadline').toBeLessThan(1e6);
  await laptop.visit(`/album/${ramp.album_id}`);
  await laptop.tap('Ramp');
  await laptop.invite();
  await command({ action: 'seek', entry: (await session()).entries[0].id, position_ms: 105_000 });
  await expect.poll(() => rampS(laptop.page)).toBeGreaterThan(50);
  const shownS = async () =>
    Number(await laptop.dock.getByRole('slider', { name: 'Seek' }).getAttribute('aria-valuenow'));
  await expect.poll(async () => Math.abs((await rampS(laptop.page)) / (await shownS()) - 1)).toBeLessThan(0.02);
});

it('signs out a guest whose account is removed', async () => {
  await laptop.invite();
  await laptop.press('Pause');
  const guest = await open(await Account.create(node, `guest${users}`));
  await guest.join(user);
  // Home makes requests of its own.
  await guest.visit(album);
  await guest.button('Add One by Clock', guest.page.getByRole('main')).waitFor();
  await node.api(`/users/guest${users}`, { method: 'DELETE' });
  await guest.button('Sign in').waitFor();
});

it.each(['plays', 'is paused'])('silences an output that was offline while the sound moved and %s', async (state) => {
  await download();
  const remote = await openRemote();
  await whileOffline(async () => {
    await remote.choose('Play here');
    await sounds(remote.page, 'One');
    if (state === 'is paused') await Promise.all([remote.page.waitForResponse(/playing=0/), remote.press('Pause')]);
  });
  await fallsSilent(laptop.page);
});

it('hands over the queue of the tab that played last', async () => {
  await laptop.press('Pause');
  const stale = await laptop.page.context().newPage();
  await stale.goto(node.url);
  await laptop.button('Devices', stale).waitFor();
  await laptop.tap('Three');
  await sounds(laptop.page, 'Three');
  await laptop.press('Pause');
  await Promise.all([stale.waitForRequest(/\/me\/events/), stale.getByRole('main').dispatchEvent('pointerdown')]);
  const tablet = await open();
  await tablet.choose('Play here');
  await sounds(tablet.page, 'Three');
});

it('skips a song that has left the library', async () => {
  await openRemote();
  const gone = await node.upload(tone(440, 100, { rate: 8_000 }), { title: 'Gone', artist: 'Clock', album: 'Gone' });
  const { entries } = await command({ action: 'add', songs: [gone.id] });
  await node.api(`/songs/${gone.id}`, { method: 'DELETE' });
  await command({ action: 'skip', entry: entries[1].id });
  await sounds(laptop.page, 'Two');
});

it('leaves an app’s list as it is, also after an outage and a reload', async () => {
  const device = await laptop.page.evaluate(() => localStorage['kadenza.device.id']);
  await laptop.press('Pause');
  await command({ action: 'set', songs: [songs[1].id, songs[2].id] });
  await command({ action: 'output', device });
  await command({ action: 'play' });
  await sounds(laptop.page, 'Two');
  const { revision } = await whileOffline(session);
  await expect.poll(async () => (await session()).revision).not.toBe(revision);
  await laptop.page.waitForFunction(isFollowing);
  await laptop.page.reload();
  await expect.poll(session).toMatchObject({ timeline: { paused: true } });
  await laptop.press('Play');
  // Longer than a lone output stays in another session.
  await sounds(laptop.page, 'Two', (await sounds(laptop.page, 'Two')).positionS + 8);
  expect(titlesOf(await session())).toEqual(['Two', 'Three']);
});

it('plays a queue that is longer than a session through edits and a reload, and keeps all of it', async () => {
  const gone = await node.upload(tone(330, 100, { rate: 8_000 }), { title: 'Lost', artist: 'Clock', album: 'Lost' });
  const ids = Array.from({ length: 1_500 }, (_, at) => (at === 950 ? gone.id : songs[at % 4].id));
  const { id } = await account.api<{ id: string }>('POST', '/playlists', { name: 'Long', songs: ids.slice(0, 1_000) });
  await account.api('PATCH', `/playlists/${id}`, { add: ids.slice(1_000) });
  await laptop.visit(`/playlist/${id}`);
  await laptop.page.getByRole('heading', { name: 'Long' }).waitFor();
  await laptop.button('Play One by Clock', laptop.page.getByRole('main')).first().click();
  await expect.poll(savedLength).toBe(1_500);
  await laptop.press('Repeat: off');
  await laptop.invite();
  await node.api(`/songs/${gone.id}`, { method: 'DELETE' });

  async function skipToEnd(): Promise<void> {
    const last = (await session()).entries.at(-1)!.id;
    await command({ action: 'skip', entry: last });
    await expect.poll(async () => (await session()).entries.at(-1)!.id).not.toBe(last);
  }
  await skipToEnd();
  await laptop.page.goto('about:blank');
  await command({ action: 'add', songs: [songs[0].id] });
  await laptop.page.goto(node.url);
  await laptop.strip.getByText('Listening together').waitFor();
  for (let round = 0; round < 4; round += 1) await skipToEnd();
  await command({ action: 'end' });
  await expect.poll(() => laptop.page.evaluate(isFollowing)).toBe(false);
  await expect.poll(savedLength).toBe(1_500);
});

it('shuffles all of a long queue from a remote control, and restores its order', async () => {
  // Four is only in the part that the session does not get.
  const ids = Array.from({ length: 1_000 }, (_, at) => songs[at < 900 ? Math.min(at, 1 + (at % 2)) : 3].id);
  const { id } = await account.api<{ id: string }>('POST', '/playlists', { name: 'Long', songs: ids });
  await laptop.visit(`/playlist/${id}`);
  await laptop.page.getByRole('heading', { name: 'Long' }).waitFor();
  await laptop.tap('One');
  await expect.poll(savedLength).toBe(1_000);
  const remote = await openRemote();
  const listed = async () => (await session()).entries.map(({ song_id }) => song_id);
  await remote.press('Shuffle');
  await expect.poll(async () => (await listed()).slice(0, 800)).toContain(songs[3].id);
  await remote.press('Shuffle');
  await expect.poll(listed).toEqual(ids.slice(0, 900));
  await expect.poll(savedLength).toBe(1_000);
});

it('keeps a guest’s speaker playing when their phone joins and leaves', async () => {
  const link = await laptop.invite();
  const guest = await Account.create(node, `guest${users}`);
  const [speaker, phone] = [await open(guest), await open(guest)];
  await speaker.join(user);
  const { participants } = await session();
  await phone.page.goto(link);
  await phone.button('Only add songs').click();
  await phone.strip.getByText('Playing on').waitFor();
  await phone.button('Leave', phone.strip).click();
  await laptop.press('Next');
  await sounds(speaker.page, 'Two');
  expect((await session()).participants[1].device).toBe(participants[1].device);
});

it('lets a host play downloads while the node is down, and then resumes the open session from there', async () => {
  await download();
  await laptop.invite();
  const guest = await Account.create(node, `guest${users}`);
  await command({ action: 'output' }, guest);
  await command({ action: 'add', songs: [songs[3].id, songs[3].id] }, guest);
  await expect.poll(() => laptop.queued()).toEqual(['One', 'Four', 'Four', 'Two', 'Three', 'Four']);

  await node.kill();
  await laptop.press('Next');
  await sounds(laptop.page, 'Four');
  await laptop.seek(80);
  const before = await sounds(laptop.page, 'Four', 79);
  await node.launch();
  await laptop.strip.getByText('Listening together').waitFor();
  const resumed = await session();
  expect(titlesOf(resumed)).toEqual(['One', 'Four', 'Four', 'Two', 'Three', 'Four']);
  expect([resumed.current.index, resumed.entries[2].added_by]).toEqual([1, `guest${users}`]);
  expect(Math.abs((await sounds(laptop.page, 'Four')).originMs - before.originMs)).toBeLessThan(2_000);
});

it('keeps a request that a guest made while the host was offline', async () => {
  await laptop.invite();
  const guest = await Account.create(node, `guest${users}`);
  await command({ action: 'output' }, guest);
  await whileOffline(() => command({ action: 'add', songs: [songs[3].id] }, guest));
  await laptop.strip.getByText('Listening together').waitFor();
  await expect.poll(() => laptop.queued()).toEqual(['One', 'Four', 'Two', 'Three', 'Four']);
  await laptop.queue.getByText(`Added by guest${users}`).waitFor();
});

it('obeys what a remote control did while its output was offline', async () => {
  const remote = await openRemote();
  await whileOffline(async () => {
    await remote.press('Next');
    await expect.poll(session).toMatchObject({ timeline: { index: 1 } });
  });
  await sounds(laptop.page, 'Two');
  await whileOffline(async () => command({ action: 'remove', entries: [(await session()).entries[2].id] }));
  await expect.poll(() => laptop.queued()).toEqual(['One', 'Two', 'Four']);
});

it('controls an output again that went on by itself, also if the list of devices is late', async () => {
  await download();
  const remote = await openRemote();
  await remote.visit(album);
  await remote.page.evaluate((host) => {
    const { fetch } = window;
    window.fetch = async (...request) => {
      const response = await fetch(...request);
      if (!response.ok || !response.url.includes('/me/events')) return response;
      const events = await response.json();
      for (const device of events.devices) device.following = host;
      if (!events.session.participants[0].device) window.fetch = fetch;
      return Response.json({ ...events, version: window.fetch === fetch ? undefined : events.version });
    };
  }, user);
  await whileOffline(() => laptop.tap('Three'));
  await remote.dock.getByText('Three').waitFor();
  await remote.enqueue('One', 'Add to queue');
  await expect.poll(() => laptop.queued()).toEqual(['One', 'Two', 'Three', 'One', 'Four']);
});

it('pauses from a second tab while the node is frozen, and confirms nothing else', async () => {
  const tab = new Listener(account, await laptop.page.context().newPage(), laptop.complaints);
  await tab.page.goto(node.url + album);
  await tab.dock.getByText('Sound is in another tab').waitFor();
  await tab.button('More options for Four').waitFor();
  const added = tab.page.getByText('Added to queue: Four');
  await node.whileFrozen(async () => {
    await tab.press('Pause');
    await fallsSilent(laptop.page);
    await tab.enqueue('Four', 'Add to queue');
    await tab.dock.getByText('No connection to your other devices').waitFor();
    expect(await added.count()).toBe(0);
  });
  await added.waitFor();
  await tab.dock.getByText(/No connection|another tab/).waitFor({ state: 'detached' });
  await tab.press('Play');
  await sounds(laptop.page, 'One');
});

it('keeps what the listener chooses while the queue is on its way into the session', async () => {
  await download();
  await node.whileFrozen(async () => {
    const start = () => laptop.inSession((dialog) => laptop.button('Start session', dialog).click());
    await Promise.all([laptop.page.waitForRequest(/commands/), start()]);
    await laptop.tap('Three');
    await sounds(laptop.page, 'Three');
  });
  await expect.poll(session).toMatchObject({ open: true, current: { index: 2 } });
  await sounds(laptop.page, 'Three');
});

it('offers a host who chose other music offline the way back to friends who listen', async () => {
  await download();
  await laptop.invite();
  const guest = await open(await Account.create(node, `guest${users}`));
  await whileOffline(async () => {
    await guest.join(user);
    await laptop.tap('Three');
  });
  await laptop.strip.getByText('Your session goes on without you').waitFor();
  await Promise.all([sounds(laptop.page, 'Three'), sounds(guest.page, 'One')]);
  await laptop.button('Listen here', laptop.strip).click();
  await sounds(laptop.page, 'One');
});

it('returns to its place after its tab has crashed', async () => {
  await laptop.invite();
  await laptop.seek(70);
  await sounds(laptop.page, 'One', 69);
  await laptop.page.waitForFunction(() =>
    Object.entries(localStorage).some(([key, value]) => key.includes('position') && JSON.parse(value).timeS > 69),
  );
  const context = laptop.page.context();
  const devTools = await context.newCDPSession(laptop.page);
  await Promise.all([laptop.page.waitForEvent('crash'), void devTools.send('Page.crash').catch(() => {})]);
  await expect.poll(async () => (await session()).current.position_ms).toBeGreaterThan(100_000);
  await (await context.newPage()).goto(node.url);
  await expect.poll(session).toMatchObject({ timeline: { index: 0, paused: true } });
  expect((await session()).timeline.position_ms).toBeLessThan(90_000);
});

it('does not offer to continue a queue that another device still plays', async () => {
  await expect.poll(() => account.api('GET', '/me/queue')).toHaveProperty('songs.length', 4);
  const tablet = await openRemote();
  await tablet.choose('Stop controlling');
  await tablet.button('Play here', tablet.strip).waitFor();
  expect(await tablet.button('Continue').count()).toBe(0);
  await laptop.press('Pause');
  await tablet.button('Continue').waitFor();
});

it('continues with what was done on a device while it was paused', async () => {
  await laptop.press('Pause');
  const desktop = await open();
  await desktop.button('Continue').waitFor();
  await laptop.enqueue('Four', 'Add to queue');
  await laptop.seek(100);
  const saved = () => account.api<{ position_ms: number }>('GET', '/me/queue');
  await expect.poll(async () => (await saved()).position_ms).toBeGreaterThan(98_000);
  await desktop.button('Continue').click();
  expect((await sounds(desktop.page, 'One')).positionS).toBeGreaterThan(98);
  expect(await desktop.queued()).toEqual(['One', 'Four', 'Two', 'Three', 'Four']);
});

it('is no remote control while it plays a station', async () => {
  const stream_url = `${node.url}/api/v1/live`;
  await node.api('/radio-stations', { method: 'POST', body: JSON.stringify({ name: 'Local FM', stream_url }) });
  const desktop = await openRemote();
  await desktop.visit('/stations');
  await desktop.page.getByRole('button', { name: 'Play Local FM' }).click();
  await desktop.strip.getByText('Playing on').waitFor();
  await laptop.press('Pause');
  await desktop.strip.waitFor({ state: 'detached' });
  await laptop.press('Play');
  await desktop.strip.getByText('Playing on').waitFor();
  await desktop.visit(album);
  await desktop.tap('Four');
  await Promise.all([sounds(desktop.page, 'Four'), sounds(laptop.page, 'One')]);
});

it('plays other music without waiting for a frozen node', async () => {
  await download();
  await openRemote();
  await node.whileFrozen(async () => {
    const three = laptop.button('Play Three by Clock', laptop.page.getByRole('main'));
    const startedByTheClick = await three.evaluate((button: HTMLElement) => {
      button.click();
      return navigator.mediaSession.metadata?.title;
    });
    expect(startedByTheClick).toBe('Three');
    await sounds(laptop.page, 'Three');
  });
});

it.each([
  ['a remote control', 'Play here'],
  ['another device', 'Continue'],
])('offers %s the place at which the playing tab was closed', async (_, offer) => {
  const desktop = await openRemote();
  if (offer === 'Continue') {
    await desktop.choose('Stop controlling');
    await expect.poll(() => laptop.page.evaluate(isFollowing)).toBe(false);
  }
  for (const button of ['Shuffle', 'Repeat: off']) await laptop.press(button);
  await laptop.enqueue('Three', 'Add to queue');
  await laptop.seek(100);
  await sounds(laptop.page, 'One', 99);
  await laptop.page.close({ runBeforeUnload: true });
  await desktop.page.getByText(offer === 'Continue' ? /One · 1:(39|[45]\d)/ : 'was playing is gone').waitFor();
  await desktop.button(offer).click();
  expect((await sounds(desktop.page, 'One')).positionS).toBeGreaterThan(98);
  await desktop.button('Repeat: all', desktop.dock).waitFor();
  await desktop.dock.getByRole('button', { name: 'Shuffle', pressed: true }).click();
  await expect.poll(() => desktop.queued()).toEqual(['One', 'Three', 'Two', 'Three', 'Four']);
});

it('takes Shuffle, Up next, repeat and the sleep timer along with the sound', async () => {
  for (const button of ['Shuffle', 'Repeat: off']) await laptop.press(button);
  await laptop.enqueue('Three', 'Add to queue');
  await laptop.setSleep('End of song');
  const shuffled = await laptop.queued();
  const phone = await openRemote();
  await phone.visit(album);
  await phone.enqueue('Two', 'Add to queue');
  await phone.button('Play here', phone.dock).click();
  await sounds(phone.page, 'One');
  await laptop.choose('Stop controlling');
  await expect.poll(() => phone.page.evaluate(isFollowing)).toBe(false);
  expect(await phone.queued()).toEqual(['One', 'Three', 'Two', ...shuffled.slice(2)]);
  await phone.press('Shuffle');
  expect(await phone.queued()).toEqual(['One', 'Three', 'Two', 'Two', 'Three', 'Four']);
  for (const name of ['Repeat: all', 'Stops after this song']) await phone.button(name, phone.dock).waitFor();
  await laptop.button('Sleep timer', laptop.dock).waitFor();
});

it('keeps a queue that was chosen offline after a reload', async () => {
  await download();
  const remote = await openRemote();
  await remote.page.close();
  // The page closes before it notices that the node is gone.
  await node.whileFrozen(async () => {
    await laptop.page.goto('about:blank');
    await node.kill();
  });
  await laptop.page.goto(node.url + album);
  await laptop.tap('Three');
  await sounds(laptop.page, 'Three');
  await laptop.press('Pause');
  await laptop.page.reload();
  await node.launch();
  await expect.poll(async () => (await session()).entries).toEqual([]);
  expect(await laptop.queued()).toEqual(titles);
  await laptop.press('Play');
  await sounds(laptop.page, 'Three');
});
