// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { radioSongs } from '../player/continuation';
import { player } from '../player/player.svelte';
import type { RadioSeed } from '../player/queue';
import { attempt, Explained } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';

/** Plays similar songs without end. `first` starts at once, or goes on if it is the current song. */
export function startRadio(kind: RadioSeed['kind'], id: string, first?: Song): void {
  if (first && first.id !== player.song?.id) player.playSongs([first]);
  else if (first && !player.playing) player.play();
  const radio = { kind, id };
  const heard = player.queue.entries.slice(0, player.queue.index + 1).map(({ song }) => song);
  const loading = radioSongs({ entries: [], radio }, heard).then((songs) => {
    if (songs.length === 0) throw new Explained(t('radio.none'));
    if (player.playing) toast(t('radio.follows'));
    return songs;
  });
  void attempt(() => player.playRadio(radio, loading));
}
