// SPDX-License-Identifier: AGPL-3.0-or-later
// The rules of a smart playlist as the editor holds them, and as the API does. Pure.
import type { SmartRules } from '../api/personal';
import { operators, typeOf, type Operator } from './smart_fields';

/** An empty number input gives null. */
type Input = string | number | null;

export interface Condition {
  field: string;
  operator: Operator;
  value: Input;
  upper: Input;
}
export interface Group {
  match: 'all' | 'any';
  rules: (Condition | Group)[];
}
export interface Draft {
  root: Group;
  sort: { field: string; descending: boolean }[];
  limit: number | null;
  unit: 'limit' | 'limitPercent';
  offset: number | null;
  refreshDelay: string;
}
type Rule = Record<string, unknown>;

export const groupDepthMax = 6;
export const sortKeysMax = 8;

export const newCondition = (field: string): Condition => ({
  field,
  operator: operators[typeOf(field)][0],
  value: '',
  upper: '',
});

export function inputOf({ field, operator }: Condition): 'none' | 'days' | 'playlist' | 'text' | 'number' | 'date' {
  const type = typeOf(field);
  if (type === 'flag' || operator === 'isMissing' || operator === 'isPresent') return 'none';
  return operator === 'inTheLast' || operator === 'notInTheLast' ? 'days' : type;
}

/** Keeps the values only while they are of the same kind. */
export function changed(condition: Condition, change: { field: string } | { operator: Operator }): Condition {
  const otherType = 'field' in change && typeOf(change.field) !== typeOf(condition.field);
  const next = otherType ? newCondition(change.field) : { ...condition, ...change };
  return inputOf(next) === inputOf(condition) ? next : { ...next, value: '', upper: '' };
}

function fromRule(rule: Rule): Condition | Group {
  const [[name, argument]] = Object.entries(rule);
  if (name === 'all' || name === 'any') return { match: name, rules: (argument as Rule[]).map(fromRule) };
  const [[key, value]] = Object.entries(argument as Record<string, Input | boolean | Input[]>);
  const condition = { ...newCondition(name.endsWith('Playlist') ? 'playlist' : key), operator: name as Operator };
  const type = typeOf(condition.field);
  if (type === 'flag')
    return { ...condition, operator: value === (name === 'is' || name === 'isPresent') ? 'yes' : 'no' };
  if (type === 'date' && (name === 'gt' || name === 'lt')) condition.operator = name === 'gt' ? 'after' : 'before';
  if (value === '' && (name === 'is' || name === 'isNot'))
    condition.operator = name === 'is' ? 'isMissing' : 'isPresent';
  if (Array.isArray(value)) [condition.value, condition.upper] = value;
  else if (typeof value !== 'boolean') condition.value = value;
  return condition;
}

/** `rules` are in the node's canonical form. */
export function toDraft(rules: SmartRules): Draft {
  return {
    root: fromRule(rules.any ? { any: rules.any } : { all: rules.all ?? [] }) as Group,
    sort: (rules.sort ?? 'title')
      .split(',')
      .map((key) => ({ field: key.replace('-', ''), descending: key[0] === '-' })),
    limit: rules.limit ?? rules.limitPercent ?? null,
    unit: rules.limitPercent ? 'limitPercent' : 'limit',
    offset: rules.offset ?? null,
    refreshDelay: rules.refreshDelay ?? '1d',
  };
}

/** None for a rule that lacks a value, so that the preview goes on while it is written. */
function toRules(part: Condition | Group): Rule[] {
  if ('match' in part) {
    const rules = part.rules.flatMap(toRules);
    return rules.length > 0 ? [{ [part.match]: rules }] : [];
  }
  const { field, operator, value, upper } = part;
  if (operator === 'yes' || operator === 'no') return [{ is: { [field]: operator === 'yes' } }];
  if (inputOf(part) === 'none') return [{ [operator]: { [field]: true } }];
  const values = operator === 'inTheRange' ? [value, upper] : [value];
  if (values.some((one) => one === '' || one === null)) return [];
  return [{ [operator]: { [field === 'playlist' ? 'id' : field]: values.length > 1 ? values : value } }];
}

export function fromDraft({ root, sort, limit, unit, offset, refreshDelay }: Draft): SmartRules {
  return {
    ...(toRules(root)[0] ?? { all: [] }),
    sort: sort.map(({ field, descending }) => (descending && field !== 'random' ? '-' : '') + field).join(','),
    ...(limit ? { [unit]: limit } : {}),
    ...(offset ? { offset } : {}),
    ...(refreshDelay === '1d' ? {} : { refreshDelay }),
  };
}

export const templates = {
  unplayed: { all: [{ notInTheLast: { lastplayed: 365 } }], sort: 'random', limit: 100 },
  friends: {
    all: [{ inTheLast: { dateadded: 30 } }, { is: { addedbyme: false } }],
    sort: '-albumdateadded',
    limit: 200,
  },
  most_played: { all: [{ gt: { playcount: 0 } }], sort: '-playcount', limit: 100 },
  forgotten: {
    all: [{ any: [{ is: { loved: true } }, { gt: { rating: 3 } }] }, { notInTheLast: { lastplayed: 90 } }],
    sort: 'random',
    limit: 50,
  },
  eighties: { all: [{ inTheRange: { year: [1980, 1989] } }], sort: 'random', limit: 100 },
} satisfies Record<string, SmartRules>;
export type Template = keyof typeof templates;
