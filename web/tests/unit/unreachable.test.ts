// SPDX-License-Identifier: AGPL-3.0-or-later
import { expect, it } from 'vitest';

import { creditsOf } from '../../src/library/offline';
import { offlineRanking } from '../../src/library/offline_responses';
import type { Network } from '../../src/api/types';
import { nodesOf, otherNodes } from '../../src/library/other_nodes';
import { withFlacLength } from '../../src/library/playable';
import { song } from './fixtures';

it('links to each other node before any second address, and to web addresses only', () => {
  const known = [
    ['http://attic:4747', 'attic'],
    ['http://10.0.0.1:4747', 'attic'],
    ['http://127.0.0.1:4747', 'cellar'],
    ['http://cellar:4747', 'cellar'],
    ['http://10.0.0.2:4747', 'cellar'],
    ['javascript:alert(1)', 'shed'],
    ['https://shed', 'shed'],
  ].map(([url, name]) => ({ url, name }));
  expect(otherNodes(known, 'http://attic:4747').map(({ url }) => url)).toEqual([
    'http://cellar:4747',
    'https://shed',
    'http://10.0.0.2:4747',
  ]);
});

it('lists last, and marks, the addresses in other homes', () => {
  const members = [
    ['attic', 'https://192.168.1.2:4747', null, ''],
    ['friend', 'https://192.168.1.77:4747', 'direct', '11.0.0.3:4748'],
    ['hidden', 'https://192.168.0.5:4747', 'relayed', ''],
    ['cellar', 'https://192.168.1.3:4747', 'direct', '192.168.1.3:4748'],
    ['rented', 'https://11.0.0.9:4747', 'direct', '11.0.0.9:4748'],
    ['shed', 'https://192.168.1.4:4747', 'direct', '[2001:db8::4]:4748'],
  ];
  const known = nodesOf({
    nodes: members.map(([name, url, path]) => ({ id: name, name, http: [url], path })),
    buckets: [{ contacts: members.filter(([, , , at]) => at).map(([id, , , endpoint]) => ({ id, endpoint })) }],
  } as Network);
  const offered = (own: string) => otherNodes(known, own).map(({ name, away }) => (away ? `(${name})` : name));
  expect(offered('https://192.168.1.2:4747')).toEqual(['cellar', 'rented', 'shed', '(friend)', '(hidden)']);
  expect(offered('https://attic.example').slice(0, 2)).toEqual(['rented', '(attic)']);
});

it('ranks the downloads by the annotations', () => {
  const of = (id: string) => ({
    starred: { a: '2026-01-01T00:00:00Z', c: '2026-02-01T00:00:00Z' }[id] ?? null,
    rating: id === 'album' ? 3 : 0,
    plays: 0,
    last_played: null,
  });
  const downloads = [song('a'), song('b'), song('c')];
  expect(offlineRanking(downloads, 'songs', 'starred', of).items).toMatchObject([{ id: 'c' }, { id: 'a' }]);
  expect(offlineRanking(downloads, 'albums', 'rated', of).items).toMatchObject([{ id: 'album' }]);
  expect(offlineRanking(downloads, 'songs', 'recent', of).items).toEqual([]);
});

it('credits nobody for the placeholder of a song that has not loaded', () => {
  expect(creditsOf(song('a'))).toEqual([{ id: 'artist', name: 'Artist' }]);
  expect(creditsOf(song('a', { artist: '', artist_id: '' }))).toEqual([]);
});

it('fills in the length of a FLAC download only where it is unknown', async () => {
  // 44.1 kHz, two channels, 16 bits, and the sample count.
  const flac = (samples: string) => `664c614300000022${'00'.repeat(10)}0ac442f0${samples}abcd`;
  const patched = async (hex: string) =>
    Buffer.from(await (await withFlacLength(new Blob([Buffer.from(hex, 'hex')]), 2_000)).arrayBuffer()).toString('hex');
  expect(await patched(flac('00000000'))).toBe(flac('00015888'));
  expect(await patched(flac('00000007'))).toBe(flac('00000007'));
});
