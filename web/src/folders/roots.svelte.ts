// SPDX-License-Identifier: AGPL-3.0-or-later
import { getFromNode } from '../api/client';
import type { Schemas } from '../api/types';

const hasRoots = $state({ current: false });
let asked = false;

/** The root of each browsable folder. */
export async function roots(): Promise<Schemas['DirectoryName'][]> {
  const { items } = await getFromNode<{ items: Schemas['DirectoryName'][] }>('/directories');
  hasRoots.current = items.length > 0;
  return items;
}

/** Asks once, and before a menu opens, so that its items do not move. */
export function hasBrowsableFolders(): { readonly current: boolean } {
  if (!asked) void roots().catch(() => {});
  asked = true;
  return hasRoots;
}
