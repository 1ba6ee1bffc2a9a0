// SPDX-License-Identifier: AGPL-3.0-or-later
// The two audio elements that take turns, in a browser that only pretends to play.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import type { Player } from '../../src/player/player.svelte';
import { song } from './fixtures';

const lengthS = 60;
const lookMs = 200;
let elements: Element[];
/** Ids of the songs that were asked for, in their order. */
let asked: string[];
/** What iPhones knew of the page's sound when it began. */
let announced: string;
let player: Player;
/** The output's gain node, then each deck's. */
let gains: { gain: { value: number } }[];

/** All bytes are there as soon as they are asked for; time passes only where a test says so. */
class Element extends EventTarget {
  readyState = 4;
  duration = lengthS;
  currentTime = 0;
  paused = true;
  error: object | null = null;
  buffered = { length: 0 };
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
    this.paused = true;
    this.error = null;
    asked.push(this.song);
  }
  load() {}
  removeAttribute() {
    this.song = '';
  }
  pause() {
    this.paused = true;
  }
  async play() {
    if (this.error) throw new DOMException('', 'NotSupportedError');
    this.paused = false;
  }
  canPlayType(type: string) {
    return type.includes('alac') ? '' : 'maybe';
  }
  end(atS = lengthS) {
    [this.currentTime, this.paused] = [atS, true];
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
  [elements, asked] = [[], []];
  const audioSession = { type: 'auto' };
  vi.useFakeTimers();
  gains = [];
  const makeNode = () => {
    const gain = { value: 1, setTargetAtTime: (value: number) => (gain.value = value) };
    return { connect: (to: unknown) => to, gain };
  };
  vi.stubGlobal('AudioContext', class {
    constructor() {
      announced = audioSession.type;
    }
    resume = async () => {};
    createGain = () => gains[gains.push(makeNode()) - 1];
    createMediaElementSource = makeNode;
  });
  vi.stubGlobal('Audio', Element);
  vi.stubGlobal('HTMLMediaElement', { HAVE_FUTURE_DATA: 3 });
  vi.stubGlobal('MediaError', { MEDIA_ERR_DECODE: 3, MEDIA_ERR_SRC_NOT_SUPPORTED: 4 });
  vi.stubGlobal('localStorage', { getItem: () => null, setItem: () => {} });
  vi.stubGlobal('navigator', { audioSession });
  vi.stubGlobal('addEventListener', () => {});
  vi.stubGlobal('requestAnimationFrame', () => {});
  vi.stubGlobal('fetch', async () => new Response('{}', { status: 404 }));
  player = new (await import('../../src/player/player.svelte')).Player();
  player.playSongs([song('a'), song('b'), song('c')]);
});
afterEach(() => {
  vi.useRealTimers();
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
      : Response.json({ loudness: { integrated_lufs: lufs, true_peak: 0.5 }, waveform: [] }));
  player.playSongs(Array.from({ length: 30 }, (_, index) => song(`${status}-${index}`, { album_id: 'long' })));
  for (let track = 0; track < 29; track += 1) {
    await vi.advanceTimersByTimeAsync(lookMs);
    expect(20 * Math.log10(gains[1 + elements.indexOf(active())].gain.value)).toBeCloseTo(-6);
    lufs = -25;
    player.next();
  }
});

it('announces music, which iPhones let sound while their screen is locked', () => {
  expect(announced).toBe('playback');
});
