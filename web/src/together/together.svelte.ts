// SPDX-License-Identifier: AGPL-3.0-or-later
import { untrack } from 'svelte';

import { ApiError } from '../api/client';
import { savedQueue } from '../api/personal';
import { t } from '../i18n/index.svelte';
import { connection } from '../library/connection.svelte';
import { player } from '../player/player.svelte';
import { upNext } from '../player/queue';
import { session as login } from '../session.svelte';
import { station } from '../stations/station.svelte';
import { toast } from '../ui/toasts.svelte';
import { newId, readSession, sendCommand, type Command, type Device, type Events, type Session } from './api';
import { recover, split, type Backlog } from './backlog';
import { SessionControls } from './controls';
import type { Place } from './followed.svelte';
import { OutputMemory } from './memory';
import { Presence } from './presence.svelte';
import { beforeLoad, beforeSkip, nextStep } from './reconnect';

/** Long enough for a remote control to reload, or to move to another node. */
const aloneMs = 5_000;
/** For the network to come back after sleep. Whoever lets a device play for longer wants to hear it. */
const wakingMs = 30_000;

/**
 * Decides which session this browser follows, if any, and moves the sound between devices. That choice is in
 * localStorage, so all tabs share it and a reload rejoins. The actions reject with the node's error.
 */
export class Together implements Place {
  /** The host. After a reload it is set before `followed`, which needs the first reply. */
  following = $state<string | null>(null);
  followed = $state.raw<SessionControls | null>(null);
  readonly presence: Presence;

  readonly #followingKey: string;
  readonly #memory: OutputMemory;
  readonly #stopEffects: () => void;
  #closed = false;
  #moves = 0;
  /** Counts what the listener does with the own queue, which a command under way does not know of. */
  #uses = 0;
  #attachedFor: number | null = null;
  /** This output went on by itself when no node answered. */
  #cutOff = false;
  /** When this device woke from a sleep in which it played. Null after the next reply or use. */
  #wokeAt: number | null = null;
  /** A session that only a Subsonic app drives never has company, and must stay for the app's next command. */
  #hadCompany: boolean;
  #aloneTimer: ReturnType<typeof setTimeout> | undefined;
  /** The other devices that played at the last look, and the one to follow once it plays the session. */
  #playing: string[] = [];
  #awaited: string | undefined;
  /** The output that this device last controlled, until its listener does something else. */
  #controlled: string | undefined;

