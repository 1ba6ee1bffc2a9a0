// SPDX-License-Identifier: AGPL-3.0-or-later
import { readFileSync } from 'node:fs';

import { expect, it, vi } from 'vitest';

import { messages } from '../../src/i18n/en';
import { fieldGroups, fieldLabel, type FieldGroup } from '../../src/playlists/smart_fields';
import { changed, fromDraft, newCondition, templates, toDraft } from '../../src/playlists/smart_rules';
import { tagFields } from '../../src/tag_fields';

vi.mock('../../src/i18n/index.svelte', () => ({ t: (key: keyof typeof messages) => messages[key] }));

it('the editor offers and names every field of the node', () => {
  const source = readFileSync(new URL('../../../src/rules/smart/fields.cpp', import.meta.url), 'utf8');
  const computed = [...source.matchAll(/(?:_field\(\s*|^ +\{)"(\w+)"/gm)].map((match) => match[1]);
  // tag_fields.test.ts compares the named rows with the node's table.
  const known = new Set([...computed, ...tagFields.flatMap(({ name, rule }) => (name && rule ? [rule] : []))]);
  const offered = Object.entries(fieldGroups).flatMap(([group, fields]) =>
    Object.keys(fields).map((field) => ({ field, label: `${fieldLabel(group as FieldGroup, field)}` })),
  );
  expect(offered.map(({ field }) => field).sort()).toEqual([...known, 'playlist'].sort());
  expect(offered.filter(({ label }) => label.includes('undefined'))).toEqual([]);
});

it('opening and saving changes no rule', () => {
  const imported = {
    any: [
      { notInPlaylist: { id: 'abc' } },
      { all: [{ isMissing: { bpm: true } }, { inTheRange: { lastplayed: ['2020-01-01', '2020-12-31'] } }] },
    ],
    sort: '-year,random',
    limitPercent: 10,
    offset: 3,
    refreshDelay: '90m',
  };
  for (const rules of [imported, { all: [], sort: 'title' }, ...Object.values(templates)])
    expect(fromDraft(toDraft(rules))).toEqual(rules);
});

it.each([
  [{ isNot: { loved: true } }, { is: { loved: false } }],
  [{ isNot: { loved: false } }, { is: { loved: true } }],
  [{ isMissing: { lyrics: true } }, { is: { lyrics: false } }],
  [{ is: { album: '' } }, { isMissing: { album: true } }],
  [{ gt: { dateadded: '2020-01-01' } }, { after: { dateadded: '2020-01-01' } }],
])('%j is shown as its equivalent', (stored, shown) => {
  expect(fromDraft(toDraft({ all: [stored] })).all).toEqual([shown]);
});

it('an unfinished rule stays out of the preview, and a value goes when it no longer fits', () => {
  const draft = toDraft({ any: [{ is: { year: 0 } }] });
  draft.root.rules.push(newCondition('genre'), { match: 'all', rules: [newCondition('playlist')] });
  expect(fromDraft(draft).any).toEqual([{ is: { year: 0 } }]);
  const jazz = { ...newCondition('genre'), value: 'Jazz' };
  expect(changed(jazz, { field: 'title' }).value).toBe('Jazz');
  expect(changed(jazz, { field: 'year' })).toEqual(newCondition('year'));
  expect(changed({ ...newCondition('lastplayed'), value: 30 }, { operator: 'before' }).value).toBe('');
});
