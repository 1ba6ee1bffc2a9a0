// SPDX-License-Identifier: AGPL-3.0-or-later

/** How fast two clocks may drift apart. An old sample loses accuracy at this rate. */
const driftRate = 1e-4;
const slackMs = 30;
const samplesWanted = 4;

/** Estimates the nodes' session clock from round trips, as NTP does. It never reads the browser's wall clock. */
export class SessionClock {
  #best = { offsetMs: 0, errorMs: Infinity, at: 0 };
  #samples = 0;

  constructor(private readonly monotonic: () => number = () => performance.now()) {}

  now(): number {
    return Math.round(this.monotonic() + this.#best.offsetMs);
  }

  get wantsSamples(): boolean {
    return this.#samples < samplesWanted;
  }

  /** Asks for new samples, and keeps the estimate until then. */
  resample(): void {
    this.#samples = 0;
  }

  /** Takes another tab's estimate, which the next sample replaces. */
  set(sessionMs: number): void {
    this.#best = { offsetMs: sessionMs - this.monotonic(), errorMs: Infinity, at: 0 };
    this.resample();
  }

  /** Call when a reply arrives. `askedAt` is monotonic; the other two are the node's times. */
  sample(askedAt: number, receivedMs: number, sentMs: number): void {
    const at = this.monotonic();
    const errorMs = (at - askedAt - (sentMs - receivedMs)) / 2;
    // The device slept, or the session clock jumped, while the poll waited.
    if (errorMs < -slackMs) return this.set(sentMs);
    const offsetMs = sentMs + errorMs - at;
    const bestErrorMs = this.#best.errorMs + (at - this.#best.at) * driftRate;
    const jumped = Math.abs(offsetMs - this.#best.offsetMs) > errorMs + bestErrorMs + slackMs;
    if (jumped || errorMs <= bestErrorMs) this.#best = { offsetMs, errorMs: Math.abs(errorMs), at };
    this.#samples = jumped ? 1 : this.#samples + 1;
  }
}
