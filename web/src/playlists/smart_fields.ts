// SPDX-License-Identifier: AGPL-3.0-or-later
// The fields of src/rules/smart/fields.cpp, and the operators that the editor offers for them.
import type { Messages } from '../i18n/en';
import { t } from '../i18n/index.svelte';
import { tagFields } from '../tag_fields';

export type FieldType = 'text' | 'number' | 'date' | 'flag' | 'playlist';

const personal = {
  loved: 'flag',
  rating: 'number',
  playcount: 'number',
  lastplayed: 'date',
  dateloved: 'date',
} as const;
const totals = { dateadded: 'date', duration: 'number', size: 'number', songcount: 'number' } as const;
const prefixed = (prefix: string, fields: Record<string, FieldType>) =>
  Object.fromEntries(Object.entries(fields).map(([name, type]) => [prefix + name, type]));
const typed = (type: FieldType, names: string) => Object.fromEntries(names.split(' ').map((name) => [name, type]));

function tagRules(group: 'tags' | 'technical'): Record<string, FieldType> {
  const rules: Record<string, FieldType> = {};
  for (const { rule, type, technical } of tagFields) {
    if (rule && group === (technical ? 'technical' : 'tags')) rules[rule] = type === 'list' ? 'text' : type;
  }
  return rules;
}

/** `playlist` stands for the operators inPlaylist and notInPlaylist, which have no field. */
export const fieldGroups = {
  tags: { ...tagRules('tags'), hascoverart: 'flag', lyrics: 'flag' },
  personal: { ...personal, playlist: 'playlist' },
  library: {
    dateadded: 'date',
    addedby: 'text',
    addedbyme: 'flag',
    filetype: 'text',
    ...typed('number', 'duration bitrate bitdepth samplerate channels size'),
    missing: 'flag',
  },
  album: prefixed('album', { ...personal, ...totals }),
  artist: prefixed('artist', personal),
  technical: { codec: 'text', ...tagRules('technical') },
} satisfies Record<string, Record<string, FieldType>>;
export type FieldGroup = keyof typeof fieldGroups;

const types: Record<string, FieldType> = Object.assign({}, ...Object.values(fieldGroups));
export const typeOf = (field: string): FieldType => types[field] ?? 'text';

export const operators = {
  text: ['contains', 'notContains', 'is', 'isNot', 'startsWith', 'endsWith', 'isPresent', 'isMissing'],
  number: ['is', 'isNot', 'gt', 'lt', 'inTheRange', 'isPresent', 'isMissing'],
  date: ['inTheLast', 'notInTheLast', 'after', 'before', 'inTheRange', 'is', 'isNot', 'isPresent', 'isMissing'],
  flag: ['yes', 'no'],
  playlist: ['inPlaylist', 'notInPlaylist'],
} as const;
export type Operator = (typeof operators)[FieldType][number];

/** Technical fields go by their names. */
export function fieldLabel(group: FieldGroup, field: string): string {
  const label = (name: string) => t(`smart.field.${name}` as keyof Messages);
  if (group === 'technical') return field;
  return group === 'album' || group === 'artist'
    ? `${label(group)}: ${label(field.slice(group.length))}`
    : label(field);
}
