// SPDX-License-Identifier: AGPL-3.0-or-later
import { savedQueue } from '../api/personal';
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { connection } from '../library/connection.svelte';
import { player } from '../player/player.svelte';
import * as queues from '../player/queue';
import type { Shared } from '../player/shared';
import { attempt } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';
import { entriesMax, newId, type Command } from './api';
import { emptied, split } from './backlog';
import { FollowedSession } from './followed.svelte';
import { lastHeard } from './timeline';

/** One tap of a guest on a long list must not fill the queue. */
const guestSongsMax = 100;

/** Turns what a person does in the player into commands of the followed session. */
export class SessionControls extends FollowedSession implements Shared {
  #unmutedVolume = 0.2;

  get mayControl(): boolean {
    return this.isHost || !this.session.add_only;
  }

  get remoteVolume(): number | null {
    return this.sounds || !this.outputDevice ? null : (this.me!.volume ?? this.outputDevice.volume) / 100;
  }

  leaveIfUnused(): void {
    this.place.leaveIfUnused();
  }

  choose(queue: queues.Queue, atS: number, picked?: Song, locally?: () => void): void {
    if (!this.isHost) return void this.#suggest(picked ? [picked] : queue.entries.map(({ song }) => song));
    const { command, backlog } = split(queue, atS, newId());
    // Until the reply, the old entries play on under their keys.
    const old = this.backlog;
    const playing = [...old.sent].filter(([id]) => this.session.entries.some((entry) => entry.id === id));
    const sent = new Map([...playing, ...backlog.sent]);
    const loading = this.#control({ ...command, paused: false }, locally);
    this.setBacklog({ ...backlog, sent });
    this.#rejoin();
    void loading.then((done) => done || this.backlog.sent !== sent || this.setBacklog(old));
  }

