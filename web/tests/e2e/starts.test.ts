// SPDX-License-Identifier: AGPL-3.0-or-later
// Starts and seeks: what they transfer, where they land, and what is fetched before the click.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';

import type { Song } from '../../src/api/types';
import { launch, listen, playing, playsFor, signIn, visitor } from './browser';
import { encodeAs } from './encode';
import { KadenzaNode, tone, until } from './node';
import { ramp, rampS, songS, tapOutput } from './timecode';

const tagBytes = 120_000;
const formats: Record<string, [codec: string, extension: string, ...options: string[]]> = {
  flac: ['flac', 'flac'],
  'mp3 without a Xing header': ['libmp3lame', 'mp3', '-ar', '16000', '-q:a', '0', '-write_xing', '0'],
  m4a: ['aac', 'm4a', '-ar', '16000', '-movflags', '+faststart'],
  vorbis: ['libvorbis', 'ogg', '-ar', '16000'],
};

let browser: Browser;
let node: KadenzaNode;
let album: Song[];

async function upload(wav: Buffer, format: string[], tags: Record<string, string>): Promise<Song> {
  const [codec, extension, ...options] = format;
  const audio = encodeAs(wav, codec, extension, ...options, '-metadata', `copyright=${'c'.repeat(tagBytes)}`);
  return (await node.upload(audio, { artist: 'Starts', ...tags })) as Song;
}

beforeAll(async () => {
  [browser, node] = await Promise.all([launch(), KadenzaNode.start()]);
  album = [];
  for (const track of [1, 2, 3, 4, 5]) {
    const tags = { title: `Track ${track}`, album: 'Guesses', track: String(track) };
    album.push(await upload(tone(200 * track, 200, { rate: 8_000 }), ['libopus', 'opus', '-b:a', '24k'], tags));
  }
});
afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});
afterAll(async () => {
  await browser?.close();
  await node?.destroy();
});

interface Read {
  song: string;
  /** Null for a byte range. */
  atMs: number | null;
  firstByte: number | null;
}

/** The page of the song's album, and its requests for audio. */
async function open(
  song: Song,
  before?: () => void,
  route?: (page: Page) => Promise<unknown>,
): Promise<{ page: Page; reads: Read[] }> {
  const { page, context } = await visitor(browser, { serviceWorkers: 'block' });
  await tapOutput(context);
  await listen(page);
  await page.addInitScript(() => localStorage.setItem('kadenza.preferences', '{"levelling":false,"autoplay":false}'));
  if (before) await page.addInitScript(before);
  await route?.(page);
  const reads: Read[] = [];
  page.on('request', (request) => {
    const { pathname, searchParams } = new URL(request.url());
    const [id, kind] = pathname.split('/').slice(-2);
    const firstByte = searchParams.get('at_byte') ?? /\d+/.exec(request.headers().range ?? '')?.[0];
    const atMs = searchParams.get('at_ms');
    if (kind === 'audio')
      reads.push({ song: id, atMs: atMs ? +atMs : null, firstByte: atMs ? null : +(firstByte ?? 0) });
  });
  await signIn(page, node, `/album/${song.album_id}`, false);
  await page
    .getByRole('button', { name: `Play ${song.title}` })
    .first()
    .waitFor();
  return { page, reads };
}

const row = (page: Page, song: Song) => page.locator('main').getByRole('button', { name: `Play ${song.title}` });
const startsOf = (reads: Read[]) => reads.filter(({ atMs }) => atMs === 0).map(({ song }) => song);

it.each(Object.keys(formats))('starts and seeks in %s without its tags or earlier audio', async (name) => {
  const song = await upload(ramp(), formats[name], { title: 'Ramp', album: name });
  const { page, reads } = await open(song);
  await row(page, song).click();
  await playsFor(page, 0.3);
  const slider = page.locator('.dock').getByRole('slider', { name: 'Seek' });
  expect(await slider.getAttribute('aria-valuetext')).toMatch(/2:30$/);
  const box = (await slider.boundingBox())!;
  await page.mouse.click(box.x + 0.8 * box.width, box.y + box.height / 2);
  await until('the seek', async () => (await playing(page)).time > 0.7 * songS);
  await playsFor(page, 0.5);
  await until('the sound of that position', async () => Math.abs((await rampS(page)) - (await playing(page)).time) < 1);

  const seek = reads.findIndex(({ atMs }) => atMs! > 0);
  const firstBytes = (some: Read[]) => some.flatMap(({ firstByte }) => firstByte ?? []);
  expect(Math.min(...firstBytes(reads))).toBeGreaterThan(tagBytes);
  expect(seek).toBeGreaterThan(0);
  expect(Math.min(...firstBytes(reads.slice(seek)))).toBeGreaterThan(0.8 * song.size);
});

it('resumes at the exact position after the node was unreachable', async () => {
  const song = await upload(ramp(), formats['mp3 without a Xing header'], { title: 'Ramp', album: 'Resumed' });
  const { page } = await open(song);
  await row(page, song).click();
  await playsFor(page, 0.3);
  // The node is back for the second request at a position.
  let attempts = 0;
  await page.route(/\/audio/, (route) => {
    if (/at_ms=[1-9]/.test(route.request().url())) attempts += 1;
    return attempts < 2 ? route.abort() : route.continue();
  });
  const box = (await page.locator('.dock').getByRole('slider', { name: 'Seek' }).boundingBox())!;
  await page.mouse.click(box.x + 0.8 * box.width, box.y + box.height / 2);
  await until('a second attempt', () => attempts > 1);
  await playsFor(page, 0.5);
  await until('the sound of that position', async () => Math.abs((await rampS(page)) - (await playing(page)).time) < 1);
  expect((await playing(page)).time).toBeGreaterThan(0.7 * songS);
});

