// SPDX-License-Identifier: AGPL-3.0-or-later
import { similar, type Kind } from '../api/personal';
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { player } from '../player/player.svelte';
import { attempt, Explained } from '../ui/attempt';

const songCount = 100;

/** Plays songs similar to a song or an artist. `first` starts at once, inside the user's gesture. */
export function startRadio(kind: Kind, id: string, first?: Song): void {
  if (first) player.playSongs([first]);
  void attempt(async () => {
    const songs = (await similar(kind, id, songCount)).filter((song) => song.id !== first?.id);
    if (songs.length === 0) throw new Explained(t('radio.none'));
    if (!first) player.playSongs(songs);
    else if (player.song === first) player.add(songs, 'last');
  });
}
