// SPDX-License-Identifier: AGPL-3.0-or-later
// Which commands store an edit of the queue in a session.
import { describe, expect, it } from 'vitest';

import * as queues from '../../src/player/queue';
import type { Session } from '../../src/together/api';
import { radioStart, split } from '../../src/together/backlog';
import { plan } from '../../src/together/edits';
import { jumpMs } from '../../src/together/timeline';
import { song } from './fixtures';

type Change = (queue: queues.Queue) => queues.Queue;

const random = () => 0;
const songs = (ids: Iterable<string>) => [...ids].map((id) => song(id));

/** Loads the queue into Ana's session with ids from 100 on, 5 s into its song, and edits it. New ids start at 9000. */
function edit(queue: queues.Queue, change: Change, options: Partial<Parameters<typeof plan>[2]> = {}, ranOut = false) {
  const { command, backlog } = split(queue, 5, 100);
  const entries = [...backlog.sent.values()];
  const index = ranOut ? entries.length : command.index!;
  const session = {
    host: 'ana',
    entries: [...backlog.sent].map(([id, { song, origin }]) => ({
      id,
      song_id: song.id,
      duration_ms: song.duration_ms,
      up_next: origin === 'chosen',
    })),
    unshuffled: command.unshuffled,
    timeline: { index, position_ms: 5_000, time_ms: 0, paused: false, repeat: queue.repeat },
  } as Session;
  const held = { ...backlog, session, entries, index, positionMs: 5_000, timeMs: 0 };
  return { session, ...plan(held, change(queue), { user: 'ana', id: 9_000, ...options }) };
}

describe('an edit of a, [b], x from Up next, c and d', () => {
  const queue = queues.add(queues.playAll(queues.emptyQueue, songs('abcd'), 1, random), songs('x'), 'last');

  it.each<[string, Change, object[]]>([
    ['nothing', (q) => q, []],
    ['Add to queue', (q) => queues.add(q, songs('y'), 'last'), [{ action: 'add', songs: ['y'], place: 'up_next' }]],
    ['Play next', (q) => queues.add(q, songs('y'), 'next'), [{ action: 'add', place: 'next' }]],
    ['more of the list', (q) => queues.append(q, songs('y')), [{ action: 'add', place: 'end' }]],
    ['Clear', queues.clear, [{ action: 'remove', entries: [100, 102, 103, 104] }]],
    ['Repeat', (q) => ({ ...q, repeat: 'all' }), [{ action: 'repeat', repeat: 'all' }]],
    [
      'a move into Up next',
      (q) => queues.move(q, 4, 2),
      [{ action: 'arrange', entries: [100, 101, 104, 102, 103], up_next_entries: [104, 102] }],
    ],
    [
      'Shuffle',
      (q) => queues.shuffle(q, random),
      [{ action: 'arrange', entries: [101, 102, 103, 104, 100], unshuffled: [100, 101, 102, 103, 104] }],
    ],
  ])('stores %s without moving the position', (_, change, expectedCommands) => {
    const { session, commands, expected } = edit(queue, change);
    expect(commands).toMatchObject(expectedCommands);
    expect(jumpMs(session, expected)).toBe(0);
  });

  it('names the song that Next leaves, so that two presses skip once', () => {
    const { commands } = edit(queue, (q) => queues.step(q, 2), { atS: 0 });
    expect(commands).toMatchObject([{ action: 'skip', entry: 102, from: 101 }]);
  });

  it('loads other music around the Up next that the session has', () => {
    const { commands, expected } = edit(queue, (q) => queues.playAll(q, songs('efg'), 1, random), { atS: 7 });
    expect(commands).toMatchObject([{ action: 'load', songs: [...'efg'], index: 1, up_next: 0, position_ms: 7_000 }]);
    expect(expected.entries.map(({ id }) => id)).toEqual([9_000, 9_001, 102, 9_002]);
  });

  it.each<[string, Change, boolean, object]>([
    ['removing its song', (q) => queues.remove(q, q.entries[4].key), false, { index: 4 }],
    ['an addition after the end', (q) => queues.add(q, songs('y'), 'last'), true, { index: 5, paused: false }],
    ['Shuffle after the end', (q) => queues.shuffle(q, random), true, { index: 0, paused: true }],
  ])('at its last song, plays no earlier one after %s', (_, change, ranOut, timeline) => {
    expect(edit({ ...queue, index: 4 }, change, {}, ranOut).expected.timeline).toMatchObject(timeline);
  });
});

describe('the radio behind a and b, for a device that knows only the session', () => {
  const list = queues.playAll(queues.emptyQueue, songs('ab'), 0, random);
  const withRadio: Change = (q) => queues.append(q, songs('rs'), 'radio');

  it.each<[string, queues.Queue, Change, number, number?]>([
    ['is absent', list, (q) => queues.append(q, songs('cd')), 4],
    ['is handed over', withRadio(list), (q) => q, 2],
    ['is appended', list, withRadio, 2],
    ['comes with other music', list, (q) => withRadio(queues.playAll(q, songs('efg'), 0, random)), 3, 0],
  ])('%s', (_, queue, change, start, atS) => {
    const { expected, commands } = edit(queue, change, { atS });
    expect(radioStart(expected.entries)).toBe(start);
    for (const { id, songs } of commands) expect(id! + songs!.length - 1).toBe(expected.entries.at(-1)!.id);
  });
});

describe('an edit of a queue that is longer than a session', () => {
  const queue = queues.playAll(
    queues.emptyQueue,
    songs(Array.from({ length: 3_000 }, (_, at) => `s${at}`)),
    1_500,
    random,
  );

  it('sends no more than on a short one', () => {
    expect(edit(queue, (q) => queues.add(q, songs('y'), 'last')).commands).toMatchObject([{ songs: ['y'] }]);
  });

  it('refills the session in order', () => {
    const { commands } = edit(queue, (q) => ({ ...q, index: 1_502 }), { refills: true });
    expect(commands).toMatchObject([{ entries: [100, 101] }, { songs: ['s2300', 's2301'], place: 'end' }]);
  });

  it.each<[string, Change, number?]>([
    ['Shuffle', (q) => queues.shuffle(q, Math.random)],
    ['a jump out of the session’s part', (q) => queues.pick(q, 7), 0],
    ['a long addition', (q) => queues.add(q, songs('y'.repeat(2_000)), 'last')],
  ])('loses nothing in %s', (_, change, atS) => {
    const wanted = change(queue);
    const { backlog, expected } = edit(queue, () => wanted, { atS });
    expect([...backlog.before, ...backlog.sent.values(), ...backlog.after]).toEqual(wanted.entries);
    expect(expected.entries).toHaveLength(900);
    expect(expected.entries[expected.timeline.index].song_id).toBe(queues.currentEntry(wanted)!.song.id);
  });
});
