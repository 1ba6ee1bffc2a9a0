// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, describe, expect, it, vi } from 'vitest';

import type { AlbumDetail, SearchResults } from '../../src/api/types';
import { changesOf, formOf, songFields } from '../../src/edit/fields';
import { fileNames } from '../../src/library/file_names';
import { offlineAnswer } from '../../src/library/offline_responses';
import { transfer } from '../../src/library/transfer';
import { movementFirst, movements } from '../../src/library/works';
import { PlayCounter, recordPlay, sendPlays } from '../../src/personal/plays';
import { itunesLength } from '../../src/player/gapless/padding';
import { transcodingFor } from '../../src/player/transcoding';
import { reorder } from '../../src/playlists/reorder';
import { groupByFolder } from '../../src/upload/plan';
import { askNodes } from '../../src/worker/forward';
import { NodeBook } from '../../src/worker/node_book';
import { song } from './fixtures';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe('a download', () => {
  const whole = Uint8Array.from({ length: 1_000 }, (_, index) => index % 251);
  async function run(answer: (from: number) => Response, size: number | null = whole.length) {
    vi.useFakeTimers();
    vi.stubGlobal('fetch', async (_: string, init: { headers: { Range?: string } }) =>
      answer(Number(/\d+/.exec(init.headers.Range ?? '0')![0])),
    );
    const result = transfer({
      url: async () => '/',
      size,
      signal: new AbortController().signal,
      onprogress: () => {},
    }).catch(() => null);
    await vi.advanceTimersByTimeAsync(60_000);
    const blob = await result;
    return blob && new Uint8Array(await blob.arrayBuffer());
  }

  it('resumes responses that end early without an error', async () => {
    expect(await run((from) => new Response(whole.slice(from, from + 90), { status: from ? 206 : 200 }))).toEqual(
      whole,
    );
  });
  it('gives way to playback, and resumes where it was', async () => {
    vi.useFakeTimers();
    let busy = false;
    const ranges: (string | undefined)[] = [];
    vi.stubGlobal('fetch', async (_: string, { headers }: { headers: { Range?: string } }) => {
      busy = ranges.push(headers.Range) === 1;
      if (!busy) return new Response(whole.slice(100), { status: 206 });
      return new Response(new ReadableStream({ start: (stream) => stream.enqueue(whole.slice(0, 100)) }));
    });
    const { signal } = new AbortController();
    const result = transfer({
      url: async () => '/',
      size: whole.length,
      signal,
      onprogress: () => {},
      yields: () => busy,
    });
    await vi.advanceTimersByTimeAsync(600_000);
    expect(ranges).toEqual([undefined]);
    busy = false;
    await vi.advanceTimersByTimeAsync(1_000);
    expect([ranges[1], new Uint8Array(await (await result).arrayBuffer())]).toEqual(['bytes=100-', whole]);
  });
  it('fails rather than return a short file', async () => {
    expect(await run(() => new Response(whole.slice(0, 400)))).toBeNull();
  });
  it('starts a broken transcode again', async () => {
    const broken = new ReadableStream({
      start: (stream) => stream.enqueue(whole.slice(0, 5)),
      pull: (stream) => stream.error(new Error('reset')),
    });
    const responses = [new Response(broken), new Response(whole)];
    expect(await run(() => responses.shift()!, null)).toEqual(whole);
  });
});

it('serves downloaded albums in track order, and searches them', () => {
  const songs = [song('c', { disc: 2, title: 'Canción' }), song('b', { track: 10 }), song('a', { track: 2 })];
  expect((offlineAnswer(songs, '/albums/album', {}) as AlbumDetail).songs.map(({ id }) => id)).toEqual(['a', 'b', 'c']);
  expect((offlineAnswer(songs, '/search', { q: 'artist CANCION' }) as SearchResults).songs.map(({ id }) => id)).toEqual(
    ['c'],
  );
  expect(offlineAnswer(songs, '/albums/other', {})).toBeUndefined();
});

it('transcodes down to the quality setting, but never up', () => {
  const canPlay = () => true;
  expect(transcodingFor(song('a'), 128, canPlay)).toBeNull();
  expect(transcodingFor(song('a'), 64, canPlay)).toEqual({ format: 'opus', bitrate: 64 });
  expect(transcodingFor(song('a', { format: 'wma' }), null, () => false)).toEqual({ format: 'mp3', bitrate: 256 });
});

it('keeps lossless audio lossless in any container', () => {
  const canPlay = (type: string) => ['audio/mp4', 'audio/flac'].includes(type);
  for (const [format, content_type] of [
    ['matroska', 'audio/x-matroska'],
    ['mp4flac', 'audio/mp4'],
  ] as const)
    expect(transcodingFor(song('a', { format, content_type, bits_per_sample: 16 }), null, canPlay)).toEqual({
      format: 'flac',
    });
});

it('names a work once and its movements apart', () => {
  const work = 'Symphony No. 9 in D minor, Op. 125';
  expect(movements([`${work}: I. Allegro`, `${work}: II. Molto vivace`, 'Overture: Egmont', 'Encore'])).toEqual([
    { heading: work, title: 'I. Allegro' },
    { heading: undefined, title: 'II. Molto vivace' },
    {},
    {},
  ]);
});

it('puts a numbered movement before its work', () => {
  expect(
    ['Symphony No. 9: III. Adagio', 'Symphony No. 9, IV. Finale', 'Overture: Egmont', 'Encore'].map(movementFirst),
  ).toEqual(['III. Adagio · Symphony No. 9', 'IV. Finale · Symphony No. 9', 'Overture: Egmont', 'Encore']);
});

