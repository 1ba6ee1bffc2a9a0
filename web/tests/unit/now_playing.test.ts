// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, expect, it, vi } from 'vitest';

import { announce, forgetConnections } from '../../src/scrobbling/now_playing';

/** Returns the requests that the server gets. Without a state it is an older node. */
function server(state?: string): string[] {
  const requests: string[] = [];
  vi.stubGlobal('fetch', async (url: string, { method }: RequestInit) => {
    requests.push(`${method} ${url}`);
    if (method === 'PUT') return new Response(null, { status: 204 });
    return state ? Response.json({ items: [{ state }] }) : Response.json({}, { status: 404 });
  });
  return requests;
}

afterEach(() => {
  forgetConnections();
  vi.unstubAllGlobals();
});

it('reports each song of a listener who scrobbles', async () => {
  const requests = server('connected');
  await announce('ana', 'one', 1, 'browser');
  await announce('ana', 'two', 1, 'browser');
  expect(requests).toEqual(['GET api/v1/scrobbling', 'PUT api/v1/me/now-playing', 'PUT api/v1/me/now-playing']);
});

it.each(['disconnected', undefined])('reveals nothing of the next listener if the state is %s', async (state) => {
  server('connected');
  await announce('ana', 'one', 1, 'browser');
  const requests = server(state);
  await announce('bo', 'two', 1, 'browser');
  expect(requests).toEqual(['GET api/v1/scrobbling']);
});
