// SPDX-License-Identifier: AGPL-3.0-or-later
import { audioUrl } from '../api/client';
import type { Song } from '../api/types';
import { kept } from '../library/kept.svelte';
import { isWebKit, preferences } from '../preferences.svelte';
import { feedFor, isStreamed, splices } from './gapless/choice';
import { loadStreaming, streaming } from './gapless/lazy';
import type { Splicer } from './gapless/splicer';
import type { Entry } from './queue';
import { kbpsOf, mp3, streamLimit, transcodingFor, type Transcoding } from './transcoding';

const levelRampS = 0.02;
/** An exact seek in a downloaded MP3 reads the file from its start. In a longer one, only a session waits for that. */
const scannedBytesMax = 32e6;
/** An element estimates the length of an MP3 without a Xing header or of a chained Ogg, and can be minutes off. */
const misjudgedByS = 1;
const misjudgedFormats = ['mp3', 'vorbis', 'opus'];
/** A spliced stream that breaks this soon after its start may have met a damaged part of the file. */
const provenS = 5;
/** Browsers start with a fraction of a second, and then stutter on a link that is barely fast enough. */
const startBufferS = 1.5;
const fillPollMs = 10;
/** A browser may misjudge what it has buffered, so it is not overruled for longer. */
const fillMaxMs = 4_000;
/** HTMLMediaElement.NETWORK_LOADING */
const networkLoading = 2;

/** `best` splices where it can. The others are fallbacks: a plain element, a transcoded stream, and MP3. */
export type Mode = 'best' | 'plain' | 'transcoded' | 'mp3';

/**
 * One audio element with its own level. It plays one song, or several of an album as one stream. Two decks take turns,
 * so that a song can begin where another ends.
 */
export class Deck {
  readonly element = new Audio();
  /** Null while it plays past the audio graph. The fader is apart from the level, which may change during a crossfade. */
  #nodes: { context: AudioContext; gain: GainNode; fader: GainNode } | null = null;
  /** It plays the end of a song under the start of the next. */
  fadesOut = false;
  #entry: Entry | null = null;
  #splicer: Splicer | null = null;
  transcoding: Transcoding | null = null;
  #mode: Mode = 'best';
  /** Where in the song a transcoded stream starts. */
  #offsetS = 0;
  #loadedAtS = 0;
  /** Another object with each load and seek. */
  stream: object = {};
  /** Whether the stream is a transcode because the link is slow. */
  reduced = false;
  /** How often the element has reported data before it found the audio. */
  #openingReports = 0;
  #fill: { look: () => void; timer: ReturnType<typeof setInterval> } | null = null;

