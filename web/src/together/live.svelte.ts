// SPDX-License-Identifier: AGPL-3.0-or-later
// All that the first view loads of devices and sessions. The rest comes with `index.ts`.
import { untrack } from 'svelte';

/** The topic of what friends are playing. Every other topic is a playlist's id. */
export const nowPlayingTopic = 'now_playing';

class Live {
  parts = $state.raw<typeof import('./index')>();
  /** What the open page watches, and the hash of each from the poll. */
  topics = $state.raw<string[]>([]);
  hashes = $state.raw<Record<string, string | null | undefined>>({});
}

export const live = new Live();

/** Call from a component. `first` marks the first hash, before which the data may or may not have changed. */
export function watch(topic: () => string | undefined, changed: (first: boolean) => void): void {
  const watched = $derived(topic());
  $effect(() => {
    const name = watched;
    if (!name) return;
    let seen = untrack(() => live.hashes[name]);
    untrack(() => (live.topics = [...live.topics, name]));
    $effect(() => {
      const hash = live.hashes[name];
      if (!hash || hash === seen) return;
      untrack(() => changed(!seen));
      seen = hash;
    });
    // A teardown reads state as it was before the update, and so would drop the next page's topic.
    return () => queueMicrotask(() => (live.topics = live.topics.filter((_, at) => at !== live.topics.indexOf(name))));
  });
}
