// SPDX-License-Identifier: AGPL-3.0-or-later
// The samples that reach the output when an album plays.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { launch, signIn, visitor } from './browser';
import { KadenzaNode } from './node';
import {
  bufferFirst,
  counter,
  faults,
  hum,
  humErrors,
  period,
  record,
  recording,
  tapModule,
  total,
  uploadAlbum,
} from './samples';

let browser: Browser;
let node: KadenzaNode;

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
});
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

async function play(album: string, sampleRate: number, short = true): Promise<Page> {
  const { page } = await visitor(browser, { bypassCSP: true });
  await page.addInitScript(() => localStorage.setItem('kadenza.preferences', '{"levelling":false,"autoplay":false}'));
  await signIn(page, node, `/album/${album}`);
  await page.evaluate(record, { sampleRate, tapUrl: `data:text/javascript,${encodeURIComponent(tapModule)}` });
  if (short) await page.evaluate(bufferFirst);
  await page.getByRole('button', { name: 'Play Part 1' }).click();
  return page;
}

async function heardToEnd(page: Page, lastTitle = 'Part 3'): Promise<number[]> {
  await page
    .locator('.dock', { hasText: lastTitle })
    .getByRole('button', { name: 'Play', exact: true })
    .waitFor({ timeout: 60_000 });
  const samples = await page.evaluate(recording);
  await page.context().close();
  return samples.split(',').map(Number);
}

it.each(['flac', 'alac'])('joins the tracks of an album in %s sample for sample', async (format) => {
  const page = await play(await uploadAlbum(node, format, 44_100, counter), 44_100);
  expect(faults(await heardToEnd(page))).toEqual([`ends at ${total}`]);
});

it('keeps the join exact after a seek, and leaves out a song that was removed from the queue', async () => {
  const parts = [300 * period + 777, 4 * period, 5 * period];
  const page = await play(await uploadAlbum(node, 'flac', 44_100, counter, parts), 44_100, false);
  await page.getByRole('button', { name: 'Open Now playing' }).first().click();
  const now = page.getByRole('dialog');
  await now.getByRole('button', { name: 'Pause' }).click();
  await now.getByRole('slider', { name: 'Seek' }).press('End');
  await now.getByRole('slider', { name: 'Seek' }).press('ArrowLeft');
  await now.getByRole('button', { name: 'Remove Part 3 from queue' }).press('Enter');
  await now.getByRole('button', { name: 'Play', exact: true }).click();
  await page.keyboard.press('Escape');
  const sound = (await heardToEnd(page, 'Part 2')).filter(Boolean).slice(-parts[1] - 44_100);
  expect(faults(sound, parts[0] - 44_100)).toEqual([`ends at ${parts[0] + parts[1]}`]);
});

it('plays Vorbis, whose packets get approximate times, without losing or repeating samples', async () => {
  const page = await play(await uploadAlbum(node, 'ogg', 44_100, hum(44_100), [total]), 44_100);
  const { extra, atJoins } = humErrors(await heardToEnd(page, 'Part 1'), 44_100);
  expect(extra).toSatisfy((samples: number) => samples > -200 && samples < 2_048);
  expect(Math.max(...atJoins)).toBeLessThan(2_000);
});

it.each([
  ['mp3', 44_100],
  ['m4a', 44_100],
  ['opus', 48_000],
])('cuts the encoder delay and padding of an album in %s', async (format, rate) => {
  const page = await play(await uploadAlbum(node, format, rate, hum(rate)), rate);
  const { extra, atJoins } = humErrors(await heardToEnd(page), rate);
  expect(extra).toBeLessThan(200);
  // At the very end of the stream, Chromium leaves up to 529 samples in its MP3 decoder.
  expect(extra).toBeGreaterThan(format === 'mp3' ? -530 : -200);
  expect(Math.max(...atJoins)).toBeLessThan(2_000);
});
