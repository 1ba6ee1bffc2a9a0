// SPDX-License-Identifier: AGPL-3.0-or-later
import { ApiError, probeAudio, songs as songPage } from '../api/client';
import type { DerivedFacts, Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { connection } from '../library/connection.svelte';
import { kept } from '../library/kept.svelte';
import { preferences } from '../preferences.svelte';
import { toast } from '../ui/toasts.svelte';
import { Deck, type Mode } from './deck';
import { factsOf } from './facts';
import { Leveller } from './leveller';
import * as media from './media_session';
import * as queues from './queue';
import { SavedQueue } from './saved_queue';

const watchMs = 200;
const saveMs = 5_000;
/** How long before its end the next song is fetched. */
const prefetchS = 30;
/** Below this the start of the next song is set by a timer of its own. */
const handoverS = 1;
const retriesMs = [300, 700, 1_500, 3_000, 6_000, 12_000];
const backToStartS = 4;
/** Playback that gets neither data nor further for this long is reloaded: a stopped worker reports no error. */
const stallMs = 12_000;
/** A stream that ends this long before the song does was cut off. */
const cutOffS = 3;
const volumeRampS = 0.015;
/** With fewer songs to come, the next page of a long list is loaded. */
const upcomingMin = 100;

export type Trouble = 'none' | 'reconnecting' | 'unreachable' | 'unplayable';
export type Sleep = { kind: 'off' } | { kind: 'end' } | { kind: 'at'; time: number };

/** What plays. One for the page, made when it is loaded; sound begins with the listener's first touch. */
export class Player {
  queue = $state.raw<queues.Queue>(queues.emptyQueue);
  playing = $state(false);
  waiting = $state(false);
  timeS = $state(0);
  durationS = $state(0);
  bufferedS = $state(0);
  trouble = $state<Trouble>('none');
  sleep = $state.raw<Sleep>({ kind: 'off' });
  facts = $state.raw<DerivedFacts | null>(null);

  #context: AudioContext | null = null;
  #output: GainNode | null = null;
  #decks: Deck[] = [];
  #active = 0;
  readonly #leveller = new Leveller();
  #watch: ReturnType<typeof setInterval> | undefined;
  #handover: ReturnType<typeof setTimeout> | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #retries = 0;
  /** The element failed last time although the node served the file. */
  #wasServed = false;
  #unplayable = 0;
  /** From a call of play() to the first sound, as measured. */
  #startLatencyS = 0.02;
  #savedAt = 0;
  #progressAt = 0;
  #cutOffAtS: number | null = null;
  /** The listener picked this song, so a failure must not start another. */
  #picked = false;
  #saved: SavedQueue | null = null;
  readonly #tabs = new BroadcastChannel('kadenza.playback');
  /** Another tab has played since this one, so its queue is the one to keep. */
  #superseded = false;
  /** Counts the listener's choices, so that a list that loads slowly does not replace a later one. */
  #choices = 0;
  #loadingRest: queues.Rest | null = null;

  constructor() {
    media.connect(this);
    addEventListener('pagehide', () => this.#save());
    this.#tabs.onmessage = () => {
      this.#superseded = true;
      if (this.playing) this.pause();
    };
  }

  /** Restores this user's queue and saves it from now on. Without a user, as on the share page, nothing is saved. */
  async open(user: string): Promise<void> {
    const store = (this.#saved = new SavedQueue(user));
    const saved = await store.load();
    if (!saved || store !== this.#saved || this.entry) return;
    this.queue = saved.queue;
    this.timeS = saved.timeS;
    this.durationS = (this.song?.duration_ms ?? 0) / 1000;
  }

  /** Saves the queue and leaves nothing of it for the next user. */
  close(): void {
    this.#save();
    this.#saved = null;
    this.#choices += 1;
    this.queue = queues.emptyQueue;
    this.sleep = { kind: 'off' };
    this.stop();
    this.durationS = 0;
    media.showNothing();
  }

  get entry(): queues.Entry | null {
    return queues.currentEntry(this.queue);
  }
  get song(): Song | null {
    return this.entry?.song ?? null;
  }
  get volume(): number {
    return preferences.volume;
  }
  set volume(volume: number) {
    preferences.volume = Math.min(1, Math.max(0, volume));
    preferences.muted = false;
    this.#applyVolume();
  }
  get muted(): boolean {
    return preferences.muted || preferences.volume === 0;
  }

  toggleMute(): void {
    preferences.muted = !this.muted;
    if (preferences.volume === 0) preferences.volume = 0.2;
    this.#applyVolume();
  }

  // ---- what listeners do

  /** `rest` continues the list after these songs. */
  playSongs(songs: Song[], index = 0, atS = 0, rest: queues.Rest | null = null): void {
    if (songs.length === 0) return;
    this.#choices += 1;
    this.#setQueue(queues.playAll(this.queue, songs, index, Math.random, rest));
    this.#begin(atS);
    this.#picked = true;
  }

  playShuffled(songs: Song[], rest: queues.Rest | null = null): void {
    if (songs.length === 0) return;
    this.#choices += 1;
    const plain = { ...this.queue, unshuffled: null };
    const first = Math.floor(Math.random() * songs.length);
    this.#setQueue(queues.shuffle(queues.playAll(plain, songs, first, Math.random, rest), Math.random));
    this.#begin(0);
  }

  /** Call within the listener's gesture: WebKit allows sound only to elements that were made during one. */
  async playWhenLoaded(list: Promise<queues.SongList>, shuffled: boolean): Promise<void> {
    const choice = (this.#choices += 1);
    this.#prepare();
    void this.#context!.resume();
    const { songs, rest } = await list;
    if (choice !== this.#choices) return;
    if (shuffled) this.playShuffled(songs, rest);
    else this.playSongs(songs, 0, 0, rest);
  }

  /** Appends the next page of a long list. After a failure, the next song tries again. */
  async loadMore(): Promise<void> {
    const { rest } = this.queue;
    if (!rest || rest === this.#loadingRest || queues.upcoming(this.queue) + queues.restPageSize >= queues.lengthMax) return;
    this.#loadingRest = rest;
    const page = await songPage({ ...rest.query, limit: queues.restPageSize, cursor: rest.cursor }).catch((error: unknown) =>
      error instanceof ApiError && error.status === 400 ? { items: [], next: null } : null);
    if (rest === this.#loadingRest) this.#loadingRest = null;
    if (!page || rest !== this.queue.rest) return;
    this.#setQueue(queues.extend(this.queue, page.items, page.next));
    this.#refill();
  }

  playEntry(key: number): void {
    const index = this.queue.entries.findIndex((entry) => entry.key === key);
    if (index < 0) return;
    this.#choices += 1;
    this.#jump(index);
    this.#picked = true;
  }

  add(songs: Song[], where: 'next' | 'last'): void {
    this.#setQueue(queues.add(this.queue, songs, where));
    if (!this.durationS) this.durationS = (this.song?.duration_ms ?? 0) / 1000;
  }

  remove(key: number): void {
    const current = this.entry?.key === key;
    this.#setQueue(queues.remove(this.queue, key));
    if (!current) return;
    if (this.entry && this.playing) this.#begin(0);
    else this.stop();
  }

  /** Shows a song's edited tags. Replaced audio plays from the song's next start. */
  update(song: Song): void {
    this.#setQueue({ ...this.queue, entries: this.queue.entries.map((entry) => (entry.song.id === song.id ? { ...entry, song } : entry)) });
    media.showSong(this);
  }

  move(from: number, to: number): void {
    this.#setQueue(queues.move(this.queue, from, to));
  }

  clear(): void {
    this.#setQueue(queues.clear(this.queue));
  }

  toggleShuffle(): void {
    this.#setQueue(this.queue.unshuffled ? queues.unshuffle(this.queue) : queues.shuffle(this.queue, Math.random));
  }

  cycleRepeat(): void {
    this.#setQueue({ ...this.queue, repeat: queues.nextRepeat[this.queue.repeat] });
  }

  toggle(): void {
    if (this.playing) this.pause();
    else this.play();
  }

  play(): void {
    if (!this.entry) return;
    if (!this.#deck?.holds(this.entry.key) || this.trouble !== 'none') return this.#begin(this.timeS);
    this.playing = true;
    void this.#context?.resume();
    this.#startElement(this.#deck);
  }

  pause(): void {
    this.playing = false;
    this.waiting = false;
    this.#handover = void clearTimeout(this.#handover);
    clearTimeout(this.#retry);
    for (const deck of this.#decks) deck.element.pause();
    this.#save();
    media.showState(this);
  }

  /** Pauses at the beginning of the current song, if there is one. */
  stop(): void {
    this.pause();
    for (const deck of this.#decks) deck.unload();
    this.timeS = 0;
    this.durationS = (this.song?.duration_ms ?? 0) / 1000;
    this.trouble = 'none';
  }

  seek(seconds: number): void {
    const target = Math.min(Math.max(0, seconds), Math.max(0, this.durationS - 0.05));
    this.#handover = void clearTimeout(this.#handover);
    this.timeS = target;
    if (this.#deck && this.#deck.key === this.entry?.key) {
      this.#idle?.element.pause();
      this.#deck.seek(target);
      if (this.playing && this.#deck.element.paused) this.#startElement(this.#deck);
    }
    media.showPosition(this);
  }

  next(): void {
    const index = this.#afterSkip(this.queue);
    if (index === null) this.stop();
    else if (this.#isAvailable(this.queue.entries[index]) || !kept.has(this.song!.id)) this.#jump(index);
    else toast(t('queue.no_downloads'));
  }

  /** To the beginning of the song, or to the one before when it has just begun. */
  previous(): void {
    if (this.timeS > backToStartS) this.seek(0);
    else if (connection.reachable || !this.song || kept.songs.length === 0) this.#jump(queues.beforeSkip(this.queue));
    else this.#jump(queues.nearest(this.queue, -1, (entry) => this.#isAvailable(entry)) ?? this.queue.index);
  }

  setSleep(sleep: Sleep): void {
    this.sleep = sleep;
    this.#setQueue(this.queue);
  }

  setLevelling(on: boolean): void {
    preferences.levelling = on;
    for (const deck of this.#decks) void this.#level(deck);
  }

  // ---- the decks

  get #deck(): Deck | undefined {
    return this.#decks[this.#active];
  }
  get #idle(): Deck | undefined {
    return this.#decks[1 - this.#active];
  }

  #prepare(): void {
    if (this.#context) return;
    // Without it iPhones end the sound of a page when their screen is locked.
    if ('audioSession' in navigator) (navigator.audioSession as { type: string }).type = 'playback';
    this.#context = new AudioContext({ latencyHint: 'playback' });
    this.#output = this.#context.createGain();
    this.#output.gain.value = this.#outputGain;
    this.#output.connect(this.#context.destination);
    this.#decks = [0, 1].map(() => new Deck(this.#context!, this.#output!, (entry) => this.#followingEntry(entry)));
    for (const deck of this.#decks) {
      deck.element.addEventListener('progress', () => deck === this.#deck && (this.#progressAt = performance.now()));
      deck.element.addEventListener('ended', () => deck === this.#deck && this.#ended());
      deck.element.addEventListener('error', () => deck === this.#deck && this.#failed());
      deck.element.addEventListener('waiting', () => deck === this.#deck && (this.waiting = this.playing));
      deck.element.addEventListener('playing', () => deck === this.#deck && this.#sounding());
      deck.element.addEventListener('pause', () => deck === this.#deck && this.#isPausedFromOutside && this.pause());
      deck.element.addEventListener('play', () => deck === this.#deck && !this.playing && !deck.element.paused && this.play());
    }
    // iOS interrupts the audio graph for a call, and may let the element run on in silence.
    let wasRunning = this.#context.state === 'running';
    this.#context.onstatechange = () => {
      const running = this.#context!.state === 'running';
      if (wasRunning && !running && this.playing) this.pause();
      wasRunning = running;
    };
    this.#watch ??= setInterval(() => this.#look(), watchMs);
  }

  /** By a phone call, unplugged headphones or another app. An element also pauses at its end and after an error. */
  get #isPausedFromOutside(): boolean {
    const { paused, ended, error } = this.#deck!.element;
    return this.playing && paused && !ended && !error;
  }

  get #outputGain(): number {
    // Loudness is heard by its logarithm; the square is near enough.
    return this.muted ? 0 : preferences.volume ** 2;
  }

  /** With a gain node, because iOS ignores an element's `volume`. */
  #applyVolume(): void {
    this.#output?.gain.setTargetAtTime(this.#outputGain, this.#context!.currentTime, volumeRampS);
  }

  #setQueue(queue: queues.Queue): void {
    this.queue = queue;
    this.#superseded = false;
    this.#handover = void clearTimeout(this.#handover);
    for (const deck of this.#decks) deck.replan();
    const idle = this.#idle;
    const wanted = [this.entry, this.#followingEntry()];
    if (idle?.song && !wanted.some((entry) => entry?.key === idle.key)) idle.unload();
    this.#save();
  }

  #followingEntry(after = this.entry): queues.Entry | null {
    if (this.sleep.kind === 'end') return null;
    const index = this.#following({ ...this.queue, index: this.queue.entries.findIndex(({ key }) => key === after?.key) });
    return index === null ? null : this.queue.entries[index];
  }

  /** While no node is reachable: the downloads, and a song that is prefetched. */
  #isAvailable({ key, song }: queues.Entry): boolean {
    return connection.reachable || kept.has(song.id) || (this.#idle?.holds(key) ?? false);
  }

  /** Passes over songs that are not available, if one that is comes later. */
  #afterSkip(queue: queues.Queue): number | null {
    return queues.nearest(queue, 1, (entry) => this.#isAvailable(entry)) ?? queues.afterSkip(queue);
  }

  #following(queue: queues.Queue): number | null {
    return queue.index < 0 || queue.repeat === 'one' ? queues.following(queue) : this.#afterSkip(queue);
  }

  #refill(): void {
    if (queues.upcoming(this.queue) < upcomingMin) void this.loadMore();
  }

  #jump(index: number): void {
    this.#setQueue({ ...this.queue, index });
    this.#begin(0);
  }

  /** Plays the current entry from a moment on. */
  #begin(atS: number): void {
    const entry = this.entry;
    if (!entry) return;
    this.#prepare();
    void this.#context!.resume();
    clearTimeout(this.#retry);
    this.#retries = 0;
    for (const deck of this.#decks) deck.element.pause();
    if (atS === 0 && this.#isPrefetched(entry)) {
      this.#deck!.unload();
      this.#active = 1 - this.#active;
    } else {
      this.#deck!.load(entry, atS);
    }
    this.playing = true;
    this.#entered(atS);
    this.#startElement(this.#deck!);
  }

  /** A deck that has played the entry before does not count: it stands at the end. */
  #isPrefetched(entry: queues.Entry): boolean {
    return this.#idle!.holds(entry.key) && this.#idle!.timeS === 0;
  }

  /** The active deck has become another song. */
  #entered(atS: number): void {
    const deck = this.#deck!;
    this.trouble = 'none';
    this.#picked = this.#wasServed = false;
    this.#cutOffAtS = null;
    this.timeS = atS;
    this.durationS = deck.durationS;
    this.waiting = deck.element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA;
    this.facts = null;
    const song = deck.song!;
    void factsOf(song.id).then((facts) => deck.song === song && deck === this.#deck && (this.facts = facts));
    void this.#level(deck);
    if ((song.generation ?? 0) > (kept.get(song.id)?.song.generation ?? 0)) void kept.refresh(song);
    media.showSong(this);
    media.showPosition(this);
    this.#save();
    this.#refill();
  }

  #startElement(deck: Deck): void {
    this.#superseded = false;
    this.#tabs.postMessage('playing');
    this.#progressAt = performance.now();
    deck.element.play().catch((error: DOMException) => {
      // AbortError: something else was loaded meanwhile. Failures to load come as "error" events.
      if (error.name === 'NotAllowedError') this.pause();
    });
    media.showState(this);
  }

  async #level(deck: Deck): Promise<void> {
    const song = deck.song;
    if (!song) return;
    if (!preferences.levelling) return deck.setLevel(1);
    const { entries } = this.queue;
    const at = entries.findIndex(({ key }) => key === deck.key);
    const inAlbum = song.album_id !== null && [at - 1, at + 1].some((index) => entries[index]?.song.album_id === song.album_id);
    const gain = await this.#leveller.gainFor(song, inAlbum);
    if (deck.song === song && preferences.levelling) deck.setLevel(gain);
  }

  // ---- as time goes by

  #look(): void {
    const deck = this.#deck;
    if (!deck?.song) return;
    while (deck.advance()) this.#advance();
    if (deck.key === this.entry?.key && this.trouble === 'none') {
      if (deck.timeS !== this.timeS) this.#progressAt = performance.now();
      this.timeS = deck.timeS;
      this.durationS = deck.durationS;
      this.bufferedS = deck.bufferedS;
    }
    if (this.sleep.kind === 'at' && Date.now() >= this.sleep.time) {
      this.sleep = { kind: 'off' };
      this.pause();
    }
    if (!this.playing) return;
    if (performance.now() - this.#progressAt > stallMs) return this.#isPausedFromOutside ? this.pause() : this.#failed();
    if (performance.now() - this.#savedAt > saveMs) this.#save();
    if (deck.continues || this.#isCutOff(deck.durationS)) return;
    if (deck.leftS < prefetchS) this.#prefetch();
    if (deck.leftS < handoverS) this.#scheduleHandover();
  }

  /** A second end at the same position is the real one: the stored duration can be wrong. */
  #isCutOff(endS: number): boolean {
    const repeated = this.#cutOffAtS !== null && Math.abs(endS - this.#cutOffAtS) < 1;
    return !repeated && endS < (this.song?.duration_ms ?? 0) / 1000 - cutOffS;
  }

  #prefetch(): void {
    const idle = this.#idle!;
    const entry = this.#followingEntry();
    // After a handover the other deck is still playing its last moments.
    if (!entry || !idle.element.paused || (idle.key === entry.key && idle.timeS === 0)) return;
    idle.load(entry);
    void this.#level(idle);
  }

  /** Starts the next song so that its first sample follows the last one of this. */
  #scheduleHandover(): void {
    const idle = this.#idle!;
    const next = this.#followingEntry();
    if (this.#handover || idle.element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA) return;
    if (!next || !this.#isPrefetched(next)) return;
    this.#handover = setTimeout(
      () => {
        const called = performance.now();
        idle.element.play().then(
          () => this.#measureStart(idle, called),
          () => {},
        );
        this.#active = 1 - this.#active;
        this.#advance();
      },
      Math.max(0, (this.#deck!.leftS - this.#startLatencyS) * 1000),
    );
  }

  #measureStart(deck: Deck, called: number): void {
    requestAnimationFrame(() => {
      const latency = (performance.now() - called) / 1000 - deck.timeS;
      if (latency > 0 && latency < 0.2) this.#startLatencyS += 0.3 * (latency - this.#startLatencyS);
    });
  }

  /** The active deck plays the following entry already. */
  #advance(): void {
    this.#handover = undefined;
    const index = this.queue.entries.findIndex(({ key }) => key === this.#deck!.key);
    if (index >= 0) this.queue = { ...this.queue, index };
    this.#entered(0);
  }

  #sounding(): void {
    this.waiting = false;
    this.trouble = 'none';
    this.#retries = 0;
    this.#wasServed = false;
    this.#unplayable = 0;
    if (this.#deck!.fellBack && this.song) void kept.convert(this.song);
    media.showPosition(this);
  }

  #ended(): void {
    while (this.#deck!.advance()) this.#advance();
    const endS = this.#deck!.timeS;
    if (this.#isCutOff(endS)) {
      this.#cutOffAtS = this.timeS = endS;
      return this.#failed();
    }
    const sleeps = this.sleep.kind === 'end';
    const index = sleeps ? this.#afterSkip(this.queue) : this.#following(this.queue);
    if (sleeps) this.sleep = { kind: 'off' };
    if (index === null) return this.stop();
    this.#setQueue({ ...this.queue, index });
    if (sleeps) this.stop();
    else this.#begin(0);
  }

  #failed(): void {
    const deck = this.#deck!;
    if (!deck.song || !this.playing) return;
    this.#progressAt = performance.now();
    const { code } = deck.element.error ?? {};
    const undecodable = code === MediaError.MEDIA_ERR_DECODE;
    if (undecodable && deck.transcoding) return this.#fallBack();
    if (this.#retries >= retriesMs.length) {
      this.pause();
      this.trouble = 'unreachable';
      return;
    }
    this.trouble = 'reconnecting';
    this.waiting = true;
    // An element reports an unknown codec, an error response and a failed connection alike.
    const refused = code === MediaError.MEDIA_ERR_SRC_NOT_SUPPORTED;
    const { key, song, spliced } = deck;
    clearTimeout(this.#retry);
    this.#retry = setTimeout(async () => {
      const verdict = (refused || undecodable) && !spliced ? await probeAudio(song, deck.transcoding) : 'unreachable';
      if (deck !== this.#deck || deck.key !== key || !this.playing) return;
      if (verdict === 'refused') return this.#skipUnplayable();
      if (verdict === 'unreachable' && this.#skipToDownload()) return;
      // The connection may have just come back, so each format gets a second chance.
      if (verdict === 'served' && (undecodable || this.#wasServed)) return this.#fallBack();
      this.#wasServed = verdict === 'served';
      this.#reload(deck.retryMode);
    }, retriesMs[this.#retries++]);
  }

  #reload(mode: Mode): void {
    this.#deck!.reload(this.timeS, mode);
    this.#startElement(this.#deck!);
  }

  /** The browser cannot decode what the deck has loaded. */
  #fallBack(): void {
    const mode = this.#deck!.fallbackMode;
    if (!mode) return this.#skipUnplayable();
    this.#wasServed = false;
    this.#retries = 0;
    this.#reload(mode);
  }

  /** Leaves a song that cannot start without a node, if a download comes later in the queue. */
  #skipToDownload(): boolean {
    if (connection.reachable || this.#picked || this.timeS > 0 || (kept.has(this.song!.id) && !this.#deck!.fellBack)) return false;
    const index = queues.nearest(this.queue, 1, ({ song }) => kept.has(song.id) && song.id !== this.song!.id);
    if (index === null || (this.#unplayable += 1) >= this.queue.entries.length) return false;
    this.#jump(index);
    return true;
  }

  /** Goes on with the next song, unless nothing in the queue can be played. */
  #skipUnplayable(): void {
    this.#unplayable += 1;
    const index = this.#afterSkip(this.queue);
    if (this.#picked || index === null || this.#unplayable >= this.queue.entries.length) {
      this.pause();
      this.trouble = 'unplayable';
    } else {
      toast(t('trouble.skipped', { title: this.song!.title }));
      this.#jump(index);
    }
  }

  #save(): void {
    this.#savedAt = performance.now();
    if (!this.#superseded) this.#saved?.save({ queue: this.queue, timeS: this.timeS });
  }
}

export const player = new Player();
