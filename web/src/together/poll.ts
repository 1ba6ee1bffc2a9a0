// SPDX-License-Identifier: AGPL-3.0-or-later
import { readEvents, type Events } from './api';
import type { SessionClock } from './clock';

const idleWaitS = 25;
/** A node that silently stops answering is noticed only when the wait is over. */
const followingWaitS = 8;
/** Leaves the service worker time to try other nodes. */
const overdueMs = 15_000;
const backOffMs = 500;
const backOffMaxMs = 15_000;
/** Bounds the request rate while a volume slider moves, or if a node does not wait. */
const restartMs = 150;
const unchangedMs = 1_000;
const quickPollsMax = 8;

const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

/** The long poll. It reports this device, brings all changes, and samples the session clock. */
export class Poll {
  #run: AbortController | undefined;
  #last: Events | null = null;
  #sequence = 0;
  #notBefore = 0;

  constructor(
    private readonly clock: SessionClock,
    private readonly on: { events(events: Events): void; failed(inARow: number, status: number): void },
  ) {}

  /** Replaces the waiting poll. `presence` is the query string that describes this device. */
  start(presence: string): void {
    this.stop();
    this.#run = new AbortController();
    void this.#loop(presence, this.#run.signal);
  }

  stop(): void {
    this.#run?.abort();
  }

  async #loop(presence: string, stopped: AbortSignal): Promise<void> {
    if (this.#notBefore > performance.now()) await sleep(this.#notBefore - performance.now());
    const following = new URLSearchParams(presence).has('following');
    // The first reply comes at once, since another tab may have polled meanwhile.
    let version: string | null = null;
    let [failures, quickPolls] = [0, 0];
    while (!stopped.aborted) {
      const quick: boolean = !version || (following && this.clock.wantsSamples && quickPolls < quickPollsMax);
      quickPolls = quick ? quickPolls + 1 : 0;
      const askedAt = performance.now();
      this.#notBefore = askedAt + restartMs;
      const reply = await this.#ask(presence, version, quick ? 0 : following ? followingWaitS : idleWaitS, stopped);
      if (stopped.aborted) return;
      if (typeof reply === 'number') {
        version = null;
        this.on.failed((failures += 1), reply);
        await sleep(Math.min(backOffMaxMs, backOffMs * 2 ** failures) * (0.5 + Math.random() / 2));
        continue;
      }
      failures = 0;
      this.clock.sample(askedAt, reply.received_ms, reply.sent_ms);
      this.on.events((this.#last = reply));
      if (!quick && reply.version === version && performance.now() - askedAt < unchangedMs) await sleep(unchangedMs);
      version = reply.version;
    }
  }

  async #ask(presence: string, version: string | null, waitS: number, stopped: AbortSignal): Promise<Events | number> {
    this.#sequence = Math.max(Date.now(), this.#sequence + 1);
    const query = new URLSearchParams(`${presence}&sequence=${this.#sequence}&wait=${waitS}`);
    if (version) query.set('version', version);
    const request = new AbortController();
    const abort = (): void => request.abort();
    const timer = setTimeout(abort, waitS * 1000 + overdueMs);
    stopped.addEventListener('abort', abort);
    const reply = await readEvents(query, this.#last, request.signal);
    stopped.removeEventListener('abort', abort);
    clearTimeout(timer);
    return reply;
  }
}
