// SPDX-License-Identifier: AGPL-3.0-or-later
import { t } from '../i18n/index.svelte';
import type { Playback, Source } from '../player/playback.svelte';
import type { Player } from '../player/player.svelte';
import { afterSkip, inAlbum, type Entry } from '../player/queue';
import type { Failure } from '../player/recovery';
import { toast } from '../ui/toasts.svelte';
import { DriftControl, soleLagMaxMs, songEndToleranceMs, startToleranceMs } from './drift';
import { cursorAt, driftMs, indexAfter, jumpMs, type Cursor, type Schedule } from './timeline';

/** A sole device that takes over this soon after a start still plays from that start. */
const takeOverMs = 2_000;
/** Smaller jumps come from a node's rounding of a command's time. */
const soleJumpMs = 400;
/** How long the audio graph may take to start before it counts as blocked. */
const graphStartMs = 2_000;
const unreachableRetryMs = 10_000;
const failuresMax = 30;

/** What an output plays. `entries` has the same order as the session's. */
export interface Programme {
  readonly session: Schedule;
  readonly entries: Entry[];
  readonly sounds: boolean;
  /** Friends can join. */
  readonly open: boolean;
  /** No other participant has a sounding device. */
  readonly sole: boolean;
  /** This device sounds, is `sole` and is the host's. */
  readonly decides: boolean;
  now(): number;
  isKnown(entry: Entry): boolean;
  /** The library does not have the song. */
  isMissing(entry: Entry): boolean;
  /** Moves the timeline. Only if this device `decides`. */
  moveTo(cursor: Cursor, paused: boolean): void;
}

/**
 * Keeps this device's playback on a session's timeline. While others listen, no event here affects them. A device that
 * `decides` moves the timeline instead, so that it never runs on unheard: a phone call pauses it, a song that fails is
 * skipped, and after sleep or a crash it returns to where the device was.
 */
export class Output implements Source {
  /** Why this device is silent although the session plays. */
  interruption = $state<'paused' | 'blocked' | null>(null);
  /** The browser has let this tab play. */
  hasSounded = $state(false);

  #entry = $state.raw<Entry | null>(null);
  readonly #playback: Playback;
  readonly #drift = new DriftControl();
  #schedule: Schedule;
  #wasSole: boolean;
  /** The position has jumped or the song has ended, and playback has yet to follow. */
  #moved = false;
  /** Tells the events that `steer` causes from those of the device. */
  #steering = false;
  #hold: ReturnType<typeof setTimeout> | undefined;
  #graphSeenAt = 0;
  /** The time of the timeline that this device paused for its interruption. */
  #pausedTimeline: number | null = null;
  /** Others have listened on during this interruption, so the session no longer waits for this device. */
  #leftBehind = false;
  /** Songs that have failed in a row. */
  #failures = 0;

  /** What the player is playing goes on without a break if the session is at the same place. */
  constructor(
    private readonly programme: Programme,
    private readonly player: Pick<Player, 'playback' | 'sleep' | 'fallsAsleep' | 'announce'>,
    /** The device was near the timeline at the last look, so its position counts. */
    private inStep = false,
  ) {
    this.#playback = player.playback;
    this.#schedule = programme.session;
    this.#wasSole = programme.sole;
    this.#entry = this.#playback.source.entry();
    this.hasSounded = this.#playback.playing;
  }

  /** Call regularly, and whenever the programme has changed. */
  steer(): void {
    if (this.#steering) return;
    this.#steering = true;
    try {
      this.#noteChanges();
      this.#follow();
    } finally {
      this.#steering = false;
    }
  }

  /** Call within a gesture if possible: reloading both decks then lets WebKit play them. */
  rejoin(): void {
    if (!this.interruption) return;
    this.#unload();
    this.#playback.unlock();
    this.#endInterruption();
    this.cancelHold();
  }

  cancelHold(): void {
    this.#hold = void clearTimeout(this.#hold);
  }

  #endInterruption(): void {
    this.interruption = this.#pausedTimeline = null;
    this.#leftBehind = false;
  }