  /** `following` gives the queue's entry after another one. `onReloaded`: a stream that was playing needs a new start. */
  constructor(
    private readonly following: (entry: Entry) => Entry | null,
    private readonly seeksExactly: () => boolean,
    private readonly onReloaded: () => void,
  ) {
    this.element.preload = 'auto';
    this.element.addEventListener('progress', () => (this.#openingReports += 1));
    // A hidden tab may get a timer only once a minute.
    for (const type of ['progress', 'suspend', 'canplay'])
      this.element.addEventListener(type, () => this.#fill?.look());
    // WebKit allows autoplay per element, once load() has been called on it during a user gesture.
    this.element.load();
  }

  /** Plays through the graph from now on. That cannot be undone. */
  connect(context: AudioContext, output: AudioNode): void {
    const { gain, fader } = (this.#nodes = { context, gain: context.createGain(), fader: context.createGain() });
    context.createMediaElementSource(this.element).connect(gain).connect(fader).connect(output);
    this.element.muted = false;
  }

  get song(): Song | null {
    return this.#entry?.song ?? null;
  }
  /** The song whose bytes arrive: a spliced stream is ahead of what plays. */
  get loadingSong(): Song | null {
    return this.#splicer?.parts.at(-1)?.entry.song ?? this.song;
  }
  /** Key of the queue's entry that is loaded. */
  get key(): number | null {
    return this.#entry?.key ?? null;
  }
  get spliced(): boolean {
    return this.#splicer !== null;
  }
  /** Whether the browser has failed to decode the original. */
  get fellBack(): boolean {
    return this.#mode === 'transcoded' || this.#mode === 'mp3';
  }
  /** The mode in which to load the same format again. */
  get retryMode(): Mode {
    return this.#mode === 'best' ? 'plain' : this.#mode;
  }
  /** The same after a broken connection. A plain element would only estimate the position. */
  get resumeMode(): Mode {
    const isSuspect = this.#splicer && Math.abs(this.timeS - this.#loadedAtS) < provenS;
    return this.fellBack || isSuspect ? this.retryMode : 'best';
  }
  /** The mode to try if the browser cannot decode this format; null after the last. */
  get fallbackMode(): Mode | null {
    if (!this.transcoding) return 'transcoded';
    return this.transcoding.format === 'mp3' ? null : 'mp3';
  }
  /** Whether this deck plays the following song too. */
  get continues(): boolean {
    return this.#splicer?.continues ?? false;
  }

  /** Whether it has only a song's first seconds, and waits for `release()`. */
  get cued(): boolean {
    return this.#splicer?.cued ?? false;
  }
  release(): void {
    this.#splicer?.release();
  }

  load(entry: Entry, atS = 0, mode: Mode = 'best', cued = false): void {
    const { song } = entry;
    this.#reset(entry);
    this.#mode = mode;
    this.#loadedAtS = atS;
    if (mode === 'best' && this.#suitsSplicer(entry)) {
      const { stream } = this;
      const restart = (other: Mode) => {
        const { paused } = this.element;
        this.reload(this.timeS || atS, other);
        if (!paused) this.onReloaded();
      };
      if (streaming)
        this.#splicer = new streaming.Splicer(this.element, entry, atS, this.following, () => restart('plain'), cued);
      else {
        this.#clearSource();
        void loadStreaming()
          .catch(() => null)
          .then((loaded) => stream === this.stream && restart(loaded ? 'best' : 'plain'));
      }
    } else {
      const canPlay = (type: string) => this.element.canPlayType(type) !== '';
      const limit = streamLimit(song);
      if (mode === 'mp3') this.transcoding = mp3(limit);
      else if (this.fellBack || !kept.has(song.id))
        this.transcoding = transcodingFor(song, limit, canPlay, this.fellBack);
      this.reduced = preferences.quality === 'auto' && limit !== null && this.transcoding !== null;
      const offsetMs = this.transcoding ? Math.floor(atS * 1000) : 0;
      this.#offsetS = offsetMs / 1000;
      this.element.src = audioUrl(song, this.transcoding && { ...this.transcoding, offset_ms: offsetMs || null });
    }
    if (!this.transcoding) this.element.currentTime = atS;
  }

  /** A plain element reads a file's tags and cover first, and only estimates a position in an MP3. */
  #suitsSplicer(entry: Entry): boolean {
    const { song } = entry;
    if (isStreamed(song)) return true;
    const via = feedFor(song)?.via;
    const next = this.following(entry)?.song;
    if (via && next && splices(song, next)) return true;
    return !!via && song.format === 'mp3' && (song.size <= scannedBytesMax || this.seeksExactly());
  }

  /** Whether this entry is loaded, and no error has ended it: an element that failed stays silent. */
  holds(key: number): boolean {
    // The quality may have been changed since a song was cued.
    return this.key === key && this.element.error === null && (!this.cued || streaming!.hasStart(this.song!));
  }

  unload(): void {
    this.#reset(null);
    this.#clearSource();
  }

  #clearSource(): void {
    this.element.removeAttribute('src');
    this.element.load();
  }

  #reset(entry: Entry | null): void {
    this.#splicer?.dispose();
    this.#splicer = this.transcoding = null;
    this.#offsetS = 0;
    this.#entry = entry;
    this.stream = {};
    this.reduced = false;
    this.#openingReports = 0;
    this.fadesOut = false;
    if (this.#nodes) this.#nodes.fader.gain.cancelScheduledValues(0).value = 1;
    this.#endFilling();
  }

  /** Keeps a playing element still until it has a reserve, then calls `done`. Pausing would need another gesture. */
  fill(done: () => void): void {
    if (this.filling || this.transcoding || this.isDownload || isWebKit() || !this.#lacksReserve) return;
    this.element.playbackRate = 0;
    let unreadyAt = performance.now();
    const look = () => {
      if (this.element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA) unreadyAt = performance.now();
      if (this.#lacksReserve && performance.now() - unreadyAt < fillMaxMs) return;
      this.#endFilling();
      done();
    };
    this.#fill = { look, timer: setInterval(look, fillPollMs) };
  }

  get filling(): boolean {
    return this.#fill !== null;
  }

  get #lacksReserve(): boolean {
    const { paused, error } = this.element;
    return this.loading && this.aheadS < startBufferS && !this.#splicer?.hasHeadroom && !paused && !error;
  }

  #endFilling(): void {
    clearInterval(this.#fill?.timer);
    this.#fill = null;
    this.element.playbackRate = 1;
  }

  /** Takes up the song again at a moment, after an error. */
  reload(atS: number, mode: Mode): void {
    if (this.#entry) this.load(this.#entry, atS, mode);
  }

  /** Streams have no byte ranges, so seeking in them can start a new one, which leaves the element paused. */
  seek(seconds: number): void {
    const target = seconds + this.#originS;
    const estimates = this.song?.format === 'mp3' && isStreamed(this.song);
    this.stream = {};
    if (this.transcoding) this.reload(seconds, this.retryMode);
    else if (this.#splicer ? this.#bufferedUntil(target) === null : this.element.src === '' || estimates)
      this.reload(seconds, 'best');
    else this.element.currentTime = target;
  }

  /** Moves on if a spliced stream has reached its next song, and says so. */
  advance(): boolean {
    if (!this.#splicer?.advance()) return false;
    this.#entry = this.#splicer.parts[0].entry;
    return true;
  }

  /** Call when the order of the queue has changed. */
  replan(): void {
    this.#splicer?.replan();
  }

  setLevel(gain: number, rampS = levelRampS): void {
    this.#nodes?.gain.gain.setTargetAtTime(gain, this.#nodes.context.currentTime, rampS);
  }

  /** Two decks that fade at once keep about the same power. The next load ends the fade. */
  fade(to: 0 | 1, seconds: number): void {
    const { context, fader } = this.#nodes!;
    const now = context.currentTime;
    this.fadesOut = to === 0;
    fader.gain
      .cancelScheduledValues(0)
      .setValueAtTime(1 - to, now)
      .linearRampToValueAtTime(Math.SQRT1_2, now + seconds / 2)
      .linearRampToValueAtTime(to, now + seconds);
  }

  /** The element's time at the start of the song. */
  get #originS(): number {
    return this.#splicer ? this.#splicer.parts[0].originS : -this.#offsetS;
  }

  get timeS(): number {
    return Math.max(0, this.element.currentTime - this.#originS);
  }

  /** The best known length: the element's, or the node's while it is not known. */
  get durationS(): number {
    const measured = this.#splicer ? this.#splicer.parts[0].lengthS : this.transcoding ? null : this.element.duration;
    const stated = (this.song?.duration_ms ?? 0) / 1000;
    if (!this.song || !measured || !Number.isFinite(measured)) return stated;
    return misjudgedFormats.includes(this.song.format) && Math.abs(measured - stated) > misjudgedByS
      ? stated
      : measured;
  }

  get leftS(): number {
    return this.durationS - this.timeS;
  }

  get bufferedS(): number {
    return (this.#bufferedUntil(this.element.currentTime) ?? this.element.currentTime) - this.#originS;
  }

  get aheadS(): number {
    return this.bufferedS - this.timeS;
  }

  get isDownload(): boolean {
    return !this.transcoding && !!this.song && kept.has(this.song.id);
  }

  /** Whether it is using the network. An element stops when it has enough. */
  get loading(): boolean {
    if (this.#splicer) return this.#splicer.loading;
    if (this.isDownload) return false;
    const { networkState, readyState } = this.element;
    return readyState === 0 || (networkState === networkLoading && this.aheadS < this.leftS - 0.1);
  }

  get stalled(): boolean {
    return this.filling || this.element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA;
  }

  get kbps(): number {
    return this.transcoding?.bitrate ?? kbpsOf(this.song!);
  }

  /** Of this stream. An element tells only the seconds that it has. */
  get receivedKbit(): number {
    if (this.#splicer) return this.#splicer.receivedBytes / 125;
    const { buffered } = this.element;
    let seconds = 0;
    for (let i = 0; i < buffered.length; i += 1) seconds += buffered.end(i) - buffered.start(i);
    return seconds * this.kbps;
  }

  get openingReports(): number {
    return this.#splicer || this.element.readyState > 0 ? 0 : this.#openingReports;
  }

  #bufferedUntil(time: number): number | null {
    const { buffered } = this.element;
    for (let i = 0; i < buffered.length; i += 1)
      if (buffered.start(i) <= time + 0.1 && time <= buffered.end(i)) return buffered.end(i);
    return null;
  }
}
