// SPDX-License-Identifier: AGPL-3.0-or-later
import { offline } from '../api/client';
import type { DerivedFacts, Song } from '../api/types';
import { kept } from '../library/kept.svelte';
import { listedAlbum } from '../library/offline';
import { isIos, preferences } from '../preferences.svelte';
import { Deck, type Mode } from './deck';
import { factsOf } from './facts';
import { streaming } from './gapless/lazy';
import { Leveller } from './leveller';
import * as media from './media_session';
import { link } from './quality/link';
import { LinkMonitor } from './quality/monitor';
import type { Entry } from './queue';
import { Recovery, type Failure } from './recovery';
import type { Transcoding } from './transcoding';

const watchMs = 200;
/** How long before its end the next song is fetched. */
const prefetchS = 30;
/** With so much buffered, the playing song can spare the link for the beginnings of the next ones. */
const predictAfterS = 4;
/** Below this the start of the next song is set by a timer of its own. */
const handoverS = 1;
/** Playback that gets neither data nor further for this long is reloaded: a stopped worker reports no error. */
const stallMs = 12_000;
/** While the node waits for the replicas. Longer than its own timeout. */
const nodeStallMs = 35_000;
/** A stream that ends this long before the song does was cut off. */
const cutOffS = 3;
const volumeRampS = 0.015;
/** So much of a song may have been fetched before the node became unreachable. */
const startS = 5;
/** A loudness that arrives in the middle of a song fades in. */
const lateLevelRampS = 1;

export type Trouble = 'none' | 'reconnecting' | Failure['trouble'];

/** Says what to play, and hears what became of it. */
export interface Source {
  entry(): Entry | null;
  /** What to join to the end of an entry; null for nothing. */
  following(after: Entry | null): Entry | null;
  /** Whether the entry has a neighbour from the same album. */
  inAlbum(key: number | null): boolean;
  /** Whether a seek must land on its target, even if that takes longer. */
  seeksExactly?(): boolean;
  /** How long songs of different albums overlap. A session has none, since its timeline knows no overlap. */
  crossfadeS?(): number;
  /** This entry has begun, by `begin()` or as the following one. */
  entered(key: number): void;
  /** The entry has ended, and no other was joined to it. */
  ended(): void;
  started(): void;
  sounding(): void;
  paused(): void;
  /** The browser wants a gesture before it plays. */
  blocked?(): void;
  /** A few times a second while a song is loaded. */
  tick?(): void;
  /** These two return whether another entry plays instead. */
  skip(failure: Failure): boolean;
  skipToDownload(): boolean;
  /** A session has none, since all its devices must play one file. */
  playOtherCopy?(nodeIsOffline: boolean, stillFails: () => boolean): Promise<void>;
}

/** The sound of this device: two decks that take turns, without a gap. It knows no queue. */
export class Playback {
  playing = $state(false);
  waiting = $state(false);
  timeS = $state(0);
  durationS = $state(0);
  bufferedS = $state(0);
  trouble = $state<Trouble>('none');
  facts = $state.raw<DerivedFacts | null>(null);
  /** Null for the original. `reduced`: because the link is slow. */
  transcoding = $state.raw<Transcoding | null>(null);
  reduced = $state(false);
  /** The node has said, during this stall, that it waits for the replicas. */
  nodeWaits = $state(false);

