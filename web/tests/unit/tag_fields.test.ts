// SPDX-License-Identifier: AGPL-3.0-or-later
import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { tagFields, tagsIn } from '../../src/tag_fields';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const nodeTags = [...read('src/core/tag_fields.cpp').matchAll(/\{"(\w+)",\s+"(\w*)",\s+&/g)].map(([, name, rule]) => ({
  name,
  rule,
}));

it('the player has every tag of the node, under the same rule name', () => {
  const playerTags = tagFields.filter(({ name }) => name).map(({ name, rule = '' }) => ({ name, rule }));
  expect(new Set(playerTags)).toEqual(new Set(nodeTags));
});

it('the manual lists every tag', () => {
  const schema = read('docs/openapi.yaml').match(/^ {4}Song:\n(?: {6}.*\n)+/m)?.[0] ?? '';
  const rules = read('docs/reference/smart-playlist-rules.md');
  expect(nodeTags.filter(({ name }) => !schema.includes(` ${name}:`))).toEqual([]);
  expect(nodeTags.filter(({ rule }) => rule && !rules.includes(`\`${rule}\``))).toEqual([]);
});

it('a view has its own order', () => {
  expect(tagsIn('albumForm')).toEqual(['title', 'artist', 'year', 'original_date', 'genres']);
});
