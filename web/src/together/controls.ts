// SPDX-License-Identifier: AGPL-3.0-or-later
import { savedQueue } from '../api/personal';
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { connection } from '../library/connection.svelte';
import { player } from '../player/player.svelte';
import type { Queue } from '../player/queue';
import type { Shared, Sleep } from '../player/shared';
import { attempt } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';
import { entriesMax, newId, type Command } from './api';
import { FollowedSession } from './followed.svelte';
import { lastHeard } from './timeline';

/** One tap of a guest on a long list must not fill the queue, so it also takes at most half of the room. */
const guestSongsMax = 100;
/** A tab silences the one that plays if no node has taken its Pause by then. */
const tabPauseMs = 1_000;

/** Turns what a person does in the player into commands of the followed session. */
export class SessionControls extends FollowedSession implements Shared {
  #unmutedVolume = 0.2;
  #rewinding: Promise<void> | null = null;

  get listens(): boolean {
    return this.isHost || !!this.me?.device;
  }

  get mayControl(): boolean {
    return this.isHost || !this.session.add_only;
  }

  get remoteVolume(): number | null {
    return this.sounds || !this.outputDevice ? null : (this.me!.volume ?? this.outputDevice.volume) / 100;
  }

  leaveIfUnused(): void {
    this.place.leaveIfUnused();
  }

  act(command: () => void): void {
    this.refresh();
    if (!this.#rewinding && !this.#runsUnheard) return command();
    player.playback.unlock();
    void attempt(() => this.rewindIfUnheard().then(command));
  }

  commit(queue: Queue, atS?: number, stored?: () => void): void {
    const plan = this.plan(queue, { id: newId(), atS });
    if (!this.#permits(plan.commands)) return;
    if (atS !== undefined) this.#rejoin();
    void attempt(() => this.store(plan).then(stored));
  }

  async suggest(all: Song[], where?: 'next' | 'last'): Promise<void> {
    const room = entriesMax - this.session.entries.length + this.index;
    const [songs, id] = [all.slice(0, Math.min(guestSongsMax, Math.max(1, room / 2))), newId()];
    this.songs.learn(songs);
    const place = where === 'next' ? where : 'up_next';
    const command: Command = { action: 'add', id, songs: songs.map((song) => song.id), place };
    if (!(await attempt(() => this.send(command)))) return;
    const playNow = { label: t('together.play_now'), run: () => player.playEntry(id) };
    const undo = (): void => {
      const entries = songs.map((_, at) => id + at).filter((key) => this.mayRemove(key));
      if (entries.length > 0) void attempt(() => this.send({ action: 'remove', entries }));
    };
    toast(
      t('together.added', { n: songs.length }),
      this.mayRemove(id + songs.length - 1) ? { label: t('action.undo'), run: undo } : undefined,
      this.mayControl && this.session.entries[this.index]?.id !== id ? playNow : undefined,
    );
  }

  mayRemove(key: number): boolean {
    const at = this.entries.findIndex((entry) => entry.key === key);
    return this.mayControl || (at > this.index && this.session.entries[at].added_by === this.place.user);
  }

  update(song: Song): void {
    this.songs.learn([song]);
  }

  setSleep(sleep: Sleep): void {
    void attempt(() => this.shareSleep(sleep));
  }

  play(): void {
    if (this.#isNowhere) return void attempt(() => this.place.playHere());
    this.#rejoin();
    if (this.runs) this.refresh();
    else void this.#control({ action: 'play' });
  }

  /** Whatever becomes of the command, this device falls silent. */
  pause(): void {
    if (this.sounds && (!this.mayControl || !connection.reachable)) return this.pauseHere();
    const timer = this.isOutput && !this.sounds ? setTimeout(() => this.#silenceTab(), tabPauseMs) : undefined;
    this.act(async () => ((await this.#control({ action: 'pause' })) ? clearTimeout(timer) : this.pauseHere()));
  }

  #silenceTab(): void {
    player.announce();
    // A node dates a late Pause by its arrival.
    if (this.sole && !this.runs) this.seek(this.timeS);
  }

  /** Taking out an earbud sends the same key, which must not stop the music for friends. */
  pauseByMediaKey(): void {
    if (this.session.open) this.pauseHere();
    else this.pause();
  }

  pauseHere(): void {
    if (!this.sounds || !this.runs) return;
    this.source.interruption = 'paused';
    this.refresh();
  }

  seek(seconds: number): void {
    const entry = this.session.entries[this.index] ?? this.session.entries.at(-1);
    if (!entry) return;
    const position_ms = Math.max(0, Math.min(Math.round(seconds * 1000), entry.duration_ms - 50));
    const starts = this.ranOut || this.#isNowhere;
    if (starts) this.#rejoin();
    void this.#control({ action: starts ? 'skip' : 'seek', entry: entry.id, position_ms });
  }

  /** An output's own volume is sent only to replace one that a remote control has set. */
  setVolume(volume: number): void {
    if (this.sounds ? this.me!.volume === null : !this.outputDevice) return;
    void attempt(() => this.send({ action: 'volume', volume: Math.round(volume * 100) }));
  }

  toggleRemoteMute(): void {
    const volume = this.remoteVolume;
    if (volume) this.#unmutedVolume = volume;
    this.setVolume(volume ? 0 : this.#unmutedVolume);
  }

  /** An output that sleeps or crashes leaves the timeline running. Its last save of the queue tells where it was. */
  async rewindIfUnheard(): Promise<void> {
    if (this.#runsUnheard) this.#rewinding ??= this.#rewind().finally(() => (this.#rewinding = null));
    await this.#rewinding;
  }

  async #rewind(): Promise<void> {
    const saved = await savedQueue().catch(() => null);
    if (!saved) return;
    const { index, positionMs } = lastHeard(this.session, {
      songs: saved.songs.map(({ id }) => id),
      current: saved.current,
      positionMs: saved.position_ms,
      timeMs: Date.parse(saved.changed ?? ''),
    });
    const entry = this.session.entries[index]?.id;
    if (entry) await this.send({ action: 'skip', entry, position_ms: positionMs, paused: true });
  }

  /** No device plays the user's own session. */
  get #isNowhere(): boolean {
    return this.isHost && this.sole && !this.isOutput && !this.outputDevice;
  }

  get #runsUnheard(): boolean {
    return this.#isNowhere && !!this.me?.device && !this.session.timeline.paused && !this.replica.busy;
  }

  #rejoin(): void {
    if (this.sounds || this.#isNowhere) player.playback.unlock();
    this.source.rejoin();
    if (this.#isNowhere) this.send({ action: 'output', device: this.place.device }).catch(() => {});
  }

  async #control(command: Command): Promise<boolean> {
    return this.#permits([command]) && attempt(() => this.send(command));
  }

  #permits(commands: Command[]): boolean {
    const permitted = this.mayControl || commands.every(({ action }) => action === 'add' || action === 'remove');
    if (!permitted) toast(t('together.add_only.notice'));
    return permitted;
  }
}
