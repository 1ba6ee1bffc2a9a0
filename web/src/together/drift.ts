// SPDX-License-Identifier: AGPL-3.0-or-later

/** Two listeners can be twice as far apart as each is from the timeline. */
export const startToleranceMs = 150;
/** Wider, because a correction here costs the gapless transition. */
export const songEndToleranceMs = 220;
const driftToleranceMs = 1_000;
/** The only sounding device has nobody to keep up with, and would rather be late than leave something out. */
export const soleLagMaxMs = 20_000;

const aimsMax = 5;
/** A start is over once the device has kept time for this long. Underruns are likeliest while the buffer fills. */
const settleMs = 10_000;
const bufferedSeekMs = 60;
const leadMaxMs = 15_000;
const backOffMs = 4_000;
const backOffMaxMs = 60_000;

/** `seek` goes to `leadMs` past the session's position; `hold` pauses until the session has caught up. */
export type Correction = { kind: 'seek'; leadMs: number } | { kind: 'hold'; forMs: number };

export interface Observation {
  /** Positive if this device is ahead. */
  driftMs: number;
  /** Whether a seek to the session's position would need no loading. */
  buffered: boolean;
  sole: boolean;
}

/**
 * Decides when a device corrects its position. After a start it aims closely until it keeps time, and later it corrects
 * only a large drift. All but the first few seeks come at growing intervals.
 *
 * A seek that has to load aims ahead by more than the last load took, and the excess is waited out, so a slow link
 * does not chase the position forever.
 */
export class DriftControl {
  #toleranceMs = startToleranceMs;
  #aimsLeft = 0;
  #settled = true;
  #loadingSince: number | null = null;
  #readyAt: number | null = null;
  #loadMs = 0;
  #corrections = 0;
  #nextAt = 0;

  aim(toleranceMs: number): void {
    this.#toleranceMs = toleranceMs;
    this.#aimsLeft = aimsMax;
    this.#settled = false;
    this.#readyAt = null;
    this.#corrections = this.#nextAt = 0;
  }

  loading(now: number): void {
    this.#loadingSince = now;
  }

  /** Call while the audio plays. The caller must carry out the result. */
  check(now: number, { driftMs, buffered, sole }: Observation): Correction | null {
    if (this.#loadingSince !== null) this.#loadMs = now - this.#loadingSince;
    this.#loadingSince = null;
    this.#readyAt ??= now;
    const aiming = this.#aimsLeft > 0 && !sole;
    const looseMs = sole && driftMs < 0 ? soleLagMaxMs : driftToleranceMs;
    if (Math.abs(driftMs) <= (this.#settled || sole ? looseMs : this.#toleranceMs)) {
      if (now - this.#readyAt > settleMs) [this.#settled, this.#aimsLeft] = [true, 0];
      return null;
    }
    this.#readyAt = null;
    if (driftMs > 0 && driftMs <= this.#leadMs + driftToleranceMs) return { kind: 'hold', forMs: driftMs };
    if (aiming) {
      this.#aimsLeft -= 1;
    } else {
      if (now < this.#nextAt) return null;
      this.#nextAt = now + this.#leadMs + Math.min(backOffMaxMs, backOffMs * 2 ** this.#corrections++);
      [this.#settled, this.#aimsLeft] = [false, 1];
    }
    // A busy device is slow to seek even in its buffer, which shows when the first attempt misses.
    const quick = buffered && (!aiming || this.#aimsLeft === aimsMax - 1);
    this.loading(now);
    return { kind: 'seek', leadMs: quick ? bufferedSeekMs : this.#leadMs };
  }

  get #leadMs(): number {
    return Math.min(leadMaxMs, this.#loadMs * 1.25 + startToleranceMs);
  }
}
