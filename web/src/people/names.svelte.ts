// SPDX-License-Identifier: AGPL-3.0-or-later
import { people, type Person } from '../api/people';

let known = $state.raw<Person[]>([]);

export const knownPeople = (): Person[] => known;

const find = (user: string) => known.find((one) => one.user === user);

/** The display name, or else the user name. */
export const nameOf = (user: string): string => find(user)?.name ?? user;

/** Somebody without a page, such as a removed user, gets the list of their albums. */
export const pageOf = (user: string): string =>
  (find(user) ? 'person/' : 'albums?added_by=') + encodeURIComponent(user);

/** On a failure the names stay as they are. */
export async function refreshPeople(): Promise<void> {
  known = await people().catch(() => known);
}
