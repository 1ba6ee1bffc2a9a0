// SPDX-License-Identifier: AGPL-3.0-or-later
// What a listener waits for in Debian's Chromium at a node that runs. Reads a Task as JSON from its input, prints
// samples as JSON. Run by `./bench --only web`.
import { readFileSync } from 'node:fs';

import type { Browser, Page } from 'playwright-core';

import { launchDesktop, listen, playsFor, signIn, visitor } from '../e2e/browser';
import { KadenzaNode, tone } from '../e2e/node';

interface Task {
  url: string;
  token: string;
  /** Of each kind of measurement. */
  rounds: number;
  searches: string[];
  /** The album with the song that is played. */
  album: string;
  title: string;
}

/** Milliseconds, but for `scriptBytes`. */
interface Samples {
  scriptBytes: number[];
  firstView: number[];
  secondView: number[];
  search: number[];
  play: number[];
  silence: number[];
  playlist: number[];
  wholePlaylist: number[];
  frames: number[];
}

async function oneTimeLink({ url, token }: Task): Promise<string> {
  const answer = await fetch(`${url}/api/v1/session/code`, { method: 'POST', headers: { Authorization: `Bearer ${token}` } });
  if (!answer.ok) throw new Error(`no one-time code: ${answer.status} ${await answer.text()}`);
  const { code } = (await answer.json()) as { code: string };
  return `${url}/#code=${encodeURIComponent(code)}`;
}

/** From the beginning of the navigation until the newest albums are drawn. */
async function viewTime(page: Page): Promise<number> {
  return page.evaluate(
    () =>
      new Promise<number>((done) => {
        const look = () => (document.querySelector('main article') ? requestAnimationFrame(() => done(performance.now())) : requestAnimationFrame(look));
        look();
      }),
  );
}

/** Leaves out the scripts that the page requests once it has the newest albums. */
const scriptBytes = (page: Page) =>
  page.evaluate(() => {
    const resources = performance.getEntriesByType('resource') as PerformanceResourceTiming[];
    const albums = resources.find((one) => one.name.includes('order=newest'))!;
    return resources
      .filter((one) => new URL(one.name).pathname.endsWith('.js') && one.startTime < albums.responseEnd)
      .reduce((sum, one) => sum + one.encodedBodySize, 0);
  });

async function firstView(browser: Browser, task: Task, samples: Samples): Promise<void> {
  const { context, page } = await visitor(browser, { reducedMotion: 'no-preference' });
  await page.goto(await oneTimeLink(task), { waitUntil: 'commit' });
  samples.firstView.push(await viewTime(page));
  samples.scriptBytes.push(await scriptBytes(page));
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  await page.reload({ waitUntil: 'commit' });
  samples.secondView.push(await viewTime(page));
  await context.close();
}

/** From the last letter until what was found is drawn. */
function searchTime(page: Page, text: string): Promise<number> {
  return page.evaluate(async (words) => {
    const field = document.querySelector<HTMLInputElement>('#search')!;
    const frames = async (done: () => boolean) => {
      while (!done()) await new Promise((next) => requestAnimationFrame(next));
    };
    const found = () => document.querySelector('main p[role=status]') !== null;
    const type = (value: string) => {
      field.value = value;
      field.dispatchEvent(new Event('input', { bubbles: true }));
    };
    type('');
    await frames(() => !found());
    const begun = performance.now();
    type(words);
    await frames(found);
    return performance.now() - begun;
  }, text);
}

/** From the click until the first sound. */
async function playTime(browser: Browser, task: Task): Promise<number> {
  const { context, page } = await visitor(browser, { reducedMotion: 'no-preference' });
  await listen(page);
  await page.goto(await oneTimeLink(task));
  await viewTime(page);
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  await page.goto(`${task.url}/album/${task.album}`);
  const button = page.getByRole('button', { name: `Play ${task.title} by` });
  await button.waitFor();
  const sounds = page.evaluate(
    () =>
      new Promise<number>((done) => {
        const { decks } = window as unknown as { decks: HTMLAudioElement[] };
        document.addEventListener(
          'click',
          () => {
            const clicked = performance.now();
            const look = () => (decks.some((deck) => deck.currentTime > 0) ? done(performance.now() - clicked) : setTimeout(look, 1));
            look();
          },
          { capture: true, once: true },
        );
      }),
  );
  await button.click();
  const took = await sounds;
  await context.close();
  return took;
}

