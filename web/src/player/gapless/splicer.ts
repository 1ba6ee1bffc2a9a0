// SPDX-License-Identifier: AGPL-3.0-or-later
import { audioUrl } from '../../api/client';
import type { Song } from '../../api/types';
import type { Entry } from '../queue';
import { feedFor, isStreamed, splices } from './choice';
import type { Segment } from './packager';
import { forgetStart, prepareMuxer, startOf } from './starts';
import type { Transfer } from './transfer';

interface Part {
  entry: Entry;
  /** The element's time at the start of the song. */
  originS: number;
  /** Set when the whole song is appended. */
  lengthS: number | null;
}

const aheadS = 60;
const pollMs = 250;
/** Stands for "unknown": with an infinite duration an element could not start in the middle of a song. */
const openDurationS = 1e6;
const shortByS = 2;

/** Browsers keep microseconds, and Firefox drops a whole sample for the smallest overlap. */
const roundedUp = (seconds: number) => (Math.floor(seconds * 1e6 + 1e-3) + 1.25) / 1e6;

const next = (target: EventTarget, type: string) =>
  new Promise((done) => target.addEventListener(type, done, { once: true }));

/** A fetch() that reports the bytes of each body as they are read. */
const counting =
  (received: (bytes: number) => void): typeof fetch =>
  async (url, init) => {
    const response = await fetch(url, init);
    if (!response.ok || !response.body) return response;
    const counter = new TransformStream<Uint8Array, Uint8Array>({
      transform(piece, controller) {
        received(piece.byteLength);
        controller.enqueue(piece);
      },
    });
    return new Response(response.body.pipeThrough(counter), response);
  };

async function* transcoded(
  song: Song,
  atS: number,
  signal: AbortSignal,
  fetchFn: typeof fetch,
): AsyncGenerator<Segment> {
  const offsetMs = Math.floor(atS * 1000);
  const response = await fetchFn(audioUrl(song, { format: 'flac-mp4', offset_ms: offsetMs || null }), { signal });
  if (!response.ok || !response.body) throw new Error(`answered ${response.status}`);
  const reader = response.body.getReader();
  for (let piece = await reader.read(); !piece.done; piece = await reader.read())
    yield { bytes: piece.value, startS: offsetMs / 1000, lengthS: null, trimmed: false };
}

/**
 * Plays a song from any position as a Media Source stream, and joins the following songs of its album, so that each starts
 * at the sample where the last one ends.
 * After a failure the stream ends early, and the player continues with a plain element.
 */
export class Splicer {
  /** The song that plays, then those appended after it. */
  readonly parts: Part[];
  /** From the network, whether or not they have become audio yet. */
  receivedBytes = 0;
  /** Whether the bytes arrive so quickly that playback needs no reserve. */
  hasHeadroom = false;
  /** Null once the song is wanted beyond its first seconds. */
  #release: (() => void) | null = null;
  readonly #wanted: Promise<void>;
  readonly #source = new MediaSource();
  readonly #controller = new AbortController();
  #buffer: SourceBuffer | null = null;
  #feeding = true;

  /**
   * `following` gives the queue's entry after another one. `cannotStart` asks for a plain element instead. A `cued` stream
   * reads only its first segment until `release()`.
   */
  constructor(
    private readonly element: HTMLMediaElement,
    first: Entry,
    atS: number,
    private readonly following: (entry: Entry) => Entry | null,
    private readonly cannotStart: () => void,
    cued = false,
  ) {
    this.#wanted = new Promise((done) => (cued ? (this.#release = done) : done()));
    const start = this.#startOf(first.song, atS);
    this.parts = [{ entry: first, originS: 0, lengthS: null }];
    const url = URL.createObjectURL(this.#source);
    void next(this.#source, 'sourceopen').then(() => {
      URL.revokeObjectURL(url);
      return this.#feed(atS, start);
    });
    element.src = url;
  }

  get cued(): boolean {
    return this.#release !== null;
  }

  release(): void {
    this.#release?.();
    this.#release = null;
  }

  /** Whether another song is, or may yet be, part of this stream. */
  get continues(): boolean {
    return this.parts.length > 1 || (this.#feeding && this.#after(this.parts[0].entry) !== null);
  }

  /** Whether it wants more audio now. */
  get loading(): boolean {
    return this.#feeding && this.#endS - this.element.currentTime < aheadS / 2;
  }

  /** Moves on if the element has reached the next song, and says so. */
  advance(): boolean {
    const reached = this.parts.length > 1 && this.element.currentTime >= this.parts[1].originS;
    if (reached) this.parts.shift();
    return reached;
  }

  /** Call when the queue has changed: drops the songs that no longer follow. */
  replan(): void {
    const stale = this.parts.findIndex(
      (part, index) => index > 0 && this.#after(this.parts[index - 1].entry)?.key !== part.entry.key,
    );
    if (stale < 0) return;
    this.#controller.abort();
    void this.#end(this.parts.splice(stale)[0].originS);
  }

  dispose(): void {
    this.#controller.abort();
  }

  #after(entry: Entry): Entry | null {
    const following = this.following(entry);
    return following && splices(entry.song, following.song) ? following : null;
  }

