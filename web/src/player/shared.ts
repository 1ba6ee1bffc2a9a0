// SPDX-License-Identifier: AGPL-3.0-or-later
import type { DerivedFacts, Song } from '../api/types';
import type { Source } from './playback.svelte';
import type { Entry, Queue } from './queue';
import type { Saved } from './saved_queue';

export type Sleep = { kind: 'off' } | { kind: 'end' } | { kind: 'at'; time: number };

/** A listening session as the player sees it. While one is followed, it stores the queue. It has no rules for editing it. */
export interface Shared {
  readonly source: Source;
  readonly queue: Queue;
  readonly playing: boolean;
  readonly ranOut: boolean;
  readonly timeS: number;
  readonly facts: DerivedFacts | null;
  /** Whether this tab is the user's output. Otherwise it is a remote control. */
  readonly sounds: boolean;
  readonly blocked: boolean;
  readonly isHost: boolean;
  /** False for a guest who only adds songs. */
  readonly listens: boolean;
  readonly mayControl: boolean;
  /** The volume of the user's output, if that is another device or tab. */
  readonly remoteVolume: number | null;
  /** What to save as this device's queue; null for a guest, and for a remote control unless it has a long list. */
  readonly own: Saved | null;
  /** Where this device took the sound from another of the user's. */
  readonly takenOver: { entry: Entry; timeS: number } | null;

  /** Call before choosing new music. Leaves a session that this device has no more use for. */
  leaveIfUnused(): void;
  /** Runs a listener's command, after rewinding what ran by unheard. */
  act(command: () => void): void;
  /** Stores an edit of `queue`. With `atS`, its current entry starts there. */
  commit(queue: Queue, atS?: number, stored?: () => void): void;
  /** Stores `queue` with the songs that continue it. */
  extend(queue: Queue): void;
  /** A guest's choice joins Up next instead of replacing everybody's queue. */
  suggest(songs: Song[], where?: 'next' | 'last'): void;
  mayRemove(key: number): boolean;
  update(song: Song): void;
  setSleep(sleep: Sleep): void;
  play(): void;
  pause(): void;
  pauseByMediaKey(): void;
  pauseHere(): void;
  seek(seconds: number): void;
  setVolume(volume: number): void;
  toggleRemoteMute(): void;
}
