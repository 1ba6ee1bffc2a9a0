// SPDX-License-Identifier: AGPL-3.0-or-later
import { SvelteMap } from 'svelte/reactivity';

import { ApiError } from '../api/client';
import * as api from '../api/personal';
import { setSetting, setting } from '../storage/database';
import { errorText } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';

type Key = `${api.Kind}/${string}`;
interface Change {
  key: Key;
  change: Pick<api.Annotation, 'starred'> | Pick<api.Annotation, 'rating'>;
}

const none: api.Annotation = { starred: null, rating: 0, plays: 0, last_played: null };

const pendingKey = (user: string) => `kadenza.annotations.${user}`;
const isTemporary = (error: unknown) =>
  error instanceof ApiError && (error.unreachable || [401, 429, 502, 503, 504].includes(error.status));

function storedChanges(user: string): Change[] {
  try {
    return JSON.parse(localStorage.getItem(pendingKey(user)) ?? '[]') as Change[];
  } catch {
    return [];
  }
}

function send({ key, change }: Change): Promise<void> {
  const [kind, id] = key.split('/') as [api.Kind, string];
  return 'rating' in change ? api.rate(kind, id, change.rating) : api.star(kind, id, change.starred !== null);
}

/**
 * The listener's favourites and ratings: the server's last answer, kept for offline use, with the changes that it has
 * not confirmed on top. Those wait in localStorage until a node accepts or refuses them.
 */
class Annotations {
  readonly #confirmed = new SvelteMap<string, api.Annotation>();
  #pending = $state.raw<Change[]>([]);
  #user: string | null = null;
  /** Reads and writes run one after the other, so an old answer never undoes a change. */
  #work: Promise<void> = Promise.resolve();
  /** Resolves when the copy in this browser has been read. */
  restored: Promise<void> = Promise.resolve();
  /** The stars that the listener has taken on this page. */
  readonly unstarred = new Set<Key>();

  open(user: string): void {
    this.#user = user;
    this.#pending = storedChanges(user);
    this.restored = this.#work = setting(`annotations/${user}`).then(
      (stored) => this.#replace(user, stored ?? []),
      () => {},
    );
  }

  close(): void {
    this.#user = null;
    this.#pending = [];
    this.#confirmed.clear();
    this.unstarred.clear();
  }

  /** Sends the pending changes, then reads the server's state. */
  sync(): Promise<void> {
    return this.#enqueue(async (user) => {
      await this.#send(user);
      const kinds = await api.annotations().catch(() => null);
      if (!kinds) return;
      const all = Object.entries(kinds).flatMap(([kind, byId]) =>
        Object.entries(byId).map(([id, one]): [string, api.Annotation] => [`${kind}/${id}`, one]),
      );
      this.#replace(user, all);
    });
  }

  of(kind: api.Kind, id: string): api.Annotation {
    const key = `${kind}/${id}`;
    return this.#pending.reduce(
      (sum, one) => (one.key === key ? { ...sum, ...one.change } : sum),
      this.#confirmed.get(key) ?? none,
    );
  }

  /** As far as a node has them, by `kind/id`. */
  get confirmed(): ReadonlyMap<string, api.Annotation> {
    return this.#confirmed;
  }

  toggleStar(kind: api.Kind, id: string): Promise<void> {
    const starred = this.of(kind, id).starred ? null : new Date().toISOString();
    const key: Key = `${kind}/${id}`;
    this.unstarred[starred ? 'delete' : 'add'](key);
    return this.#change({ key, change: { starred } });
  }

  rate(kind: api.Kind, id: string, rating: number): Promise<void> {
    return this.#change({ key: `${kind}/${id}`, change: { rating } });
  }

  async #change(change: Change): Promise<void> {
    if (this.#user === null) return;
    this.#setPending(this.#user, [...storedChanges(this.#user), change]);
    await this.#enqueue((user) => this.#send(user));
  }

  #enqueue(task: (user: string) => Promise<void>): Promise<void> {
    const user = this.#user;
    const run = async () => {
      if (user === null || user !== this.#user) return;
      await task(user);
      if (user === this.#user) await setSetting(`annotations/${user}`, [...this.#confirmed]);
    };
    return (this.#work = this.#work.then(run).catch(() => {}));
  }

  async #send(user: string): Promise<void> {
    for (let [next] = storedChanges(user); next && user === this.#user; [next] = storedChanges(user)) {
      try {
        await send(next);
        if (user === this.#user)
          this.#confirmed.set(next.key, { ...(this.#confirmed.get(next.key) ?? none), ...next.change });
      } catch (error) {
        if (isTemporary(error)) return;
        toast(errorText(error));
      }
      // Another tab may have sent it meanwhile.
      const pending = storedChanges(user);
      this.#setPending(user, pending.slice(JSON.stringify(pending[0]) === JSON.stringify(next) ? 1 : 0));
    }
    this.#setPending(user, storedChanges(user));
  }

  #setPending(user: string, changes: Change[]): void {
    localStorage.setItem(pendingKey(user), JSON.stringify(changes));
    if (user === this.#user) this.#pending = changes;
  }

  #replace(user: string, all: [string, api.Annotation][]): void {
    if (user !== this.#user) return;
    this.#confirmed.clear();
    for (const [key, annotation] of all) this.#confirmed.set(key, annotation);
  }
}

export const annotations = new Annotations();