  get #endS(): number {
    const buffered = this.#source.readyState === 'closed' ? null : this.#buffer?.buffered;
    return buffered?.length ? buffered.end(buffered.length - 1) : 0;
  }

  #startOf(song: Song, atS: number): Transfer | null {
    if (!isStreamed(song)) return null;
    prepareMuxer().catch(() => {});
    const start = startOf(song, atS, this.#wanted);
    this.#controller.signal.addEventListener('abort', () => start.abortAfter());
    return start;
  }

  async #feed(atS: number, start: Transfer | null): Promise<void> {
    const { signal } = this.#controller;
    let part = this.parts[0];
    try {
      this.#buffer = this.#source.addSourceBuffer(feedFor(part.entry.song)!.type);
      this.#source.duration = openDurationS;
      for (let fromS = atS; ; fromS = 0) {
        const lengthS = await this.#appendSong(part, fromS, start);
        await this.#wanted;
        signal.throwIfAborted();
        part.lengthS = lengthS;
        const entry = this.#after(part.entry);
        if (!entry) break;
        start = this.#startOf(entry.song, 0);
        this.parts.push((part = { entry, originS: roundedUp(part.originS + lengthS), lengthS: null }));
      }
    } catch {
      if (signal.aborted) return;
      forgetStart(part.entry.song);
      if (this.parts.length > 1) return this.#end(this.parts.pop()!.originS);
      if (start && this.#endS === 0) return this.cannotStart();
    }
    await this.#end(null);
  }

  /** A song without a seek table is read whole only to keep its album gapless. */
  async #segments(entry: Entry, atS: number, start: Transfer | null): Promise<AsyncGenerator<Segment>> {
    const { song } = entry;
    const { signal } = this.#controller;
    const { type, via } = feedFor(song)!;
    const received = (bytes: number) => (this.receivedBytes += bytes);
    if (via === 'transcode') return transcoded(song, atS, signal, counting(received));
    const joins = atS === 0 && (this.parts.length > 1 || this.#after(entry));
    if (start && !(joins && (await start.response) && start.refused)) {
      const headroom = (has: boolean) => (this.hasHeadroom = has);
      return (await prepareMuxer()).stream(song, start, type, signal, { received, headroom, wanted: this.#wanted });
    }
    const url = new URL(audioUrl(song), document.baseURI).href;
    return (await import('./remux')).remux(url, type, atS, signal, start ? counting(received) : fetch);
  }

  /** Resolves to the song's exact length. */
  async #appendSong({ entry, originS }: Part, atS: number, start: Transfer | null): Promise<number> {
    const { song } = entry;
    const buffer = this.#buffer!;
    const { signal } = this.#controller;
    const segments = await this.#segments(entry, atS, start);
    let last: Segment | null = null;
    for await (const segment of segments) {
      signal.throwIfAborted();
      if (!last) {
        // Resets the parser and the append window.
        buffer.abort();
        buffer.timestampOffset = originS + segment.startS;
        if (segment.trimmed) buffer.appendWindowStart = originS;
      }
      if (segment.trimmed && segment.lengthS !== null) buffer.appendWindowEnd = originS + segment.lengthS;
      if (segment.bytes.length > 0) await this.#append(segment.bytes);
      last = segment;
    }
    const lengthS = last?.lengthS ?? this.#endS - originS;
    if (lengthS < song.duration_ms / 1000 - shortByS) throw new Error('the stream was cut off');
    return lengthS;
  }

  async #append(bytes: Uint8Array<ArrayBuffer>): Promise<void> {
    for (;;) {
      this.#controller.signal.throwIfAborted();
      try {
        if (this.#endS - this.element.currentTime < aheadS) {
          this.#buffer!.appendBuffer(bytes);
          return void (await next(this.#buffer!, 'updateend'));
        }
      } catch (error) {
        // The browser makes room as the song plays.
        if ((error as Error).name !== 'QuotaExceededError') throw error;
      }
      await new Promise((done) => setTimeout(done, pollMs));
    }
  }

  async #end(cutAtS: number | null): Promise<void> {
    const buffer = this.#buffer;
    if (buffer?.updating) await next(buffer, 'updateend');
    if (cutAtS !== null && this.#endS > cutAtS) {
      buffer!.remove(cutAtS, Infinity);
      await next(buffer!, 'updateend');
    }
    this.#feeding = false;
    if (this.#source.readyState !== 'open' || buffer?.updating) return;
    if (this.#endS > 0) this.#source.endOfStream();
    else this.#source.endOfStream('network');
  }
}
