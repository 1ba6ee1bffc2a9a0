// SPDX-License-Identifier: AGPL-3.0-or-later
import { ApiError } from '../api/client';
import type { DerivedFacts } from '../api/types';
import { factsOf } from '../player/facts';
import { player } from '../player/player.svelte';
import { keysOf, shuffle, unshuffle, type Entry, type Queue } from '../player/queue';
import type { Saved } from '../player/saved_queue';
import type { Shared, Sleep } from '../player/shared';
import { lookUpSongs, newId, othersListen, type Command, type Device, type Session } from './api';
import { checked, continuationId, radioStart, settingsOf, songIds, without, type Backlog } from './backlog';
import { plan, type Plan } from './edits';
import { Output, type Programme } from './output.svelte';
import { stillDecides } from './reconnect';
import { Replica } from './replica.svelte';
import { SessionSongs } from './songs.svelte';
import { cursorAt, type Cursor } from './timeline';

const tickMs = 200;
const upcomingMin = 100;

/** This browser, as a followed session needs it. */
export interface Place {
  readonly user: string;
  readonly device: string;
  readonly devices: Device[];
  /** Whether this tab stands for the browser. */
  readonly leads: boolean;
  now(): number;
  playHere(): Promise<void>;
  leaveIfUnused(): void;
  noNode(unreachable?: boolean): void;
}

/** The session that this device follows, presented as a queue. It drives the output and stores edits. */
export class FollowedSession implements Programme {
  readonly replica: Replica;
  readonly source: Output;
  timeS = $state(0);
  facts = $state.raw<DerivedFacts | null>(null);
  takenOver = $state.raw<Shared['takenOver']>(null);

  protected readonly songs = new SessionSongs();
  /** In the session's entries, and past the last when the queue has run out. */
  protected index = $state(0);

