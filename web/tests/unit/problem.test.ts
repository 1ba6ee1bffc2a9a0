// SPDX-License-Identifier: AGPL-3.0-or-later
import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { ApiError } from '../../src/api/client';
import { messages as en } from '../../src/i18n/en';
import { speak } from '../../src/i18n/index.svelte';
import { problemText } from '../../src/i18n/problem';
import { serverText } from '../../src/i18n/server';

const ofNodes = readFileSync(new URL('../../../src/core/error.cpp', import.meta.url), 'utf8');

it('has words for every code of a node', () => {
  const codes = [...new Set([...ofNodes.matchAll(/return "(\w+)"/g)].map((found) => found[1]))];
  expect(codes.length).toBeGreaterThan(10);
  expect(codes.filter((code) => !(`problem.${code}` in en))).toEqual([]);
});

it('says what went wrong in the language of the person, not of the node', async () => {
  globalThis.document ??= { documentElement: {} } as Document;
  await speak('es');
  expect(problemText(new ApiError('damaged_media', 422, 'the file is cut or broken'))).toBe('Este archivo está dañado o incompleto.');
  expect(problemText(new ApiError('too_many_requests', 429, 'Slow down.', 1))).toContain('en 1 segundo.');
  expect(problemText(new ApiError('http_502', 502, 'Bad Gateway'))).toContain('502');
});

it('translates the messages of the server by their ids', async () => {
  globalThis.document ??= { documentElement: {} } as Document;
  const inner = { detail: 'Unknown user.', message_id: 'user_not_found', message_args: ['{} $&'] };
  const outer = { detail: 'English', message_id: 'with_last_error', message_args: ['x', inner] };
  await speak('es');
  expect(serverText(outer)).toBe('x (último error: No hay ningún usuario llamado {} $&.)');
  expect(serverText({ ...outer, message_id: 'constructor' })).toBe('English');
  expect(serverText({ ...outer, message_args: [] })).toBe('English');
  await speak('en');
  expect(serverText(outer)).toBe('English');
});
