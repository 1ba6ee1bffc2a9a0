// SPDX-License-Identifier: AGPL-3.0-or-later
// Where a session is at a given time. Pure.
import type { Command, Session } from './api';

export type Schedule = Pick<Session, 'entries' | 'timeline'>;

/** Past the last entry the queue has run out, and the position is the time since then. */
export interface Cursor {
  index: number;
  positionMs: number;
}

export const indexOf = ({ entries }: Schedule, id: number | undefined): number =>
  entries.findIndex((entry) => entry.id === id);

export function cursorAt({ entries, timeline }: Schedule, timeMs: number): Cursor {
  let { index } = timeline;
  let positionMs = timeline.position_ms + (timeline.paused ? 0 : Math.max(0, timeMs - timeline.time_ms));
  if (index >= entries.length) return { index: entries.length, positionMs };
  const lengthOf = (at: number): number => Math.max(1, entries[at].duration_ms);
  if (timeline.repeat === 'one') return { index, positionMs: positionMs % lengthOf(index) };
  if (timeline.repeat === 'all') positionMs %= entries.reduce((sum, _, at) => sum + lengthOf(at), 0);
  while (index < entries.length && positionMs >= lengthOf(index)) {
    positionMs -= lengthOf(index);
    index = indexAfter({ entries, timeline }, index);
  }
  return { index, positionMs };
}

/**
 * Where a gone output last saved the queue. A save of another queue, or from before the last command, tells nothing, and
 * then it is where that command left the session. The node's clock dates a save and may be wrong, so the place counts too.
 */
export function lastHeard(
  { entries, timeline }: Schedule,
  saved: { songs: string[]; current: number; positionMs: number; timeMs: number },
): Cursor {
  const { songs, current, positionMs } = saved;
  const fits = (at: number): boolean =>
    at in entries &&
    entries[at].song_id === songs[current] &&
    (at === 0 || entries[at - 1].song_id === songs[current - 1]);
  const isLater = (at: number): boolean =>
    at > timeline.index || (at === timeline.index && positionMs >= timeline.position_ms);
  // The indices differ in a long list.
  const places = [current, ...entries.keys()].filter(fits);
  const index = places.find(isLater) ?? (timeline.repeat === 'all' ? places[0] : undefined);
  if (index !== undefined && saved.timeMs > timeline.time_ms) return { index, positionMs };
  return { index: timeline.index, positionMs: timeline.position_ms };
}

/** What plays when the entry at `index` ends by itself. */
export function indexAfter({ entries, timeline: { repeat } }: Schedule, index: number): number {
  if (repeat === 'one') return index;
  return repeat === 'all' ? (index + 1) % entries.length : index + 1;
}

/** How far `own` is ahead of `target`, also across the end of a song. Infinite if they are further apart. */
export function driftMs(schedule: Schedule, own: Cursor, target: Cursor): number {
  const { entries } = schedule;
  const precedes = (a: Cursor, b: Cursor): boolean => a.index in entries && indexAfter(schedule, a.index) === b.index;
  const apartMs = own.positionMs - target.positionMs;
  return [
    own.index === target.index ? apartMs : Infinity,
    precedes(own, target) ? apartMs - entries[own.index].duration_ms : Infinity,
    precedes(target, own) ? apartMs + entries[target.index].duration_ms : Infinity,
  ].reduce((least, one) => (Math.abs(one) < Math.abs(least) ? one : least));
}

/** How far a change moved the position. Pausing, resuming and editing other entries do not move it. */
export function jumpMs(before: Schedule, after: Schedule): number {
  const timeMs = Math.max(before.timeline.time_ms, after.timeline.time_ms);
  const [old, target] = [cursorAt(before, timeMs), cursorAt(after, timeMs)];
  return Math.abs(driftMs(after, { ...old, index: indexOf(after, before.entries[old.index]?.id) }, target));
}

/**
 * The expected result of a command of `user`, shown until a node answers. Applying it twice changes nothing, since a
 * poll may report the command before its reply arrives. Commands that need no instant feedback are left to the node.
 */
export function predict(session: Session, command: Command, user: string): Session {
  const time_ms = command.at_ms!;
  const { index, positionMs } = cursorAt(session, time_ms);
  const current = session.entries.at(index)?.id;
  const anchored = (change: Partial<Session['timeline']>): Session => ({
    ...session,
    timeline: { ...session.timeline, index, position_ms: positionMs, time_ms, ...change },
  });
  const named = indexOf(session, command.entry);
  switch (command.action) {
    case 'play':
    case 'pause':
      return anchored({ paused: command.action === 'pause' });
    case 'seek':
      return named === index ? anchored({ position_ms: command.position_ms }) : session;
    case 'skip':
      if (named < 0 || (command.from && command.from !== current)) return session;
      return anchored({ index: named, position_ms: command.position_ms ?? 0, paused: command.paused ?? false });
    case 'volume': {
      const volume = command.volume!;
      return {
        ...session,
        participants: session.participants.map((one) => (one.user === user ? { ...one, volume } : one)),
      };
    }
    default:
      return session;
  }
}