  #backlog = $state.raw<Backlog>()!;
  /** As of the last `refresh`. */
  #cursor = { positionMs: 0, timeMs: 0 };
  readonly #timer = setInterval(() => this.refresh(), tickMs);
  #closed = false;
  #seen: {
    entries?: Entry[];
    repeat?: string;
    chosenBy?: number;
    volume?: number | null;
    continuedAt?: number;
    shuffled?: boolean;
    sleep?: string;
    song?: string;
  } = {};

  readonly #listed = $derived(this.session.entries);
  readonly #host = $derived(this.session.host);
  readonly open = $derived(this.session.open);
  readonly #repeat = $derived(this.session.timeline.repeat);
  readonly #radioStart = $derived(radioStart(this.#listed));
  readonly entries: Entry[] = $derived(
    this.#listed.map((entry, at) => {
      const local = this.#backlog.sent.get(entry.id);
      const isRadio = local ? local.origin === 'radio' : at >= this.#radioStart;
      const origin = entry.up_next ? 'chosen' : isRadio ? 'radio' : undefined;
      return {
        key: local?.key ?? entry.id,
        song: this.songs.of(entry),
        origin,
        addedBy: this.open && (entry.up_next || entry.added_by !== this.#host) ? entry.added_by : undefined,
      };
    }),
  );
  readonly #before = $derived(without(this.#backlog.before, this.entries));
  readonly #after = $derived(without(this.#backlog.after, this.entries));
  readonly #whole = $derived([...this.#before, ...this.entries, ...this.#after]);
  readonly #order = $derived(this.session.unshuffled);
  /** The session knows only the order of its own entries. */
  readonly #unshuffled = $derived.by(() => {
    const { unshuffled, sent } = this.#backlog;
    const keys = this.#order?.map((id) => sent.get(id)?.key ?? id);
    if (!keys || this.#whole.length === this.entries.length) return keys ?? null;
    return unshuffled ?? [...keysOf(this.#before), ...keys, ...keysOf(this.#after)];
  });
  /** The session's entries with the backlog around them. */
  readonly queue: Queue = $derived({
    ...settingsOf(this.#backlog),
    entries: this.#whole,
    index: this.#before.length + Math.min(this.index, this.entries.length - 1),
    repeat: this.#repeat,
    unshuffled: this.#unshuffled,
  });
  readonly #saved = $derived([
    ...this.#before,
    ...this.entries.filter((entry) => this.isKnown(entry)).map(({ key, song, origin }) => ({ key, song, origin })),
    ...this.#after,
  ]);

  /** `inStep` if nobody has changed the timeline since this device last played it. */
  constructor(
    first: Session,
    backlog: Backlog,
    protected readonly place: Place,
    inStep: boolean,
  ) {
    this.replica = new Replica(first, place.user, {
      changed: () => this.refresh(),
      noNode: (unreachable) => this.#closed || place.noNode(unreachable),
    });
    this.#backlog = backlog;
    this.songs.learn([...backlog.sent.values()].map(({ song }) => song));
    this.source = new Output(this, player, inStep);
  }

  close(): void {
    this.#closed = true;
    clearInterval(this.#timer);
    this.source.cancelHold();
  }

  get session(): Session {
    return this.replica.session;
  }
  get me(): Session['participants'][number] | undefined {
    return this.session.participants.find(({ user }) => user === this.place.user);
  }
  get isHost(): boolean {
    return this.session.host === this.place.user;
  }
  /** The user's sounding device, unless there is none or it has gone. */
  get outputDevice(): Device | undefined {
    return this.place.devices.find(({ id }) => id === this.me?.device);
  }
  get isOutput(): boolean {
    return this.me?.device === this.place.device;
  }
  get sounds(): boolean {
    return this.isOutput && this.place.leads;
  }
  get sole(): boolean {
    return !othersListen(this.session, this.place.user);
  }
  get decides(): boolean {
    return this.isHost && this.sounds && this.sole;
  }
  /** Whether the timeline advances, whatever this device does. */
  get runs(): boolean {
    return !this.session.timeline.paused && !this.ranOut;
  }
  get ranOut(): boolean {
    return this.index >= this.entries.length;
  }
  get playing(): boolean {
    return this.runs && !this.source.interruption;
  }
  get blocked(): boolean {
    return this.source.interruption === 'blocked';
  }

  get own(): Saved | null {
    // A remote control saves a long list, of which only it has the remainder.
    const keeps = this.isHost && this.place.leads && (this.isOutput || this.#after.length > 0 || this.#backlog.rest);
    const entries = this.#saved;
    if (!keeps || entries.length === 0) return null;
    // A device that is late, or paused by itself, goes on from where it is.
    const heard = this.runs || this.source.interruption ? keysOf(entries).indexOf(this.source.entry()?.key ?? 0) : -1;
    const played = this.#before.length + this.entries.slice(0, this.index).filter((one) => this.isKnown(one)).length;
    const index = heard < 0 ? Math.min(played, entries.length - 1) : heard;
    return { queue: { ...this.queue, entries, index }, timeS: (heard < 0 ? this : player.playback).timeS };
  }

  now(): number {
    return this.place.now();
  }

  isKnown({ song }: Entry): boolean {
    return this.songs.has(song.id);
  }

  isMissing({ song }: Entry): boolean {
    return this.songs.isMissing(song.id);
  }

  send(command: Command): Promise<void> {
    return this.replica.send([{ at_ms: this.now(), ...command }]);
  }

  extend(queue: Queue): void {
    const id = continuationId(this.#listed.at(-1)?.id ?? newId());
    this.store(this.plan(queue, { id, refills: this.#upcoming < upcomingMin })).catch(() => {});
  }

  moveTo({ index, positionMs }: Cursor, paused: boolean): void {
    const entry = this.#listed[index]?.id;
    if (!entry) return;
    const [seen, position_ms] = [this.session, Math.round(positionMs)];
    const command: Command = { action: 'skip', entry, position_ms, paused, at_ms: this.now() };
    this.replica.sendIf(command, (latest) => stillDecides(seen, latest)).catch(() => {});
  }

  /** Brings the view and the sound up to date. */
  refresh(): void {
    if (this.#closed) return;
    const timeMs = this.now();
    const { index, positionMs } = cursorAt(this.session, timeMs);
    [this.index, this.#cursor] = [index, { positionMs, timeMs }];
    if (!this.replica.busy) this.#backlog = checked(this.#backlog, this.session);
    this.#applyChanges(positionMs);
    this.source.steer();
    // A device that is late shows where it is, so that the lyrics fit.
    const heard = player.playback.playing && this.source.entry()?.key === this.entries[index]?.key;
    this.timeS = heard ? player.playback.exactTimeS : index < this.entries.length ? positionMs / 1000 : 0;
    void this.songs.load(this.#listed, index).then((loaded) => loaded && this.refresh());
    this.#continue();
    player.onTick();
    void this.#showFacts(this.queue.entries[this.queue.index]?.song.id);
  }

  /** The user's sleep timer is kept in the session, so that it follows the sound. */
  shareSleep(sleep: Sleep): Promise<void> {
    this.#seen.sleep = this.#sharedSleep;
    if (sleep.kind === 'off' && !this.me?.sleep_at_ms && !this.me?.sleep_after_song && !this.replica.busy)
      return Promise.resolve();
    const sleep_at_ms = sleep.kind === 'at' ? Math.round(sleep.time - Date.now() + this.now()) : undefined;
    return this.send({ action: 'sleep', sleep_at_ms, sleep_after_song: sleep.kind === 'end' }).catch((error) => {
      // The output carries out its own timer. That of a remote control is void.
      if (this.sounds) return;
      this.#seen.sleep = undefined;
      throw error;
    });
  }

  protected plan(queue: Queue, options: { id: number; atS?: number; refills?: boolean }): Plan {
    const { session, entries, index, place } = this;
    const held = { session, entries, index, before: this.#before, after: this.#after, ...this.#cursor };
    return plan(held, queue, { ...options, user: place.user });
  }

  /** The edit takes effect at once. If a node refuses it, it is undone. */
  protected async store({ commands, expected, backlog, added }: Plan): Promise<void> {
    const [old, listed] = [this.#backlog, this.entries];
    const unknown = listed.filter((entry) => !this.isKnown(entry));
    this.songs.learn(without(added, unknown).map(({ song }) => song));
    const next = { ...backlog, before: without(backlog.before, unknown), after: without(backlog.after, unknown) };
    this.#backlog = next;
    try {
      if (commands.length > 0) await this.replica.send(commands, expected);
    } catch (error) {
      // Entries may have left the session before a later command failed.
      const left = (part: Entry[]): Entry[] => without(part, without(part, listed));
      if (this.#backlog.sent === next.sent || !this.replica.busy)
        this.#backlog = {
          ...old,
          before: [...old.before, ...left(next.before)],
          after: [...left(next.after), ...old.after],
        };
      if (error instanceof ApiError && error.status === 404) await this.#dropRemoved(songIds(added));
      throw error;
    }
  }

  get #upcoming(): number {
    return this.entries.length - this.index - 1;
  }

  get #sharedSleep(): string {
    return `${this.me?.sleep_at_ms} ${this.me?.sleep_after_song}`;
  }

  #applyChanges(positionMs: number): void {
    const seen = this.#seen;
    const { chosen_by: chosenBy, volume } = this.me ?? {};
    this.#seen = { ...seen, entries: this.entries, repeat: this.#repeat, chosenBy, volume };
    if (!this.replica.busy && seen.sleep !== this.#sharedSleep) this.#takeSleep();
    if (!this.sounds) return;
    if (seen.entries !== this.entries || seen.repeat !== this.#repeat) player.playback.replan();
    if (seen.chosenBy !== chosenBy) this.#becomeOutput(positionMs);
    if (typeof volume === 'number' && volume !== seen.volume) player.setDeviceVolume(volume / 100);
  }

  #takeSleep(): void {
    this.#seen.sleep = this.#sharedSleep;
    const leftMs = (this.me?.sleep_at_ms ?? 0) - this.now();
    if (leftMs > 0) player.sleep = { kind: 'at', time: Date.now() + leftMs };
    else player.sleep = { kind: this.me?.sleep_after_song ? 'end' : 'off' };
    player.playback.replan();
  }

  #becomeOutput(positionMs: number): void {
    const { devices, device } = this.place;
    const others = devices.filter(({ id, following }) => id !== device && following === this.session.host);
    const moved = this.isHost || others.some(({ playing }) => playing);
    const entry = this.entries[this.index];
    if (moved && entry && !this.source.hasSounded) this.takenOver = { entry, timeS: positionMs / 1000 };
    this.source.rejoin();
  }

  async #showFacts(song: string | undefined): Promise<void> {
    if (!song || song === this.#seen.song) return;
    this.#seen.song = song;
    this.facts = null;
    const facts = await factsOf(song);
    if (song === this.#seen.song) this.facts = facts;
  }

  /** Once per song, as on a local queue. Autoplay is up to the host's output, and an app's list is up to the app. */
  #continue(): void {
    if (!this.isHost || this.replica.busy || !this.songs.complete || this.session.from_app) return;
    const [{ queue }, before, after, seen] = [this, this.#before, this.#after, this.#seen];
    const { rest, radio, unshuffled } = this.#backlog;
    const toggled = seen.shuffled === !this.#order && !unshuffled !== !this.#order;
    seen.shuffled = !!this.#order;
    // Another device could shuffle only the session's part of a long list.
    if (toggled && this.place.leads && (rest || before.length + after.length > 0)) {
      const plain = unshuffle({ ...queue, unshuffled: unshuffled ?? queue.unshuffled });
      return void this.store(this.plan(this.#order ? shuffle(plain, Math.random) : plain, { id: newId() })).catch(
        () => {},
      );
    }
    if (!this.playing || seen.continuedAt === this.#listed[this.index].id) return;
    seen.continuedAt = this.#listed[this.index].id;
    const wraps = before.length > 0 && !rest && this.#repeat === 'all';
    if (after.length === 0 && !wraps) return void ((this.sounds || rest || radio) && player.continuation.refill());
    if (this.#upcoming >= upcomingMin) return;
    this.extend(after.length > 0 ? queue : { ...queue, entries: [...this.entries, ...before], index: this.index });
  }

  /** One song that has left the library makes the node refuse them all. */
  async #dropRemoved(ids: string[]): Promise<void> {
    const found = await lookUpSongs(ids).catch(() => null);
    const removed = ids.filter((id) => found?.every((song) => song.id !== id));
    if (removed.length === 0) return;
    const [before, after] = [this.#before, this.#after].map((part) =>
      part.filter(({ song }) => !removed.includes(song.id)),
    );
    this.#backlog = { ...this.#backlog, before, after };
    this.#seen.continuedAt = undefined;
  }
}
