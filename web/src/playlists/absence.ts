// SPDX-License-Identifier: AGPL-3.0-or-later
// When a download may be deleted because a node no longer lists it. See "Downloads" in docs/design/decisions/player.md.
import { request } from '../api/client';
import type { Network, Song } from '../api/types';
import { kept } from '../library/kept.svelte';
import type { StoredPlaylist } from '../storage/database';

const graceMs = 7 * 24 * 3600_000;
/** For a node that has just returned to hand over its changes. */
const handoffMs = 60_000;
/** Since when a playlist has been unknown with all nodes online. */
const deniedSince = new Map<string, number>();
const lookupMax = 1_000;
const lookupTimeoutMs = 20_000;
/** Leaves two of a browser's six connections to the playing song and the page. */
const concurrentProbes = 4;

export const isPastGrace = ({ missingSince = Date.now() }) => Date.now() - missingSince > graceMs;

/** Counts only the nodes that store data. A standalone node responds with 404. */
export async function allNodesOnline(): Promise<boolean> {
  return request<Network>('GET', '/network').then(
    ({ nodes }) => nodes.every(({ healthy, capacity_bytes }) => healthy || capacity_bytes === 0),
    ({ code }) => code === 'not_found',
  );
}

/** Leaves out the songs that were removed, whose folder file is gone, or that the node's backup predates. */
export async function inLibrary(songs: Song[]): Promise<Map<string, Song>> {
  const present = new Map<string, Song>();
  for (let at = 0; at < songs.length; at += lookupMax) {
    const ids = songs.slice(at, at + lookupMax).map(({ id }) => id);
    const signal = AbortSignal.timeout(lookupTimeoutMs);
    const { items } = await request<{ items: Song[] }>('POST', '/songs/lookup', { songs: ids }, signal);
    for (const song of items) if (!song.missing) present.set(song.id, song);
  }
  return present;
}

/** The downloaded songs that the library lacks, cannot read, or has only with other audio that is damaged. */
export async function lastCopies(songs: Song[]): Promise<Song[]> {
  const downloaded = songs.filter(({ id }) => kept.has(id));
  if (downloaded.length === 0) return [];
  const [present, { audioState, isServed }] = await Promise.all([inLibrary(downloaded), import('../library/download')]);
  async function isReplaceable(id: string): Promise<boolean> {
    const song = present.get(id);
    if (!song || !(await isServed(id))) return false;
    return song.audio_hash === kept.get(id)?.song.audio_hash || (await audioState(id)) === 'intact';
  }
  const queue = new Set(downloaded.map(({ id }) => id)).values();
  const replaceable = new Set<string>();
  async function probe(): Promise<void> {
    for (const id of queue) if (await isReplaceable(id)) replaceable.add(id);
  }
  await Promise.all(Array.from({ length: concurrentProbes }, probe));
  return downloaded.filter(({ id }) => !replaceable.has(id));
}

/** Call each time that a node does not know the playlist. */
export async function isDeleted({ id, missingSince }: StoredPlaylist): Promise<boolean> {
  const online = await allNodesOnline();
  if (!online || !missingSince) deniedSince.delete(id);
  const since = deniedSince.get(id) ?? Date.now();
  if (online) deniedSince.set(id, since);
  return Date.now() - since > handoffMs || isPastGrace({ missingSince });
}
