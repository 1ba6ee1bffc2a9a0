// SPDX-License-Identifier: AGPL-3.0-or-later
// The Folders page, on a node that does not read the folder, while its owner's node is off.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { launch, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { encode } from './encode';
import { inspect, laptop, phone } from './inspect';
import { program, tone, until } from './node';

const files = ['Box/CD2/2 <b>.flac', 'Box/CD2/10 b.flac', 'Box/CD10/1 c.flac', 'Singles/x.flac'];

it('walks a friend’s directories and plays them', async () => {
  const music = mkdtempSync(join(tmpdir(), 'kadenza-shelves-'));
  const songs = files.map((_, n) =>
    encode(tone(300 + n * 50, 20), 'flac', { title: `Song ${n}`, artist: 'Ana', album: n < 3 ? 'Box' : 'Single' }),
  );
  for (const [n, file] of [...files, 'again.flac'].entries()) {
    mkdirSync(dirname(join(music, file)), { recursive: true });
    writeFileSync(join(music, file), songs[n % files.length]);
  }
  writeFileSync(join(music, 'Singles/notes.txt'), 'no song');
  const cluster = new Cluster();
  const [browser, [ben, ana]] = await Promise.all([launch(), cluster.grow(2)]);
  onTestFinished(async () => {
    await browser.close();
    await cluster.destroy();
    rmSync(music, { recursive: true });
  });
  const folder = (...words: string[]) =>
    execFileSync(program, ['folder', ...words, '--data', ana.data, '--json'], { encoding: 'utf8' });
  await until(
    'the folder is read',
    () => !folder('add', music, '--browsable', '--label', 'Shelves').includes('"problem"'),
  );
  await until('it is backed up', () => JSON.parse(folder('status')).folders[0].verdict === 'backed_up');
  const { page, complaints } = await visitor(browser, laptop);
  await signIn(page, ben);
  await ana.kill();

  const main = page.getByRole('main');
  const heading = (name: string) => page.getByRole('heading', { level: 1, name, exact: true }).waitFor();
  async function walk(name: string): Promise<string[]> {
    await main.getByRole('list').getByTitle(name, { exact: true }).click();
    await heading(name);
    const rows = main.getByRole('list', { name, exact: true });
    await rows.getByRole('listitem').first().waitFor();
    const paths = await rows.locator('button.title').allInnerTexts();
    for (const child of await rows.locator('a[href^="folder/"]').allInnerTexts()) {
      paths.push(...(await walk(child)).map((path) => `${child}/${path}`));
      await main.getByRole('navigation', { name: 'Parent folders' }).getByRole('link', { name, exact: true }).click();
      await heading(name);
    }
    return paths;
  }
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Folders' }).click();
  const walked = await walk('Shelves');
  expect(walked).toEqual(['again.flac', ...files]);
  expect(walked.sort()).toEqual(
    execFileSync('find', [music, '-name', '*.flac', '-printf', '%P\\n'], { encoding: 'utf8' })
      .trim()
      .split('\n')
      .sort(),
  );
  await inspect(page, 'folder');

  await main.getByRole('button', { name: 'More options for Box' }).click();
  await page.getByRole('menuitem', { name: 'Play', exact: true }).click();
  await page.getByRole('button', { name: 'Pause', exact: true }).waitFor();
  for (const title of ['Song 1', 'Song 2']) {
    await page.getByRole('button', { name: 'Next', exact: true }).click();
    await until(`${title} plays`, () =>
      page.evaluate((wanted) => navigator.mediaSession.metadata?.title === wanted, title),
    );
  }

  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Songs' }).click();
  await heading('Songs');
  await main.getByRole('button', { name: 'More options for Song 0' }).click();
  await page.getByRole('menuitem', { name: 'Go to folder' }).click();
  await main.getByRole('link', { name: 'Shelves / Box / CD2' }).click();
  await heading('CD2');
  await page.setViewportSize(phone.viewport!);
  await inspect(page, 'folder_phone');
  await page.setViewportSize(laptop.viewport!);
  await page.goto(`${ben.url}/songs`);
  await main.getByRole('button', { name: 'More options for Song 3' }).click();
  await page.getByRole('menuitem', { name: 'Go to folder' }).click();
  await heading('Singles');
  expect(complaints().filter((complaint) => !complaint.includes('ERR_CONNECTION_REFUSED'))).toEqual([]);
});
