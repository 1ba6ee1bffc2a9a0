// SPDX-License-Identifier: AGPL-3.0-or-later
// What follows the loaded songs: the next page of a long list, then radio.
import { access, ApiError, songs as songPage } from '../api/client';
import { randomSongs, similar } from '../api/personal';
import type { Song } from '../api/types';
import { preferences } from '../preferences.svelte';
import * as queues from './queue';

/** With fewer songs to come, the next page of a long list is loaded. */
const upcomingMin = 100;
const candidateCount = 100;
const batchSize = 15;
const seedsTried = 3;
const drawSize = 500;

/** The first `count` songs. Leaving out heard ones may bring two of an artist together, so the second waits if it can. */
function varied(songs: Song[], count: number, before?: Song): Song[] {
  const [left, taken] = [[...songs], [] as Song[]];
  while (left.length > 0 && taken.length < count) {
    const last = taken.at(-1) ?? before;
    const other = left.findIndex((song) => song.artist_id !== last?.artist_id);
    taken.push(...left.splice(Math.max(0, other), 1));
  }
  return taken;
}

/**
 * The next songs of a radio. It starts from its seed, or from what the listener chose, so that it does not drift, and
 * then from its latest songs. When all that fits has been played, the songs heard longest ago return.
 */
export async function radioSongs(
  { entries, radio }: Pick<queues.Queue, 'entries' | 'radio'>,
  before = entries.map(({ song }) => song),
): Promise<Song[]> {
  const heardIds = before.map(({ id }) => id);
  const heardAt = new Map(heardIds.map((id, at) => [id, at]));
  const own = entries.filter(({ origin }) => origin !== 'radio').slice(-1);
  const ids = [...new Set([...own, ...entries.slice(-seedsTried).reverse()].map(({ song }) => song.id))];
  const seeds = [...(radio ? [radio] : []), ...ids.map((id) => ({ kind: 'songs' as const, id }))];
  const heard = new Map<string, Song>();
  for (const { kind, id } of seeds.slice(0, seedsTried)) {
    const songs = await similar(kind, id, candidateCount, heardIds).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 404 && entries.length > 0) return [];
      throw error;
    });
    const fresh = songs.filter((song) => !heardAt.has(song.id));
    if (fresh.length > 0) return varied(fresh, batchSize, before.at(-1));
    for (const song of songs) heard.set(song.id, song);
  }
  const oldest = [...heard.values()].sort((a, b) => heardAt.get(a.id)! - heardAt.get(b.id)!);
  return varied(oldest.slice(0, Math.ceil(oldest.length / 2)), batchSize, before.at(-1));
}

/**
 * The next page of a long list. Shuffle all has no cursor: it draws until a draw brings nothing new. If every song is of
 * a skipped genre, it pages through the query.
 */
export async function nextPage(
  rest: queues.Rest,
  queued: queues.Entry[],
): Promise<{ items: Song[]; next: string | null }> {
  if (rest.drawn && !rest.cursor) {
    const drawn = await randomSongs(drawSize);
    const ids = new Set(queued.map(({ song }) => song.id));
    const fresh = drawn.filter(({ id }) => !ids.has(id));
    const goesOn = fresh.length > (drawn.length < drawSize ? queues.restPageSize : 0);
    if (drawn.length > 0) return { items: fresh.slice(0, queues.restPageSize), next: goesOn ? '' : null };
  }
  return songPage({ ...rest.query, limit: queues.restPageSize, cursor: rest.cursor });
}

const wantsRadio = (queue: queues.Queue): boolean =>
  (queue.radio !== null || preferences.autoplay) &&
  !access.share &&
  !queue.rest &&
  queue.repeat === 'off' &&
  queue.index >= 0 &&
  queues.upcoming(queue) === 0;

/** Extends a queue in the background, and drops an answer that no longer fits it. After a failure, call again. */
export class Continuation {
  /** Whether the last request for radio songs failed. */
  radioFailed = false;
  #page: { rest: queues.Rest; done: Promise<void> } | null = null;
  #radio: { after: number; done: Promise<void> } | null = null;

  constructor(
    private readonly read: () => queues.Queue,
    private readonly write: (queue: queues.Queue) => void,
    /** Whether song after song fails, as when all similar ones are on an offline node. Any music is better then. */
    private readonly isStuck = () => false,
  ) {}

  async refill(): Promise<void> {
    const queue = this.read();
    if (queue.rest && queues.upcoming(queue) < upcomingMin) return this.loadPage();
    if (!wantsRadio(queue)) return;
    const after = queue.entries.at(-1)!.key;
    if (this.#radio?.after !== after) this.#radio = { after, done: this.#appendRadio(after) };
    return this.#radio.done;
  }

  async loadPage(): Promise<void> {
    const { rest } = this.read();
    if (!rest || queues.upcoming(this.read()) + queues.restPageSize >= queues.lengthMax) return;
    if (this.#page?.rest !== rest) this.#page = { rest, done: this.#appendPage(rest) };
    return this.#page.done;
  }

  async #appendPage(rest: queues.Rest): Promise<void> {
    const page = await nextPage(rest, this.read().entries).catch((error: unknown) =>
      error instanceof ApiError && error.status === 400 ? { items: [], next: null } : null,
    );
    if (this.#page?.rest === rest) this.#page = null;
    if (!page || rest !== this.read().rest) return;
    this.write(queues.extend(this.read(), page.items, page.next));
    await this.refill();
  }

  async #appendRadio(after: number): Promise<void> {
    const any = this.isStuck() ? await randomSongs(batchSize).catch(() => null) : null;
    const songs = any ?? (await radioSongs(this.read()).catch(() => null));
    this.radioFailed = !songs;
    if (this.#radio?.after === after) this.#radio = null;
    const queue = this.read();
    if (songs?.length && wantsRadio(queue) && queue.entries.at(-1)!.key === after)
      this.write(queues.append(queue, songs, 'radio'));
  }
}
