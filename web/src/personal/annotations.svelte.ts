// SPDX-License-Identifier: AGPL-3.0-or-later
import { SvelteMap } from 'svelte/reactivity';

import * as api from '../api/personal';
import { attempt } from '../ui/attempt';

const none: api.Annotation = { starred: null, rating: 0 };

/** The listener's favourites and ratings. A change shows at once and is taken back if the server refuses it. */
class Annotations {
  readonly #all = new SvelteMap<string, api.Annotation>();
  #changes = 0;

  async load(): Promise<void> {
    const changes = this.#changes;
    const kinds = await api.annotations().catch(() => null);
    if (!kinds) return;
    if (changes !== this.#changes) return this.load();
    this.#all.clear();
    for (const [kind, byId] of Object.entries(kinds))
      for (const [id, annotation] of Object.entries(byId)) this.#all.set(`${kind}/${id}`, annotation);
  }

  clear(): void {
    this.#all.clear();
  }

  of(kind: api.Kind, id: string): api.Annotation {
    return this.#all.get(`${kind}/${id}`) ?? none;
  }

  toggleStar(kind: api.Kind, id: string): Promise<void> {
    const on = !this.of(kind, id).starred;
    return this.#change(kind, id, { starred: on ? new Date().toISOString() : null }, () => api.star(kind, id, on));
  }

  rate(kind: api.Kind, id: string, rating: number): Promise<void> {
    return this.#change(kind, id, { rating }, () => api.rate(kind, id, rating));
  }

  async #change(kind: api.Kind, id: string, change: Partial<api.Annotation>, send: () => Promise<void>): Promise<void> {
    const before = this.of(kind, id);
    this.#changes += 1;
    this.#all.set(`${kind}/${id}`, { ...before, ...change });
    if (!(await attempt(send))) this.#all.set(`${kind}/${id}`, before);
  }
}

export const annotations = new Annotations();
