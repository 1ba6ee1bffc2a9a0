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

/** All bytes are there as soon as they are asked for; time passes only where a test says so. */
class Element extends EventTarget {
  readyState = 4;
  duration = lengthS;
  currentTime = 0;
  paused = true;
  error: object | null = null;
  buffered = { length: 0 };
  song = '';

  constructor() {
    super();
    elements.push(this);
  }
  set src(url: string) {
    this.song = url.split('/').at(-2)!;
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
  fail() {
    this.error = {};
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
  const node = { connect: (to: unknown) => to, gain: { setTargetAtTime: () => {} } };
  vi.stubGlobal('AudioContext', class {
    constructor() {
      announced = audioSession.type;
    }
    resume = async () => {};
    createGain = () => node;
    createMediaElementSource = () => node;
  });
  vi.stubGlobal('Audio', Element);
  vi.stubGlobal('HTMLMediaElement', { HAVE_FUTURE_DATA: 3 });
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
  active().dispatchEvent(new Event('ended'));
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
  active().dispatchEvent(new Event('ended'));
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

it('passes over a song that the browser has no decoder for', () => {
  player.playSongs([song('a', { format: 'alac', content_type: 'audio/mp4' }), song('b')]);
  active().fail();
  expect(heard()).toEqual(['b']);
});

it('announces music, which iPhones let sound while their screen is locked', () => {
  expect(announced).toBe('playback');
});
