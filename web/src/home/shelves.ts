// SPDX-License-Identifier: AGPL-3.0-or-later

export const shelfLength = 12;

/** Fills the shelves in the order given, each with albums that no earlier one shows. Pure. */
export function distinctShelves<Name extends string, T extends { id: string }>(
  candidates: Record<Name, T[] | null | undefined>,
): Record<Name, T[]> {
  const shown = new Set<string>();
  const shelves = {} as Record<Name, T[]>;
  for (const name in candidates) {
    shelves[name] = [];
    for (const album of candidates[name] ?? []) {
      if (shown.has(album.id) || shelves[name].length === shelfLength) continue;
      shown.add(album.id);
      shelves[name].push(album);
    }
  }
  return shelves;
}
