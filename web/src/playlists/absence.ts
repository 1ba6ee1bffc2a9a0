// SPDX-License-Identifier: AGPL-3.0-or-later
// When a download may be deleted because a node no longer lists it. See "Downloads" in docs/design/decisions/player.md.
import { request } from '../api/client';
import type { Network } from '../api/types';
import type { StoredPlaylist } from '../storage/database';

const graceMs = 7 * 24 * 3600_000;
/** For a node that has just returned to hand over its changes. */
const handoffMs = 60_000;
/** Since when a playlist has been unknown with all nodes online. */
const deniedSince = new Map<string, number>();

export const isPastGrace = ({ missingSince = Date.now() }) => Date.now() - missingSince > graceMs;

/** Counts only the nodes that store data. A standalone node responds with 404. */
export async function allNodesOnline(): Promise<boolean> {
  return request<Network>('GET', '/network').then(
    ({ nodes }) => nodes.every(({ healthy, capacity_bytes }) => healthy || capacity_bytes === 0),
    ({ code }) => code === 'not_found',
  );
}

/** Call each time that a node does not know the playlist. */
export async function isDeleted({ id, missingSince }: StoredPlaylist): Promise<boolean> {
  const online = await allNodesOnline();
  if (!online || !missingSince) deniedSince.delete(id);
  const since = deniedSince.get(id) ?? Date.now();
  if (online) deniedSince.set(id, since);
  return Date.now() - since > handoffMs || isPastGrace({ missingSince });
}
