// SPDX-License-Identifier: AGPL-3.0-or-later
import { gunzipSync } from 'node:zlib';
import { afterEach, expect, it, vi } from 'vitest';

import { requestsFor, type Choices } from '../../src/importing/choices';
import { sourceOf } from '../../src/importing/source';

afterEach(() => vi.unstubAllGlobals());

async function previewed(content: string): Promise<Buffer> {
  let sent = new Blob();
  vi.stubGlobal('fetch', async (_url: string, { body }: { body: Blob }) => {
    sent = body;
    return Response.json({});
  });
  await (
    await sourceOf(new File([content], 'data'))
  ).preview!(new AbortController().signal);
  return Buffer.from(await sent.arrayBuffer());
}

it('compresses the file of a preview', async () => {
  expect(gunzipSync(await previewed('{}')).toString()).toBe('{}');
});

it('sends a ZIP file as it is', async () => {
  expect((await previewed('PK\x03\x04')).toString()).toBe('PK\x03\x04');
});

it('sends many answers in several requests, and "all" in the last', () => {
  const choices: Choices = { rest: 'accept', answers: {} };
  for (let index = 0; index < 200; index++) choices.answers[index] = { verdict: 'refuse', codes: `code${index}` };
  const requests = requestsFor(choices);
  expect(requests.map(({ accept }) => accept)).toEqual([undefined, 'all']);
  expect(requests.flatMap(({ refuse }) => refuse?.split(','))).toHaveLength(200);
});