  async playRadio(radio: queues.RadioSeed, songs: Song[]): Promise<void> {
    if (!this.isHost) return this.#suggest(songs);
    await this.replica.settled();
    const fresh = { ...queues.emptyQueue, nextKey: this.queue.nextKey };
    if (!this.runs || this.#isNowhere) return this.choose(queues.startRadio(fresh, radio, songs), 0);
    this.backlog = emptied(this.backlog);
    const entries = this.session.entries.filter(({ up_next }, at) => at > this.index && !up_next).map(({ id }) => id);
    if (entries.length > 0 && !(await this.#control({ action: 'remove', entries }))) return;
    if (this.queue.repeat !== 'off') await this.#control({ action: 'repeat', repeat: 'off' });
    this.extend(queues.startRadio(this.whole, radio, songs), newId());
  }

  playEntry(key: number): void {
    this.#rejoin();
    void this.#control({ action: 'skip', entry: this.#idAt(this.#indexOf(key)) });
  }

  add(songs: Song[], where: 'next' | 'last'): void {
    const place = where === 'next' ? 'next' : 'up_next';
    void this.#add(songs.slice(0, entriesMax), place, newId(), () => player.add(songs, where));
  }

  append(songs: Song[]): void {
    if (this.isHost) void this.replica.settled().then(() => this.extend(queues.append(this.whole, songs)));
  }

  mayRemove(key: number): boolean {
    const at = this.#indexOf(key);
    return this.mayControl || (at > this.index && this.session.entries[at].added_by === this.place.user);
  }

  remove(key: number): void {
    const id = this.#idAt(this.#indexOf(key));
    if (id && this.mayRemove(key))
      void attempt(() => this.send({ action: 'remove', entries: [id] }, () => player.remove(key)));
  }

  update(song: Song): void {
    this.songs.learn([song]);
  }

  move(from: number, to: number): void {
    const entry = this.#idAt(from);
    if (entry && from !== to)
      void this.#control({ action: 'move', entry, before: this.#idAt(to > from ? to + 1 : to) });
  }

  clear(): void {
    this.backlog = emptied(this.backlog);
    const entries = this.session.entries.filter((_, at) => at !== this.index).map(({ id }) => id);
    void this.#control({ action: 'remove', entries }, () => player.clear());
  }

  shuffle(): void {
    const locally = (): void => void (player.queue.unshuffled ?? player.toggleShuffle());
    void this.#control({ action: 'shuffle' }, locally).then((done) => done && toast(t('together.shuffled')));
  }

  cycleRepeat(): void {
    void this.#control({ action: 'repeat', repeat: queues.nextRepeat[this.queue.repeat] });
  }

  play(): void {
    if (this.#isNowhere) return void attempt(() => this.place.playHere());
    this.#rejoin();
    if (this.runs) this.refresh();
    else void this.#control({ action: 'play' });
  }

  /** Whatever becomes of the command, this device falls silent. */
  pause(): void {
    if (this.sounds && (!this.mayControl || !connection.reachable)) this.pauseHere();
    else if (this.#isNowhere) void attempt(() => this.rewindIfUnheard().then(() => this.send({ action: 'pause' })));
    else void this.#control({ action: 'pause' }).then((done) => done || this.pauseHere());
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
    const entry = this.session.entries[this.queue.index];
    if (!entry) return;
    const position_ms = Math.max(0, Math.min(Math.round(seconds * 1000), entry.duration_ms - 50));
    void this.#control({ action: this.index === this.queue.index ? 'seek' : 'skip', entry: entry.id, position_ms });
  }

  next(): void {
    this.#skipTo(() => queues.afterSkip(this.queue) ?? this.entries.length);
  }

  previous(): void {
    const restarts = (): boolean => this.timeS > queues.backToStartS;
    if (restarts() && !this.#isNowhere) this.seek(0);
    else this.#skipTo(() => (restarts() ? this.queue.index : queues.beforeSkip(this.queue)));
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
    if (!this.#isNowhere || !this.me?.device || this.session.timeline.paused) return;
    const saved = await savedQueue().catch(() => null);
    if (!saved) return;
    const { index, positionMs } = lastHeard(this.session, {
      songs: saved.songs.map(({ id }) => id),
      current: saved.current,
      positionMs: saved.position_ms,
      timeMs: Date.parse(saved.changed ?? ''),
    });
    const entry = this.#idAt(index);
    if (entry) await this.send({ action: 'skip', entry, position_ms: positionMs, paused: true });
  }

  /** No device plays the user's own session. */
  get #isNowhere(): boolean {
    return this.isHost && this.sole && !this.isOutput && !this.outputDevice;
  }

  #rejoin(): void {
    if (this.sounds || this.#isNowhere) player.playback.unlock();
    this.source.rejoin();
    if (this.#isNowhere) this.send({ action: 'output', device: this.place.device }).catch(() => {});
  }

  /** `target` counts from the song that was heard last. */
  #skipTo(target: () => number): void {
    const skip = (): Promise<boolean> =>
      this.#control({ action: 'skip', entry: this.#idAt(target()), from: this.#idAt(this.index) });
    if (!this.#isNowhere) return void skip();
    player.playback.unlock();
    void attempt(async () => {
      await this.rewindIfUnheard();
      this.#rejoin();
      await skip();
    });
  }

  /** A guest's choice joins Up next instead of replacing everybody's queue. */
  async #suggest(all: Song[]): Promise<void> {
    const [songs, id] = [all.slice(0, guestSongsMax), newId()];
    if (!(await this.#add(songs, 'up_next', id))) return;
    const playNow = { label: t('together.play_now'), run: () => void this.#control({ action: 'skip', entry: id }) };
    toast(
      t('together.added', { n: songs.length }),
      this.mayControl && this.#idAt(this.index) !== id ? playNow : undefined,
    );
  }

  #add(songs: Song[], place: Command['place'], id: number, locally?: () => void): Promise<boolean> {
    this.songs.learn(songs);
    return attempt(() => this.send({ action: 'add', id, songs: songs.map((song) => song.id), place }, locally));
  }

  async #control(command: Command, locally?: () => void): Promise<boolean> {
    if (this.mayControl) return attempt(() => this.send(command, locally));
    toast(t('together.add_only.notice'));
    return false;
  }

  #indexOf(key: number): number {
    return this.entries.findIndex((entry) => entry.key === key);
  }

  #idAt(index: number): number | undefined {
    return this.session.entries[index]?.id;
  }
}
