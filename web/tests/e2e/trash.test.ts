// SPDX-License-Identifier: AGPL-3.0-or-later
// The trash among the admin pages.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Browser } from 'playwright-core';

import type { Trash, TrashEntry } from '../../src/api/trash';
import { launch, signIn, visitor } from './browser';
import { inspect, laptop, phone } from './inspect';
import { KadenzaNode, tone } from './node';

let browser: Browser;
let node: KadenzaNode;

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
});
afterAll(async () => {
  await browser.close();
  await node.destroy();
});

async function removedSong(title: string, hertz: number): Promise<string> {
  const { id } = await node.upload(tone(hertz, 1), { title, artist: 'Ana' });
  await node.api(`/songs/${id}`, { method: 'DELETE' });
  return id;
}

it('restores a song from the trash, and empties only what it showed', async () => {
  const wanted = await removedSong('<b>Wanted</b>', 300);
  await removedSong('Unwanted', 400);
  const { page, complaints } = await visitor(browser, laptop);
  await signIn(page, node, '/admin/trash');
  const panel = page.getByRole('region', { name: 'Trash' });
  expect(await panel.locator('li', { hasText: 'Unwanted' }).innerText()).toMatch(
    /Song removed by admin · 88.2 kB · Kept until \w+/,
  );

  await panel.getByRole('button', { name: 'Restore <b>Wanted</b>' }).click();
  await panel.getByText('Total: 1 file').waitFor();
  expect(await node.api('/songs')).toMatchObject({ items: [{ id: wanted }] });

  await panel.getByRole('button', { name: 'Empty trash' }).click();
  await page.getByText('Delete 1 file (88.2 kB) from every node?').waitFor();
  const late = await removedSong('Late', 500);
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await page.getByText('Deleted 1 file').waitFor();
  expect(await node.api('/trash')).toMatchObject({ items: [{ id: late }] });
  expect(complaints()).toEqual([]);
});

it.each([
  { device: phone, locale: 'es', title: 'Papelera', empty: 'Vaciar la papelera' },
  { device: laptop, locale: 'en', title: 'Trash', empty: 'Empty trash' },
])('explains the files that it cannot restore or delete ($locale)', async ({ device, locale, title, empty }) => {
  const song = { id: 's'.repeat(52), title: 'Tren', artist: 'Ana', album: 'Uno' };
  const entry = (letter: string, more: Partial<TrashEntry>): TrashEntry => ({
    id: letter.padEnd(52, 'a'),
    hash: 'h'.repeat(52),
    size: 31e6,
    cause: 'removed',
    released_by: 'ana',
    expires: '2030-01-27T12:00:00Z',
    foreign: false,
    song,
    ...more,
  });
  const items = [
    entry('a', {
      cause: 'pruned',
      folder: 'f'.repeat(16),
      path: `${'Пластинка'.repeat(6)}/01.flac`,
      released_on: 'attic',
      foreign: true,
    }),
    entry('b', { cause: 'unlisted', released_by: '', expires: undefined }),
    entry('c', {}),
  ];
  let paused: Trash['paused'] = { detail: 'Upgrade attic.' };
  const { context, page } = await visitor(browser, { ...device, locale });
  onTestFinished(() => context.close());
  // This sees only requests that bypass the service worker, which could fail over to a friend's node.
  await page.route('**/api/v1/trash?*', (route) =>
    route.fulfill({ json: { items, next: null, partial: false, paused } }),
  );
  await signIn(page, node, '/admin/trash');
  const panel = page.getByRole('region', { name: title });
  await panel.getByText('Upgrade attic.').waitFor();
  expect(await panel.getByRole('button', { name: empty }).isDisabled()).toBe(true);

  await panel.getByRole('button', { name: '01.flac' }).click();
  expect(await page.getByRole('dialog').getByRole('textbox').inputValue()).toBe(
    `kadenza trash restore ${items[0].id.slice(0, 16)} --to restored`,
  );
  await inspect(page, `trash_command_${locale}`);

  paused = undefined;
  await page.reload();
  await panel.getByRole('button', { name: empty }).scrollIntoViewIfNeeded();
  await inspect(page, `trash_${locale}`);
  await panel.getByRole('button', { name: empty }).click();
  const sent = page.waitForRequest('**/trash/empty');
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /Delete|Eliminar/ })
    .click();
  expect((await sent).postDataJSON()).toEqual({ ids: [items[2].id] });
  await panel.getByRole('alert').waitFor(); // the node skips an id that it does not know
});