  #context: AudioContext | null = null;
  #output: GainNode | null = null;
  /** The system has stopped the graph of a song that was playing, as for a call. */
  #interrupted = false;
  #decks: Deck[] = [];
  #active = 0;
  readonly #leveller = new Leveller();
  #handover: ReturnType<typeof setTimeout> | undefined;
  /** From a call of play() to the first sound, as measured. */
  #startLatencyS = 0.02;
  #progressAt = 0;
  #receivedKbit = 0;
  readonly #monitor = new LinkMonitor({
    slower: () => this.#reduce(),
    nodeWaits: (waits) => (this.nodeWaits = waits),
  });
  #cutOffAtS: number | null = null;
  readonly #recovery = new Recovery({
    reload: (mode) => this.#reload(mode),
    giveUp: (failure) => this.#giveUp(failure),
    playOtherCopy: (...why) => this.source.playOtherCopy?.(...why),
    skipToDownload: () =>
      this.timeS < startS && (!kept.has(this.song!.id) || this.#deck!.fellBack) && this.source.skipToDownload(),
  });

  source: Source;

  constructor(source: Source) {
    this.source = $state.raw(source);
  }

  get song(): Song | null {
    return this.source.entry()?.song ?? null;
  }

  /** `timeS` is updated only a few times a second. */
  get exactTimeS(): number {
    const deck = this.#deck;
    return deck && deck.key === this.source.entry()?.key && this.trouble === 'none' ? deck.timeS : this.timeS;
  }

  /** Whether the song is neither loading nor seeking. */
  get ready(): boolean {
    const deck = this.#deck;
    return !!deck && this.trouble === 'none' && !deck.element.seeking && !deck.stalled;
  }

  get graphRuns(): boolean {
    return this.#context ? this.#context.state === 'running' : this.#decks.length > 0;
  }

  get outputLatencyS(): number {
    return this.#context?.outputLatency ?? 0;
  }

  /** Whether a seek ahead to this position needs no new request. */
  hasBuffered(seconds: number): boolean {
    return !!this.#deck && !this.#deck.transcoding && seconds < this.#deck.bufferedS;
  }

  play(): void {
    const entry = this.source.entry();
    if (!entry) return;
    if (!this.#deck?.holds(entry.key) || this.trouble !== 'none') return this.begin(this.timeS);
    this.playing = true;
    this.unlock();
    this.#startElement(this.#deck);
  }

  pause(): void {
    this.playing = this.#interrupted = false;
    this.waiting = link.busy = false;
    this.#handover = void clearTimeout(this.#handover);
    this.#recovery.reset();
    // WebKit does not resume an element after a call if pause() was called on it meanwhile.
    for (const { element } of this.#decks) if (!element.paused) element.pause();
    this.source.paused();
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
    if (this.#deck && this.#deck.key === this.source.entry()?.key) {
      this.#idle?.element.pause();
      this.#deck.seek(target);
      if (this.playing && this.#deck.element.paused) this.#startElement(this.#deck);
    }
    media.showPosition(this);
  }

  /** Call when the queue has changed. */
  replan(): void {
    this.#handover = void clearTimeout(this.#handover);
    for (const deck of this.#decks) deck.replan();
    const idle = this.#idle;
    const wanted = [this.source.entry(), this.source.following(this.source.entry())];
    if (idle?.song && !idle.fadesOut && !wanted.some((entry) => entry?.key === idle.key)) idle.unload();
  }

  /** Call within a gesture of the listener: WebKit allows sound only to elements that were made during one. */
  unlock(): void {
    this.#prepare();
    this.#connectIfNeeded();
    void this.#context?.resume();
  }

  hasPrefetched(key: number): boolean {
    return !!this.#idle?.holds(key) && !this.#idle.cued;
  }

  applyLevelling(): void {
    this.#connectIfNeeded();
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
    if (this.#decks.length > 0) return;
    // Without it iPhones end the sound of a page when their screen is locked.
    if ('audioSession' in navigator) (navigator.audioSession as { type: string }).type = 'playback';
    const following = (entry: Entry): Entry | null => this.source.following(entry);
    const seeksExactly = (): boolean => this.source.seeksExactly?.() ?? false;
    this.#decks = [0, 1].map(
      (index) => new Deck(following, seeksExactly, () => this.#startElement(this.#decks[index])),
    );
    this.applyVolume();
    for (const deck of this.#decks) {
      deck.element.addEventListener('progress', () => deck === this.#deck && (this.#progressAt = performance.now()));
      deck.element.addEventListener('ended', () => deck === this.#deck && this.#ended());
      deck.element.addEventListener('error', () => deck === this.#deck && this.#failed());
      deck.element.addEventListener('waiting', () => deck === this.#deck && this.#ranDry());
      deck.element.addEventListener('playing', () => deck === this.#deck && !deck.filling && this.#sounding());
      deck.element.addEventListener('pause', () => deck === this.#deck && this.#isPausedFromOutside && this.pause());
      deck.element.addEventListener(
        'play',
        () => deck === this.#deck && !this.playing && !deck.element.paused && this.play(),
      );
    }
    setInterval(() => this.#look(), watchMs);
  }

  /** On iOS the graph can play at the wrong pitch, so it is used there only for what an element cannot do. */
  #connectIfNeeded(): void {
    if (this.#context || this.#decks.length === 0) return;
    if (isIos() && !preferences.levelling && preferences.crossfadeS === 0 && preferences.volume === 1) return;
    const context = (this.#context = new AudioContext({ latencyHint: 'playback' }));
    this.#output = context.createGain();
    this.#output.gain.value = this.#outputGain;
    this.#output.connect(context.destination);
    for (const deck of this.#decks) deck.connect(context, this.#output);
    // iOS interrupts the audio graph for a call, and may let the element run on in silence.
    let wasRunning = context.state === 'running';
    context.onstatechange = () => {
      const running = context.state === 'running';
      if (wasRunning && !running && this.playing) {
        this.pause();
        this.#interrupted = true;
      } else if (running && this.#interrupted && !this.playing) this.play();
      wasRunning = running;
    };
  }

  /** By a phone call, unplugged headphones or another app. An element also pauses at its end and after an error. */
  get #isPausedFromOutside(): boolean {
    const { paused, ended, error } = this.#deck!.element;
    return this.playing && paused && !ended && !error;
  }

  get #outputGain(): number {
    // Loudness is heard by its logarithm; the square is near enough.
    return preferences.muted ? 0 : preferences.volume ** 2;
  }

  /** With a gain node, because iOS ignores an element's `volume`. */
  applyVolume(): void {
    this.#connectIfNeeded();
    if (!this.#output) for (const { element } of this.#decks) element.muted = preferences.muted;
    this.#output?.gain.setTargetAtTime(this.#outputGain, this.#context!.currentTime, volumeRampS);
  }

  /** Plays the current entry from a moment on. */
  begin(atS: number): void {
    const entry = this.source.entry();
    if (!entry) return;
    this.unlock();
    this.#monitor.wake();
    this.#handover = void clearTimeout(this.#handover);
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
  #isPrefetched(entry: Entry): boolean {
    return this.#idle!.holds(entry.key) && this.#idle!.timeS === 0;
  }

  /** The active deck has become another song. */
  #entered(atS: number): void {
    const deck = this.#deck!;
    deck.release();
    this.trouble = 'none';
    this.#recovery.reset();
    this.#cutOffAtS = null;
    this.timeS = atS;
    this.durationS = deck.durationS;
    this.waiting = deck.element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA;
    this.facts = null;
    this.source.entered(deck.key!);
    const song = deck.song!;
    void factsOf(song.id).then((facts) => deck.song === song && deck === this.#deck && (this.facts = facts));
    void this.#level(deck);
    if (kept.isOutdated(song)) void kept.refresh(song);
    media.showSong(this);
    media.showPosition(this);
  }

  #startElement(deck: Deck): void {
    this.source.started();
    this.#progressAt = performance.now();
    deck.element.play().catch((error: DOMException) => {
      // AbortError: something else was loaded meanwhile. Failures to load come as "error" events.
      if (error.name !== 'NotAllowedError') return;
      this.source.blocked?.();
      this.pause();
    });
    this.#fill(deck);
    media.showState(this);
  }

  /** Not in a listening session, where a delay is drift. */
  #fill(deck: Deck): void {
    if (this.source.seeksExactly?.()) return;
    deck.fill(() => deck === this.#deck && this.playing && !deck.stalled && !deck.element.error && this.#sounding());
    this.waiting ||= deck.filling;
  }

  #ranDry(): void {
    this.waiting = this.playing;
    if (this.playing) this.#fill(this.#deck!);
  }

  /** Continues at the same position in the quality that the link allows now. */
  #reduce(): void {
    const deck = this.#deck!;
    if (!this.playing || this.trouble !== 'none') return;
    this.#idle!.unload();
    this.#handover = void clearTimeout(this.#handover);
    // A spliced stream stalls here if the next song is late.
    if (deck.leftS < handoverS) return this.source.ended();
    this.timeS = deck.timeS;
    this.#reload(deck.retryMode);
  }

  async #level(deck: Deck): Promise<void> {
    const song = deck.song;
    if (!song) return;
    if (!preferences.levelling) return deck.setLevel(1);
    const gains = this.#leveller.gainsFor(song, this.source.inAlbum(deck.key));
    const applies = (): boolean => deck.song === song && preferences.levelling;
    const first = await gains.first;
    if (applies()) deck.setLevel(first);
    const final = await gains.final;
    if (applies() && final !== first) deck.setLevel(final, lateLevelRampS);
  }

  // ---- as time goes by

  #look(): void {
    const deck = this.#deck;
    if (!deck?.song) return;
    while (deck.advance()) this.#advance();
    if (deck.key === this.source.entry()?.key && this.trouble === 'none') {
      if (deck.timeS !== this.timeS) {
        this.#progressAt = performance.now();
        streaming?.earn(watchMs / 1000);
      }
      this.timeS = deck.timeS;
      this.durationS = deck.durationS;
      this.bufferedS = deck.bufferedS;
      [this.transcoding, this.reduced] = [deck.transcoding, deck.reduced];
    }
    this.source.tick?.();
    if (!this.playing) return;
    this.#watchLink(deck);
    if (this.ready && (deck.aheadS > predictAfterS || !deck.loading)) this.#predict();
    if (performance.now() - this.#progressAt > (this.nodeWaits ? nodeStallMs : stallMs))
      return this.#isPausedFromOutside ? this.pause() : this.#failed();
    if (deck.continues || this.#isCutOff(deck.durationS)) return;
    // The next song must not take the link from this one.
    if (deck.leftS < prefetchS && !deck.loading && !this.#monitor.testing) this.#prefetch();
    if (deck.leftS < handoverS + this.#overlapS) this.#scheduleHandover();
  }

  #predict(): void {
    const next = this.source.following(this.source.entry());
    for (const entry of [next, next && this.source.following(next)]) if (entry) streaming?.predict(entry.song, false);
    // An element that has its first frames starts without waiting for the page, which is busy after a click.
    if (next && streaming?.hasStart(next.song)) this.#prefetch(true);
  }

  #watchLink(deck: Deck): void {
    this.#monitor.look(deck);
    this.nodeWaits &&= deck.stalled;
    const { receivedKbit } = deck;
    if (receivedKbit > this.#receivedKbit) {
      this.#progressAt = performance.now();
      // The seconds of a transcode grow as it plays, also from the browser's cache.
      if (deck.loading && !deck.transcoding) offline.heard();
    }
    this.#receivedKbit = receivedKbit;
  }

  /** A second end at the same position is the real one: the stored duration can be wrong. */
  #isCutOff(endS: number): boolean {
    const repeated = this.#cutOffAtS !== null && Math.abs(endS - this.#cutOffAtS) < 1;
    return !repeated && endS < (this.song?.duration_ms ?? 0) / 1000 - cutOffS;
  }

  #prefetch(cued = false): void {
    const idle = this.#idle!;
    const entry = this.source.following(this.source.entry());
    // After a handover the other deck is still playing its last moments.
    if (!entry || !idle.element.paused) return;
    if (idle.key !== entry.key || idle.timeS > 0 || (idle.cued && !cued && !idle.holds(entry.key))) {
      idle.load(entry, 0, 'best', cued);
      void this.#level(idle);
    } else if (!cued) idle.release();
  }

  /** Of this song and the prefetched one. A short song keeps most of its length to itself. */
  get #overlapS(): number {
    const [song, next] = [this.#deck!.song!, this.#idle!.song];
    if (
      !next ||
      !this.#context ||
      next.id === song.id ||
      (song.album_id && (song.album_id === next.album_id || listedAlbum(song) === listedAlbum(next)))
    )
      return 0;
    return Math.min(this.source.crossfadeS?.() ?? 0, song.duration_ms / 4000, next.duration_ms / 4000);
  }

  /** Starts the next song so that its first sample follows the last one of this, or fades over to it. */
  #scheduleHandover(): void {
    const idle = this.#idle!;
    const next = this.source.following(this.source.entry());
    if (this.#handover || idle.element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA) return;
    if (!next || !this.#isPrefetched(next)) return;
    const overlapS = this.#overlapS;
    this.#handover = setTimeout(
      () => {
        if (overlapS > 0) {
          const seconds = Math.max(0, this.#deck!.leftS);
          this.#deck!.fade(0, seconds);
          idle.fade(1, seconds);
        }
        const called = performance.now();
        idle.element.play().then(
          () => this.#measureStart(idle, called),
          () => {},
        );
        this.#active = 1 - this.#active;
        this.#advance();
      },
      Math.max(0, (this.#deck!.leftS - overlapS - this.#startLatencyS) * 1000),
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
    this.#entered(0);
  }

  #sounding(): void {
    this.waiting = false;
    this.trouble = 'none';
    this.#recovery.reset();
    this.source.sounding();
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
    this.source.ended();
  }

  #failed(): void {
    if (!this.#deck!.song || !this.playing) return;
    this.#progressAt = performance.now();
    this.trouble = 'reconnecting';
    this.waiting = true;
    this.#recovery.failed(this.#deck!);
  }

  #giveUp(failure: Failure): void {
    if (this.source.skip(failure)) return;
    this.pause();
    this.trouble = failure.trouble;
  }

  #reload(mode: Mode): void {
    this.#deck!.reload(this.timeS, mode);
    this.#startElement(this.#deck!);
  }
}
