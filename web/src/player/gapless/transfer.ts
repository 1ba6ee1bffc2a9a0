// SPDX-License-Identifier: AGPL-3.0-or-later
// Bounded requests for audio, and what they show about the link.

/** A shorter burst says nothing about a rate. */
const timedBytesMin = 24_000;
/** A faster response may be from the browser's cache, so it does not replace a slower measurement for a while. */
const linkKbpsMax = 100_000;
const measurementMs = 120_000;
/** Aborting closes the connection, and a new one costs two round trips. So a response gets this long to end. */
const drainMs = 1_000;

/** The rate in kbit/s at which audio has last arrived; 0 while that is unknown. */
export const supply = { kbps: 0 };
let measuredAt = -Infinity;

function noteRate(kbps: number): void {
  if (kbps < linkKbpsMax) measuredAt = performance.now();
  if (kbps < linkKbpsMax || performance.now() - measuredAt > measurementMs) supply.kbps = kbps;
}

/** One response, which is read to its end whether or not anybody waits for it, and can be read again. */
export class Transfer {
  /** Rejects if no node answers. */
  readonly response: Promise<Response>;
  readonly ended: Promise<void>;
  bytes = 0;
  state: 'loading' | 'complete' | 'failed' = 'loading';
  /** A node has answered with an error, or with other bytes than were expected. */
  refused = false;
  /** Since its first bytes; 0 until there are enough. */
  kbps = 0;
  readonly #pieces: Uint8Array[] = [];
  readonly #controller = new AbortController();
  #readers = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(url: string, init: RequestInit, accepts: (response: Response) => boolean) {
    this.response = fetch(url, { ...init, signal: this.#controller.signal });
    this.ended = this.#load(accepts).then(
      () => this.#end('complete'),
      () => this.#end('failed'),
    );
  }

  /** Throws after the last bytes of a response that failed. */
  async *read(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const wake = () => this.#wake();
    signal.addEventListener('abort', wake);
    this.#readers += 1;
    try {
      for (let next = 0; next < this.#pieces.length || this.state === 'loading';) {
        signal.throwIfAborted();
        if (next < this.#pieces.length) yield this.#pieces[next++];
        else await new Promise<void>((done) => this.#waiting.push(done));
      }
      if (this.state === 'failed') throw new Error('the response failed');
    } finally {
      signal.removeEventListener('abort', wake);
      this.#readers -= 1;
    }
  }

  /** Unless somebody reads it by then. */
  abortAfter(ms = drainMs): void {
    setTimeout(() => this.#readers === 0 && this.state === 'loading' && this.#controller.abort(), ms);
  }

  async #load(accepts: (response: Response) => boolean): Promise<void> {
    const response = await this.response;
    const reader = response.body!.getReader();
    if (!accepts(response)) {
      this.refused = true;
      // An error is short, and reading it keeps the connection.
      if (response.ok) this.#controller.abort();
      else while (!(await reader.read()).done);
      throw new Error(`answered ${response.status}`);
    }
    let first: { atMs: number; bytes: number } | undefined;
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      this.#pieces.push(piece.value);
      this.bytes += piece.value.length;
      first ??= { atMs: performance.now(), bytes: this.bytes };
      if (this.bytes - first.bytes >= timedBytesMin) {
        this.kbps = (8 * (this.bytes - first.bytes)) / Math.max(0.1, performance.now() - first.atMs);
        noteRate(this.kbps);
      }
      this.#wake();
    }
  }

  #end(state: 'complete' | 'failed'): void {
    this.state = state;
    this.#wake();
  }

  #wake(): void {
    for (const done of this.#waiting.splice(0)) done();
  }
}

/** A node without seek tables ignores the position, and would send the whole file. */
export const requestSegment = (url: string, init: RequestInit = {}): Transfer =>
  new Transfer(url, init, (response) => response.headers.get('Content-Type') === 'application/vnd.kadenza.segment');
