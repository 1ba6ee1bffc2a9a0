// SPDX-License-Identifier: AGPL-3.0-or-later
// Moves entries within a playlist. Pure.

export interface Reordered<T> {
  entries: T[];
  /** Applied one after the other, these give the new order. */
  moves: { entry: string; index: number }[];
}

/** Puts the entries with these ids, in their order, before the entry that is now at `before`. */
export function reorder<T extends { id: string }>(
  entries: readonly T[],
  ids: ReadonlySet<string>,
  before: number,
): Reordered<T> {
  const moved = ({ id }: T) => ids.has(id);
  const stays = (entry: T) => !moved(entry);
  const [head, tail] = [entries.slice(0, before), entries.slice(before)];
  const [down, up] = [head.filter(moved), tail.filter(moved)];
  return {
    entries: [...head.filter(stays), ...down, ...up, ...tail.filter(stays)],
    moves: [
      ...down.map(({ id }) => ({ entry: id, index: head.length - 1 })),
      ...up.map(({ id }, n) => ({ entry: id, index: head.length + n })),
    ],
  };
}
