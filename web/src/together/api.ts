// SPDX-License-Identifier: AGPL-3.0-or-later
import { access, request, withQuery } from '../api/client';
import type { Schemas, Song } from '../api/types';
import { noteName } from './names.svelte';

export type SessionEntry = Schemas['SessionEntry'];
export type Device = Schemas['Device'];
export type Command = Schemas['SessionCommand'];
/** A node leaves out the entries that the client has already; here they are filled in. */
export type Session = Schemas['ListeningSession'] & { entries: SessionEntry[] };
/** `following` is the host that the poll asked for. */
export type Events = Omit<Schemas['Events'], 'session'> & { session: Session | null; following: string | null };

export const entriesMax = 1_000;

/** Whether a device of somebody else than `user` plays the session. */
export const othersListen = ({ participants }: Session, user: string): boolean =>
  participants.some((one) => one.user !== user && one.device && one.online);

export const newId = (): number => 1 + Math.floor(Math.random() * 2 ** 51);

const pathOf = (host: string): string => `/listening/${encodeURIComponent(host)}`;
const authorization = (): HeadersInit => ({ Authorization: `Bearer ${access.token}` });

function withEntries(session: Schemas['ListeningSession'], known?: Session | null): Session {
  const { entries = [], unshuffled } = session.entries ? session : (known ?? session);
  return { ...session, entries, unshuffled };
}

export async function readSession(host: string): Promise<Session> {
  const session = await request<Session>('GET', pathOf(host));
  for (const { user, name } of session.participants) noteName(user, name);
  return session;
}

export async function sendCommand(host: string, command: Command, known?: Session): Promise<Session> {
  const path = withQuery(`${pathOf(host)}/commands`, { queue_version: known?.queue_version });
  return withEntries(await request('POST', path, { id: newId(), ...command }), known);
}

export const lookUpSongs = async (songs: string[]): Promise<Song[]> =>
  (await request<{ items: Song[] }>('POST', '/songs/lookup', { songs })).items;

/** Resolves to the status on failure, 0 without a response. Unlike `request`, it never marks the player as offline. */
export async function readEvents(
  query: URLSearchParams,
  last: Events | null,
  signal: AbortSignal,
): Promise<Events | number> {
  if (last?.session) query.set('queue_version', last.session.queue_version);
  try {
    const response = await fetch(`api/v1/me/events?${query}`, { headers: authorization(), signal });
    if (!response.ok) return response.status;
    const events = (await response.json()) as Schemas['Events'];
    const session = events.session && withEntries(events.session, last?.session);
    return { ...events, session, following: query.get('following') };
  } catch {
    return 0;
  }
}

/** Works while the page closes. */
export async function unlistDevice(id: string): Promise<void> {
  await fetch(`api/v1/me/devices/${id}`, { method: 'DELETE', headers: authorization(), keepalive: true }).catch(
    () => {},
  );
}
