// SPDX-License-Identifier: AGPL-3.0-or-later
// The parts of the shell that can wait for the first view. They load early all the same: a dead node serves no scripts.
import { untrack } from 'svelte';

import { genres, items } from '../api/client';
import { watchOwnNode } from '../failover/watch.svelte';
import { roots } from '../folders/roots.svelte';
import { connection } from '../library/connection.svelte';
import { loadStreaming } from '../player/gapless/lazy';
import { session } from '../session.svelte';
import { warnOfEviction } from '../welcome/eviction.svelte';
import { emptyPlaces } from './shown.svelte';

export { default as Unreachable } from '../library/Unreachable.svelte';

function findEmptyPlaces(): void {
  const lists = {
    '/folders': roots(),
    '/stations': items('/radio-stations'),
    '/genres': genres({ limit: 1 }).then((page) => page.items),
  };
  for (const [path, list] of Object.entries(lists))
    list.then(
      ({ length }) => (emptyPlaces[path] = length === 0),
      () => {},
    );
}

/** Call within an effect. */
export function start(): void {
  watchOwnNode();
  warnOfEviction();
  const loading = loadStreaming();
  loading.catch(() => {});
  for (const type of ['pointermove', 'pointerdown', 'keydown'])
    addEventListener(type, () => loading.then(({ prepareMuxer }) => prepareMuxer()).catch(() => {}), { once: true });
  $effect(() => {
    if (session.isAdmin || !connection.reachable) return;
    const refresh = (): void => void (document.hidden || findEmptyPlaces());
    untrack(findEmptyPlaces);
    document.addEventListener('visibilitychange', refresh);
    return () => document.removeEventListener('visibilitychange', refresh);
  });
}
