// SPDX-License-Identifier: AGPL-3.0-or-later
import { expect, it, vi } from 'vitest';

import { appServer, shareLink, signInLink } from '../../src/api/links';

vi.mock('../../src/middleware.svelte', () => ({ middleware: { liveNode: async () => 'https://old.example' } }));

it("uses a node's links, and makes them for an older node that sends none", async () => {
  expect(await shareLink({ url: 'https://new.example/s', path: '/s' })).toBe('https://new.example/s');
  expect(await shareLink({ path: '/share?token=t' })).toBe('https://old.example/share?token=t');
  expect(await signInLink({ code: 'c' })).toBe('https://old.example/#code=c');
  expect(await appServer({})).toBe('https://old.example');
});
