// SPDX-License-Identifier: AGPL-3.0-or-later
// Media keys, lock screens and notifications (the Media Session standard).
import { coverUrl } from '../api/client';
import type { Song } from '../api/types';
import { isWebKit } from '../preferences.svelte';

const session = globalThis.navigator?.mediaSession as MediaSession | undefined;
const skipS = 10;

type Keys = Record<'play' | 'pause' | 'stop', () => void> &
  Partial<Record<'next' | 'previous' | 'pauseByMediaKey', () => void> & { seek(seconds: number): void; timeS: number }>;

export function connect(player: Keys): void {
  const on = (action: MediaSessionAction, handler?: MediaSessionActionHandler) => {
    try {
      session?.setActionHandler(action, handler ?? null);
    } catch {
      // An action that this browser does not know.
    }
  };
  on('play', () => player.play());
  on('pause', () => (player.pauseByMediaKey ?? player.pause).call(player));
  on('stop', () => player.stop());
  on('nexttrack', player.next?.bind(player));
  on('previoustrack', player.previous?.bind(player));
  const seek = player.seek?.bind(player);
  on('seekto', seek && (({ seekTime }) => seek(seekTime ?? 0)));
  // On an iPhone's lock screen, these two would replace Next and Previous.
  if (isWebKit()) return;
  on('seekbackward', seek && (({ seekOffset }) => seek(player.timeS! - (seekOffset ?? skipS))));
  on('seekforward', seek && (({ seekOffset }) => seek(player.timeS! + (seekOffset ?? skipS))));
}

export function showStation(title: string): void {
  if (session) session.metadata = new MediaMetadata({ title });
  session?.setPositionState?.();
}

export function showSong({ song }: { song: Song | null }): void {
  if (!session || !song) return;
  const { title, artist, album } = song;
  const artwork = song.cover_hash
    ? [96, 512].map((size) => ({ src: coverUrl(song.id, size, song.cover_hash), sizes: `${size}x${size}` }))
    : [{ src: 'icon-512.png', sizes: '512x512', type: 'image/png' }];
  session.metadata = new MediaMetadata({ title, artist, album, artwork });
}

export function showNothing(): void {
  if (session) [session.metadata, session.playbackState] = [null, 'none'];
}

export function showState({ playing }: { playing: boolean }): void {
  if (session) session.playbackState = playing ? 'playing' : 'paused';
}

export function showPosition({ durationS, timeS }: { durationS: number; timeS: number }): void {
  if (session && durationS > 0)
    session.setPositionState?.({ duration: durationS, position: Math.min(timeS, durationS), playbackRate: 1 });
}
