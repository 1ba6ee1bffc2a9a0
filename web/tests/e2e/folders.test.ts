// SPDX-License-Identifier: AGPL-3.0-or-later
// A library folder on the safety page, and a song whose file is gone.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import type { Song } from '../../src/api/types';
import { launch, signIn, visitor } from './browser';
import { encode } from './encode';
import { inspect, laptop } from './inspect';
import { KadenzaNode, tone, until } from './node';

it('shows the status of a folder, rescans it and marks a missing song', async () => {
  const music = mkdtempSync(join(tmpdir(), 'kadenza-folder-'));
  for (const [index, title] of ['Kept', 'Gone'].entries())
    writeFileSync(join(music, `${title}.flac`), encode(tone(300 + index * 50, 1), 'flac', { title, artist: 'Ana' }));
  const [browser, node] = await Promise.all([
    launch(),
    KadenzaNode.start({ args: ['--standalone', '--folder', music] }),
  ]);
  onTestFinished(async () => {
    await browser.close();
    await node.destroy();
    rmSync(music, { recursive: true });
  });
  const { page, complaints } = await visitor(browser, laptop);
  await signIn(page, node);
  await page.goto(`${node.url}/admin`);
  await page.getByRole('article').getByText('Details').click();
  await page.getByText('Not backed up yet: 2').waitFor();
  await page.getByRole('article').getByText('No backup', { exact: true }).waitFor();

  rmSync(join(music, 'Gone.flac'));
  await page.getByRole('button', { name: 'Scan now' }).click();
  await page.getByText('Deleted, no copy: 1').waitFor();
  await inspect(page, 'admin_folders');

  await until('the song is missing', async () =>
    (await node.api<{ items: Song[] }>('/songs')).items.some((song) => song.missing),
  );
  await page.goto(`${node.url}/songs`);
  const missing = page.locator('.row', { has: page.getByText('Missing', { exact: true }) });
  await missing.waitFor();
  expect(await missing.locator('.title').allInnerTexts()).toEqual(['Gone']);
  expect(complaints()).toEqual([]);
});
