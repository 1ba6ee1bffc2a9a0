// SPDX-License-Identifier: AGPL-3.0-or-later
// A node has no backup, so a download is the only good copy of a file that rots or is lost.
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import type { Playlist } from '../../src/api/personal';
import type { Song } from '../../src/api/types';
import { hashOf } from '../../src/library/base32';
import { downloadedIds, launch, signIn, visitor } from './browser';
import { encode } from './encode';
import { KadenzaNode, program, sha256, tone, until } from './node';
import { answerPings } from './pings';

it('replaces a download with new audio, but not with audio that is damaged', async () => {
  const [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  onTestFinished(async () => {
    await browser.close();
    await node.destroy();
  });
  const music = join(node.home, 'Music');
  const folder = (...words: string[]) => execFileSync(program, ['folder', ...words, '--data', node.data, '--json']);
  const flac = (title: string, hertz: number) =>
    encode(tone(hertz, 20), 'flac', { title, artist: 'Ana', album: 'Box' });
  const songs = async () => (await node.api<{ items: Song[] }>('/songs?order=title')).items;
  async function publish(files: Buffer[]): Promise<void> {
    for (const [at, file] of files.entries()) writeFileSync(join(music, `${at}.flac`), file);
    const hashes = await Promise.all(files.map((file) => hashOf(new Blob([new Uint8Array(file)]))));
    await until('the songs have these files', async () => {
      folder('scan');
      return `${(await songs()).map((song) => song.audio_hash)}` === `${hashes}`;
    });
  }
  mkdirSync(music);
  folder('add', music);
  const [good, old] = [flac('A', 300), flac('B', 400)];
  await publish([good, old]);
  const ids = (await songs()).map(({ id }) => id);
  const { id } = await node.api<Playlist>('/playlists', {
    method: 'POST',
    body: JSON.stringify({ name: 'Trip', songs: ids }),
  });
  const { page, complaints } = await visitor(browser);
  await signIn(page, node, `/playlist/${id}`);
  await page.getByRole('button', { name: 'Download', exact: true }).click();
  await page.getByRole('button', { name: 'Remove download' }).waitFor();
  const downloadOf = (songId: string) =>
    page.evaluate(async (path) => {
      const hash = await crypto.subtle.digest('SHA-256', await (await caches.match(path))!.arrayBuffer());
      return [...new Uint8Array(hash)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
    }, `/kept/${songId}/audio`);

  const remastered = flac('B', 500);
  await publish([Buffer.from(good).fill(0, good.length >> 1, (good.length >> 1) + 4096), remastered]);
  await until('both are decoded', () =>
    Promise.all(ids.map((one) => node.api(`/songs/${one}/waveform`))).then(
      () => true,
      () => false,
    ),
  );
  await page.reload();
  // Downloads go in the playlist's order.
  await expect.poll(() => downloadOf(ids[1])).toBe(sha256(remastered));
  expect(await downloadOf(ids[0])).toBe(sha256(good));
  expect(complaints()).toEqual([]);
});

it('keeps the download of a lost song when its album is removed from the library', async () => {
  const [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  onTestFinished(async () => {
    await browser.close();
    await node.destroy();
  });
  const lost = (await node.upload(tone(300, 1), { title: 'Lost', artist: 'Ana', album: 'Box' })) as Song;
  await node.upload(tone(400, 1), { title: 'Fine', artist: 'Ana', album: 'Box' });
  const { page } = await visitor(browser);
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  await answerPings(page);
  await signIn(page, node, `/album/${lost.album_id}`);
  await button('Download').click();
  await button('Remove download').waitFor();
  await page.goto('about:blank');

  await node.kill();
  rmSync(globSync(join(node.data, 'blobs', '**', `${lost.audio_hash}*`))[0]);
  await node.launch();
  await page.goto(`${node.url}/album/${lost.album_id}`);
  await button('More options for Box').click();
  await page.getByRole('menuitem', { name: 'Remove from library' }).click();
  await button('Remove').click();
  await page.waitForFunction(() => document.body.innerText.includes('1 song stays in Downloads'));
  expect(await downloadedIds(page)).toEqual([lost.id]);
});
