// SPDX-License-Identifier: AGPL-3.0-or-later
// Credits, several album artists and who added an album, as the player shows them.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { launch, signIn, visitor } from './browser';
import { encode } from './encode';
import { inspect, laptop } from './inspect';
import { KadenzaNode, tone } from './node';

let browser: Browser;
let node: KadenzaNode;
let page: Page;

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  ({ page } = await visitor(browser, laptop));
  const tags = {
    artist: 'Ida',
    album: 'Pair',
    album_artist: 'Ida; Max',
    conductor: 'Runa Eklund',
    work: 'Night Suite',
  };
  await node.upload(encode(tone(300, 1), 'flac', { ...tags, title: 'Dusk', performer: 'Piet Okafor (oboe)' }), {});
  await node.upload(encode(tone(310, 1), 'flac', { ...tags, title: 'Dawn' }), {});
  const account = { user: 'bo', password: 'a long enough password' };
  const post = <T>(path: string, body: object) =>
    node.api<T>(path, { method: 'POST', body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } });
  await post('/users', { ...account, role: 'uploader' });
  const { token } = await post<{ token: string }>('/session', account);
  await node.api('/songs?title=Alone&artist=Ulf&album=Solo', {
    method: 'POST',
    body: new Uint8Array(tone(320, 1)),
    headers: { Authorization: `Bearer ${token}` },
  });
  await signIn(page, node, '/albums');
});
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

const link = (name: string | RegExp) => page.getByRole('main').getByRole('link', { name, exact: true });

it('filters albums by who added them, and names that person', async () => {
  await page.getByRole('group', { name: 'Added by' }).getByRole('button', { name: 'bo' }).click();
  await page.getByRole('button', { name: 'Title', exact: true }).click();
  await link(/Solo/).first().waitFor();
  expect(await link(/Pair/).count()).toBe(0);
  await inspect(page, 'added-by');
  await link(/Solo/).first().click();
  await link('Added by bo').click();
  await page.getByRole('region', { name: 'Recently added' }).getByText('Show all').click();
  await page.getByRole('button', { name: 'Everyone' }).click();
  await link(/Pair/).first().click();
});

it('links each album artist, and leads from a credit to a search', async () => {
  await link('Max').waitFor();
  await page.getByText('Conductor: Runa Eklund').waitFor();
  await inspect(page, 'album-credits');
  await page.getByRole('button', { name: 'More options for Dusk' }).click();
  await page.getByRole('menuitem', { name: 'Credits' }).click();
  await page.getByRole('dialog').getByRole('link', { name: 'Piet Okafor (oboe)' }).click();
  await page.waitForURL(/search\?q=Piet/);
  await page.getByRole('main').getByText('Dusk').first().waitFor();
});
