// SPDX-License-Identifier: AGPL-3.0-or-later
// The rules of automatic quality. Pure. All rates are in kbit/s.
//
// The state is one number, the measured rate of the link, or null while the link has kept up. It decides the quality of
// every song that is loaded. It falls when playback stalls while audio arrives more slowly than it plays, and rises only
// by a speed test, so that a better quality is tried without risking a stall.

const transcodes = [192, 128, 64];
/** How much faster than a stream the link must be. A transcode also has to catch up after the stall. */
const originalMargin = 1.2;
const transcodeMargin = 1.5;
/** A measurement takes at least `windowMinMs`, and forgets what is older than it needs for `windowMs`. */
const windowMinMs = 1_200;
const windowMs = 3_000;
const arrivalsMin = 3;
/** A longer silence is an outage, or a full buffer, and says nothing about the rate. */
const gapMaxMs = 4_000;
/** Assumed when data has been arriving for seconds and the audio has not begun, as behind a large embedded cover. */
export const unmeasuredKbps = 200;
const skippedTestsMax = 7;

/** The bit rate limit for a song of `songKbps`; null for the original. */
export function limitFor(songKbps: number, linkKbps: number | null): number | null {
  if (linkKbps === null || linkKbps >= originalMargin * songKbps) return null;
  const limit = transcodes.find((kbps) => transcodeMargin * kbps <= linkKbps) ?? transcodes.at(-1)!;
  // A transcode that is barely smaller is not worth its loss.
  return songKbps > 1.1 * limit ? limit : null;
}

/** At `atMs`, the total that a stream had received grew to `kbit`. */
export interface Arrival {
  atMs: number;
  kbit: number;
}

/** Adds a reading of the total, if it has changed. */
export function withArrival(arrivals: Arrival[], next: Arrival): Arrival[] {
  const last = arrivals.at(-1);
  if (next.kbit === (last?.kbit ?? 0)) return arrivals;
  if (!last || next.kbit < last.kbit || next.atMs - last.atMs > gapMaxMs) return [next];
  const all = [...arrivals, next];
  while (all.length > arrivalsMin && next.atMs - all[1].atMs >= windowMs) all.shift();
  return all;
}

/** Counts from the first arrival, so a slow response is not taken for a slow link. Null without enough recent ones. */
export function rateOf(arrivals: Arrival[], nowMs: number): number | null {
  if (arrivals.length < arrivalsMin) return null;
  const [first, last] = [arrivals[0], arrivals.at(-1)!];
  if (last.atMs - first.atMs < windowMinMs || nowMs - last.atMs > gapMaxMs) return null;
  return (1000 * (last.kbit - first.kbit)) / (last.atMs - first.atMs);
}

export interface Stall {
  songKbps: number;
  /** The limit of the stream that has stalled; null for the original. */
  limit: number | null;
  /** At which it arrives; null if nothing does. */
  rateKbps: number | null;
  /** Whether the node waits for the replicas; null if it does not say. */
  nodeWaits: boolean | null;
}

/** The link's new rate if the song should continue in a lower quality, or else null. */
export function linkAfter({ songKbps, limit, rateKbps, nodeWaits }: Stall): number | null {
  if (rateKbps === null || rateKbps >= (limit ?? songKbps) || nodeWaits) return null;
  // If one transcode has not helped, a node that does not say is probably waiting too.
  if (nodeWaits === null && limit !== null) return null;
  return (limitFor(songKbps, rateKbps) ?? Infinity) < (limit ?? Infinity) ? rateKbps : null;
}

/** How many songs pass without a speed test after the quality has fallen `falls` times, so that it does not oscillate. */
export const songsWithoutTest = (falls: number): number => Math.min(2 ** (falls - 1) - 1, skippedTestsMax);