/** The longest silence in what is heard of an album of three tones. */
async function longestSilence(browser: Browser): Promise<number> {
  const node = await KadenzaNode.start();
  const { context, page } = await visitor(browser, { reducedMotion: 'no-preference' });
  try {
    const songs = await Promise.all([500, 700, 900].map((hertz, index) =>
      node.upload(tone(hertz, 5), { title: `Part ${index + 1}`, artist: 'Gapless', album: 'One Piece', track: String(index + 1) })));
    const { album_id } = await node.api<{ album_id: string }>(`/songs/${songs[0].id}`);
    await listen(page);
    await signIn(page, node, `/album/${album_id}`);
    await page.getByRole('button', { name: 'Play Part 1' }).click();
    await page.locator('.dock', { hasText: 'Part 3' }).waitFor();
    await playsFor(page, 1);
    return await page.evaluate(() => {
      const samples = (window as unknown as { heard: Float32Array[] }).heard.flatMap((block) => [...block]);
      let longest = 0;
      let lastSound: number | undefined;
      samples.forEach((sample, index) => {
        if (Math.abs(sample) <= 0.003) return;
        longest = Math.max(longest, index - (lastSound ?? index));
        lastSound = index;
      });
      if (lastSound === undefined) throw new Error('nothing was heard');
      return (longest / new AudioContext().sampleRate) * 1000;
    });
  } finally {
    await context.close();
    await node.destroy();
  }
}

/** Opens a playlist of 10,000 songs again and again, then scrolls through it at 3,000 pixels a second. */
async function longPlaylist(page: Page, { url, token, rounds }: Task, samples: Samples): Promise<void> {
  const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
  const ids: string[] = [];
  for (let cursor: string | null = null; ids.length < 10_000; ) {
    const answer = await fetch(`${url}/api/v1/songs?limit=500${cursor ? `&cursor=${encodeURIComponent(cursor)}` : ''}`, { headers });
    const { items, next } = (await answer.json()) as { items: { id: string }[]; next: string | null };
    ids.push(...items.map(({ id }) => id));
    cursor = next;
  }
  const created = await fetch(`${url}/api/v1/playlists?entries=0`, { method: 'POST', headers, body: JSON.stringify({ name: 'Long', songs: ids.slice(0, 10_000) }) });
  if (!created.ok) throw new Error(`no playlist: ${await created.text()}`);
  const { id } = (await created.json()) as { id: string };
  for (let round = 0; round < rounds; round += 1) {
    await page.goto(`${url}/playlists`);
    const [drawn, whole] = await page.locator(`main a[href="playlist/${id}"]`).evaluate(async (link: HTMLElement) => {
      const clicked = performance.now();
      const shown = async (selector: string) => {
        while (!document.querySelector(selector)) await new Promise(requestAnimationFrame);
        await new Promise(requestAnimationFrame);
        return performance.now() - clicked;
      };
      link.click();
      return [await shown('main .row'), await shown('main [aria-setsize="10000"]')];
    });
    samples.playlist.push(drawn);
    samples.wholePlaylist.push(whole);
  }
  samples.frames = await page.evaluate(async () => {
    const times: number[] = [];
    while (times.length <= 300) {
      times.push(await new Promise(requestAnimationFrame));
      scrollBy(0, 50);
    }
    return times.slice(1).map((time, index) => time - times[index]);
  });
  await fetch(`${url}/api/v1/playlists/${id}`, { method: 'DELETE', headers });
}

async function measure(task: Task): Promise<Samples> {
  const samples: Samples = { scriptBytes: [], firstView: [], secondView: [], search: [], play: [], silence: [], playlist: [], wholePlaylist: [], frames: [] };
  const browser = await launchDesktop();
  try {
    for (let round = 0; round < task.rounds; round += 1) await firstView(browser, task, samples);
    const { context, page } = await visitor(browser, { reducedMotion: 'no-preference' });
    await page.goto(await oneTimeLink(task));
    await viewTime(page);
    for (const text of task.searches) samples.search.push(await searchTime(page, text));
    await longPlaylist(page, task, samples);
    await context.close();
    for (let round = 0; round < task.rounds; round += 1) samples.play.push(await playTime(browser, task));
    for (let round = 0; round < Math.min(task.rounds, 5); round += 1) samples.silence.push(await longestSilence(browser));
  } finally {
    await browser.close();
  }
  return samples;
}

console.log(JSON.stringify(await measure(JSON.parse(readFileSync(0, 'utf8')) as Task)));
