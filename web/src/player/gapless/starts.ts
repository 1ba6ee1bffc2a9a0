// SPDX-License-Identifier: AGPL-3.0-or-later
// The first seconds of songs, fetched before the listener asks for them.
//
// A guess costs three seconds of audio, which are refunded if the song is played. Listening earns a twentieth of its
// length, so guesses that were wrong stay a small part of the bytes. One guess loads at a time, and none on a link that
// the music needs.
import { segmentUrl } from '../../api/client';
import type { Song } from '../../api/types';
import { connection } from '../../library/connection.svelte';
import { link } from '../quality/link';
import { kbpsOf } from '../transcoding';
import { isStreamed } from './choice';
import { requestSegment, supply, type Transfer } from './transfer';

const startsMax = 12;
const guessS = 3;
const budgetMaxS = 30 * guessS;
const earnedPerS = 0.05;
/** A guess that takes longer than it plays is in the way. */
const guessMs = 1000 * guessS;

/** By URL, the least recently used first. */
const starts = new Map<string, { transfer: Transfer; isGuess: boolean }>();
let budgetS = budgetMaxS;
let guessing: Transfer | null = null;
let waiting: Song | null = null;

function remember(url: string, transfer: Transfer, isGuess: boolean): Transfer {
  starts.delete(url);
  starts.set(url, { transfer, isGuess });
  if (starts.size > startsMax) starts.delete(starts.keys().next().value!);
  return transfer;
}

/** Whether the song's first seconds are here, and the rest can follow. */
export const hasStart = (song: Song): boolean =>
  connection.reachable && isStreamed(song) && starts.get(segmentUrl(song, { at_ms: 0 }))?.transfer.state === 'complete';

/** The first segment for playing a song from `atS`. A guess was right once the song is `wanted`. */
export function startOf(song: Song, atS: number, wanted: Promise<void>): Transfer {
  const url = segmentUrl(song, { at_ms: Math.floor(atS * 1000) });
  if (atS > 0 || !connection.reachable) return requestSegment(url);
  const known = starts.get(url);
  if (known?.isGuess) void wanted.then(() => (budgetS += guessS));
  return remember(url, known && known.transfer.state !== 'failed' ? known.transfer : requestSegment(url), false);
}

/** Call when a song's stream has failed, since its file may have changed. */
export const forgetStart = (song: Song): void => void starts.delete(segmentUrl(song, { at_ms: 0 }));

/** Loads the library that wraps packets, which is as large as the first view. */
export const prepareMuxer = () => import('./stream');

function mayGuess(song: Song): boolean {
  const savesData = (navigator as { connection?: { saveData?: boolean } }).connection?.saveData;
  const isSlow = link.busy || link.kbps !== null || (supply.kbps > 0 && supply.kbps < 2 * kbpsOf(song));
  const isAvailable = !song.missing && !song.removed && connection.reachable;
  return isAvailable && isStreamed(song) && !savesData && !isSlow && budgetS >= guessS;
}

/** The listener may play this song next. With `waits`, it is fetched after the guess that is loading. */
export function predict(song: Song, waits = true): void {
  const url = segmentUrl(song, { at_ms: 0 });
  if (starts.has(url) || !mayGuess(song)) return;
  if (guessing) {
    if (waits) waiting = song;
    return;
  }
  budgetS -= guessS;
  guessing = remember(url, requestSegment(url, { priority: 'low' }), true);
  guessing.abortAfter(guessMs);
  void guessing.ended.then(() => {
    const next = waiting;
    guessing = waiting = null;
    if (next) predict(next);
  });
  prepareMuxer().catch(() => {});
}

/** Call as music plays. */
export function earn(playedS: number): void {
  budgetS = Math.min(budgetMaxS, budgetS + earnedPerS * playedS);
}
