// SPDX-License-Identifier: AGPL-3.0-or-later
// What becomes of a session whose output has gone on by itself. Pure.
import { currentEntry, upNext, type Queue } from '../player/queue';
import { othersListen, type Command, type Session } from './api';
import { recover } from './backlog';
import { cursorAt, indexOf, jumpMs } from './timeline';

/** Smaller jumps can come from a node's correction of a command's time. */
const movedMs = 1_000;

/** The session as the device last followed it. */
export interface Seen {
  revision: string;
  queueVersion: string;
  timeMs: number;
}

export interface Alone {
  queue: Queue;
  playing: boolean;
  ranOut: boolean;
  /** Null if the listener has used the device since. */
  seen: Seen | null;
}

export type Step =
  /** The device takes the session as it is. */
  | { kind: 'follow' }
  /** The session keeps its queue and moves to this entry: to the device's place in it, or to its start. */
  | { kind: 'skip'; entry: number; starts: boolean }
  /** The session takes the device's queue. */
  | { kind: 'load' }
  /** Both go on, and the session needs another output. */
  | { kind: 'part' }
  /** The session is emptied. */
  | { kind: 'release' };

/** The listener at the device wins over a remote control and over a stale node, but never interrupts friends. */
export function nextStep(session: Session, { queue, playing, ranOut, seen: last }: Alone): Step {
  const { entries, timeline } = session;
  const seen = last && last.revision <= session.revision ? last : null;
  const moved = !!seen && seen.timeMs !== timeline.time_ms;
  if (othersListen(session, session.host))
    return { kind: seen && (playing || timeline.paused || moved) ? 'follow' : 'part' };
  if (moved) return { kind: 'follow' };

  const paired = [...recover(queue, entries).sent];
  const entry = paired.find(([, one]) => one === currentEntry(queue))?.[0];
  const same =
    queue.repeat === timeline.repeat &&
    queue.entries.length === entries.length &&
    queue.entries.every((one, at) => one === paired[at]?.[1]);
  const keeps = seen ? session.open || session.from_app || seen.revision < session.revision : session.from_app && same;
  if (keeps && entry) {
    const next = ranOut ? entries[indexOf(session, entry) + 1]?.id : undefined;
    return { kind: 'skip', entry: next ?? entry, starts: !!next };
  }
  if (seen && seen.queueVersion !== session.queue_version) return { kind: 'follow' };
  if (!session.open) return { kind: 'release' };
  return { kind: currentEntry(queue) ? 'load' : 'follow' };
}

/** Whether the host's output may move the timeline: since it has `seen` the session, nobody else has acted on playback. */
export const stillDecides = (seen: Session, latest: Session): boolean =>
  latest.participants[0].device === seen.participants[0].device &&
  !othersListen(latest, latest.host) &&
  latest.timeline.paused === seen.timeline.paused &&
  jumpMs(seen, latest) < movedMs;

/** The commands that move requests behind `entry`, so that a skip to it passes none but the `known` ones. */
export function beforeSkip(session: Session, entry: number, known: number[]): Command[] {
  const index = indexOf(session, entry);
  const missed = session.entries.slice(0, index).filter(({ id, up_next }) => up_next && !known.includes(id));
  return missed.map(({ id }) => ({ action: 'move', entry: id, before: session.entries[index + 1]?.id }));
}

/**
 * Prepares a `load` into an open session, which keeps the upcoming part of the session's Up next. The commands remove
 * the `known` entries that the device has played or loads itself, and bring back those that ran by unheard. The queue
 * to load lacks the entries that the session keeps.
 */
export function beforeLoad(
  session: Session,
  timeMs: number,
  queue: Queue,
  known: number[],
): { queue: Queue; commands: Command[] } {
  const { entries } = session;
  const waiting = upNext(queue).map(({ key }) => key);
  const isWanted = (id: number): boolean => waiting.includes(id) || !known.includes(id);
  const commands: Command[] = [];
  if (entries.slice(0, cursorAt(session, timeMs).index + 1).some(({ id, up_next }) => up_next && isWanted(id)))
    commands.push({ action: 'skip', entry: entries[0].id, paused: true });
  const obsolete = entries.slice(1).filter(({ id, up_next }) => up_next && !isWanted(id));
  if (obsolete.length > 0) commands.push({ action: 'remove', entries: obsolete.map(({ id }) => id) });
  const ofSession = new Set([...known, ...entries.map(({ id }) => id)].filter((id) => waiting.includes(id)));
  return { queue: { ...queue, entries: queue.entries.filter(({ key }) => !ofSession.has(key)) }, commands };
}
