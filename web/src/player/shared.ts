// SPDX-License-Identifier: AGPL-3.0-or-later
import type { DerivedFacts, Song } from '../api/types';
import type { Source } from './playback.svelte';
import type { Entry, Queue, RadioSeed } from './queue';
import type { Saved } from './saved_queue';

/** A listening session as the player sees it. While one is followed, it replaces the queue and takes the commands. */
export interface Shared {
  readonly source: Source;
  readonly queue: Queue;
  readonly playing: boolean;
  readonly timeS: number;
  readonly facts: DerivedFacts | null;
  /** Whether this tab is the user's output. Otherwise it is a remote control. */
  readonly sounds: boolean;
  readonly blocked: boolean;
  readonly isHost: boolean;
  readonly mayControl: boolean;
  /** The volume of the user's output, if that is another device or tab. */
  readonly remoteVolume: number | null;
  /** What to save as this device's queue; null for a guest, and for a remote control unless it has a long list. */
  readonly own: Saved | null;
  /** Where this device took the sound from another of the user's. */
  readonly takenOver: { entry: Entry; timeS: number } | null;

  /** Call before choosing new music. Leaves a session that this device has no more use for. */
  leaveIfUnused(): void;
  /** `picked` is the one song that was tapped, if not the whole list. `locally` runs if the device goes on alone. */
  choose(queue: Queue, atS: number, picked?: Song, locally?: () => void): void;
  playRadio(seed: RadioSeed, songs: Song[]): Promise<void>;
  playEntry(key: number): void;
  add(songs: Song[], where: 'next' | 'last'): void;
  append(songs: Song[]): void;
  mayRemove(key: number): boolean;
  remove(key: number): void;
  update(song: Song): void;
  move(from: number, to: number): void;
  clear(): void;
  shuffle(): void;
  cycleRepeat(): void;
  play(): void;
  pause(): void;
  pauseByMediaKey(): void;
  pauseHere(): void;
  seek(seconds: number): void;
  next(): void;
  previous(): void;
  setVolume(volume: number): void;
  toggleRemoteMute(): void;
}
