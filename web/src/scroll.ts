// SPDX-License-Identifier: AGPL-3.0-or-later
import { tick } from 'svelte';

/** A page that has not grown for this long will not reach the position. */
const growthTimeoutMs = 5_000;

let restoring: AbortController | undefined;

/**
 * Scrolls the page that is about to be shown to `y`. A page that is still too short is followed as it grows, which
 * also makes a paged list load further pages. Any input from the user ends that.
 */
export function restoreScroll(y: number): void {
  restoring?.abort();
  const controller = (restoring = new AbortController());
  const { signal } = controller;
  const stop = (): void => controller.abort();
  let timer: ReturnType<typeof setTimeout> | undefined;

  function attempt(): void {
    clearTimeout(timer);
    timer = setTimeout(stop, growthTimeoutMs);
    scrollTo(0, y);
    if (scrollY >= y - 1) stop();
  }
  const observer = new ResizeObserver(attempt);
  signal.addEventListener('abort', () => observer.disconnect());
  for (const type of ['wheel', 'pointerdown', 'keydown']) addEventListener(type, stop, { signal, passive: true });

  // Not yet: the caller is about to change the page.
  void Promise.resolve()
    .then(tick)
    .then(() => {
      if (signal.aborted) return;
      observer.observe(document.getElementById('app')!);
      attempt();
    });
}
