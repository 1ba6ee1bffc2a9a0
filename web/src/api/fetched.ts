// SPDX-License-Identifier: AGPL-3.0-or-later
// Lyrics, biographies and artist pictures that the cluster fetches from public services.
import { getFromNode, mediaUrl, request } from './client';
import type { Schemas } from './types';

export type FetchedLyrics = Schemas['FetchedLyrics'];
export type FetchedInfo = Schemas['FetchedInfo'];
export type FetchedState = Schemas['FetchedState'];
export type Source = Schemas['FetchedSource'];
/** A result is hidden for this listener, or removed for everyone. */
export type Mark = 'hidden' | 'removed';

/** Between requests, each of which the node holds for up to 4 s. */
const pausesMs = [500, 1_000, 2_000, 4_000, 8_000];

/** Repeats the request while the lookup is pending. Any error counts as `off`. */
export async function lookUp<T extends { state: FetchedState }>(
  path: string,
  signal: AbortSignal,
): Promise<{ state: FetchedState; found?: T }> {
  for (let attempt = 0; !signal.aborted; attempt += 1) {
    const answer = await getFromNode<T>(path, signal).catch(() => null);
    if (answer?.state === 'found' || answer?.state === 'instrumental') return { state: answer.state, found: answer };
    if (answer?.state !== 'pending') return { state: answer?.state ?? 'off' };
    if (attempt === pausesMs.length) break;
    await new Promise((done) => setTimeout(done, pausesMs[attempt]));
  }
  return { state: 'unavailable' };
}

export const setMark = (path: string, mark: Mark, on: boolean) =>
  request<void>(on ? 'PUT' : 'DELETE', `${path}/${mark}`);

export const fetchedPictureUrl = (id: string, size: number, v: string) =>
  mediaUrl(`/artists/${id}/fetched-picture`, { size, v });

/** A source's URL comes from outside, and could be a script. */
export const linkOf = ({ url }: Source) => (url.startsWith('https://') ? url : undefined);
