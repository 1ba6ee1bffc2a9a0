// SPDX-License-Identifier: AGPL-3.0-or-later
// The page's node dies, and the only other one has missed the latest changes.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { downloadedIds, launch, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { picture } from './encode';
import { tone, until } from './node';

const cluster = new Cluster();
let browser: Browser;
let page: Page;
let complaints: () => string[];
let playlist: string;
let covered: string;

beforeAll(async () => {
  const [first, second] = await cluster.grow(2);
  const ids: string[] = [];
  for (const title of ['Old', 'New', 'Covered'])
    ids.push((await first.upload(tone(440 + 110 * ids.length, 1), { title, artist: 'Test', album: title })).id);
  covered = ids[2];
  await first.api(`/songs/${covered}/cover`, { method: 'PUT', body: new Uint8Array(picture('teal')) });
  const body = JSON.stringify({ name: 'Trip', songs: [ids[0]] });
  playlist = (await first.api<{ id: string }>('/playlists', { method: 'POST', body })).id;
  await until('the second node has the cover', () =>
    second.api<{ cover_hash?: string }>(`/songs/${covered}`).then(
      ({ cover_hash }) => cover_hash,
      () => null,
    ),
  );

  browser = await launch();
  ({ page, complaints } = await visitor(browser));
  await signIn(page, first, `/playlist/${playlist}`);
  await second.kill();
  await first.api(`/playlists/${playlist}`, {
    method: 'PATCH',
    body: JSON.stringify({ add: [ids[1]] }),
    headers: { Prefer: 'respond-async' },
  });
  await page.reload();
  await page.getByRole('button', { name: 'Play New by Test' }).waitFor();
  await page.getByRole('button', { name: 'Download', exact: true }).click();
  await page.getByRole('button', { name: 'Remove download' }).waitFor();
  await first.kill();
  await second.launch();
});
afterAll(async () => {
  await browser?.close();
  await cluster.destroy();
});

it('keeps the downloads that an older version of their playlist lacks', async () => {
  const [first] = cluster.nodes;
  // The stored playlist has the node's count once the player has followed it.
  const storedCount = () =>
    page.evaluate(async () => {
      const result = <T>(request: IDBRequest<T>) =>
        new Promise<T>((done) => (request.onsuccess = () => done(request.result)));
      const database = await result(indexedDB.open('kadenza'));
      const [stored] = await result(database.transaction('settings').objectStore('settings').get('playlists'));
      return stored.playlist.song_count;
    });
  await page.goto(`${first.url}/playlist/${playlist}`);
  await expect.poll(storedCount).toBe(1);
  await page.goto(`${first.url}/kept`);
  await page.getByRole('button', { name: 'Play New by Test' }).waitFor();
  expect(await downloadedIds(page)).toHaveLength(2);
});

it('shows the covers that the other node serves', async () => {
  const width = await page.evaluate(async (id) => {
    const image = Object.assign(new Image(), { src: `/api/v1/songs/${id}/cover` });
    await image.decode().catch(() => {});
    return image.naturalWidth;
  }, covered);
  expect(complaints()).toEqual([]);
  expect(width).toBeGreaterThan(0);
});
