// SPDX-License-Identifier: AGPL-3.0-or-later
import { albums, totals } from '../api/client';
import type { Album } from '../api/types';
import { session } from '../session.svelte';

const friendsMax = 12;

/** Asks for each friend, since the listener's own albums may fill the list of the newest. */
export async function addedByFriends(limit: number): Promise<Album[]> {
  const isFriend = (name?: string | null): name is string => !!name && name !== session.originalName;
  const all = ((await totals()).contributors ?? []).filter(isFriend);
  const queries =
    all.length > friendsMax ? [{ limit: limit * friendsMax }] : all.map((added_by) => ({ added_by, limit }));
  const pages = await Promise.all(queries.map((query) => albums({ ...query, order: 'newest' })));
  return pages
    .flatMap(({ items }) => items)
    .filter(({ added_by }) => isFriend(added_by))
    .sort((a, b) => b.newest.localeCompare(a.newest))
    .slice(0, limit);
}
