// SPDX-License-Identifier: AGPL-3.0-or-later
import { untrack } from 'svelte';

/** The topic of what friends are playing. Every other topic is a playlist's id. */
export const nowPlayingTopic = 'now_playing';

class Watched {
  /** What the open page watches, and the hash of each from the poll. */
  topics = $state.raw<string[]>([]);
  hashes = $state.raw<Record<string, string | null | undefined>>({});
}

export const watched = new Watched();

/** Call from a component. `first` marks the first hash, before which the data may or may not have changed. */
export function watch(topic: () => string | undefined, changed: (first: boolean) => void): void {
  const wanted = $derived(topic());
  $effect(() => {
    const name = wanted;
    if (!name) return;
    let seen = untrack(() => watched.hashes[name]);
    untrack(() => (watched.topics = [...watched.topics, name]));
    $effect(() => {
      const hash = watched.hashes[name];
      if (!hash || hash === seen) return;
      untrack(() => changed(!seen));
      seen = hash;
    });
    // A teardown reads state as it was before the update, and so would drop the next page's topic.
    return () =>
      queueMicrotask(() => (watched.topics = watched.topics.filter((_, at) => at !== watched.topics.indexOf(name))));
  });
}
