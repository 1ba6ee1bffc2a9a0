// SPDX-License-Identifier: AGPL-3.0-or-later
import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { ApiError } from '../../src/api/client';
import { messages as en } from '../../src/i18n/en';
import { speak, t } from '../../src/i18n/index.svelte';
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

it.each(['en', 'es'] as const)('tells a listener of no command or node in %s', async (language) => {
  globalThis.document ??= { documentElement: {} } as Document;
  await speak(language);
  const ids = [
    'node_catching_up',
    'node_not_caught_up',
    'directories_loading',
    'import_database_needs_command',
    'export_too_new',
  ];
  const detail = 'Run “kadenza doctor” on the node.';
  const texts = [
    ...ids.map((message_id) => serverText({ detail, message_id })),
    serverText({ detail, message_id: 'song_node_offline', message_args: ['cellar'] }),
    ...(['import.too_large', 'certificate.android.how', 'certificate.windows.how'] as const).map((key) => t(key)),
  ];
  expect(texts.filter((text) => /kadenza [a-z]|\bnod[eo]s?\b/.test(text))).toEqual([]);
});