it('sends moves that give the order it shows, for every selection and target', () => {
  const entries = [...'abcde'].map((id) => ({ id }));
  for (let bits = 0; bits < 32; bits += 1)
    for (let before = 0; before <= entries.length; before += 1) {
      const result = reorder(entries, new Set([...'abcde'].filter((_, bit) => bits & (1 << bit))), before);
      const stored = [...entries];
      for (const { entry, index } of result.moves)
        stored.splice(
          index,
          0,
          ...stored.splice(
            stored.findIndex(({ id }) => id === entry),
            1,
          ),
        );
      expect(stored).toEqual(result.entries);
    }
  expect(
    reorder(entries, new Set('ae'), 2)
      .entries.map(({ id }) => id)
      .join(''),
  ).toBe('baecd');
});

describe('plays', () => {
  it('count after half of the song is heard, once, and not by seeking', () => {
    const counter = new PlayCounter();
    const counted = (key: number, times: number[]) => times.filter((time) => counter.observe(key, time, 10));
    expect(counted(1, [0, 1, 9, 10])).toEqual([]);
    expect(counted(2, [0, 1, 2, 3, 4, 5, 6, 7])).toEqual([5]);
    expect(counted(2, [0, 1, 2, 3, 4, 5])).toEqual([5]);
    expect(counted(2, [9.8, 1.5, 3, 4, 5, 6, 7]), 'a repetition that starts late').toEqual([7]);
    counter.takeOver(3, 4, 10);
    expect(counted(3, [4, 5, 6])).toEqual([5]);
    counter.takeOver(4, 5, 10);
    expect(counted(4, [5, 6, 7, 8, 9, 10]), 'the other device has counted it').toEqual([]);
  });
  it('made offline are reported later, even beside one of a removed song', async () => {
    const stored = new Map<string, string>();
    vi.stubGlobal('localStorage', { getItem: (key: string) => stored.get(key), setItem: stored.set.bind(stored) });
    vi.stubGlobal('fetch', () => Promise.reject(new TypeError('offline')));
    for (const [time, id] of ['removed', 'a'].entries()) recordPlay('ana', { song: id, time });
    const accepted: string[] = [];
    vi.stubGlobal(
      'fetch',
      async (_: string, { body }: { body: string }) =>
        new Response(null, { status: body.includes('removed') ? 404 : (accepted.push(body), 204) }),
    );
    await sendPlays('ana');
    await sendPlays('ana');
    expect(accepted).toEqual(['{"plays":[{"song":"a","time":1}]}']);
  });
});

it('sends only the tags that were edited', () => {
  const before = formOf(song('a', { genres: ['Folk'], artists: [{ id: '1', name: 'Artist' }] }), songFields);
  expect(changesOf(before, { ...before, year: '', track: '7', genres: 'Folk; Jazz, Modal' })).toEqual({
    year: null,
    track: 7,
    genres: ['Folk', 'Jazz, Modal'],
  });
});

it('gives the files of an archive safe and distinct names', () => {
  const songs = [
    song('a', { title: '../A/B?' }),
    song('b', { title: '../A/B?' }),
    song('c', { disc: 2, format: 'alac', content_type: 'audio/mp4' }),
  ];
  expect(fileNames(songs, true)).toEqual(['1-01 _A_B_.mp3', '1-01 _A_B_ (2).mp3', '2-01 c.m4a']);
});

it.each([
  ['adts', 'audio/aac', 'aac'],
  ['oggflac', 'audio/ogg', 'oga'],
] as const)('gives a saved %s file the extension that other apps know', (format, content_type, extension) => {
  expect(fileNames([song('a', { format, content_type })], false)).toEqual([`01 a.${extension}`]);
});

it('plans disc and artwork folders together with their album', () => {
  const at = (path: string) => ({
    folders: path.split('/').slice(0, -1),
    file: { name: path.split('/').at(-1) } as File,
  });
  const folders = groupByFolder(
    ['M/A/CD1/1.mp3', 'M/A/Disc 2/1.mp3', 'M/B/1.mp3'].map(at),
    ['M/A/Scans/front.jpg', 'M/A/rip.log', 'M/B/1.lrc', 'M/x.jpg'].map(at),
  );
  expect(folders.map(({ audio, sidecars }) => [audio.length, sidecars.map(({ file }) => file.name)])).toEqual([
    [2, ['front.jpg', 'x.jpg']],
    [1, ['1.lrc', 'x.jpg']],
  ]);
});

it('reads the gapless tag of iTunes', () => {
  expect(itunesLength(' 00000000 00000840 000001CA 00000000003F31F6 00000000')).toBe(4_141_558);
  expect(itunesLength('nonsense')).toBeNull();
});

it('repeats a write on another node only if the first could not be reached', async () => {
  const book = new NodeBook('https://own.example');
  book.learn([{ url: 'https://other.example/music/', name: '' }]);
  const ask = { path: '/api/v1/playlists', method: 'POST', headers: {}, once: true };
  for (const failure of [async () => new Response('', { status: 504 }), () => Promise.reject(new TypeError('reset'))]) {
    book.succeeded('https://own.example', 1);
    const written: string[] = [];
    await askNodes(
      book,
      async (url, { method }) => (method === 'GET' ? new Response('') : (written.push(url), failure())),
      ask,
    );
    expect(written).toEqual(['https://own.example/api/v1/playlists']);
  }
  book.succeeded('https://own.example', 1);
  const answered = await askNodes(
    book,
    async (url) => (url.includes('own') ? Promise.reject(new TypeError('refused')) : new Response('')),
    ask,
  );
  expect(answered?.node).toBe('https://other.example/music');
});
