// SPDX-License-Identifier: AGPL-3.0-or-later
// Groups the trash by album. Pure.
import type { TrashEntry } from '../api/trash';

export interface TrashGroup {
  key: string;
  /** An album or a directory; empty for the files that have neither. */
  title: string;
  /** Empty for a compilation or a directory. */
  artist: string;
  entries: TrashEntry[];
}

const compilationArtistsMin = 3;

function groupBy<T>(items: T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}

/** Entries lack the album artist. An album title under which most songs have another artist is taken for one album. */
function compilations(entries: TrashEntry[]): Set<string> {
  const titles = new Set<string>();
  for (const [title, songs] of groupBy(entries, ({ song }) => song?.album ?? '')) {
    const artists = new Set(songs.map(({ song }) => song?.artist)).size;
    if (artists >= compilationArtistsMin && artists > songs.length / 2) titles.add(title);
  }
  return titles;
}

/** In the order of each group's first entry. */
export function trashGroups(entries: TrashEntry[]): TrashGroup[] {
  const various = compilations(entries);
  const heading = ({ song, path = '', folder = '' }: TrashEntry) => {
    if (song?.album) return { title: song.album, artist: various.has(song.album) ? '' : song.artist };
    const title = path.slice(0, Math.max(0, path.lastIndexOf('/')));
    return { title, artist: '', folder: title && folder };
  };
  return [...groupBy(entries, (entry) => JSON.stringify(heading(entry)))].map(([key, members]) => {
    const { title, artist } = heading(members[0]);
    return { key, title, artist, entries: members };
  });
}
