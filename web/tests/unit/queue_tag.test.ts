// SPDX-License-Identifier: AGPL-3.0-or-later
// What Continue restores of the queue that another device has saved.
import { expect, it } from 'vitest';

import { restored, tagOf } from '../../src/personal/queue_tag';
import * as queues from '../../src/player/queue';
import { song } from './fixtures';

const random = () => 0;
const songs = (ids: Iterable<string>) => [...ids].map((id) => song(id));
const shown = ({ entries }: queues.Queue) => entries.map(({ song, origin }) => song.id + (origin ?? '')).join(' ');
const saved = (queue: queues.Queue, client = `Phone #k3f9${tagOf(queue)}`) => ({
  songs: queue.entries.map((entry) => entry.song),
  current: queue.index,
  position_ms: 0,
  client,
  changed: null,
});
const listOf = (ids: Iterable<string>) => queues.playAll(queues.emptyQueue, songs(ids), 1, random);
const album = queues.append(queues.add(listOf('abcd'), songs('x'), 'last'), songs('r'), 'radio');
const own = queues.shuffle(queues.add(listOf('mn'), songs('o'), 'last'), random);

it('restores Up next, the radio, repeat, Shuffle and the order before it', () => {
  const queue = restored(own, saved({ ...queues.shuffle(album, random), repeat: 'all' }));
  expect(shown(queue)).toBe('b xchosen c d a rradio');
  expect(queue).toMatchObject({ index: 0, repeat: 'all' });
  expect(shown(queues.unshuffle(queue))).toBe('a b xchosen c d rradio');
});

it('does not shuffle because this device did, and keeps its Up next only for an app’s queue', () => {
  expect(restored(own, saved(album)).unshuffled).toBeNull();
  expect(shown(restored(own, saved(album)))).toBe(shown(album));
  expect(shown(restored(own, saved(listOf('abcd'), 'DSub')))).toBe('a b ochosen c d');
});

it.each([80, 81, 1_000])('fits %i shuffled songs into a name beside a device name of 64 bytes', (length) => {
  const list = listOf(Array.from({ length }, (_, at) => `${at}`));
  const mixed = queues.shuffle(list, random);
  expect(`${'n'.repeat(64)} #k3f9${tagOf(mixed)}`.length).toBeLessThanOrEqual(256);
  const queue = restored(own, saved(mixed));
  expect(queue.unshuffled).not.toBeNull();
  expect(shown(queues.unshuffle(queue))).toBe(shown(length > 80 ? mixed : list));
});

it('keeps every song when one has left the library', () => {
  const whole = saved(queues.shuffle(listOf('abcd'), random));
  expect(shown(queues.unshuffle(restored(own, { ...whole, songs: whole.songs.slice(0, 3) })))).toBe('b c d');
});
