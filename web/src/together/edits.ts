// SPDX-License-Identifier: AGPL-3.0-or-later
// Turns the difference between a session's queue and an edited one into commands. Pure.
import { currentEntry, keysOf, type Entry, type Queue } from '../player/queue';
import { entriesMax, type Command, type Session, type SessionEntry } from './api';
import { firstLoaded, idFor, loadedMax, settingsOf, songIds, split, type Backlog } from './backlog';
import type { Cursor } from './timeline';

/** The queue before the edit, at `timeMs`. `entries` are the session's, as the player has them. */
export interface Held extends Cursor, Pick<Backlog, 'before' | 'after'> {
  session: Session;
  entries: Entry[];
  timeMs: number;
}

interface Options {
  user: string;
  /** For the first new entry. */
  id: number;
  /** The current entry starts there. */
  atS?: number;
  /** Moves the session's part of a long list to the current entry. */
  refills?: boolean;
}

export interface Plan {
  commands: Command[];
  expected: Pick<Session, 'entries' | 'timeline' | 'unshuffled'>;
  backlog: Backlog;
  added: Entry[];
}

const idsOf = (entries: SessionEntry[]): number[] => entries.map(({ id }) => id);
const layoutOf = (entries: SessionEntry[]): string => entries.map(({ id, up_next }) => `${id} ${up_next}`).join();
const isChosen = ({ origin }: Entry): boolean => origin === 'chosen';

/** Whether the session can go on holding what lies between the same two parts of the backlog. */
function fits({ before, after }: Held, { entries, index }: Queue): boolean {
  const to = entries.length - after.length;
  return (
    `${keysOf([...entries.slice(0, before.length), ...entries.slice(to)])}` === `${keysOf([...before, ...after])}` &&
    to - before.length <= entriesMax &&
    index >= before.length &&
    (index < to || after.length === 0)
  );
}

/**
 * A new list is loaded. Anything else becomes skips, removals and additions, which merge with other people's. `result`
 * tracks their effect on a node, and `arrange` settles what is left.
 */
export function plan(held: Held, queue: Queue, { user, id: newId, atS, refills }: Options): Plan {
  const { session, timeMs } = held;
  const [current, isHost] = [currentEntry(queue), session.host === user];
  const was = keysOf(held.entries).indexOf(current?.key ?? 0);
  const loads = atS !== undefined && !!current && was < 0;
  const moves = isHost && (loads || refills || !fits(held, queue));
  const from = moves ? firstLoaded(queue) : held.before.length;
  const to = moves ? from + loadedMax : queue.entries.length - held.after.length;
  const [part, index] = [queue.entries.slice(from, to), queue.index - from];

  // A load keeps only Up next.
  const stays = (at: number): boolean => !loads || (at > held.index && session.entries[at].up_next);
  const stored = new Map(held.entries.flatMap(({ key }, at) => (stays(at) ? [[key, session.entries[at]]] : [])));
  const fresh = part.filter(({ key }) => !stored.has(key));
  const [chosen, others] = loads ? [[], fresh] : [fresh.filter(isChosen), fresh.filter((one) => !isChosen(one))];
  const id = idFor(newId, [...chosen, ...others]);
  const wanted = new Set(part.map(({ key }) => stored.get(key)));
  const result = [...stored.values()].filter((entry) => wanted.has(entry));
  const removed = [...stored.values()].filter((entry) => !wanted.has(entry));
  [...chosen, ...others].forEach(({ key, song, origin }, at) => {
    const { id: song_id, duration_ms } = song;
    stored.set(key, { id: id + at, song_id, duration_ms, added_by: user, up_next: origin === 'chosen' });
  });
  const storedOf = (list: Entry[]): SessionEntry[] => list.map(({ key }) => stored.get(key)!);
  const entries = storedOf(part).map((entry, at) => ({ ...entry, up_next: isChosen(part[at]) }));
  const ids = new Map(part.map(({ key }, at) => [key, entries[at].id]));
  const unshuffled = queue.unshuffled?.flatMap((key) => ids.get(key) ?? []);

  const commands: Command[] = [];
  const position_ms = Math.round((atS ?? 0) * 1000);
  if (loads) {
    const [loaded, at] = [storedOf(fresh), fresh.indexOf(current)];
    commands.push(split({ ...queue, entries: fresh, index: at }, atS, id).command);
    result.unshift(...loaded.slice(0, at + 1).map((entry) => ({ ...entry, up_next: false })));
    result.push(...loaded.slice(at + 1));
  } else {
    // Two people who press Next together skip one song.
    const left = was < 0 || Math.abs(was - held.index) === 1 ? session.entries[held.index]?.id : undefined;
    if (atS !== undefined) commands.push({ action: 'skip', entry: entries[index]?.id, from: left, position_ms });
    if (queue.repeat !== session.timeline.repeat) commands.push({ action: 'repeat', repeat: queue.repeat });
    if (removed.length > 0) commands.push({ action: 'remove', entries: idsOf(removed) });
    let at = idsOf(result).indexOf(entries[index]?.id) + 1;
    const place = part[index + 1] === chosen[0] && result[at]?.up_next ? 'next' : 'up_next';
    while (place === 'up_next' && result[at]?.up_next) at += 1;
    if (chosen.length > 0) commands.push({ action: 'add', id, songs: songIds(chosen), place });
    if (others.length > 0)
      commands.push({ action: 'add', id: id + chosen.length, songs: songIds(others), place: 'end' });
    result.splice(at, 0, ...storedOf(chosen));
    result.push(...storedOf(others));
  }
  const reorders = !loads && (!unshuffled !== !session.unshuffled || (!!unshuffled && others.length > 0));
  const arranges = (reorders || layoutOf(result) !== layoutOf(entries)) && (isHost || chosen.length === 0);
  const up_next_entries = idsOf(entries.filter(({ up_next }) => up_next));
  if (arranges) commands.push({ action: 'arrange', entries: idsOf(entries), up_next_entries, unshuffled });

  const timeline = {
    ...session.timeline,
    index: Math.max(0, index),
    position_ms,
    time_ms: timeMs,
    repeat: queue.repeat,
  };
  const ranOut = held.index >= held.entries.length;
  if (atS !== undefined) timeline.paused = false;
  else if (was === held.index) timeline.position_ms = held.positionMs;
  else if (ranOut && arranges && current && fresh.length === 0) {
    // Its last song may no longer be the last.
    commands.unshift({ action: 'skip', entry: entries[index].id, paused: (timeline.paused = true) });
  } else if (was >= 0 && was < held.index && (ranOut || queue.repeat !== 'all')) timeline.index += 1;

  const sent = new Map(part.map((entry, at) => [entries[at].id, entry]));
  return {
    commands: commands.map((command) => ({ ...command, at_ms: timeMs })),
    expected: { entries, timeline, unshuffled },
    backlog: { ...settingsOf(queue), before: queue.entries.slice(0, from), after: queue.entries.slice(to), sent },
    added: fresh,
  };
}
