// SPDX-License-Identifier: AGPL-3.0-or-later
// What a listener does in each sample. Each has a new browser context, so no song is cached.
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';

import type { Song } from '../../../src/api/types';
import { listen, signIn, visitor } from '../../e2e/browser';
import { sleep, until, type KadenzaNode } from '../../e2e/node';
import { songS } from './library';
import { lan, type Exchange, type Link, type Shape } from './link';
import { timeCovers, timeStart, type Start } from './probes';

export interface Stage {
  browser: Browser;
  node: KadenzaNode;
  link: Link;
  shape: Shape;
  /** How long a song has played before the measured click. */
  listenMs: number;
  /** Runs before each sample. */
  prepare?(): Promise<void>;
}

export type Action = 'first' | 'another' | 'hover' | 'tap' | 'next' | 'seek';

export interface Sample extends Start {
  /** Whether the song was requested before the click. */
  predicted: boolean;
  exchanges: Exchange[];
}

const hoverMs = 300;
const readingMs = 1_000;
const seekShare = 0.8;
/** Not the album's first song, nor one of the two after it, nor its last. */
const unpredictable = 4;
const phone: BrowserContextOptions = { viewport: { width: 390, height: 780 }, isMobile: true, hasTouch: true };

const songOf = ({ path }: Exchange) => /\/songs\/(\w+)\/(?:audio|transcode)\b/.exec(path)?.[1];
const bytesOf = (exchanges: Exchange[]) => exchanges.reduce((sum, { bytes }) => sum + bytes, 0);
const targetOf = (action: Action, songs: Song[]) =>
  songs[action === 'seek' ? 0 : action === 'next' ? 1 : unpredictable];
const row = (page: Page, { title }: Song) => page.getByRole('main').getByRole('button', { name: `Play ${title} by` });
const dock = (page: Page) => page.getByRole('region', { name: 'Player', exact: true });
const nextButton = (page: Page) => dock(page).getByRole('button', { name: 'Next', exact: true });

async function pointOn(target: Locator, share = 0.5): Promise<[number, number]> {
  await target.evaluate((element) => element.scrollIntoView({ block: 'center', behavior: 'instant' }));
  const { x, y, width, height } = (await target.boundingBox())!;
  return [x + share * width, y + height / 2];
}

/** Unlike a locator's click, the pointer arrives and presses at once. Then it leaves, so no row scrolls under it. */
async function press(target: Locator, { touch = false, restMs = 0, share = 0.5 } = {}): Promise<Start> {
  const page = target.page();
  const point = await pointOn(target, share);
  if (restMs > 0) await page.mouse.move(...point);
  const rested = sleep(restMs);
  const start = await timeStart(page, async () => {
    await rested;
    await (touch ? page.touchscreen.tap(...point) : page.mouse.click(...point));
  });
  if (!touch) await page.mouse.move(0, 0);
  return start;
}

const listenTo = ({ clickedAt, ms }: Start, forMs: number) => sleep(Math.max(0, clickedAt + ms + forMs - Date.now()));

async function inContext<T>(stage: Stage, options: BrowserContextOptions, use: (page: Page) => Promise<T>): Promise<T> {
  stage.link.reset(lan);
  await stage.prepare?.();
  const { context, page, complaints } = await visitor(stage.browser, options);
  try {
    await listen(page);
    return await use(page);
  } finally {
    for (const complaint of complaints()) console.error(`the page reports: ${complaint}`);
    await context.close();
  }
}

/** The listener has signed in and installed the service worker on an earlier visit. */
async function openAlbum({ node, link, shape }: Stage, page: Page, songs: Song[]): Promise<void> {
  await signIn(page, node);
  await page.goto('about:blank');
  link.reset(shape);
  await page.goto(`${node.url}/album/${songs[0].album_id}`);
  await row(page, songs[0]).waitFor();
  await sleep(readingMs);
}

function sampleOf({ link }: Stage, start: Start, song: Song): Sample {
  const predicted = link.exchanges.some((one) => songOf(one) === song.id && one.at < start.clickedAt);
  return { ...start, predicted, exchanges: structuredClone(link.exchanges) };
}

