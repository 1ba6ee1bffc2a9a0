// SPDX-License-Identifier: AGPL-3.0-or-later
// The queue has the same rules wherever the sound is. `hands` is where the listener acts, and `speaker` what plays.
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { launch } from './browser';
import { Account, Listener } from './listener';
import { KadenzaNode } from './node';
import { fallsSilent, songS, sounds, titles, uploadTimecode } from './timecode';

let browser: Browser;
let node: KadenzaNode;
let album: string;

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  album = `/album/${(await uploadTimecode(node))[0].album_id}`;
});
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

async function remoteOf({ account }: Listener): Promise<Listener> {
  const remote = await Listener.open(browser, account);
  await remote.dock.getByText('Playing on').waitFor();
  return remote;
}

/** From a device that plays, each gives the hands and the speaker. */
const settings: Record<string, (first: Listener) => Promise<[Listener, Listener]>> = {
  alone: async (first) => [first, first],
  async 'in a second tab'(first) {
    const tab = new Listener(first.account, await first.page.context().newPage(), first.complaints);
    await tab.page.goto(node.url);
    await tab.dock.getByText('Sound is in another tab').waitFor();
    return [tab, first];
  },
  'as a remote': async (first) => [await remoteOf(first), first],
  async 'after Play here'(first) {
    const second = await remoteOf(first);
    await second.press('Play here');
    await fallsSilent(first.page);
    return [second, second];
  },
};

describe.each(Object.keys(settings))('%s', (setting) => {
  let hands: Listener;
  let speaker: Listener;

  const both = () => [...new Set([hands, speaker])];
  const shows = (name: string) => Promise.all(both().map((one) => one.button(name, one.dock).waitFor()));
  async function queueIs(...expected: string[]): Promise<void> {
    for (const one of both()) await expect.poll(() => one.queued()).toEqual(expected);
  }
  async function setShuffle(on: boolean): Promise<void> {
    await hands.press('Shuffle');
    for (const { dock } of both()) await dock.getByRole('button', { name: 'Shuffle', pressed: on }).waitFor();
  }

  beforeAll(async () => {
    const first = await Listener.open(browser, await Account.create(node, setting.replaceAll(' ', '').toLowerCase()));
    await first.visit(album);
    await first.tap('One');
    await sounds(first.page, 'One');
    [hands, speaker] = await settings[setting](first);
    await hands.visit(album);
    // Makes Shuffle move the first of its songs to the end.
    await hands.page.evaluate(() => {
      const { random } = Math;
      Math.random = () => random() / 1_000;
    });
  });
  beforeEach(async () => {
    await hands.tap('One');
    await queueIs(...titles);
    await sounds(speaker.page, 'One');
  });
  afterEach(() => expect(both().flatMap((one) => one.complaints())).toEqual([]));
  afterAll(() => Promise.all(browser.contexts().map((context) => context.close())));

  it('shuffles around the song that plays, and returns to the album’s order', async () => {
    await hands.tap('Two');
    await sounds(speaker.page, 'Two');
    await hands.seek(60);
    const before = await sounds(speaker.page, 'Two', 59);
    await setShuffle(true);
    await queueIs('Two', 'Three', 'Four', 'One');
    await setShuffle(false);
    await queueIs(...titles);
    expect((await sounds(speaker.page, 'Two')).positionS).toBeGreaterThan(before.positionS);
  });

  it('keeps Shuffle on for other music', async () => {
    await setShuffle(true);
    await hands.tap('Three');
    await queueIs('Three', 'Two', 'Four', 'One');
    await setShuffle(false);
    await queueIs(...titles);
    await sounds(speaker.page, 'Three');
  });

  it('plays Up next first, through a shuffle, other music and a jump', async () => {
    await hands.enqueue('Four', 'Add to queue');
    await hands.enqueue('Two', 'Play next');
    await queueIs('One', 'Two', 'Four', 'Two', 'Three', 'Four');
    await setShuffle(true);
    await queueIs('One', 'Two', 'Four', 'Three', 'Four', 'Two');
    await setShuffle(false);
    await hands.tap('Two');
    await queueIs('One', 'Two', 'Two', 'Four', 'Three', 'Four');
    await hands.button('Play Three by Clock', hands.queue).click();
    await queueIs('One', 'Two', 'Three', 'Two', 'Four', 'Four');
    for (const title of ['Two', 'Four']) {
      await hands.press('Next');
      await sounds(speaker.page, title);
    }
  });

  it('moves a song into Up next, removes the one that plays, and clears', async () => {
    await hands.enqueue('Two', 'Add to queue');
    await hands.button('Move Four', hands.queue).press('Home');
    await queueIs('One', 'Four', 'Two', 'Two', 'Three');
    await hands.tap('Three');
    await queueIs('One', 'Two', 'Three', 'Four', 'Two', 'Four');
    await hands.button('Remove Three from queue').press('Enter');
    await sounds(speaker.page, 'Four');
    await hands.button('Clear', hands.queue).click();
    await queueIs('Four');
  });

  it('starts a radio behind Up next, and continues it', async () => {
    await hands.enqueue('Three', 'Add to queue');
    await hands.enqueue('One', 'Start radio');
    await hands.queue.getByRole('heading', { name: 'Radio' }).waitFor();
    const started = await hands.queued();
    expect(started.slice(0, 2)).toEqual(['One', 'Three']);
    await queueIs(...started);
    await speaker.queue.getByRole('heading', { name: 'Radio' }).waitFor();
    for (let step = 1; step < started.length; step += 1) await hands.press('Next');
    for (const one of both())
      await expect
        .poll(async () => await one.queue.getByRole('listitem').first().getAttribute('aria-setsize'))
        .toSatisfy((size) => Number(size) > started.length);
  });

  it('repeats the list, then one song, and else stops at the end', async () => {
    await hands.tap('Four');
    await hands.press('Repeat: off');
    await hands.press('Next');
    await sounds(speaker.page, 'One');
    await hands.press('Previous');
    await sounds(speaker.page, 'Four');
    await hands.press('Repeat: all');
    await shows('Repeat: one');
    await hands.seek(songS - 3);
    await sounds(speaker.page, 'Four', songS - 5);
    await expect.poll(async () => (await sounds(speaker.page, 'Four')).positionS).toBeLessThan(60);
    await hands.press('Repeat: one');
    await hands.press('Next');
    await shows('Play');
  });

  it('sleeps at the end of the song, once', async () => {
    await hands.setSleep('End of song');
    await shows('Stops after this song');
    await hands.seek(songS - 2);
    await Promise.all([shows('Play'), shows('Sleep timer'), hands.dock.getByText('Two').waitFor()]);
    await fallsSilent(speaker.page);
    await hands.press('Play');
    await sounds(speaker.page, 'Two');
  });

  it('sleeps at a time, once', async () => {
    await hands.press('Sleep timer');
    await hands.page.getByRole('menuitem', { name: '15 minutes' }).evaluate((item: HTMLElement) => {
      const { now } = Date;
      // The menu reads the clock once, and gets a time at which 3 s of the 15 minutes are left.
      Date.now = () => (Date.now = now)() - 897_000;
      item.click();
    });
    await Promise.all([shows('Play'), shows('Sleep timer')]);
    await fallsSilent(speaker.page);
    await hands.press('Play');
    await sounds(speaker.page, 'One', (await sounds(speaker.page, 'One')).positionS + 0.5);
  });
});
