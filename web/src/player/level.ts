// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Loudness } from '../api/types';

export type Level = Pick<Loudness, 'integrated_lufs' | 'true_peak'>;

/** ReplayGain's reference is -18 LUFS; streaming services and listeners are used to about -14. */
const preampDb = 4;
/** Headroom for what decoding may add above the measured true peak. */
const peakMax = 0.97;
/** Until a song's loudness is known it plays as if it were of today's usual loudness, so that it does not startle. */
const unknownGain = 10 ** (-4 / 20);

/** The factor for the samples of a song or an album, so that all sound equally loud and none clips. Pure. */
export function levelGain(level: Level | null): number {
  if (!level) return unknownGain;
  const gainDb = -18 - level.integrated_lufs + preampDb;
  return Math.min(10 ** (gainDb / 20), level.true_peak > 0 ? peakMax / level.true_peak : 1);
}
