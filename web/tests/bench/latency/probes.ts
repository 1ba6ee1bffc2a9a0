// SPDX-License-Identifier: AGPL-3.0-or-later
// The stopwatches, which run in the page.
import type { Page } from 'playwright-core';

export interface Start {
  /** From the release of the button or finger. */
  ms: number;
  /** `Date.now()` of that release. */
  clickedAt: number;
  /** How long playback stood still in the 1.5 s of audio after the start. */
  stalledMs: number;
}

/**
 * Times `gesture` until other audio plays than before. Needs `listen()`. Only the elements' clocks are read: an element
 * has other audio if it stood still before the gesture, or if its clock has jumped since.
 */
export async function timeStart(page: Page, gesture: () => Promise<void>): Promise<Start> {
  const armed = await page.evaluateHandle(() => {
    const [jumpS, steadyS, watchedS, stillMs, timeoutMs] = [1, 0.25, 1.5, 100, 60_000];
    const { decks } = window as unknown as { decks: HTMLAudioElement[] };
    const runs = (deck: HTMLAudioElement) => !deck.paused && !deck.seeking && deck.playbackRate > 0;
    const old = new Set(decks.filter(runs));
    const clocks = new Map(decks.map((deck) => [deck, deck.currentTime]));
    let run: { deck: HTMLAudioElement; fromS: number; at: number; movedAt: number } | undefined;
    let clicked = Infinity;
    let looked = performance.now();
    const deadline = looked + timeoutMs;
    addEventListener('pointerup', ({ timeStamp }) => (clicked = timeStamp), { capture: true, once: true });

    function look(): Start | undefined {
      const now = performance.now();
      for (const deck of decks) {
        const [before, time] = [clocks.get(deck) ?? 0, deck.currentTime];
        clocks.set(deck, time);
        const jumped = time < before - 0.1 || time > before + (now - looked) / 1000 + jumpS;
        if (jumped) old.delete(deck);
        const moved = !jumped && time > before && runs(deck);
        if (run?.deck === deck) {
          // A few frames before a wait for the reserve are no start.
          const faltered = !moved && time - run.fromS < steadyS && now - run.movedAt > stillMs;
          if (jumped || faltered) run = undefined;
          else if (moved) run.movedAt = now;
        } else if (!run && moved && !old.has(deck) && now > clicked) {
          // A busy page looks late, and the clock says by how much.
          run = { deck, fromS: before, at: Math.max(clicked, looked, now - 1000 * (time - before)), movedAt: now };
        }
      }
      looked = now;
      const playedS = run ? run.deck.currentTime - run.fromS : 0;
      if (!run || playedS < watchedS) return undefined;
      const stalledMs = Math.max(0, now - run.at - 1000 * playedS);
      return { ms: run.at - clicked, clickedAt: performance.timeOrigin + clicked, stalledMs };
    }

    const start = new Promise<Start>((resolve, reject) => {
      const timer = setInterval(() => {
        const found = look();
        if (!found && looked < deadline) return;
        clearInterval(timer);
        if (found) resolve(found);
        else reject(new Error(`no playback within ${timeoutMs} ms`));
      }, 1);
    });
    return { start };
  });
  await gesture();
  return armed.evaluate(({ start }) => start);
}

/** Opens `url`, and returns when the last cover in the window had loaded, counted from the start of the navigation. */
export async function timeCovers(page: Page, url: string): Promise<number> {
  await page.addInitScript(() => {
    // Later shelves may bring more covers.
    const quietMs = 1_500;
    const loaded = new Set<HTMLImageElement>();
    let lastAt = Infinity;
    const isInWindow = (image: Element) => {
      const { top, left, width } = image.getBoundingClientRect();
      return width > 0 && top < innerHeight && left < innerWidth;
    };
    const look = () => {
      const fresh = [...document.querySelectorAll<HTMLImageElement>('main img')].filter(
        (image) => !loaded.has(image) && isInWindow(image),
      );
      for (const image of fresh.filter(({ complete, naturalWidth }) => complete && naturalWidth > 0)) {
        loaded.add(image);
        lastAt = performance.now();
      }
      if (fresh.length > 0 || performance.now() - lastAt < quietMs) requestAnimationFrame(look);
      else Object.assign(window, { coversAt: lastAt });
    };
    requestAnimationFrame(look);
  });
  await page.goto(url, { waitUntil: 'commit' });
  const at = await page.waitForFunction(() => (window as { coversAt?: number }).coversAt, null, { polling: 250 });
  return (await at.jsonValue())!;
}
