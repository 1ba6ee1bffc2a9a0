// SPDX-License-Identifier: AGPL-3.0-or-later
// Whose music the listener hides. The node applies it, so a change only has the page read its lists again.
import { getFromNode, request } from '../api/client';
import type { Schemas } from '../api/types';
import { refreshPage } from '../router.svelte';
import { session } from '../session.svelte';
import { attempt } from '../ui/attempt';

export type Hidden = Required<Schemas['HiddenMusic']>;

let known = $state.raw<{ user: unknown; hidden: Hidden } | null>(null);
/** Changes go one at a time, since each replaces a whole list. */
let changing: Promise<unknown> = Promise.resolve();

/** Null until it is read. */
export const hidden = (): Hidden | null => (known && known.user === session.originalName ? known.hidden : null);

/** Another device may have changed it. On a failure it stays as it is. */
export async function refreshHidden(): Promise<void> {
  const [user, before] = [session.originalName, known];
  const found = await getFromNode<Hidden>('/me/hidden').catch(() => null);
  if (found && known === before) known = { user, hidden: found };
}

export function changeHidden(change: (now: Hidden) => Partial<Hidden>): Promise<unknown> {
  const save = async (): Promise<void> => {
    const user = session.originalName;
    known = { user, hidden: await request<Hidden>('PATCH', '/me/hidden', change(hidden()!)) };
    refreshPage();
  };
  return (changing = changing.then(() => attempt(save)));
}
