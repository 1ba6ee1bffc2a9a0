// SPDX-License-Identifier: AGPL-3.0-or-later
import { sources } from '../../api/client';
import { preferences } from '../../preferences.svelte';
import type { Deck } from '../deck';
import { streaming } from '../gapless/lazy';
import { kbpsOf } from '../transcoding';
import { linkAfter, rateOf, songsWithoutTest, unmeasuredKbps, withArrival, type Arrival } from './decision';
import { link } from './link';

const askEveryMs = 2_000;
const askTimeoutMs = 5_000;
/** A rate that was measured this soon after the node waited for the replicas may still be theirs. */
const waitedRecentlyMs = 6_000;
/** Browsers report progress about three times a second. */
const openingReportsMax = 10;
/** Downloads pause when less than this is buffered, until twice as much is. */
const lowBufferS = 10;
const busyAfterMs = 1_000;
/** After a longer pause the device may be on another network. */
const forgetAfterMs = 600_000;

interface Events {
  /** The link has become too slow for the stream that the deck has loaded. */
  slower(): void;
  /** The node has said whether it waits for the replicas. */
  nodeWaits(waits: boolean): void;
}

/** Measures the playing deck's stream, and applies the rules of decision.ts to `link`. */
export class LinkMonitor {
  /** The next song is loaded only afterwards, since the result decides its quality. */
  testing = false;
  #stream: object | null = null;
  #arrivals: Arrival[] = [];
  #flowedAt = 0;
  #relaxedAt = 0;
  #lookedAt = 0;
  #askAt = 0;
  #nodeWaitedAt = -Infinity;
  #falls = 0;
  #skippedTests = 0;
  #testedKey: number | null = null;

  constructor(private readonly events: Events) {}

  /** Call a few times a second while the deck should be playing. */
  look(deck: Deck): void {
    const now = (this.#lookedAt = performance.now());
    if (deck.stream !== this.#stream) {
      this.#stream = deck.stream;
      this.#arrivals = [];
      this.#flowedAt = this.#relaxedAt = now;
      this.#askAt = 0;
    }
    this.#arrivals = withArrival(this.#arrivals, { atMs: now, kbit: deck.receivedKbit });
    const stalled = deck.stalled && !deck.isDownload;
    if (!stalled) this.#flowedAt = now;

    // An element does not say how much of a transcode it has.
    const low = deck.transcoding ? deck.reduced || stalled : deck.aheadS < lowBufferS * (link.busy ? 2 : 1);
    if (!low || !deck.loading) this.#relaxedAt = now;
    link.busy = now - this.#relaxedAt > busyAfterMs;

    const rateKbps = deck.openingReports >= openingReportsMax ? unmeasuredKbps : rateOf(this.#arrivals, now);
    const slow = rateKbps !== null && rateKbps < deck.kbps;
    if (stalled && now >= this.#askAt && (slow || now - this.#flowedAt > askEveryMs)) void this.#ask(deck, rateKbps);
    if (deck.reduced && !deck.loading && !stalled && deck.key !== this.#testedKey) void this.#test(deck);
  }

  /** Call before a song is loaded. */
  wake(): void {
    if (performance.now() - this.#lookedAt < forgetAfterMs) return;
    link.kbps = null;
    this.#falls = this.#skippedTests = 0;
  }

  async #ask(deck: Deck, rateKbps: number | null): Promise<void> {
    const { stream, song } = deck;
    this.#askAt = Infinity;
    const nodeWaits = await sources(deck.loadingSong!.id, AbortSignal.timeout(askTimeoutMs)).then(
      ({ waiting }) => waiting,
      (error: { status?: number }) => (error.status ? null : undefined),
    );
    if (stream !== this.#stream || stream !== deck.stream) return;
    // The first measurement should not have to wait for the next turn.
    this.#askAt = performance.now() + (rateKbps === null && !nodeWaits ? askEveryMs / 2 : askEveryMs);
    if (nodeWaits === undefined) return;
    this.events.nodeWaits(nodeWaits === true);
    if (nodeWaits) this.#nodeWaitedAt = performance.now();
    if (preferences.quality !== 'auto' || performance.now() - this.#nodeWaitedAt < waitedRecentlyMs) return;
    const limit = deck.reduced ? deck.kbps : null;
    const kbps = linkAfter({ songKbps: kbpsOf(song!), limit, rateKbps, nodeWaits });
    if (kbps === null) return;
    link.kbps = kbps;
    this.#skippedTests = songsWithoutTest(++this.#falls);
    this.events.slower();
  }

  async #test(deck: Deck): Promise<void> {
    this.#testedKey = deck.key;
    if (this.#skippedTests > 0) return void (this.#skippedTests -= 1);
    this.testing = true;
    const falls = this.#falls;
    const kbps = (await streaming?.speedTest(deck.song!)) ?? null;
    if (kbps !== null && falls === this.#falls) link.kbps = Math.max(kbps, link.kbps ?? 0);
    this.testing = false;
  }
}
