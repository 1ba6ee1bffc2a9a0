// SPDX-License-Identifier: AGPL-3.0-or-later
// The two audio elements that take turns, in a browser that only pretends to play.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { connection } from '../../src/library/connection.svelte';
import { kept } from '../../src/library/kept.svelte';
import { loadStreaming } from '../../src/player/gapless/lazy';
import type { Player } from '../../src/player/player.svelte';
import { link } from '../../src/player/quality/link';
import { preferences } from '../../src/preferences.svelte';
import { toasts } from '../../src/ui/toasts.svelte';
import { song } from './fixtures';
import { FakeChannel, fakeLocalStorage, settings } from './storage';

vi.mock('../../src/router.svelte', () => ({}));
vi.mock('../../src/storage/database', () => import('./storage'));

const lengthS = 60;
const lookMs = 200;
let elements: Element[];
/** Ids of the songs that were asked for, in their order. */
let asked: string[];
/** What iPhones knew of the page's sound when it began. */
let announced: string;
let player: Player;
let contexts: { state: string; onstatechange?: () => void }[];
const newPlayer = async () => new (await import('../../src/player/player.svelte')).Player();
/** The output's gain node, then each deck's level and fader. */
let gains: { gain: { value: number; ramps: number[][] } }[];

/** All bytes are there as soon as they are asked for; time passes only where a test says so. */
class Element extends EventTarget {
  readyState = 4;
  duration = lengthS;
  currentTime = 0;
  paused = true;
  ended = false;
  error: object | null = null;
  buffered: object = { length: 0 };
  networkState = 1;
  playbackRate = 1;
  song = '';
  url = '';

  constructor() {
    super();
    elements.push(this);
  }
  set src(url: string) {
    this.url = url;
    this.song = url.split('/').at(-2)!;
    this.currentTime = 0;
    [this.paused, this.ended] = [true, false];
    this.error = null;
    asked.push(this.song);
  }
  load() {}
  removeAttribute() {
    this.song = '';
  }
  pause() {
    if (!this.paused) setTimeout(() => this.dispatchEvent(new Event('pause')));
    this.paused = true;
  }
  async play() {
    if (this.error) throw new DOMException('', 'NotSupportedError');
    if (this.paused) setTimeout(() => this.dispatchEvent(new Event('play')));
    this.paused = false;
  }
  canPlayType(type: string) {
    return type.includes('alac') ? '' : 'maybe';
  }
  /** It has the song up to there, and is loading more. */
  receive(untilS: number) {
    [this.networkState, this.readyState] = [2, untilS > this.currentTime ? 4 : 2];
    this.buffered = { length: 1, start: () => 0, end: () => untilS };
    if (this.readyState === 2) this.dispatchEvent(new Event('waiting'));
  }
  end(atS = lengthS) {
    [this.currentTime, this.paused, this.ended] = [atS, true, true];
    this.dispatchEvent(new Event('pause'));
    this.dispatchEvent(new Event('ended'));
  }
  fail(code = 2) {
    this.error = { code };
    this.dispatchEvent(new Event('error'));
  }
}

const heard = () => elements.filter((one) => !one.paused).map((one) => one.song);
const active = () => elements.find((one) => !one.paused)!;
/** The song that plays has got there, and the player has noticed. */
async function comeTo(seconds: number): Promise<void> {
  active().currentTime = seconds;
  await vi.advanceTimersByTimeAsync(lookMs);
}