  #noteChanges(): void {
    const { session, sole } = this.programme;
    if (sole !== this.#wasSole) this.#drift.aim(startToleranceMs);
    if (session !== this.#schedule && jumpMs(this.#schedule, session) > (sole ? soleJumpMs : startToleranceMs / 2)) {
      this.#moved = true;
      this.cancelHold();
    }
    if (session.timeline.paused) this.cancelHold();
    [this.#schedule, this.#wasSole] = [session, sole];
  }

  #follow(): void {
    const { session, sounds, sole, decides } = this.programme;
    const playback = this.#playback;
    if (!sounds) {
      this.#endInterruption();
      this.hasSounded = this.#moved = this.inStep = false;
      return this.#unload();
    }
    this.#leftBehind ||= !!this.interruption && !decides;
    if (this.interruption && !this.#leftBehind && !session.timeline.paused)
      this.#pauseSession(session.timeline.time_ms);
    if (this.interruption || session.timeline.paused || this.#hold) return this.#silence();
    if (playback.graphRuns || !playback.playing) this.#graphSeenAt = performance.now();
    else if (playback.ready && performance.now() - this.#graphSeenAt > graphStartMs) return this.blocked();

    const [own, target] = [this.#own, this.#targetIn(0)];
    const drift = driftMs(session, own, target);
    const astray = Math.abs(drift) > soleLagMaxMs;
    if (astray && decides && this.inStep && !this.#moved && own.index >= 0)
      return this.#moveSessionHere(!this.hasSounded);
    this.inStep = !astray;
    const allowedMs = sole ? soleLagMaxMs : takeOverMs;
    const aimsAhead = playback.playing && drift > 0 && drift < Infinity;
    const lost = !aimsAhead && Math.abs(drift) > allowedMs && (own.index !== target.index || !playback.playing);
    if (lost || (this.#moved && (Math.abs(drift) > startToleranceMs || !playback.playing))) return this.#start(target);
    this.#moved = false;
    if (!playback.playing) {
      this.#drift.aim(startToleranceMs);
      return playback.play();
    }
    if (playback.ready && playback.graphRuns) this.#correct(drift, target);
  }

  /** Once per interruption. A later timeline that plays means that somebody has pressed Play. */
  #pauseSession(timeMs: number): void {
    if (this.#pausedTimeline === null) {
      this.#pausedTimeline = timeMs;
      this.#moveSessionHere(true);
    } else if (this.#pausedTimeline !== timeMs) {
      this.rejoin();
    }
  }

  #moveSessionHere(paused: boolean): void {
    const { index, positionMs } = this.#own;
    const heardMs = Math.max(0, positionMs - (paused ? 0 : this.#playback.outputLatencyS * 1000));
    this.programme.moveTo(index < 0 ? this.#targetIn(0) : { index, positionMs: heardMs }, paused);
  }

  /** Refuses at the end of the queue, and after a long run of failures. */
  #skipOver(index: number): boolean {
    const { entries, timeline } = this.programme.session;
    const next = timeline.repeat === 'off' ? index + 1 : (index + 1) % entries.length;
    this.#failures += 1;
    const skips = next < entries.length && this.#failures < Math.min(failuresMax, entries.length);
    if (skips) this.programme.moveTo({ index: next, positionMs: 0 }, false);
    else this.#failures = 0;
    return skips;
  }

  #start(target: Cursor): void {
    const { session, entries, sole, decides } = this.programme;
    if (decides && target.index in entries && this.programme.isMissing(entries[target.index])) {
      this.#unload();
      if (!this.#skipOver(target.index)) this.interruption = 'paused';
      return;
    }
    const startMs = target.index === session.timeline.index ? session.timeline.position_ms : 0;
    const lateMs = target.positionMs - startMs;
    const soleMs = this.#moved ? soleLagMaxMs : takeOverMs;
    const fromStart = lateMs >= 0 && lateMs < (sole ? soleMs : startToleranceMs);
    if (!this.#goTo(fromStart ? { ...target, positionMs: startMs } : target)) return;
    this.#moved = false;
    this.#drift.aim(startToleranceMs);
    this.#drift.loading(performance.now());
  }

  #correct(drift: number, target: Cursor): void {
    const buffered = target.index === this.#own.index && this.#playback.hasBuffered(target.positionMs / 1000);
    const correction = this.#drift.check(performance.now(), { driftMs: drift, buffered, sole: this.programme.sole });
    if (correction?.kind === 'seek') this.#goTo(this.#targetIn(correction.leadMs));
    if (correction?.kind !== 'hold') return;
    this.#silence();
    this.#holdFor(correction.forMs, () => this.#playback.play());
  }

  /** Falls silent and returns false if there is nothing to play at that place. */
  #goTo({ index, positionMs }: Cursor): boolean {
    const entry = this.#playable(index);
    if (!entry) {
      this.#unload();
    } else if (entry.key === this.#entry?.key && this.#playback.trouble === 'none') {
      this.#playback.seek(positionMs / 1000);
      if (!this.#playback.playing) this.#playback.play();
    } else {
      this.#entry = entry;
      this.#playback.begin(positionMs / 1000);
    }
    return entry !== null;
  }

  #holdFor(ms: number, then: () => void): void {
    this.cancelHold();
    this.#hold = setTimeout(() => {
      this.#hold = undefined;
      if (!this.interruption) then();
    }, ms);
  }

  /** Stays silent for the rest of this song, unless the session has left it already. */
  #sitOut(atMostMs = Infinity): void {
    const [own, target] = [this.#own, this.#targetIn(0)];
    const within = own.index === target.index && target.positionMs >= own.positionMs / 2;
    const leftMs = within ? this.programme.session.entries[own.index].duration_ms - target.positionMs : 0;
    this.#holdFor(Math.min(atMostMs, leftMs + 1), () => {
      this.#entry = null;
      this.#moved = true;
      this.steer();
    });
  }

  #silence(): void {
    if (this.#playback.playing) this.#playback.pause();
  }

  #unload(): void {
    if (!this.#entry && !this.#playback.playing) return;
    this.#entry = null;
    this.#playback.stop();
  }

  get #own(): Cursor {
    return { index: this.#indexOf(this.#entry?.key), positionMs: this.#playback.exactTimeS * 1000 };
  }

  /** What is decoded now is heard a little later, above all over Bluetooth. */
  #targetIn(ms: number): Cursor {
    return cursorAt(this.programme.session, this.programme.now() + ms + this.#playback.outputLatencyS * 1000);
  }

  #indexOf(key: number | null | undefined): number {
    return this.programme.entries.findIndex((entry) => entry.key === key);
  }

  #playable(index: number): Entry | null {
    const entry = this.programme.entries[index];
    return entry && this.programme.isKnown(entry) ? entry : null;
  }

