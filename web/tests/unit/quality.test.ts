// SPDX-License-Identifier: AGPL-3.0-or-later
// The rules of automatic quality.
import { afterEach, expect, it, vi } from 'vitest';

import {
  limitFor,
  linkAfter,
  rateOf,
  songsWithoutTest,
  withArrival,
  type Arrival,
} from '../../src/player/quality/decision';
import { fakeLocalStorage } from './storage';

afterEach(() => void vi.unstubAllGlobals());

it.each([
  ['a link that has kept up', 1_000, null, null],
  ['a link with room to spare', 1_000, 1_200, null],
  ['a link that is barely fast enough', 1_000, 1_100, 192],
  ['a FLAC at 400 kbit/s', 1_000, 400, 192],
  ['a FLAC at 250 kbit/s', 1_000, 250, 128],
  ['a FLAC at 150 kbit/s', 1_000, 150, 64],
  ['a link that nothing fits', 1_000, 30, 64],
  ['an MP3 that fits where the FLAC did not', 320, 400, null],
  ['an MP3 that does not', 320, 300, 192],
  ['a song that is smaller than every transcode', 64, 30, null],
])('chooses the quality for %s', (_, songKbps, linkKbps, limit) => {
  expect(limitFor(songKbps, linkKbps)).toBe(limit);
});

it.each([
  ['the link is slower than the original', 1_000, null, 400, false, 400],
  ['the link is slower than the transcode too', 1_000, 192, 150, false, 150],
  ['the node waits for the replicas', 1_000, null, 400, true, null],
  ['the node does not say', 1_000, null, 400, null, 400],
  ['the node does not say, and a transcode has not helped', 1_000, 192, 80, null, null],
  ['audio arrives fast enough again', 1_000, null, 1_050, false, null],
  ['nothing arrives', 1_000, null, null, false, null],
  ['the quality is the lowest', 1_000, 64, 30, false, null],
  ['no transcode is smaller', 48, null, 30, false, null],
])('decides after a stall where %s', (_, songKbps, limit, rateKbps, nodeWaits, link) => {
  expect(linkAfter({ songKbps, limit, rateKbps, nodeWaits })).toBe(link);
});

/** Pairs of milliseconds and total kbit. */
const arrivals = (...readings: number[][]) =>
  readings.reduce<Arrival[]>((all, [atMs, kbit]) => withArrival(all, { atMs, kbit }), []);
const steady = (fromMs: number, toMs: number, kbps: number, before = 0) =>
  Array.from({ length: (toMs - fromMs) / 200 }, (_, i) => [fromMs + 200 * (i + 1), before + (kbps * (i + 1)) / 5]);

it.each([
  ['a steady stream', steady(0, 2_000, 400), 2_000, 400],
  ['a late response on a fast link', [[200, 0], [3_000, 0], ...steady(3_000, 4_400, 5_000)], 4_400, 5_000],
  ['a rate that has dropped', [...steady(0, 5_000, 5_000), ...steady(5_000, 9_000, 300, 25_000)], 9_000, 300],
  ['too short a time', steady(0, 1_000, 400), 1_000, null],
  [
    'two bursts on a busy device',
    [
      [200, 500],
      [2_500, 900],
    ],
    2_500,
    null,
  ],
  ['an outage', steady(0, 2_000, 400), 7_000, null],
  ['the end of an outage', [...steady(0, 2_000, 5_000), [9_000, 10_100]], 9_000, null],
  ['a buffer that was emptied', [...steady(0, 2_000, 400), [2_200, 10]], 2_200, null],
])('measures %s', (_, readings, nowMs, kbps) => {
  expect(rateOf(arrivals(...readings), nowMs)).toBe(kbps);
});

it('tests the speed less often each time that a better quality has failed', () => {
  expect([1, 2, 3, 4, 50].map(songsWithoutTest)).toEqual([0, 1, 3, 7, 7]);
});

it.each([
  [null, 'auto'],
  ['{"quality":"original"}', 'original'],
  ['{"quality":"low"}', 'low'],
])('gives a browser that stored %s the quality %s', async (stored, quality) => {
  vi.resetModules();
  vi.stubGlobal('localStorage', fakeLocalStorage());
  if (stored) localStorage.setItem('kadenza.preferences', stored);
  expect((await import('../../src/preferences.svelte')).preferences.quality).toBe(quality);
});