beforeEach(async () => {
  [elements, asked, contexts] = [[], [], []];
  [connection.reachable, kept.songs, FakeChannel.open] = [true, [], []];
  [link.kbps, link.busy] = [null, false];
  settings.clear();
  vi.stubGlobal('BroadcastChannel', FakeChannel);
  const audioSession = { type: 'auto' };
  vi.useFakeTimers();
  gains = [];
  const makeNode = () => {
    const ramp = (value: number, atS: number): object => (gain.ramps.push([value, atS]), gain);
    const gain = {
      value: 1,
      ramps: [] as number[][],
      setValueAtTime: ramp,
      linearRampToValueAtTime: ramp,
      setTargetAtTime: (value: number) => (gain.value = value),
      cancelScheduledValues: (): object => Object.assign(gain, { ramps: [] }),
    };
    return { connect: (to: unknown) => to, gain };
  };
  vi.stubGlobal(
    'AudioContext',
    class {
      state = 'running';
      currentTime = 0;
      constructor() {
        announced = audioSession.type;
        contexts.push(this);
      }
      resume = async () => {};
      createGain = () => gains[gains.push(makeNode()) - 1];
      createMediaElementSource = makeNode;
    },
  );
  vi.stubGlobal('Audio', Element);
  vi.stubGlobal('HTMLMediaElement', { HAVE_FUTURE_DATA: 3 });
  vi.stubGlobal('MediaError', { MEDIA_ERR_DECODE: 3, MEDIA_ERR_SRC_NOT_SUPPORTED: 4 });
  vi.stubGlobal('localStorage', fakeLocalStorage());
  vi.stubGlobal('navigator', { audioSession });
  vi.stubGlobal('addEventListener', () => {});
  vi.stubGlobal('requestAnimationFrame', () => {});
  vi.stubGlobal('fetch', async () => new Response('{}', { status: 404 }));
  await loadStreaming();
  player = await newPlayer();
  player.playSongs([song('a'), song('b'), song('c')]);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

it('plays on with the song that is fetched already, by "next" and at the end', async () => {
  await comeTo(lengthS - 20);
  player.next();
  expect(heard()).toEqual(['b']);
  await comeTo(lengthS - 20);
  active().end();
  expect(heard()).toEqual(['c']);
  expect(asked).toEqual(['a', 'b', 'c']);
});

it('starts the next song within the last 60 ms of the current one', async () => {
  await comeTo(lengthS - 0.5);
  await vi.advanceTimersByTimeAsync(440);
  expect(heard()).toEqual(['a']);
  await vi.advanceTimersByTimeAsync(59);
  expect(heard()).toEqual(['a', 'b']);
});

it('begins the next song in time though there was a pause just before', async () => {
  await comeTo(lengthS - 0.5);
  player.pause();
  player.play();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(heard()).toContain('b');
});

it('asks again for a song that was fetched in vain', async () => {
  await comeTo(lengthS - 20);
  elements.find((one) => one.song === 'b')!.fail();
  await comeTo(lengthS - 0.5);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(heard()).toEqual(['a']);
  active().end();
  expect(heard()).toEqual(['b']);
  expect(asked).toEqual(['a', 'b', 'b']);
});

it('fetches the next song only once the current one is loaded', async () => {
  active().receive(lengthS - 10);
  await comeTo(lengthS - 20);
  expect(asked).toEqual(['a']);
  active().receive(lengthS);
  await comeTo(lengthS - 19);
  expect(asked).toEqual(['a', 'b']);
});

it('builds a reserve after a stall before it plays on, and claims the link until it has plenty', async () => {
  await comeTo(10);
  const states = [];
  for (const untilS of [10, 11, 12, 25, 31]) {
    active().receive(untilS);
    await vi.advanceTimersByTimeAsync(700);
    states.push([active().playbackRate, player.waiting, link.busy]);
  }
  expect(states).toEqual([
    [0, true, false],
    [0, true, true],
    [1, false, true],
    [1, false, true],
    [1, false, false],
  ]);
});

/** A FLAC of 1,000 kbit/s stalls at 10 s, and arrives at 400 kbit/s. */
async function drain(sources: () => Response): Promise<void> {
  vi.stubGlobal('fetch', async (url: string) =>
    url.endsWith('/sources') ? sources() : new Response('{}', { status: 404 }),
  );
  player.playSongs(['a', 'b'].map((id) => song(id, { format: 'flac', bit_rate: 1_000_000 })));
  await comeTo(10);
  for (let step = 0; step < 10 && !active().url.includes('transcode'); step += 1) {
    active().receive(10 + 0.08 * step);
    await vi.advanceTimersByTimeAsync(lookMs);
  }
}

it('continues at the same position with a transcode when the link is too slow', async () => {
  await drain(() => Response.json({ waiting: false }));
  expect(active().url).toContain('/a/transcode?format=opus&bitrate=192&offset_ms=10000');
  player.next();
  expect(active().url).toContain('/b/transcode?format=opus&bitrate=192');
});

it('does not blame the link for a rate that it measured while the node was waiting', async () => {
  let answers = 0;
  await drain(() => Response.json({ waiting: (answers += 1) === 1 }));
  for (let step = 0; step < 12; step += 1) {
    active().receive(10.8 + 0.05 * step);
    await vi.advanceTimersByTimeAsync(lookMs);
  }
  expect([answers, active().url.includes('/audio')]).toEqual([2, true]);
});

it('neither transcodes nor reloads while the node waits for the replicas', async () => {
  await drain(() => Response.json({ waiting: true }));
  active().receive(10);
  asked = [];
  await vi.advanceTimersByTimeAsync(30_000);
  expect([asked, active().url.includes('/audio'), player.playback.nodeWaits]).toEqual([[], true, true]);
  await vi.advanceTimersByTimeAsync(7_000);
  expect(asked).toEqual(['a']);
});

it('plays again after an error that came in a pause', async () => {
  await comeTo(10);
  const element = active();
  player.pause();
  element.fail();
  player.play();
  expect(heard()).toEqual(['a']);
  expect(element.currentTime).toBe(10);
});

it('transcodes a song that the browser has no decoder for, and seeks in it by time', async () => {
  player.playSongs([song('a', { format: 'alac', content_type: 'audio/mp4' }), song('b')]);
  expect(active().url).toContain('/a/transcode?format=flac');
  player.seek(20);
  expect(active().url).toContain('offset_ms=20000');
  await comeTo(5);
  expect(player.timeS).toBe(25);
});

it('transcodes a song that the browser wrongly claimed to play', async () => {
  vi.stubGlobal('fetch', async () => new Response('', { status: 206 }));
  active().fail(4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(active().url).toContain('/a/audio');
  active().fail(4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(active().url).toContain('/a/transcode?format=opus');
});

it('stops at a picked song that cannot be played, and skips it only when its turn comes', async () => {
  active().fail(4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect([heard(), player.song?.id, player.trouble]).toEqual([[], 'a', 'unplayable']);
  player.next();
  active().fail(4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(heard()).toEqual(['c']);
});

it('resumes a stream that stands still or ends early without an error', async () => {
  await comeTo(10);
  await vi.advanceTimersByTimeAsync(14_000);
  expect([asked, active().currentTime]).toEqual([['a', 'a'], 10]);
  active().end(24);
  await vi.advanceTimersByTimeAsync(1_000);
  expect([heard(), active().currentTime]).toEqual([['a'], 24]);
  active().end(24);
  expect(heard()).toEqual(['b']);
});

it('returns to the same volume after muting', () => {
  player.volume = 0.2;
  const before = gains[0].gain.value;
  player.toggleMute();
  expect(gains[0].gain.value).toBe(0);
  player.toggleMute();
  expect([player.volume, gains[0].gain.value]).toEqual([0.2, before]);
  expect(before).toBeLessThan(0.2);
});

it.each([200, 503])('keeps one gain through a long album when its loudness is answered with %i', async (status) => {
  let lufs = -8;
  vi.stubGlobal('fetch', async (url: string) =>
    url.includes('/loudness')
      ? Response.json({ integrated_lufs: -8, album_peak: 1 }, { status })
      : Response.json({ loudness: { integrated_lufs: lufs, true_peak: 0.5 }, waveform: [] }),
  );
  player.playSongs(Array.from({ length: 30 }, (_, index) => song(`${status}-${index}`, { album_id: 'long' })));
  for (let track = 0; track < 29; track += 1) {
    await vi.advanceTimersByTimeAsync(lookMs);
    expect(20 * Math.log10(gains[1 + 2 * elements.indexOf(active())].gain.value)).toBeCloseTo(-6);
    lufs = -25;
    player.next();
  }
});

it.each([
  [2, -6],
  [1, -9],
])('levels a song of %i channels by its loudness on two speakers', async (channels, gainDb) => {
  vi.stubGlobal('fetch', async () => Response.json({ loudness: { integrated_lufs: -8, true_peak: 1 }, waveform: [] }));
  player.playSongs([song(`channels-${channels}`, { channels })]);
  await vi.advanceTimersByTimeAsync(lookMs);
  expect(20 * Math.log10(gains[1 + 2 * elements.indexOf(active())].gain.value)).toBeCloseTo(gainDb);
});

it.each([1, 3])('applies the loudness that a slow node reports after the start of %i songs', async (length) => {
  vi.stubGlobal('fetch', async () => {
    await new Promise((done) => setTimeout(done, 6_000));
    return Response.json({
      integrated_lufs: -4,
      album_peak: 1,
      loudness: { integrated_lufs: -4, true_peak: 1 },
      waveform: [],
    });
  });
  const gainDb = () => 20 * Math.log10(gains[1 + 2 * elements.indexOf(active())].gain.value);
  player.playSongs(Array.from({ length }, (_, index) => song(`slow-${length}-${index}`, { album_id: 'slow' })));
  await vi.advanceTimersByTimeAsync(4_000);
  expect(gainDb()).toBeCloseTo(-4);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(gainDb()).toBeCloseTo(-10);
});

it('announces music, which iPhones let sound while their screen is locked', () => {
  expect(announced).toBe('playback');
});

it('stays paused after a pause from outside, and follows a resume from outside', async () => {
  await comeTo(10);
  const element = active();
  element.pause();
  await vi.advanceTimersByTimeAsync(lookMs);
  expect(player.playing).toBe(false);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([heard(), asked]).toEqual([[], ['a']]);
  await element.play();
  await vi.advanceTimersByTimeAsync(lookMs);
  expect([player.playing, player.timeS]).toEqual([true, 10]);
});

it('stops when its last song is removed, instead of playing the one before', () => {
  player.playEntry(3);
  player.remove(3);
  expect(heard()).toEqual([]);
});

it('pauses while iOS interrupts the audio graph', () => {
  contexts[0].state = 'interrupted';
  contexts[0].onstatechange!();
  expect([player.playing, heard()]).toEqual([false, []]);
  contexts[0].state = 'running';
  contexts[0].onstatechange!();
  expect([player.playing, heard()]).toEqual([true, ['a']]);
});

it('does not call pause() on an element that the system has paused, which WebKit would then not resume', async () => {
  const element = active();
  element.pause();
  const pause = vi.spyOn(element, 'pause');
  await vi.advanceTimersByTimeAsync(1);
  expect([player.playing, pause.mock.calls]).toEqual([false, []]);
  await element.play();
  await vi.advanceTimersByTimeAsync(1);
  expect(player.playing).toBe(true);
});

it('plays past the audio graph on an iPhone, until the listener asks for Normalize', async () => {
  player.pause();
  [contexts, preferences.volume, preferences.crossfadeS] = [[], 1, 0];
  vi.stubGlobal('navigator', { vendor: 'Apple Computer, Inc.', maxTouchPoints: 5 });
  player = await newPlayer();
  player.playSongs([song('d')]);
  expect([heard(), contexts.length, player.playback.graphRuns]).toEqual([['d'], 0, true]);
  player.setLevelling(true);
  expect(contexts.length).toBe(1);
  player.setLevelling(false);
});

it('shows the length that the node knows for an MP3 whose length the element has misjudged', async () => {
  active().duration = 4 * lengthS;
  await comeTo(1);
  expect(player.durationS).toBe(lengthS);
});

it('transcodes to MP3 in Safari, whatever it claims to play', () => {
  vi.stubGlobal('navigator', { vendor: 'Apple Computer, Inc.' });
  player.playSongs([song('a', { format: 'alac', content_type: 'audio/mp4' })]);
  expect(active().url).toContain('/a/transcode?format=mp3');
});

it.each([3, 4])('falls back to MP3 after error %i in another transcode, and then gives up', async (code) => {
  vi.stubGlobal('fetch', async () => new Response(''));
  async function refuse(format: string) {
    for (let tries = 0; tries < 2 && active()?.url.includes(`format=${format}`); tries += 1) {
      active().fail(code);
      await vi.advanceTimersByTimeAsync(1_000);
    }
  }
  player.playSongs([song('a', { format: 'alac', content_type: 'audio/mp4' })]);
  await refuse('flac');
  player.seek(20);
  expect(active().url).toContain('format=mp3&bitrate=256&offset_ms=20000');
  await refuse('mp3');
  expect([heard(), player.trouble]).toEqual([[], 'unplayable']);
});

const download = (...ids: string[]) => (kept.songs = ids.map((id) => ({ id, song: song(id), keptAt: 0 })));

it('streams a download that the browser cannot decode, and has it replaced', async () => {
  const convert = vi.spyOn(kept, 'convert').mockResolvedValue();
  vi.stubGlobal('fetch', async () => new Response('', { status: 206 }));
  download('a');
  active().fail(3);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(active().url).toContain('/a/transcode');
  active().dispatchEvent(new Event('playing'));
  expect(convert).toHaveBeenCalledWith(player.song);
});

it('passes over songs that are not downloaded while offline', async () => {
  player.playSongs([...'abcdef'].map((id) => song(id)));
  download('a', 'c', 'e');
  connection.reachable = false;
  player.next();
  expect(heard()).toEqual(['c']);
  active().end();
  expect(heard()).toEqual(['e']);
  player.next();
  expect([heard(), toasts().at(-1)?.text]).toEqual([['e'], 'queue.no_downloads']);
  player.previous();
  expect(heard()).toEqual(['c']);
});

it('goes on to a download when the next song shows that no node is reachable', async () => {
  download('a', 'c');
  player.next();
  vi.stubGlobal('fetch', () => Promise.reject(new TypeError('offline')));
  connection.reachable = false;
  active().fail(4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(heard()).toEqual(['c']);
});

it('loads a long list as it plays, and plays each song once', async () => {
  const all = Array.from({ length: 650 }, (_, index) => song(`s${index}`));
  vi.stubGlobal('fetch', async (url: string) => {
    const from = Number(/cursor=(\d+)/.exec(url)?.[1]);
    if (!from) return new Response('{}', { status: 404 });
    return Response.json({
      items: all.slice(from, from + 200),
      next: from + 200 < all.length ? String(from + 200) : null,
    });
  });
  player.playShuffled({ songs: all.slice(0, 200), rest: { query: { order: 'random', seed: 1 }, cursor: '200' } });
  const played: string[] = [];
  for (; player.playing; player.next()) {
    played.push(player.song!.id);
    await vi.advanceTimersByTimeAsync(1);
  }
  expect(played.sort()).toEqual(all.map(({ id }) => id).sort());
});

const similarAre = (ids: string) =>
  vi.stubGlobal('fetch', async (url: string) =>
    url.includes('/similar')
      ? Response.json({ items: [...ids].map((id) => song(id)) })
      : new Response('{}', { status: 404 }),
  );

it.each([
  [false, 'abc'],
  [true, 'abcxyaxyax'],
])('with autoplay %s, plays %s', async (autoplay, expected) => {
  similarAre('axy');
  player.setAutoplay(autoplay);
  let played = '';
  while (player.playing && played.length < 10) {
    played += player.song!.id;
    active().end();
    await vi.advanceTimersByTimeAsync(lookMs);
  }
  expect(played).toBe(expected);
});

it('starts a radio without restarting the song', async () => {
  await comeTo(10);
  await player.playRadio({ kind: 'songs', id: 'a' }, Promise.resolve([song('x')]));
  expect([asked, active().currentTime]).toEqual([['a'], 10]);
  player.next();
  expect(heard()).toEqual(['x']);
});

it('skips the songs of an offline node at once, and stops after a whole queue of them', async () => {
  vi.stubGlobal('fetch', async () =>
    Response.json({ message_id: 'song_node_offline', message_args: ['attic'] }, { status: 503 }),
  );
  player.cycleRepeat();
  for (const id of 'abc') {
    expect(heard()).toEqual([id]);
    active().fail(4);
    await vi.advanceTimersByTimeAsync(1_000);
  }
  expect([heard(), player.trouble]).toEqual([[], 'node_offline']);
});

it('skips a song of an unplugged folder', async () => {
  vi.stubGlobal('fetch', async () => Response.json({ message_id: 'library_folder_offline' }, { status: 503 }));
  active().end();
  active().fail(4);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(heard()).toEqual(['c']);
});

it('turns to random songs when all similar ones are on an offline node', async () => {
  let count = 0;
  vi.stubGlobal('fetch', async (url: string) => {
    if (url.includes('/similar')) return Response.json({ items: [song(`far${count++}`)] });
    if (url.includes('/shuffle')) return Response.json({ items: [song('near')] });
    return Response.json({ message_id: 'song_node_offline', message_args: ['attic'] }, { status: 503 });
  });
  player.setAutoplay(true);
  for (let failed = 0; failed < 4; failed += 1) {
    active().fail(4);
    await vi.advanceTimersByTimeAsync(1_000);
  }
  expect(heard()).toEqual(['near']);
});

it('continues a radio after a short outage', async () => {
  vi.stubGlobal('fetch', async () => Response.json({}, { status: 500 }));
  player.setAutoplay(true);
  for (let ended = 0; ended < 3; ended += 1) active().end();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(heard()).toEqual([]);
  vi.stubGlobal('fetch', async () => Response.json({ items: [song('x')] }));
  await vi.advanceTimersByTimeAsync(10_000);
  expect(heard()).toEqual(['x']);
});

it('does not let a list that loads slowly replace a later choice', async () => {
  const slow = player.playWhenLoaded(Promise.resolve({ songs: [song('slow')] }), false);
  player.playSongs([song('later')]);
  await slow;
  expect(heard()).toEqual(['later']);
});

it('pauses when another tab plays, and leaves that tab its saved queue', async () => {
  await player.open('ana');
  const other = await newPlayer();
  await other.open('ana');
  await comeTo(10);
  other.playSongs([song('x')]);
  await vi.advanceTimersByTimeAsync(lookMs);
  expect([heard(), player.playing]).toEqual([['x'], false]);
  player.close();
  await player.open('ana');
  expect(player.song?.id).toBe('x');
});

it('keeps a queue for each user', async () => {
  await player.open('ana');
  player.next();
  await comeTo(10);
  player.close();
  await player.open('ben');
  expect([heard(), player.queue.entries]).toEqual([[], []]);
  player.close();
  await player.open('ana');
  expect([player.queue.entries.length, player.song?.id, player.timeS]).toEqual([3, 'b', 10]);
});

it('keeps all songs that were added to an empty queue when an album is started', () => {
  player.close();
  player.add([song('x'), song('y')], 'last');
  player.playSongs([song('a'), song('b')]);
  expect(player.queue.entries.map((entry) => entry.song.id)).toEqual(['a', 'x', 'y', 'b']);
});

it('plays a chosen song that was passed over offline once a node is back', () => {
  player.add([song('x')], 'last');
  [connection.reachable, kept.songs] = [false, [{ id: 'b', song: song('b'), keptAt: 0 }]];
  player.next();
  expect(heard()).toEqual(['b']);
  connection.reachable = true;
  player.next();
  expect(heard()).toEqual(['x']);
});

it('knows the list that it plays, through Up next and a reload, until other music replaces it', async () => {
  const context = { path: 'playlist/p', name: 'Evening' };
  await player.open('ana');
  player.playShuffled({ songs: [song('d'), song('e')], context });
  player.add([song('f')], 'next');
  player.next();
  expect([player.song!.id, player.context]).toEqual(['f', context]);
  await vi.advanceTimersByTimeAsync(0);
  const reloaded = await newPlayer();
  await reloaded.open('ana');
  expect(reloaded.context).toEqual(context);
  await player.playRadio({ kind: 'songs', id: 'f' }, Promise.resolve([song('g')]));
  expect(player.context).toBeNull();
  player.playList({ songs: [song('d')], context });
  player.playSongs([song('e')]);
  expect(player.context).toBeNull();
});

it.each([
  [undefined, ['z', 'm']],
  [song('m'), ['m', 'z']],
])('plays a genre in a random order, after the song that was picked', async (first, order) => {
  const [lists, { player }] = [await import('../../src/player/lists'), await import('../../src/player/player.svelte')];
  vi.stubGlobal('fetch', async (url: string) =>
    /genre=Folk.*order=random/.test(url)
      ? Response.json({ items: [song('z'), song('m')], next: null })
      : new Response('{}', { status: 404 }),
  );
  lists.playGenre({ path: 'genre/Folk', name: 'Folk' }, 'Folk', false, first);
  await vi.waitFor(() => expect(player.queue.entries.map((entry) => entry.song.id)).toEqual(order));
  expect(player.queue.unshuffled).toBeNull();
});

it('resumes a song that is chosen, and not one that the queue reaches', () => {
  player.resumeAt = () => 25;
  player.playSongs([song('d'), song('e')]);
  expect(active().currentTime).toBe(25);
  active().end();
  expect([heard(), active().currentTime]).toEqual([['e'], 0]);
  player.playEntry(player.queue.entries[0].key);
  expect([heard(), active().currentTime]).toEqual([['d'], 25]);
});

it.each([
  ['between albums', 6, 'other', true, ['d', 'e']],
  ['not by default', undefined, 'other', true, ['d']],
  ['not within an album', 6, 'album', true, ['d']],
  ['not for a source without it, as in a session', 6, 'other', false, ['d']],
])('crossfades %s', async (_, seconds, album_id, alone, expected) => {
  if (seconds) vi.spyOn(preferences, 'crossfadeS', 'get').mockReturnValue(seconds);
  if (!alone) player.playback.source = { ...player.playback.source, crossfadeS: undefined };
  player.playSongs([song('d'), song('e', { album_id })]);
  await comeTo(lengthS - 20);
  await comeTo(lengthS - 6);
  await vi.advanceTimersByTimeAsync(lookMs);
  player.add([song('f')], 'last');
  expect(heard()).toEqual(expected);
  const [out, into] = [gains[2].gain, gains[4].gain];
  expect([out.ramps.at(-1), into.ramps.at(-1)]).toEqual(
    expected.length > 1
      ? [
          [0, 6],
          [1, 6],
        ]
      : [undefined, undefined],
  );
  elements[0].end();
  await comeTo(lengthS - 20);
  expect(out.ramps, 'its next song is not faded out').toEqual([]);
});