  constructor(account: string) {
    this.#followingKey = `kadenza.following.${account}`;
    this.#memory = new OutputMemory(`kadenza.output.${account}`);
    this.following = localStorage.getItem(this.#followingKey);
    this.#hadCompany = this.following !== null;
    this.presence = new Presence(account, this);
    addEventListener('storage', this.#followOtherTab);
    this.#stopEffects = $effect.root(() => {
      $effect(() => void (player.used && untrack(() => this.#noteOwnUse())));
      $effect(() => void (player.audible && this.presence.tabs.left && untrack(() => this.#shareWithTabs())));
      $effect(() => void (station.current && untrack(() => this.#leaveForStation())));
    });
  }

  async close(signsOut: boolean): Promise<void> {
    this.#closed = true;
    removeEventListener('storage', this.#followOtherTab);
    this.#stopEffects();
    const unlisted = this.presence.close(signsOut);
    if (this.followed) player.playback.pause();
    this.#detach();
    if (signsOut) localStorage.removeItem(this.#followingKey);
    await unlisted;
  }

  get user(): string {
    return login.current?.user ?? '';
  }
  get device(): string {
    return this.presence.device;
  }
  get devices(): Device[] {
    return this.presence.events?.devices ?? [];
  }
  get others(): Device[] {
    return this.presence.connected ? this.devices.filter(({ id }) => id !== this.device) : [];
  }
  get leads(): boolean {
    return this.presence.tabs.leads;
  }
  /** The followed session, or else the user's own. */
  get session(): Session | null {
    const { events } = this.presence;
    return this.followed?.session ?? (events?.following === null ? events.session : null);
  }
  /** Whether this browser, in any tab, has a queue to hand over. */
  get hasQueue(): boolean {
    return !!player.song || this.devices.some(({ id, song_id }) => id === this.device && song_id);
  }

  now(): number {
    return this.presence.clock.now();
  }

  /** Devices of the same name are numbered. */
  nameOf({ id, name }: Device): string {
    const earlier = this.others.filter((other) => other.name === name && other.id < id).length;
    return earlier > 0 ? `${name} ${earlier + 1}` : name;
  }

  // ---- what people do

  /** Takes the sound from another device, or from the session's output. Call within the gesture. */
  playHere(from?: Device): Promise<void> {
    player.playback.unlock();
    return this.#move(async () => {
      try {
        if (from && !from.following) await sendCommand(this.user, { action: 'attach', device: from.id });
      } catch (error) {
        // A device that has just gone to sleep is still listed.
        if (!(error instanceof ApiError && error.problem.message_id === 'listening_device_silent')) throw error;
        const saved = await savedQueue();
        if (saved.songs[saved.current]?.id !== from!.song_id) throw error;
        return player.resume(saved);
      }
      await this.followed?.rewindIfUnheard();
      await this.#enter((from ?? this).following ?? this.user, { action: 'output', device: this.device });
      await this.#unpause();
    });
  }

  playOn({ id }: Device): Promise<void> {
    return this.#move(async () => {
      if (!this.followed && this.leads) return this.#handOver(id, true);
      if (!this.followed) await this.#enter(this.user, { action: 'attach', device: this.device });
      await this.followed?.rewindIfUnheard();
      await this.send({ action: 'output', device: id });
      await this.#unpause();
    });
  }

  control({ id, following }: Device): Promise<void> {
    return this.#move(async () => {
      if (following) this.#follow(await readSession(following));
      else await this.#enter(this.user, { action: 'attach', device: id });
    });
  }

  /** Opens the user's session with what is playing, here or on another device. Call within the gesture. */
  async open(): Promise<void> {
    player.playback.unlock();
    const elsewhere = this.others.find(({ playing, following }) => playing && (following ?? this.user) === this.user);
    if (!this.followed) {
      if (elsewhere && !player.playing) await this.control(elsewhere);
      else if (this.leads) await this.#handOver(this.device);
      else await this.#enter(this.user, { action: 'attach', device: this.device });
    }
    await this.send({ action: 'open', add_only: this.session?.add_only ?? false });
  }

  /** Call within the gesture. */
  join(host: string, listens: boolean): Promise<void> {
    if (listens) player.playback.unlock();
    return this.#move(async () => {
      if (listens && host === this.user) {
        this.#follow(await readSession(host));
        return this.playHere();
      }
      // A phone that only adds songs must not silence its user's speaker.
      const hasJoined = host === this.user || this.others.some(({ following }) => following === host);
      if (!listens && hasJoined && !this.followed?.isOutput) this.#follow(await readSession(host));
      else await this.#enter(host, { action: 'output', device: listens ? this.device : undefined });
    });
  }

  /** Returns to this device's own queue at once, whether or not a node answers. */
  leave(): void {
    const { followed } = this;
    this.#unfollow();
    if (!followed || (!followed.isOutput && (followed.isHost || followed.outputDevice))) return;
    const command: Command = followed.isHost ? { action: 'release', device: this.device } : { action: 'leave' };
    sendCommand(followed.session.host, command).catch(() => {});
  }

  async send(command: Command): Promise<void> {
    await (this.followed?.send(command) ?? sendCommand(this.user, command));
  }

  leaveIfUnused(): void {
    const { session, outputDevice, queue, listens } = this.followed!;
    // The phone of a guest who only adds songs must stay silent.
    const offline = listens && (!connection.reachable || !this.presence.connected);
    const abandoned = !session.open && !outputDevice && upNext(queue).length === 0;
    if (offline || this.#isAlone || abandoned) this.#unfollow();
  }

  // ---- what the nodes report

  receive(events: Events): void {
    if (events.following !== this.following) return;
    this.#yieldAfterSleep();
    const { session, session_error: error } = events;
    if (this.following && (error === 'ended' || error === 'removed')) {
      toast(t(`together.${error}`));
      return this.#unfollow();
    }
    if (!session) return;
    this.#take(session, events.attach);
    this.#regain(session);
    this.#attend(session);
    this.#shareWithTabs();
  }

  #take(session: Session, attach: number | null): void {
    if (this.followed) return this.#update(this.followed, session);
    if (this.#moves > 0) return;
    if (!this.following) return this.#answer(session, attach);
    this.#follow(
      session,
      undefined,
      session.host === this.user && this.#memory.seen?.timeMs === session.timeline.time_ms,
    );
    this.#update(this.followed!, session);
  }

  /** An output that went on by itself empties the session. The list of devices may say so sooner or later. */
  #regain({ open, participants }: Session): void {
    if (this.#moves > 0 || !this.leads || document.hidden || open || participants[0].device) return;
    const output = this.others.find(({ id, following, song_id }) => id === this.#controlled && !following && song_id);
    if (output) this.control(output).catch(() => {});
  }

  /**
   * A silent device in view becomes the remote control of one that starts to play. It does so only once for each start,
   * so two devices can still play apart.
   */
  #attend({ host, open, participants }: Session): void {
    if (this.#moves > 0 || (document.hidden && !this.followed)) return;
    const { user, device, others, followed } = this;
    const started = others.find(({ id, playing }) => playing && !this.#playing.includes(id));
    this.#playing = others.filter(({ playing }) => playing).map(({ id }) => id);
    const output = followed?.outputDevice ?? this.devices.find(({ id }) => id === device);
    // The list may be late about this device, which only the leading tab knows better.
    const isFree =
      host === user &&
      !player.audible &&
      !station.current &&
      (!output?.playing || (output.id === device && this.leads));
    this.#awaited = isFree ? (started?.id ?? this.#awaited) : undefined;
    if (isFree && started && !started.following && !open)
      sendCommand(user, { action: 'attach', device: started.id }).catch(() => {});
    const isReady = ({ id, following }: Device): boolean => following === user && id === participants[0].device;
    if (!others.some((one) => one.id === this.#awaited && isReady(one))) return;
    this.#awaited = undefined;
    if (!this.following) this.#follow(this.session!);
  }

  /** A station hides the player bar, so nothing would show that this device is a remote control. */
  #leaveForStation(): void {
    if (this.followed?.open === false && !this.followed.isOutput) this.leave();
  }

  /** The browser's other tabs reach the playing one as remote controls do. */
  #shareWithTabs(): void {
    const { connected, tabs } = this.presence;
    const isFree = connected && !this.following && this.#moves === 0 && this.session?.open === false;
    if (isFree && player.audible && tabs.left) this.#handOver(this.device).catch(() => {});
  }

  /** The host's output goes on with its own copy of the queue. While friends listen, only once a command has failed. */
  noNode(unreachable = false): void {
    const { followed } = this;
    if (!followed?.sounds || !(connection.offlineMode || (followed.isHost && (followed.sole || unreachable)))) return;
    this.#unfollow();
    this.#cutOff = true;
    if (followed.replica.used) this.#memory.noteOwnUse(false);
    followed.replica.abandon();
  }

  wokeUp(): void {
    this.#wokeAt = performance.now();
  }

  /** The listener may have gone on with another device, which could not tell this one. */
  #yieldAfterSleep(): void {
    const isWaking = this.#wokeAt !== null && performance.now() - this.#wokeAt < wakingMs;
    this.#wokeAt = null;
    // The session itself silences this device if another one plays it.
    const playsApart = ({ playing, following }: Device): boolean =>
      playing && (!following || following !== this.following);
    if (!isWaking || !this.others.some(playsApart)) return;
    if (this.followed) this.followed.pauseHere();
    else player.playback.pause();
  }

  /** What the listener does with the own queue while the session is unknown wins over that session. */
  #noteOwnUse(): void {
    player.used = false;
    this.#wokeAt = null;
    if (this.followed) return;
    this.#uses += 1;
    this.#awaited = this.#controlled = undefined;
    const rejoins = this.#moves === 0 && !!this.following;
    this.#memory.noteOwnUse(rejoins || !this.presence.connected);
    if (rejoins) this.#unfollow();
  }

  #update(followed: SessionControls, session: Session): void {
    const output = (this.#controlled = followed.isHost ? (followed.me?.device ?? this.#controlled) : undefined);
    followed.replica.receive(session);
    this.#remember();
    if (this.#moves > 0 || !this.leads) return;
    const { open, entries } = followed.session;
    if (!followed.me || (!open && !followed.me.device && entries.length === 0)) {
      this.#unfollow();
      this.#controlled = output;
    } else if (!this.#isAlone) {
      this.#hadCompany = true;
      this.#aloneTimer = void clearTimeout(this.#aloneTimer);
    } else if (this.#hadCompany) {
      this.#aloneTimer ??= setTimeout(() => this.#isAlone && !followed.session.from_app && this.#unfollow(), aloneMs);
    }
  }

  /** Handles what other devices ask of one that plays its own queue. */
  #answer(session: Session, attach: number | null): void {
    if (!this.leads) return;
    const [{ device, chosen_by }] = session.participants;
    const [isNew, wasCutOff] = [this.#memory.isNew(chosen_by), this.#cutOff];
    this.#cutOff = false;
    if (attach && attach !== this.#attachedFor) {
      this.#attachedFor = attach;
      this.#handOver(this.device).catch(() => {});
    } else if (device !== this.device) {
      // The sound was moved while this device could not hear of it.
      const yields = (isNew && this.#memory.seen) || this.others.some(({ playing }) => playing);
      if (wasCutOff && yields) player.playback.pause();
    } else if (isNew) {
      this.#follow(session);
    } else {
      this.#move(() => this.#reconnect(session)).catch(() => {});
    }
  }

  /** The session still names this device as its output. After a failure, the next poll's reply tries again. */
  async #reconnect(session: Session): Promise<void> {
    const { user, device } = this;
    await player.catchUp();
    const { queue, playing, ranOut } = player;
    const step = nextStep(session, { queue, playing, ranOut, seen: this.#memory.seen });
    if (step.kind === 'load') return this.#handOver(device);
    if (step.kind === 'part') return void (await sendCommand(user, { action: 'output' }));
    if (step.kind === 'release') return void (await sendCommand(user, { action: 'release', device }));
    if (step.kind === 'skip') {
      const [{ entry, starts }, uses] = [step, this.#uses];
      for (const command of beforeSkip(session, entry, this.#memory.upNext)) await sendCommand(user, command);
      const place = starts ? {} : { position_ms: Math.round(this.#heardS * 1000), paused: !player.playing };
      session = await sendCommand(user, { action: 'skip', entry, ...place, at_ms: this.now() });
      if (uses !== this.#uses) return this.#reconnect(session);
    }
    this.#follow(session);
    this.#hadCompany = true;
  }

  /** After a move of the sound. Friends who listen have paused the session for a reason. */
  async #unpause(): Promise<void> {
    const { followed } = this;
    if (followed?.mayControl && followed.sole && !followed.runs) await followed.send({ action: 'play' });
  }

  get #heardS(): number {
    const { exactTimeS, outputLatencyS } = player.playback;
    return Math.max(0, exactTimeS - (player.playing ? outputLatencyS : 0));
  }

  get #isAlone(): boolean {
    const { followed, user } = this;
    const hasRemote = !this.presence.tabs.alone || this.others.some(({ following }) => following === user);
    return !!followed?.sounds && !followed.session.open && !hasRemote;
  }

  // ---- entering and leaving

  /** While a move is under way, polls show its intermediate steps, which must not be acted on. */
  async #move(steps: () => Promise<void>): Promise<void> {
    const before = this.presence.events;
    this.#moves += 1;
    try {
      await steps();
    } finally {
      this.#moves -= 1;
      // Another device may have asked for something meanwhile.
      const { events } = this.presence;
      if (!this.followed && !this.#closed && events && events !== before) this.receive(events);
    }
  }

  /** Loads this browser's latest queue into the user's session, again if the listener has acted in the meantime. */
  #handOver(device: string, starts = false, session = this.session, known = this.#memory.upNext): Promise<void> {
    return this.#move(async () => {
      await player.catchUp();
      const [uses, resumes] = [this.#uses, session?.open && session.participants[0].device === this.device];
      const merge = () => (resumes ? beforeLoad(session!, this.now(), player.queue, known) : null);
      // The commands before the load must not pass for those of a remote control.
      this.#memory.noteOwnUse(false);
      for (const command of merge()?.commands ?? []) await sendCommand(this.user, command);
      const { command, backlog } = split(merge()?.queue ?? player.queue, this.#heardS, newId());
      const paused = !starts && !player.playing;
      const loaded = await sendCommand(this.user, { ...command, device, paused, at_ms: this.now() });
      if (uses === this.#uses || device !== this.device) return this.#follow(loaded, backlog);
      return this.#handOver(device, starts, loaded, [...known, ...backlog.sent.keys()]);
    });
  }

  async #enter(host: string, command: Command): Promise<void> {
    if (this.followed?.session.host === host) await this.followed.send(command);
    else this.#follow(await sendCommand(host, command));
  }

  #follow(session: Session, backlog?: Backlog, inStep = false): void {
    if (this.#closed) return;
    if (this.followed?.session.host === session.host) return this.followed.replica.receive(session);
    if (this.followed) this.leave();
    const bringsTimer = !!backlog || player.audible;
    backlog ??= recover(player.queue, session.host === this.user ? session.entries : []);
    this.following = session.host;
    localStorage.setItem(this.#followingKey, session.host);
    this.#cutOff = false;
    this.presence.clock.resample();
    this.followed = new SessionControls(session, backlog, this, inStep);
    this.#remember();
    player.follow(this.followed);
    if (bringsTimer) this.followed.shareSleep(player.sleep).catch(() => {});
    this.followed.refresh();
  }

  #remember(): void {
    const { followed } = this;
    if (!followed?.isHost || !followed.sounds) return;
    const { session, entries } = followed;
    const added = session.entries.filter(({ up_next }, at) => up_next && followed.isKnown(entries[at]));
    this.#memory.note(
      followed.replica.confirmed,
      added.map(({ id }) => id),
    );
  }

  /** If this device was the output of the user's own session, the next poll's reply leads to `#reconnect`. */
  #unfollow(): void {
    this.#remember();
    this.following = null;
    this.#detach();
    // After the queue is saved, since the other tabs then read it.
    localStorage.removeItem(this.#followingKey);
  }

  #detach(): void {
    this.#aloneTimer = void clearTimeout(this.#aloneTimer);
    this.#hadCompany = false;
    this.#controlled = undefined;
    this.followed?.close();
    player.unfollow();
    this.followed = null;
  }

  readonly #followOtherTab = ({ key, newValue }: StorageEvent): void => {
    if (key !== this.#followingKey || newValue === this.following) return;
    this.#detach();
    this.following = newValue;
    if (!newValue) void player.catchUp();
    // This tab's own queue gives way, unless it is the one being handed over.
    if (newValue && this.#moves === 0) player.playback.pause();
    if (newValue && this.presence.events) this.receive(this.presence.events);
  };
}