it('does not ask again for the rest of a file that has changed', async () => {
  const { page, reads } = await open(album[0]);
  await page.route(/\/audio/, async (route) => {
    if (route.request().resourceType() !== 'fetch' || !route.request().headers().range) return route.continue();
    await route.fulfill({ status: 206, headers: { 'Content-Range': 'bytes 0-0/1' }, body: 'x' });
  });
  await row(page, album[4]).click();
  const firstBytes = () => reads.flatMap(({ song, firstByte }) => (song === album[4].id ? (firstByte ?? []) : []));
  await until('the whole file', () => firstBytes().includes(0));
  expect(firstBytes().indexOf(0)).toBe(1);
  await playsFor(page, 0.5);
});

it('plays the next two songs and the previous one without a request', async () => {
  const { page, reads } = await open(album[0]);
  await row(page, album[0]).click();
  await page.mouse.move(0, 0);
  await until('two guesses', async () => startsOf(reads).length === 3);
  await page.waitForFunction(
    (id) => performance.getEntriesByType('resource').some(({ name }) => name.includes(`${id}/audio`)),
    album[2].id,
  );
  await page.route(/\/audio/, () => {});
  for (const [button, song] of [
    ['Next', album[1]],
    ['Next', album[2]],
    ['Previous', album[1]],
  ] as const) {
    await page.locator('.dock').getByRole('button', { name: button }).click();
    await page.locator('.dock', { hasText: song.title }).waitFor();
    await playsFor(page, 0.2);
    await page.locator('.dock').getByRole('button', { name: 'Pause' }).click();
  }
  expect(startsOf(reads).slice(0, 3)).toEqual(album.slice(0, 3).map(({ id }) => id));
});

it('fetches the start of the first song and of the row under the pointer, once', async () => {
  const { page, reads } = await open(album[0]);
  await row(page, album[4]).hover();
  await until('the guess', async () => reads.length === 2);
  expect(startsOf(reads)).toEqual([album[0].id, album[4].id]);
  await row(page, album[4]).click();
  await playsFor(page, 0.2);
  expect(startsOf(reads)).toEqual([album[0].id, album[4].id]);
});

it('guesses nothing with Save-Data', async () => {
  const { page, reads } = await open(album[0], () =>
    Object.defineProperty(navigator, 'connection', { value: { saveData: true } }),
  );
  await row(page, album[3]).hover();
  await row(page, album[1]).click();
  await playsFor(page, 1);
  expect(new Set(reads.map(({ song }) => song))).toEqual(new Set([album[1].id]));
});

it('starts a song that is chosen before the code for streaming has arrived', async () => {
  let arrive = () => {};
  const held = new Promise<void>((done) => (arrive = done));
  const { page, reads } = await open(album[0], undefined, (page) =>
    page.route(/streaming-/, (route) => held.then(() => route.continue())),
  );
  await row(page, album[2]).click();
  await page.locator('.dock', { hasText: album[2].title }).waitFor();
  expect(reads).toEqual([]);
  arrive();
  await playsFor(page, 0.5);
  expect(startsOf(reads)).toContain(album[2].id);
});

it('plays the whole file of a song for which the node has no table', async () => {
  const { page, reads } = await open(album[0]);
  await page.route(/at_ms=/, (route) => route.fulfill({ status: 404, json: {} }));
  await row(page, album[4]).click();
  await playsFor(page, 0.5);
  expect(reads).toContainEqual({ song: album[4].id, atMs: null, firstByte: 0 });
  expect(await page.getByText('Reconnecting').count()).toBe(0);
});

it('skips to a download when the node dies after the start of the next song was fetched', async () => {
  const dying = await KadenzaNode.start();
  onTestFinished(() => dying.destroy());
  const add = (title: string, hertz: number) =>
    dying.upload(encodeAs(tone(hertz, 60, { rate: 8_000 }), 'flac', 'flac'), { title, artist: 'Starts', album: title });
  const songs = [await add('First', 200), await add('Streamed', 300), await add('Saved', 400)] as Song[];
  const body = JSON.stringify({ name: 'Trip', songs: songs.map(({ id }) => id) });
  const { id } = await dying.api<{ id: string }>('/playlists', { method: 'POST', body });
  const { page } = await visitor(browser);
  await listen(page);
  await signIn(page, dying, `/album/${songs[2].album_id}`);
  await page.getByRole('button', { name: 'Download', exact: true }).click();
  await page.getByRole('button', { name: 'Remove download' }).waitFor();
  await page.goto(`${dying.url}/playlist/${id}`);
  await row(page, songs[0]).click();
  await page.waitForFunction(() => {
    const { decks } = window as unknown as { decks: HTMLAudioElement[] };
    return decks.filter(({ buffered }) => buffered.length > 0).length === 2;
  });
  await dying.kill();
  await page.locator('.dock').getByRole('button', { name: 'Next' }).click();
  await page.locator('.dock', { hasText: 'Saved' }).waitFor();
  await playsFor(page, 0.3);
});
