// SPDX-License-Identifier: AGPL-3.0-or-later
// The editor of smart playlists on a small phone. The tests continue one another.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import type { Playlist } from '../../src/api/personal';
import { launch, signIn, visitor } from './browser';
import { inspect, laptop, phone } from './inspect';
import { KadenzaNode, tone } from './node';

let browser: Browser;
let node: KadenzaNode;
let page: Page;
let complaints: () => string[];

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  for (const [index, title] of ['Harbour', 'Harvest', 'Kites'].entries())
    await node.upload(tone(300 + 100 * index, 1), { title, artist: 'The Gulls', album: 'Studio' });
  ({ page, complaints } = await visitor(browser, phone));
  await signIn(page, node, '/playlists', false);
});
afterEach(() => expect(complaints()).toEqual([]));
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const button = (name: string) => page.getByRole('button', { name, exact: true });
const field = (name: string) => page.getByLabel(name, { exact: true }).last();
const previewed = () => page.getByRole('region', { name: 'Preview' }).locator('li > :first-child').allInnerTexts();
async function storedRules() {
  await page.waitForURL(/\/playlist\/[a-z2-7]{52}$/);
  return (await node.api<Playlist>(`/playlists/${page.url().slice(-52)}`)).rules;
}

it('the preview follows the rules, which are saved', async () => {
  await page.getByRole('link', { name: 'New smart playlist' }).click();
  await button('New from friends').click();
  await page.getByText('No songs match the rules.', { exact: true }).waitFor();
  await button('Not played this year').click();
  await expect.poll(previewed).toHaveLength(3);
  expect(await field('Name').inputValue()).toBe('Not played this year');

  await page.getByRole('combobox', { name: 'Sort by' }).selectOption('title');
  await button('Add group').press('Enter');
  await page.keyboard.press('Tab');
  await page.keyboard.type('Title');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await page.keyboard.type('har');
  await expect.poll(previewed).toEqual(['Harbour', 'Harvest']);
  const summary = await page.getByText('Preview: 2 songs').boundingBox();
  expect(summary!.y).toBeGreaterThanOrEqual(0);
  expect(summary!.y).toBeLessThan(phone.viewport!.height);
  await inspect(page, 'smart_editor');
  await page.keyboard.press('Enter');
  expect(await storedRules()).toEqual({
    all: [{ notInTheLast: { lastplayed: 365 } }, { any: [{ contains: { title: 'har' } }] }],
    sort: 'title',
    limit: 100,
  });
});

it('the rules open again for editing', async () => {
  await button('More options for Not played this year').click();
  await page.getByRole('menuitem', { name: 'Edit rules' }).click();
  await page.setViewportSize(laptop.viewport!);
  await button('Remove rule').first().click();
  await field('Condition').selectOption('notContains');
  await expect.poll(previewed).toEqual(['Kites']);
  await field('Field').selectOption('dateadded');
  await field('Condition').selectOption('after');
  await field('Value').fill('2020-01-01');
  await expect.poll(previewed).toHaveLength(3);
  await inspect(page, 'smart_editor');
  await button('Save').click();
  expect((await storedRules())?.all).toEqual([{ any: [{ after: { dateadded: '2020-01-01' } }] }]);
});
