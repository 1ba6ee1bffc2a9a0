// SPDX-License-Identifier: AGPL-3.0-or-later
// What the tags say about a song beyond its title, artist and album. Pure.
import type { Album, Song } from '../api/types';
import { tagsIn } from '../tag_fields';

const fields = tagsIn('credits');

export interface Credit {
  field: (typeof fields)[number];
  values: string[];
}

/** The credits that all of the songs share. */
export function sharedCredits(songs: readonly Song[]): Credit[] {
  const valuesOf = (song: Song | undefined, field: Credit['field']): string[] => [song?.[field] || []].flat();
  return fields
    .map((field) => ({
      field,
      values: valuesOf(songs[0], field).filter((value) => songs.every((song) => valuesOf(song, field).includes(value))),
    }))
    .filter(({ values }) => values.length > 0);
}

/** What to search for to find more of a performer: the name without the instrument. */
export const nameIn = (credit: string): string => credit.replace(/ \([^()]*\)$/, '');

/** The year of the first release, which orders an artist's albums. */
export const firstYear = (album: Album): number | null => parseInt(album.original_date ?? '') || album.year;
