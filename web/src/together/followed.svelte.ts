// SPDX-License-Identifier: AGPL-3.0-or-later
import { ApiError } from '../api/client';
import type { DerivedFacts } from '../api/types';
import { Continuation } from '../player/continuation';
import { factsOf } from '../player/facts';
import { player } from '../player/player.svelte';
import { emptyQueue, upcoming, type Entry, type Queue } from '../player/queue';
import type { Saved } from '../player/saved_queue';
import type { Shared } from '../player/shared';
import { lookUpSongs, newId, othersListen, type Command, type Device, type Session } from './api';
import { checked, continuationId, feed, without, type Backlog } from './backlog';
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

/** The session that this device follows, presented as a queue. It drives the output and continues long lists. */
export class FollowedSession implements Programme {
  readonly replica: Replica;
  readonly source: Output;
  timeS = $state(0);
  facts = $state.raw<DerivedFacts | null>(null);
  takenOver = $state.raw<Shared['takenOver']>(null);

  protected readonly songs = new SessionSongs();
  protected backlog = $state.raw<Backlog>()!;
  /** Past the last entry when the queue has run out. */
  protected index = $state(0);

  readonly #timer = setInterval(() => this.refresh(), tickMs);
  readonly #continuation = new Continuation(
    () => this.whole,
    (queue) => {
      // A command under way may bring songs of its own, so autoplay decides again after it.
      if (this.replica.busy && !this.backlog.rest) this.#seen.continuedAt = undefined;
      else this.extend(queue);
    },
  );
  #closed = false;
  #seen: {
    entries?: Entry[];
    repeat?: string;
    chosenBy?: number;
    volume?: number | null;
    continuedAt?: number;
    song?: string;
  } = {};

  readonly #listed = $derived(this.session.entries);
  readonly #host = $derived(this.session.host);
  readonly open = $derived(this.session.open);
  readonly #repeat = $derived(this.session.timeline.repeat);
  readonly entries: Entry[] = $derived(
    this.#listed.map((entry) => {
      const local = this.backlog.sent.get(entry.id);
      const origin = entry.up_next ? 'chosen' : local?.origin === 'radio' ? 'radio' : undefined;
      return {
        key: local?.key ?? entry.id,
        song: this.songs.of(entry),
        origin,
        addedBy: this.open && (entry.up_next || entry.added_by !== this.#host) ? entry.added_by : undefined,
      };
    }),
  );
  readonly queue: Queue = $derived({
    ...emptyQueue,
    entries: this.entries,
    index: Math.min(this.index, this.entries.length - 1),
    repeat: this.#repeat,
    rest: this.backlog.rest,
    nextKey: this.backlog.nextKey,
  });
  /** The session's entries as they are saved. */
  readonly #plain = $derived(this.entries.map(({ key, song, origin }) => ({ key, song, origin })));
  readonly #before = $derived(without(this.backlog.before, this.entries));
  readonly #wholeEntries = $derived([
    ...this.#before,
    ...this.#plain.filter((entry) => this.isKnown(entry)),
    ...without(this.backlog.after, this.entries),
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
    this.setBacklog(backlog);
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
    return !this.session.timeline.paused && this.index < this.entries.length;
  }
  get playing(): boolean {
    return this.runs && !this.source.interruption;
  }
  get blocked(): boolean {
    return this.source.interruption === 'blocked';
  }

  get own(): Saved | null {
    // A remote control saves a long list, of which only it has the remainder.
    const keeps =
      this.isHost && this.place.leads && (this.isOutput || this.backlog.after.length > 0 || this.backlog.rest);
    const queue = keeps ? this.whole : emptyQueue;
    if (queue.index < 0) return null;
    // A device that is late, or paused by itself, goes on from where it is.
    const index =
      this.runs || this.source.interruption
        ? queue.entries.findIndex(({ key }) => key === this.source.entry()?.key)
        : -1;
    return index < 0 ? { queue, timeS: this.timeS } : { queue: { ...queue, index }, timeS: player.playback.timeS };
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

  send(command: Command, locally?: () => void): Promise<void> {
    return this.replica.send({ at_ms: this.now(), ...command }, locally);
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
    const { index, positionMs } = cursorAt(this.session, this.now());
    this.index = index;
    if (!this.replica.busy) this.backlog = checked(this.backlog, this.session);
    this.#applyChanges(positionMs);
    this.source.steer();
    // A device that is late shows where it is, so that the lyrics fit.
    const heard = player.playback.playing && this.source.entry()?.key === this.entries[index]?.key;
    this.timeS = heard ? player.playback.exactTimeS : index < this.entries.length ? positionMs / 1000 : 0;
    void this.songs.load(this.#listed, index).then((loaded) => loaded && this.refresh());
    this.#continue();
    player.onTick();
    void this.#showFacts(this.entries[this.queue.index]?.song.id);
  }

  /** The session's queue with the backlog around it. */
  protected get whole(): Queue {
    const [before, { radio, unshuffled }] = [this.#before, this.backlog];
    const played = this.entries.slice(0, this.index).filter((entry) => this.isKnown(entry)).length;
    const entries = this.#wholeEntries;
    return { ...this.queue, entries, index: Math.min(before.length + played, entries.length - 1), radio, unshuffled };
  }

  protected setBacklog(backlog: Backlog): void {
    this.backlog = backlog;
    this.songs.learn([...backlog.sent.values()].map(({ song }) => song));
  }

  /** Takes the entries that were appended to `whole`. */
  protected extend({ entries, rest, radio, nextKey }: Queue, id?: number): void {
    if (this.#closed) return;
    const added = entries.filter(({ key }) => key >= this.backlog.nextKey && key < nextKey);
    this.backlog = { ...this.backlog, after: [...this.backlog.after, ...added], rest, radio, nextKey };
    if (this.replica.busy) this.#seen.continuedAt = undefined;
    else void this.#feed(id);
  }

  #applyChanges(positionMs: number): void {
    const seen = this.#seen;
    const { chosen_by: chosenBy, volume } = this.me ?? {};
    this.#seen = { ...seen, entries: this.entries, repeat: this.#repeat, chosenBy, volume };
    if (!this.sounds) return;
    if (seen.entries !== this.entries || seen.repeat !== this.#repeat) player.playback.replan();
    if (seen.chosenBy !== chosenBy) this.#becomeOutput(positionMs);
    if (typeof volume === 'number' && volume !== seen.volume) player.setDeviceVolume(volume / 100);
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
    if (!this.isHost || !this.playing || this.replica.busy || this.#seen.continuedAt === this.#listed[this.index].id)
      return;
    if (!this.songs.complete || this.session.from_app) return;
    this.#seen.continuedAt = this.#listed[this.index].id;
    const { before, after, rest, radio } = this.backlog;
    if (after.length > 0 || (before.length > 0 && !rest && this.#repeat === 'all')) void this.#feed();
    else if (this.sounds || rest || radio) void this.#continuation.refill();
  }

  async #feed(id = continuationId(this.#listed.at(-1)?.id ?? newId())): Promise<void> {
    if (upcoming(this.queue) >= upcomingMin) return;
    const { sent } = this.backlog;
    const { commands, backlog } = feed(this.backlog, this.session, this.#plain, id);
    if (commands.length === 0) return;
    const sending = Promise.all(commands.map((command) => this.send(command)));
    const placeholders = this.entries.filter((entry) => !this.isKnown(entry));
    this.setBacklog({ ...backlog, before: without(backlog.before, placeholders) });
    const fed = this.backlog;
    const refusal = await sending.then(
      () => null,
      (error: unknown) => error,
    );
    if (this.backlog.sent !== fed.sent) return;
    this.backlog = refusal ? { ...fed, sent } : { ...this.backlog, after: without(this.backlog.after, this.entries) };
    if (refusal instanceof ApiError && refusal.status === 404) await this.#dropRemoved(commands.at(-1)!.songs!);
  }

  /** One song that has left the library makes the node refuse them all. */
  async #dropRemoved(ids: string[]): Promise<void> {
    const found = await lookUpSongs(ids).catch(() => null);
    const removed = ids.filter((id) => found?.every((song) => song.id !== id));
    if (removed.length === 0) return;
    this.backlog = { ...this.backlog, after: this.backlog.after.filter(({ song }) => !removed.includes(song.id)) };
    this.#seen.continuedAt = undefined;
  }
}
