// SPDX-License-Identifier: AGPL-3.0-or-later
import type { DerivedFacts, Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { connection } from '../library/connection.svelte';
import { kept } from '../library/kept.svelte';
import { preferences } from '../preferences.svelte';
import { toast } from '../ui/toasts.svelte';
import { Continuation } from './continuation';
import * as media from './media_session';
import { Playback, type Source, type Trouble } from './playback.svelte';
import * as queues from './queue';
import type { Failure } from './recovery';
import { SavedQueue, type Saved } from './saved_queue';
import type { Shared } from './shared';

const saveMs = 5_000;
const radioSkipsMax = 30;

export type Sleep = { kind: 'off' } | { kind: 'end' } | { kind: 'at'; time: number };

/**
 * The listener's commands, and the queue that they change. One for the page. `Playback` makes the sound, and its
 * events never pass through the public commands. While a listening session is followed, the commands go to it.
 */
export class Player {
  shared = $state.raw<Shared | null>(null);
  sleep = $state.raw<Sleep>({ kind: 'off' });
  /** Set when the listener plays or edits this device's own queue, and cleared by whoever watches it. */
  used = $state(false);

  #queue = $state.raw<queues.Queue>(queues.emptyQueue);
  /** The position in `#queue` while a session has the playback. */
  #parkedS = 0;
  readonly #source: Source = {
    entry: () => this.entry,
    following: (after) => this.#followingEntry(after),
    inAlbum: (key) => queues.inAlbum(this.queue.entries, key),
    entered: (key) => this.#entered(key),
    ended: () => this.#ended(),
    started: () => this.announce(),
    sounding: () => (this.#skipped = 0),
    paused: () => this.#save(),
    tick: () => this.onTick(),
    skip: (failure) => this.#skip(failure),
    skipToDownload: () => this.#skipToDownload(),
  };
  readonly playback: Playback = new Playback(this.#source);
  readonly #continuation = new Continuation(() => this.#queue, (queue) => this.#replaceQueue(queue));
  /** Songs that have failed in a row. */
  #skipped = 0;
  #savedAt = 0;
  /** The listener picked this song, so a failure must not start another. */
  #picked = false;
  #saved: SavedQueue | null = null;
  readonly #tabs = new BroadcastChannel('kadenza.playback');
  /** Another tab has played since this one, so its queue is the one to keep. */
  #superseded = false;
  /** Counts the listener's choices, so that a list that loads slowly does not replace a later one. */
  #choices = 0;
  /** The queue has run out, and plays on if more songs arrive. */
  #awaitsMore = false;

  constructor() {
    media.connect(this);
    addEventListener('pagehide', () => this.#save());
    this.#tabs.onmessage = () => {
      this.#superseded = true;
      this.#awaitsMore = false;
      if (this.playback.playing) this.playback.pause();
    };
  }

  /** Restores this user's queue and saves it from now on. Without a user, as on the share page, nothing is saved. */
  async open(user: string): Promise<void> {
    const store = (this.#saved = new SavedQueue(user));
    const saved = await store.load();
    if (saved && store === this.#saved && !this.entry) this.#restore(saved);
  }

  /** Takes the queue that another tab has saved since, unless this one plays. */
  async catchUp(): Promise<void> {
    const store = this.#saved;
    if (this.playing || !store?.isOutdated) return;
    const saved = await store.load();
    if (!saved || store !== this.#saved || this.shared || this.playing) return;
    this.#superseded = true;
    this.playback.stop();
    this.#restore(saved);
    this.#superseded = false;
  }

  #restore(saved: Saved): void {
    this.#queue = saved.queue;
    this.playback.timeS = saved.timeS;
    this.playback.durationS = (this.song?.duration_ms ?? 0) / 1000;
  }

  /** Saves the queue and leaves nothing of it for the next user. */
  close(): void {
    this.#save();
    this.#saved = null;
    this.#choices += 1;
    this.used = false;
    this.#queue = queues.emptyQueue;
    this.sleep = { kind: 'off' };
    this.stop();
    media.showNothing();
  }

  /** Sets this device's own queue aside. */
  follow(shared: Shared): void {
    this.#save();
    this.#parkedS = this.timeS;
    this.#awaitsMore = false;
    this.shared = shared;
    this.playback.source = shared.source;
  }

  /** The output of the user's own session plays on with its queue. Any other device gets its own back, paused. */
  unfollow(): void {
    if (!this.shared) return;
    const { queue, timeS } = this.own;
    const playsOn = this.shared.own !== null && this.playback.playing;
    if (!playsOn) this.playback.stop();
    this.shared = null;
    this.playback.source = this.#source;
    this.playback.timeS = timeS;
    this.playback.durationS = 0;
    this.#replaceQueue(queue);
    if (this.song) media.showSong(this);
    else media.showNothing();
    if (!playsOn) [this.playback.facts, this.playback.bufferedS] = [null, 0];
  }

  get queue(): queues.Queue {
    return this.shared?.queue ?? this.#queue;
  }
  /** The queue to save, which is never that of somebody else's session. */
  get own(): Saved {
    return this.shared?.own ?? { queue: this.#queue, timeS: this.shared ? this.#parkedS : this.timeS };
  }
  /** Whether this tab makes sound. `playing` is also true on a remote control. */
  get audible(): boolean {
    return this.playback.playing && !this.shared?.blocked;
  }
  get ranOut(): boolean {
    return this.#awaitsMore;
  }
  get mayControl(): boolean {
    return this.shared?.mayControl ?? true;
  }
  get entry(): queues.Entry | null {
    return queues.currentEntry(this.queue);
  }
  get song(): Song | null {
    return this.entry?.song ?? null;
  }
  get playing(): boolean {
    return (this.shared ?? this.playback).playing;
  }
  get waiting(): boolean {
    return this.playback.waiting;
  }
  get timeS(): number {
    return (this.shared ?? this.playback).timeS;
  }
  get durationS(): number {
    return this.shared ? (this.song?.duration_ms ?? 0) / 1000 : this.playback.durationS;
  }
  get bufferedS(): number {
    return this.shared?.sounds === false ? 0 : this.playback.bufferedS;
  }
  get trouble(): Trouble {
    return this.playback.trouble;
  }
  get facts(): DerivedFacts | null {
    return (this.shared ?? this.playback).facts;
  }
  get volume(): number {
    return this.shared?.remoteVolume ?? preferences.volume;
  }
  set volume(volume: number) {
    const limited = Math.min(1, Math.max(0, volume));
    if (!this.#isRemote) this.setDeviceVolume(limited);
    this.shared?.setVolume(limited);
  }
  get muted(): boolean {
    return (this.shared?.remoteVolume ?? this.deviceVolume) === 0;
  }
  get deviceVolume(): number {
    return preferences.muted ? 0 : preferences.volume;
  }
  get #isRemote(): boolean {
    return typeof this.shared?.remoteVolume === 'number';
  }

  setDeviceVolume(volume: number): void {
    if (volume === this.deviceVolume) return;
    preferences.volume = volume;
    preferences.muted = false;
    this.playback.applyVolume();
  }

  toggleMute(): void {
    if (this.#isRemote) return this.shared!.toggleRemoteMute();
    preferences.muted = !this.muted;
    if (preferences.volume === 0) preferences.volume = 0.2;
    this.playback.applyVolume();
    this.shared?.setVolume(this.deviceVolume);
  }

  // ---- what listeners do

  /** `index` is the song that was picked, if any. `rest` continues the list after these songs. */
  playSongs(songs: Song[], index?: number, atS = 0, rest: queues.Rest | null = null): void {
    if (songs.length === 0) return;
    this.#choices += 1;
    this.shared?.leaveIfUnused();
    const queue = queues.playAll(this.#outgoing, songs, index ?? 0, Math.random, rest);
    const picked = index === undefined ? undefined : songs[index];
    if (this.shared) return this.shared.choose(queue, atS, picked, () => this.playSongs(songs, index, atS, rest));
    this.#setQueue(queue);
    this.playback.begin(atS);
    this.#picked = true;
  }

  playShuffled(songs: Song[], rest: queues.Rest | null = null): void {
    if (songs.length === 0) return;
    this.#choices += 1;
    this.shared?.leaveIfUnused();
    const plain = { ...this.#outgoing, unshuffled: null };
    const first = Math.floor(Math.random() * songs.length);
    const queue = queues.shuffle(queues.playAll(plain, songs, first, Math.random, rest), Math.random);
    if (this.shared) return this.shared.choose(queue, 0, undefined, () => this.playShuffled(songs, rest));
    this.#setQueue(queue);
    this.playback.begin(0);
  }

  /** Call within the listener's gesture: WebKit allows sound only to elements that were made during one. */
  async playWhenLoaded(list: Promise<queues.SongList>, shuffled: boolean): Promise<void> {
    const choice = (this.#choices += 1);
    this.playback.unlock();
    const { songs, rest } = await list;
    if (choice !== this.#choices) return;
    if (shuffled) this.playShuffled(songs, rest);
    else this.playSongs(songs, undefined, 0, rest);
  }

  /** Call within the listener's gesture. A song that is playing goes on, and the radio follows it and Up next. */
  async playRadio(seed: queues.RadioSeed, loading: Promise<Song[]>): Promise<void> {
    const choice = (this.#choices += 1);
    this.playback.unlock();
    const songs = await loading;
    if (choice !== this.#choices) return;
    this.shared?.leaveIfUnused();
    if (this.shared) return this.shared.playRadio(seed, songs);
    const starts = !this.playing && this.song?.id !== seed.id;
    const queue = starts ? queues.playAll(this.#outgoing, songs.slice(0, 1), 0, Math.random) : this.queue;
    this.#setQueue(queues.startRadio(queue, seed, songs.slice(starts ? 1 : 0)));
    if (starts) this.playback.begin(0);
  }

  /** Appends the next page of a long list. */
  loadMore(): Promise<void> {
    return this.shared ? Promise.resolve() : this.#continuation.loadPage();
  }

  playEntry(key: number): void {
    if (this.#indexOf(key) < 0) return;
    this.#choices += 1;
    if (this.shared) return this.shared.playEntry(key);
    this.#setQueue(queues.pick(this.queue, key));
    this.playback.begin(0);
    this.#picked = true;
  }

  /** To Up next. */
  add(songs: Song[], where: 'next' | 'last'): void {
    if (this.shared) return this.shared.add(songs, where);
    this.#setQueue(queues.add(this.queue, songs, where));
  }

  /** To the end of the list. */
  append(songs: Song[]): void {
    if (this.shared) return this.shared.append(songs);
    this.#setQueue(queues.append(this.queue, songs));
  }

  remove(key: number): void {
    if (this.shared) return this.shared.remove(key);
    const current = this.entry?.key === key;
    this.#setQueue(queues.remove(this.queue, key));
    if (!current) return;
    if (this.entry && this.playing) this.playback.begin(0);
    else this.stop();
  }

  /** Shows a song's edited tags. Replaced audio plays from the song's next start. */
  update(song: Song): void {
    if (this.shared) return this.shared.update(song);
    this.#setQueue({ ...this.queue, entries: this.queue.entries.map((entry) => (entry.song.id === song.id ? { ...entry, song } : entry)) });
    media.showSong(this);
  }

  move(from: number, to: number): void {
    if (this.shared) return this.shared.move(from, to);
    this.#setQueue(queues.move(this.queue, from, to));
  }

  clear(): void {
    if (this.shared) return this.shared.clear();
    this.#setQueue(queues.clear(this.queue));
  }

  toggleShuffle(): void {
    if (this.shared) return this.shared.shuffle();
    this.#setQueue(this.queue.unshuffled ? queues.unshuffle(this.queue) : queues.shuffle(this.queue, Math.random));
  }

  cycleRepeat(): void {
    if (this.shared) return this.shared.cycleRepeat();
    this.#setQueue({ ...(this.queue.radio ? this.queue : queues.withoutRadio(this.queue)), repeat: queues.nextRepeat[this.queue.repeat] });
  }

  toggle(): void {
    if (this.playing) this.pause();
    else this.play();
  }

  play(): void {
    if (this.shared) return this.shared.play();
    this.used = true;
    this.playback.play();
  }

  pause(): void {
    if (this.shared) return this.shared.pause();
    this.used = true;
    this.#awaitsMore = false;
    this.playback.pause();
  }

  pauseByMediaKey(): void {
    if (this.shared) this.shared.pauseByMediaKey();
    else this.pause();
  }

  /** Silences this device. A session goes on. */
  pauseHere(): void {
    if (this.shared) this.shared.pauseHere();
    else this.pause();
  }

  stop(): void {
    if (this.shared) return this.shared.pauseByMediaKey();
    this.#awaitsMore = false;
    this.playback.stop();
  }

  seek(seconds: number): void {
    if (this.shared) return this.shared.seek(seconds);
    this.used = true;
    this.playback.seek(seconds);
  }

  next(): void {
    if (this.shared) return this.shared.next();
    this.used = true;
    const index = this.#afterSkip(this.queue);
    if (index === null) void this.#runOut();
    else if (this.#isAvailable(this.queue.entries[index]) || !kept.has(this.song!.id)) this.#jump(index);
    else toast(t('queue.no_downloads'));
  }

  /** To the beginning of the song, or to the one before when it has just begun. */
  previous(): void {
    if (this.shared) return this.shared.previous();
    this.used = true;
    if (this.timeS > queues.backToStartS) this.seek(0);
    else if (connection.reachable || !this.song || kept.songs.length === 0) this.#jump(queues.beforeSkip(this.queue));
    else this.#jump(queues.nearest(this.queue, -1, (entry) => this.#isAvailable(entry)) ?? this.queue.index);
  }

  setSleep(sleep: Sleep): void {
    this.sleep = sleep;
    this.#setQueue(this.#queue);
  }

  setLevelling(on: boolean): void {
    preferences.levelling = on;
    this.playback.applyLevelling();
  }

  setAutoplay(on: boolean): void {
    preferences.autoplay = on;
    if (this.shared) return;
    if (on) void this.#continuation.refill();
    else if (!this.queue.radio) this.#setQueue(queues.withoutRadio(this.queue));
  }

  // ---- the order of play

  /** The queue that another list replaces. A song added to an empty queue is current, but belongs to Up next until it plays. */
  get #outgoing(): queues.Queue {
    // A session keeps its Up next by itself.
    if (this.shared) return { ...this.queue, entries: [], index: -1 };
    const unheard = this.queue.index === 0 && !this.playing && this.timeS === 0 && !this.#awaitsMore;
    return unheard ? { ...this.queue, index: -1 } : this.queue;
  }

  #setQueue(queue: queues.Queue): void {
    this.#superseded = false;
    this.used = true;
    this.#replaceQueue(queue);
  }

  #replaceQueue(queue: queues.Queue): void {
    this.#queue = queue;
    this.playback.durationS ||= (this.song?.duration_ms ?? 0) / 1000;
    this.playback.replan();
    this.#save();
  }

  #indexOf(key: number | null | undefined): number {
    return this.queue.entries.findIndex((entry) => entry.key === key);
  }

  #followingEntry(after: queues.Entry | null): queues.Entry | null {
    if (this.sleep.kind === 'end') return null;
    const index = this.#following({ ...this.queue, index: this.#indexOf(after?.key) });
    return index === null ? null : this.queue.entries[index];
  }

  /** While no node is reachable: the downloads, and a song that is prefetched. */
  #isAvailable({ key, song }: queues.Entry): boolean {
    return connection.reachable || kept.has(song.id) || this.playback.hasPrefetched(key);
  }

  /** Passes over songs that are not available, if one that is comes later. */
  #afterSkip(queue: queues.Queue): number | null {
    return queues.nearest(queue, 1, (entry) => this.#isAvailable(entry)) ?? queues.afterSkip(queue);
  }

  #following(queue: queues.Queue): number | null {
    return queue.index < 0 || queue.repeat === 'one' ? queues.following(queue) : this.#afterSkip(queue);
  }

  #jump(index: number): void {
    this.#superseded = false;
    this.#replaceQueue(queues.step(this.queue, index));
    this.playback.begin(0);
  }

  async #runOut(): Promise<void> {
    this.playback.stop();
    this.#awaitsMore = true;
    await this.#continuation.refill();
    const index = this.#afterSkip(this.queue);
    if (this.#awaitsMore && index !== null) this.#jump(index);
  }

  // ---- events of the playback

  /** Silences the other tabs. */
  announce(): void {
    this.#superseded = this.#awaitsMore = false;
    this.#tabs.postMessage('playing');
  }

  #entered(key: number): void {
    const index = this.#indexOf(key);
    if (index >= 0 && index !== this.queue.index) this.#queue = queues.step(this.queue, index);
    this.#picked = false;
    this.#save();
    void this.#continuation.refill();
  }

  onTick(): void {
    if (this.sleep.kind === 'at' && Date.now() >= this.sleep.time) {
      this.sleep = { kind: 'off' };
      if (this.shared) this.shared.pauseHere();
      else this.playback.pause();
    }
    if (performance.now() - this.#savedAt > saveMs && (this.audible || (this.playing && this.shared?.own))) this.#save();
  }

  #ended(): void {
    if (this.sleep.kind === 'end') {
      this.sleep = { kind: 'off' };
      this.#setQueue(queues.step(this.queue, this.#afterSkip(this.queue) ?? this.queue.index));
      return this.playback.stop();
    }
    const index = this.#following(this.queue);
    if (index === null) void this.#runOut();
    else this.#jump(index);
  }

  /** Leaves a song that cannot start without a node, if a download comes later in the queue. */
  #skipToDownload(): boolean {
    if (connection.reachable || this.#picked) return false;
    return this.#skipTo(queues.nearest(this.queue, 1, ({ song }) => kept.has(song.id) && song.id !== this.song!.id));
  }

  #skip(failure: Failure): boolean {
    const { title } = this.song!;
    if (failure.trouble === 'node_offline') toast(t('trouble.node_offline.named', { title, nodes: failure.offlineNodes }));
    else if (failure.trouble === 'unreachable' || this.#picked) return false;
    const skipped = this.#skipTo(this.#afterSkip(this.queue));
    if (skipped && failure.trouble === 'unplayable') toast(t('trouble.skipped', { title }));
    return skipped;
  }

  /** Refuses once the whole queue has failed, or a long stretch of a radio, which has no end. */
  #skipTo(index: number | null): boolean {
    const { entries } = this.queue;
    this.#skipped += 1;
    if (index === null || this.#skipped >= (entries[index].origin === 'radio' ? radioSkipsMax : entries.length)) {
      this.#skipped = 0;
      return false;
    }
    this.#jump(index);
    return true;
  }

  #save(): void {
    this.#savedAt = performance.now();
    const { own } = this;
    [this.#queue, this.#parkedS] = [own.queue, own.timeS];
    if (!this.#superseded) this.#saved?.save(own);
  }
}

export const player = new Player();
