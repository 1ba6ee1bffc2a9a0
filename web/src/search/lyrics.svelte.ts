// SPDX-License-Identifier: AGPL-3.0-or-later
import { searchLyrics } from '../api/search';
import type { Match, SearchResults, Song } from '../api/types';

const hitsMax = 10;
const repeatMs = 3_000;

/**
 * The songs whose lyrics have the words. They are asked for after the names were found, so that those never wait, and
 * only if the names leave room. The last answer stays until the next is here. Create it while a component initialises.
 */
export class LyricHits {
  songs = $state.raw<(Song & Match)[]>([]);
  /** Those of the music that the listener hides. */
  hidden = $state.raw<(Song & Match)[]>([]);
  /** Some lyrics could not be searched yet. The search is then repeated. */
  partial = $state(false);
  #answered = $state.raw<SearchResults | null>(null);
  #names: () => SearchResults | null;

  /** `names` is the answer to `words`. */
  constructor(words: () => string, names: () => SearchResults | null) {
    this.#names = names;
    $effect(() => {
      const [q, named] = [words(), names()];
      if (!named || (named.next && !named.dropped)) {
        this.#take(named, null);
        return;
      }
      const controller = new AbortController();
      let timer: ReturnType<typeof setTimeout> | undefined;
      const ask = async (): Promise<void> => {
        const found = await searchLyrics(q, hitsMax, controller.signal).catch(() => null);
        if (controller.signal.aborted) return;
        this.#take(named, found);
        if (found?.partial) timer = setTimeout(ask, repeatMs);
      };
      void ask();
      return () => {
        controller.abort();
        clearTimeout(timer);
      };
    });
  }

  get pending(): boolean {
    return this.#answered !== this.#names();
  }

  #take(named: SearchResults | null, found: SearchResults | null): void {
    const listed = named && !named.dropped ? [...named.songs, ...(named.hidden?.songs ?? [])] : [];
    const others = (songs: (Song & Match)[] = []) =>
      songs.filter(({ id, line }) => line && !listed.some((song) => song.id === id)).slice(0, hitsMax);
    this.songs = others(found?.songs);
    this.hidden = others(found?.hidden?.songs);
    this.partial = found?.partial ?? false;
    this.#answered = named;
  }
}
