// SPDX-License-Identifier: AGPL-3.0-or-later
// The form for tags, and the changes that it makes. Pure.
import type { TagChanges } from '../api/corrections';
import { tagsIn, tagsWhere } from '../tag_fields';

const lists = tagsWhere(({ type }) => type === 'list');
export const numbers = tagsWhere(({ type }) => type === 'number');
export const songFields = tagsIn('songForm');
export const albumFields = tagsIn('albumForm');

export type Form = Record<string, string>;

export function formOf(item: object, fields: readonly string[]): Form {
  const text = (value: unknown): string =>
    Array.isArray(value)
      ? value.map((one: string | { name: string }) => (typeof one === 'string' ? one : one.name)).join('; ')
      : String(value ?? '');
  return Object.fromEntries(fields.map((field) => [field, text((item as Record<string, unknown>)[field])]));
}

export const listIn = (text: string): string[] =>
  text
    .split(/[;\n]/)
    .map((one) => one.trim())
    .filter(Boolean);

/** Only what was edited, so that other corrections and the songs' own values stay. */
export function changesOf(before: Form, after: Form): TagChanges {
  const changes: TagChanges = {};
  for (const field of Object.keys(before)) {
    const text = after[field].trim();
    if (text === before[field]) continue;
    if (text === '') changes[field] = null;
    else if (lists.includes(field)) changes[field] = listIn(text);
    else changes[field] = numbers.includes(field) ? Number(text) : text;
  }
  return changes;
}
