// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, expect, it, vi } from 'vitest';

import { syncPlaylists } from '../../src/upload/playlists';

afterEach(() => vi.unstubAllGlobals());

it('imports rules that refer to a later file, and reports those that refer to none', async () => {
  const needs: Record<string, string> = { 'a.nsp': 'b.nsp', 'b.nsp': 'c.nsp', 'd.nsp': 'absent.nsp' };
  const imported: string[] = [];
  vi.stubGlobal('fetch', async (url: string) => {
    const name = url.split('source=')[1];
    if (needs[name] && !imported.includes(needs[name])) return Response.json({}, { status: 400 });
    imported.push(name);
    return Response.json({});
  });
  const files = ['a.nsp', 'b.nsp', 'c.nsp', 'd.nsp'].map((name) => ({
    file: Object.assign(new Blob(['{}']), { name }) as File,
    folders: [],
  }));
  const errors = await syncPlaylists(files, new Map());
  expect(imported).toEqual(['c.nsp', 'b.nsp', 'a.nsp']);
  expect([...errors.keys()]).toEqual([files[3]]);
});
