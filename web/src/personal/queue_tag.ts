// SPDX-License-Identifier: AGPL-3.0-or-later
// A node saves a queue's songs and position. The rest of it goes into a suffix of the client's name. Pure.
import type { SavedQueue } from '../api/personal';
import { keysOf, playAll, unshuffle, upNext, type Queue, type Repeat } from '../player/queue';

/** At two characters each, so that the whole name stays within 256 bytes. */
const orderedMax = 80;

/** Repeat, the lengths of Up next and of the radio, and with Shuffle on the former order: "_all_1_0_020001". */
export function tagOf(queue: Queue): string {
  const { entries, index, repeat, unshuffled } = queue;
  const radio = entries.filter(({ origin }, at) => at > index && origin === 'radio');
  const keys = keysOf(entries);
  const order = keys.length > orderedMax ? [] : keysOf(unshuffle(queue).entries).map((key) => keys.indexOf(key));
  const digits = order.map((at) => at.toString(36).padStart(2, '0')).join('');
  return `_${repeat}_${upNext(queue).length}_${radio.length}${unshuffled ? `_${digits}` : ''}`;
}

/** The saved queue in place of `own`. An app's queue has no tag, and leaves Up next and repeat as they are. */
export function restored(own: Queue, { songs, current, client }: SavedQueue): Queue {
  const [, repeat, chosen, radio, digits] = / #\w+?_(off|all|one)_(\d+)_(\d+)(_\w*)?$/.exec(client) ?? [];
  const list = playAll({ ...own, unshuffled: null, ...(repeat && { entries: [] }) }, songs, current, Math.random);
  if (!repeat) return list;
  const originAt = (at: number): 'chosen' | 'radio' | undefined =>
    at <= list.index + +chosen ? 'chosen' : at >= songs.length - +radio ? 'radio' : undefined;
  const entries = list.entries.map((entry, at) => (at > list.index ? { ...entry, origin: originAt(at) } : entry));
  const order = digits?.slice(1).match(/../g) ?? [];
  // A node leaves out songs that have left the library, and then the order no longer fits.
  const former = order.length === entries.length ? order.map((at) => entries[parseInt(at, 36)] ?? entries[0]) : entries;
  return { ...list, entries, repeat: repeat as Repeat, unshuffled: digits ? keysOf(former) : null };
}
