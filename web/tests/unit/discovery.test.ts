// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, describe, expect, it, vi } from 'vitest';

import type { Album, Song } from '../../src/api/types';
import { discography } from '../../src/credits/releases';
import { distinctShelves, shelfLength } from '../../src/home/shelves';
import { albumsOf } from '../../src/library/offline';
import { offlineAnswer } from '../../src/library/offline_responses';
import { withDays } from '../../src/personal/days';
import { nextPage, radioSongs } from '../../src/player/continuation';
import type { Rest } from '../../src/player/queue';
import { sectionOrder } from '../../src/search/sections';
import { song } from './fixtures';

vi.mock('../../src/preferences.svelte', () => ({ preferences: {} }));
vi.mock('../../src/i18n/index.svelte', () => ({ t: (key: string) => key, language: () => 'en' }));
afterEach(() => vi.unstubAllGlobals());

const ids = (items: { id: string }[]) => items.map(({ id }) => id);
const numbered = (count: number) => Array.from({ length: count }, (_, n) => song(String(n)));
const queued = (songs: Song[]) => songs.map((one, key) => ({ key, song: one }));

/** Answers these paths, and all others with 404. Returns the queries that arrive. */
function serve(lists: Record<string, Song[]>): URLSearchParams[] {
  const queries: URLSearchParams[] = [];
  vi.stubGlobal('fetch', async (url: string) => {
    const [path, query] = url.replace('api/v1', '').split('?');
    queries.push(new URLSearchParams(query));
    return Response.json({ items: lists[path], next: null }, { status: lists[path] ? 200 : 404 });
  });
  return queries;
}

describe('radio', () => {
  it('names the last 50 songs of the queue', async () => {
    const queries = serve({ '/songs/59/similar': [song('x')] });
    await radioSongs({ entries: queued(numbered(60)), radio: null });
    expect(queries[0].get('heard')).toBe(ids(numbered(60).slice(10)).join());
  });
  it('goes on with the song heard longest ago when all were heard', async () => {
    serve({ '/songs/2/similar': numbered(2).reverse() });
    expect(ids(await radioSongs({ entries: queued(numbered(3)), radio: null }))).toEqual(['0']);
  });
  it('keeps the songs of an artist apart when it drops the one between them', async () => {
    const songs = ['a1', 'b1', 'a2', 'c1'].map((id) => song(id, { artist_id: id[0] }));
    serve({ '/songs/b1/similar': songs });
    expect(ids(await radioSongs({ entries: queued([songs[1]]), radio: null }))).toEqual(['a1', 'c1', 'a2']);
  });
});

describe('Shuffle all', () => {
  const rest: Rest = { query: { order: 'random' }, cursor: null, drawn: true };
  it.each([3, 450, 500])('draws each of %i songs once, and ends', async (count) => {
    serve({ '/me/shuffle': numbered(count) });
    const all: Song[] = [];
    for (let cursor: string | null = ''; cursor !== null;) {
      const { items, next } = await nextPage({ ...rest, cursor }, queued(all));
      all.push(...items);
      cursor = next;
    }
    expect(all).toEqual(numbered(count));
  });
  it('reads the list of songs if the draw is empty', async () => {
    serve({ '/me/shuffle': [], '/songs': numbered(2) });
    expect((await nextPage(rest, [])).items).toHaveLength(2);
  });
});

it('shows no album on two shelves, and passes on those that did not fit', () => {
  const all = numbered(shelfLength + 2);
  expect(distinctShelves({ a: [all[0], all[0]], failed: null, b: all, c: all })).toEqual({
    a: [all[0]],
    failed: [],
    b: all.slice(1, -1),
    c: all.slice(-1),
  });
});

it('puts the kind with the best hit first', () => {
  const hits = {
    artists: [],
    albums: [{ score: 2 }],
    playlists: [{ name: 'Bach at night' }],
    genres: [],
    songs: [{ score: 5 }],
  };
  expect(sectionOrder('bach', hits)).toEqual(['songs', 'albums', 'playlists']);
  expect(sectionOrder('bach at night', hits)[0]).toBe('playlists');
  expect(sectionOrder('bach', { ...hits, artists: [{ score: 5 }] })[0]).toBe('artists');
});

it('splits albums by release type, and orders them by original year', () => {
  const albums = [
    { id: 'reissue', year: 2010, original_date: '1970-03-01', release_type: 'album' },
    { id: 'untyped', year: 1990 },
    { id: 'ep', year: 1980, release_type: 'ep' },
    { id: 'live', year: 1975, release_type: 'live' },
  ] as Album[];
  expect(discography(albums).map((shelf) => ids(shelf.albums))).toEqual([['untyped', 'reissue'], ['ep'], ['live'], []]);
});

it('keeps a download from two versions together, under either id', () => {
  const songs = [
    song('bonus', { album_id: 'deluxe', group_id: 'deluxe', track: 2 }),
    song('first', { album_id: 'flac', group_id: 'deluxe' }),
  ];
  expect(albumsOf(songs).map((album) => ids(album.songs))).toEqual([['first', 'bonus']]);
  expect(offlineAnswer(songs, '/albums/flac', {})).toMatchObject({ id: 'deluxe', song_count: 2 });
});

it('names each day of the history once', () => {
  const [a, b, c, d] = ['03-01T09:00', '03-01T00:01', '02-28T23:59', '02-20T12:00'].map((time) => ({
    time: `2026-${time}`,
  }));
  expect(withDays([a, b, c, d], ({ time }) => time, new Date('2026-03-01T10:00'))).toEqual([
    'history.today',
    a,
    b,
    'history.yesterday',
    c,
    'Feb 20, 2026',
    d,
  ]);
});
