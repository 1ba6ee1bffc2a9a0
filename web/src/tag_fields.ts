// SPDX-License-Identifier: AGPL-3.0-or-later
// The tags of src/core/tag_fields.cpp, and where the player shows, edits and filters by each. Pure.
import type { Song } from './api/types';

export interface TagField {
  /** Absent for a value that only smart playlists derive from another tag. */
  name?: keyof Song;
  type: 'text' | 'list' | 'number' | 'date' | 'flag';
  /** Its name in smart playlists, labelled `smart.field.RULE`. The rule editor keeps the table's order. */
  rule?: string;
  /** The rule editor lists it under "Other tags", without a label. */
  technical?: true;
  /** Its position in each edit form, labelled `tag.NAME`. */
  songForm?: number;
  albumForm?: number;
  /** Its position in the credits, labelled `credits.NAME`. */
  credits?: number;
  /** In the credits, each value links to a search. */
  linked?: true;
}

const table = [
  { name: 'title', type: 'text', rule: 'title', songForm: 1, albumForm: 1 },
  { name: 'artist', type: 'text', rule: 'artist', songForm: 2, albumForm: 2 },
  { name: 'artists', type: 'list', songForm: 3 },
  { name: 'album', type: 'text', rule: 'album', songForm: 4 },
  { name: 'album_artist', type: 'text', rule: 'albumartist', songForm: 5 },
  { name: 'album_artists', type: 'list', songForm: 6 },
  { name: 'genres', type: 'list', rule: 'genre', songForm: 10, albumForm: 5 },
  { name: 'year', type: 'number', rule: 'year', songForm: 9, albumForm: 3 },
  { type: 'number', rule: 'originalyear' },
  { name: 'original_date', type: 'date', rule: 'originaldate', songForm: 15, albumForm: 4, credits: 6 },
  { name: 'composers', type: 'list', rule: 'composer', songForm: 11, credits: 2, linked: true },
  { name: 'conductors', type: 'list', rule: 'conductor', songForm: 12, credits: 3, linked: true },
  { name: 'performers', type: 'list', rule: 'performer', songForm: 13, credits: 4, linked: true },
  { name: 'work', type: 'text', rule: 'work', songForm: 14, credits: 1, linked: true },
  { name: 'comment', type: 'text', rule: 'comment', songForm: 16, credits: 7 },
  { name: 'album_version', type: 'text', rule: 'albumversion', credits: 5 },
  { name: 'release_types', type: 'list', rule: 'releasetype', songForm: 17 },
  { name: 'track', type: 'number', rule: 'tracknumber', songForm: 7 },
  { name: 'disc', type: 'number', rule: 'discnumber', songForm: 8 },
  { name: 'bpm', type: 'number', rule: 'bpm' },
  { name: 'compilation', type: 'flag', rule: 'compilation' },
  { name: 'isrc', type: 'text', rule: 'isrc', technical: true },
  { name: 'disc_subtitle', type: 'text', rule: 'discsubtitle', technical: true },
  { type: 'text', rule: 'albumcomment', technical: true },
  { name: 'title_sort', type: 'text', rule: 'sorttitle', technical: true },
  { name: 'artist_sort', type: 'text', rule: 'sortartist', technical: true },
  { name: 'album_sort', type: 'text', rule: 'sortalbum', technical: true },
  { name: 'album_artist_sort', type: 'text', rule: 'sortalbumartist', technical: true },
  { name: 'musicbrainz_recording', type: 'text', rule: 'mbz_recording_id', technical: true },
  { name: 'musicbrainz_release', type: 'text', rule: 'mbz_album_id', technical: true },
  { name: 'musicbrainz_artist', type: 'text', rule: 'mbz_artist_id', technical: true },
  { name: 'musicbrainz_album_artist', type: 'text', rule: 'mbz_album_artist_id', technical: true },
  { name: 'track_total', type: 'number', rule: 'tracktotal', technical: true },
  { name: 'disc_total', type: 'number', rule: 'disctotal', technical: true },
  { name: 'track_gain_db', type: 'number', rule: 'rgtrackgain', technical: true },
  { name: 'track_peak', type: 'number', rule: 'rgtrackpeak', technical: true },
  { name: 'album_gain_db', type: 'number', rule: 'rgalbumgain', technical: true },
  { name: 'album_peak', type: 'number', rule: 'rgalbumpeak', technical: true },
  { name: 'title_qualifier', type: 'text' },
  { name: 'album_qualifier', type: 'text' },
] as const satisfies readonly TagField[];

export const tagFields: readonly TagField[] = table;

type View = 'songForm' | 'albumForm' | 'credits';
type NameOf<Row> = Row extends { name: infer Name } ? Name : never;
/** The exact names, so that a missing label is a type error. */
type TagsIn = { [V in View]: NameOf<Extract<(typeof table)[number], Record<V, number>>>[] };

/** The names of the tags that a view shows, in its order. */
export function tagsIn<V extends View>(view: V): TagsIn[V] {
  const position = (field: TagField): number => field[view] ?? 0;
  return tagFields
    .filter((field) => view in field)
    .sort((a, b) => position(a) - position(b))
    .map((field) => field.name) as TagsIn[V];
}

export const tagsWhere = (test: (field: TagField) => unknown): string[] =>
  tagFields.filter(test).flatMap((field) => field.name ?? []);
