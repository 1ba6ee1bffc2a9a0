// SPDX-License-Identifier: AGPL-3.0-or-later
import { get } from '../api/client';
import type { Song } from '../api/types';
import { kept } from '../library/kept.svelte';
import { player } from '../player/player.svelte';

/** Reads edited songs again for the queue and the downloads, which hold copies of them. */
export async function refreshQueued(edited: Song[]): Promise<void> {
  const queued = new Set(player.queue.entries.map(({ song }) => song.id));
  for (const { id } of edited.filter((song) => queued.has(song.id) || kept.has(song.id))) {
    const song = await get<Song>(`/songs/${id}`).catch(() => null);
    if (!song) continue;
    player.update(song);
    await kept.refresh(song);
  }
}
