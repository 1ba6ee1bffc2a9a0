// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Schemas } from '../api/types';
import * as media from '../player/media_session';
import { player } from '../player/player.svelte';

export type Station = Schemas['RadioStation'];

/**
 * Plays an internet radio station while the queue waits. It has its own element, because the decks' audio graph
 * silences a stream from another origin.
 */
class StationPlayer {
  current = $state.raw<Station | null>(null);
  state = $state<'paused' | 'connecting' | 'live' | 'failed'>('paused');
  #element: HTMLAudioElement | undefined;
  #tabs: BroadcastChannel | undefined;

  get playing(): boolean {
    return this.state === 'connecting' || this.state === 'live';
  }

  play(wanted = this.current): void {
    if (!wanted) return;
    player.pauseHere();
    const element = (this.#element ??= this.#prepare());
    this.#tabs!.postMessage('playing');
    [this.current, this.state] = [wanted, 'connecting'];
    element.src = wanted.stream_url;
    this.applyVolume();
    element.play().catch((error: DOMException) => error.name === 'NotAllowedError' && this.pause());
    media.connect(this);
    media.showStation(wanted.name);
    media.showState(this);
  }

  /** Disconnects, so that playing again is live. */
  pause(): void {
    this.state = 'paused';
    this.#element?.removeAttribute('src');
    this.#element?.load();
    media.showState(this);
  }

  toggle(): void {
    if (this.playing) this.pause();
    else this.play();
  }

  /** Gives the controls back to the queue. */
  stop(): void {
    if (!this.current) return;
    this.pause();
    this.current = null;
    media.connect(player);
    media.showNothing();
    media.showSong(player);
    media.showState(player);
  }

  applyVolume(): void {
    if (this.#element)
      [this.#element.volume, this.#element.muted] = [player.deviceVolume ** 2, player.deviceVolume === 0];
  }

  #prepare(): HTMLAudioElement {
    // The queue's player announces itself here, in this tab as in others.
    this.#tabs = new BroadcastChannel('kadenza.playback');
    this.#tabs.onmessage = () => this.stop();
    const element = new Audio();
    element.onplaying = () => (this.state = 'live');
    element.onwaiting = () => (this.state = 'connecting');
    element.onpause = () => element.paused && !element.ended && !element.error && this.pause();
    element.onerror = element.onended = () => (this.state = 'failed');
    return element;
  }
}

export const station = new StationPlayer();
