// SPDX-License-Identifier: AGPL-3.0-or-later
// Signs that the listener is about to play a song.
import type { Song } from '../api/types';
import { loadStreaming } from './gapless/lazy';
import { player } from './player.svelte';

/** A pointer that only crosses a row stays for less. */
const restMs = 80;
/** A finger that scrolls has left by then, and one that taps has not. */
const touchMs = 40;
let timer: ReturnType<typeof setTimeout> | undefined;

/** Fetches the beginning of a song, unless choosing it would not play that on this device. */
export function expectSong(song: Song | undefined): void {
  if (!song) return;
  loadStreaming().then(
    ({ predict }) =>
      player.shared?.sounds !== false && !player.onlyAdds && player.resumeAt(song) === 0 && predict(song),
    () => {},
  );
}

/** Event handlers for an element that plays `song`. A finger enters it by touching it. */
export function playIntent(song: () => Song | undefined) {
  const expectAfter = (ms: number) => {
    clearTimeout(timer);
    timer = setTimeout(() => expectSong(song()), ms);
  };
  return {
    onpointerenter: ({ pointerType }: PointerEvent) => expectAfter(pointerType === 'mouse' ? restMs : touchMs),
    onpointerleave: () => clearTimeout(timer),
  };
}
