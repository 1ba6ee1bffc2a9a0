// SPDX-License-Identifier: AGPL-3.0-or-later
// How a playlist is shown. The stored order does not change. Pure.
import type { PlaylistEntry } from '../api/personal';
import { matches } from '../library/offline';

export const orders = ['custom', 'title', 'artist', 'album', 'newest', 'duration'] as const;
export type Order = (typeof orders)[number];

export function viewOf(entries: PlaylistEntry[], words: string, order: Order, language: string): PlaylistEntry[] {
  const found = words.trim()
    ? entries.filter(({ song, added_by }) => matches(words, song.title, song.artist, song.album, added_by ?? ''))
    : entries;
  if (order === 'custom') return found;
  const { compare } = new Intl.Collator(language, { numeric: true });
  type Compare = (a: PlaylistEntry, b: PlaylistEntry) => number;
  const album: Compare = ({ song: a }, { song: b }) =>
    compare(a.album, b.album) || (a.disc ?? 1) - (b.disc ?? 1) || (a.track ?? 0) - (b.track ?? 0);
  const by: Record<typeof order, Compare> = {
    title: (a, b) => compare(a.song.title, b.song.title),
    artist: (a, b) => compare(a.song.artist, b.song.artist) || album(a, b),
    album,
    // The id of an entry begins with the time at which it was added.
    newest: (a, b) => (a.id < b.id ? 1 : -1),
    duration: (a, b) => a.song.duration_ms - b.song.duration_ms,
  };
  return [...found].sort(by[order]);
}