export const inPlayer = (stage: Stage, action: Action, songs: Song[]): Promise<Sample> =>
  inContext(stage, action === 'tap' ? phone : {}, async (page) => {
    const [target, touch] = [targetOf(action, songs), action === 'tap'];
    const slider = dock(page).getByRole('slider', { name: 'Seek' });
    await openAlbum(stage, page, songs);
    if (action !== 'first') await listenTo(await press(row(page, songs[0]), { touch }), stage.listenMs);
    const control = action === 'seek' ? slider : action === 'next' ? nextButton(page) : row(page, target);
    const restMs = action === 'hover' ? hoverMs : 0;
    const sample = sampleOf(
      stage,
      await press(control, { touch, restMs, share: action === 'seek' ? seekShare : 0.5 }),
      target,
    );

    await until(
      `the player shows ${target.title}`,
      async () => (await dock(page).innerText()).includes(target.title),
      2_000,
    );
    if (action === 'seek') {
      const atS = Number(await slider.getAttribute('aria-valuenow'));
      if (Math.abs(atS - seekShare * songS) > 10) throw new Error(`the seek ended at ${atS} s`);
    }
    return sample;
  });

/** The same clicks on a page with one audio element, and neither a service worker nor Web Audio. */
export const inBareElement = (stage: Stage, action: Action, songs: Song[]): Promise<Sample> =>
  inContext(stage, { bypassCSP: true }, async (page) => {
    const { node, link, shape, listenMs } = stage;
    const target = targetOf(action, songs);
    const urlOf = ({ id }: Song) => `/api/v1/songs/${id}/audio?access_token=${encodeURIComponent(node.token)}`;
    link.reset(shape);
    await page.goto(`${node.url}/healthz`);
    await page.evaluate(
      ({ first, measured, seekS }) => {
        const audio = new Audio();
        const play = (src: string) => () => Object.assign(audio, { src }).play();
        const actions = { first: play(first), measured: seekS ? () => (audio.currentTime = seekS) : play(measured) };
        for (const [textContent, onclick] of Object.entries(actions))
          document.body.append(Object.assign(document.createElement('button'), { textContent, onclick }));
      },
      { first: urlOf(songs[0]), measured: urlOf(target), seekS: action === 'seek' ? seekShare * songS : 0 },
    );
    const button = (name: string) => page.getByRole('button', { name });
    await sleep(readingMs);
    if (action !== 'first') await listenTo(await press(button('first')), listenMs);
    return sampleOf(stage, await press(button('measured')), target);
  });

/** The first visit has filled the caches. Its connections are closed, and its service worker is stopped. */
export const homeAgain = (stage: Stage): Promise<number> =>
  inContext(stage, {}, async (page) => {
    const { node, link, shape } = stage;
    await signIn(page, node);
    await timeCovers(page, node.url);
    await page.goto('about:blank');
    const devtools = await page.context().newCDPSession(page);
    await devtools.send('ServiceWorker.enable');
    await devtools.send('ServiceWorker.stopAllWorkers');
    const again = await page.context().newPage();
    await page.close();
    link.reset(shape);
    return timeCovers(again, node.url);
  });

export interface Traffic {
  audioBytes: number;
  unplayedBytes: number;
  unplayedSongs: number;
}

/** A minute with an album of ten songs, of which five are played. Numbers are indexes. */
export const session = (stage: Stage, songs: Song[]): Promise<Traffic> =>
  inContext(stage, {}, async (page) => {
    const played = new Set<string>();
    const hover = async (indexes: number[], ms: number) => {
      for (const index of indexes) {
        await page.mouse.move(...(await pointOn(row(page, songs[index]))));
        await sleep(ms);
      }
    };
    const play = async (index: number, control: Locator, seconds: number) => {
      played.add(songs[index].id);
      await listenTo(await press(control, { restMs: hoverMs }), 1000 * seconds);
    };
    await openAlbum(stage, page, songs);
    await hover([0], 500);
    await play(1, row(page, songs[1]), 15);
    await play(2, nextButton(page), 3);
    await play(3, nextButton(page), 15);
    await hover([4, 5, 6, 7, 8], 50);
    await hover([9, 8], 500);
    await play(6, row(page, songs[6]), 3);
    await play(7, nextButton(page), 15);

    const audio = stage.link.exchanges.filter(songOf);
    const unplayed = audio.filter((one) => !played.has(songOf(one)!));
    return {
      audioBytes: bytesOf(audio),
      unplayedBytes: bytesOf(unplayed),
      unplayedSongs: new Set(unplayed.map(songOf)).size,
    };
  });
