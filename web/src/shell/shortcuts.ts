// SPDX-License-Identifier: AGPL-3.0-or-later
import { player } from '../player/player.svelte';
import { station } from '../stations/station.svelte';

const seekS = 5;
const volumeStep = 0.05;
const controls = 'button, a, summary, [role="slider"]';

/** What keys do anywhere but in text fields; the settings page lists them. */
export function shortcuts(event: KeyboardEvent, actions: { nowPlaying: () => void }): void {
  const target = event.target as HTMLElement;
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
  if (target.closest('dialog.form')) return;
  if (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName)) return;
  const onControl = target.closest(`${controls}, [popover]`) !== null;

  const keys: Record<string, () => void> = {
    '/': () => document.getElementById('search')?.focus(),
    ArrowLeft: () => player.seek(player.timeS - seekS),
    ArrowRight: () => player.seek(player.timeS + seekS),
    ArrowUp: () => (player.volume += volumeStep),
    ArrowDown: () => (player.volume -= volumeStep),
    n: () => player.next(),
    p: () => player.previous(),
    s: () => player.toggleShuffle(),
    r: () => player.cycleRepeat(),
    m: () => player.toggleMute(),
    f: actions.nowPlaying,
  };
  if (!onControl) keys[' '] = () => (station.current ? station : player).toggle();
  // Arrows scroll the page up and down unless something plays.
  if (!player.song || onControl) delete keys.ArrowUp, delete keys.ArrowDown;
  const action = keys[event.key.length === 1 ? event.key.toLowerCase() : event.key];
  if (!action) return;
  event.preventDefault();
  action();
}

/** Takes the focus from what was clicked, so that the next key is not meant for it. The keyboard's clicks count none. */
export function releaseClicked({ detail: clicks }: MouseEvent): void {
  const focused = document.activeElement as HTMLElement | null;
  if (clicks > 0 && focused?.matches(`${controls}, [type="range"]`)) focused.blur();
}