  // ---- Source

  entry(): Entry | null {
    return this.#entry;
  }

  following(after: Entry | null): Entry | null {
    const index = this.#indexOf(after?.key);
    if (index < 0 || this.player.sleep.kind === 'end') return null;
    return this.#playable(indexAfter(this.programme.session, index));
  }

  seeksExactly(): boolean {
    return this.programme.open;
  }

  inAlbum(key: number | null): boolean {
    return inAlbum(this.programme.entries, key);
  }

  entered(key: number): void {
    if (this.#steering) return;
    this.#entry = this.programme.entries[this.#indexOf(key)] ?? null;
    this.#drift.aim(songEndToleranceMs);
  }

  ended(): void {
    const [{ entries, session, decides }, { index }] = [this.programme, this.#own];
    if (!this.player.fallsAsleep()) return this.#sitOut();
    const next = afterSkip({ entries, index, repeat: session.timeline.repeat }) ?? index;
    // Play would start the ended element again.
    this.#entry = null;
    if (decides) this.programme.moveTo({ index: next, positionMs: 0 }, true);
    else this.#playback.pause();
  }

  started(): void {
    // A phone resumes by itself when its call ends.
    const resumes = this.#pausedTimeline !== null && !this.#leftBehind;
    this.#endInterruption();
    if (resumes) this.#moveSessionHere(false);
    this.player.announce();
  }

  sounding(): void {
    this.hasSounded = true;
    this.#failures = 0;
    this.steer();
  }

  paused(): void {
    if (!this.#steering && !this.#hold) this.interruption ??= 'paused';
  }

  blocked(): void {
    this.interruption = 'blocked';
    this.hasSounded = false;
  }

  skip(failure: Failure): boolean {
    const { trouble } = failure;
    if (!this.programme.decides) {
      this.#sitOut(trouble === 'unreachable' ? unreachableRetryMs : Infinity);
      return false;
    }
    const { title } = this.#entry!.song;
    if (trouble === 'unreachable' || !this.#skipOver(this.#own.index)) return false;
    const nodes = 'offlineNodes' in failure ? failure.offlineNodes : '';
    toast(t(trouble === 'unplayable' ? 'trouble.skipped' : 'trouble.node_offline.named', { title, nodes }));
    return true;
  }

  skipToDownload(): boolean {
    return false;
  }
}
