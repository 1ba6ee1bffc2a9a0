// SPDX-License-Identifier: AGPL-3.0-or-later
import { access, ApiError, findUploaded, replication } from '../api/client';
import type { Problem, Uploaded } from '../api/types';
import { serverText } from '../i18n/server';
import { hashOf } from '../library/base32';

/** Smaller files are sent as quickly as they are asked for; larger ones would fill the memory to be hashed. */
const [askedBytesMin, askedBytesMax] = [256 << 10, 256 << 20];

export interface Tags {
  title?: string;
  artist?: string;
  album?: string;
}

/** What a node refused, with the tags that it lacks and what the file's name tells of them. */
export class Refused extends ApiError {
  constructor(problem: Partial<Problem>, status: number) {
    super(problem.code ?? `http_${status}`, status, serverText({ detail: '', ...problem }));
    this.missing = problem.missing ?? [];
    this.guess = problem.guess ?? {};
  }
  readonly missing: ('title' | 'artist')[];
  readonly guess: Tags;
}

/** `replicated` is false while too few nodes have it. */
export type Sent = Uploaded & { replicated?: boolean };

/** What became of the same file earlier, when it need not be sent again; null: send it. */
export async function sentBefore(file: File, query: URLSearchParams, signal: AbortSignal): Promise<Sent | null> {
  if (!globalThis.crypto?.subtle || file.size < askedBytesMin || file.size > askedBytesMax) return null;
  try {
    const { song } = await findUploaded(await hashOf(file), query, signal);
    return song && { song, added: false, same_audio: true, searchable: true, guessed: false };
  } catch (error) {
    if (signal.aborted) throw error;
    return null;
  }
}

/**
 * Sends one file to one node. XMLHttpRequest, because fetch does not tell how much has been sent. May be repeated: a
 * song that is there already stays what it is.
 */
export const send = (node: string, body: Blob, query: URLSearchParams, signal: AbortSignal, onprogress: (bytes: number) => void) =>
  post<Sent>(`${node}/api/v1/${isPlanned(query) ? 'uploads/songs' : 'songs'}?${query}`, body, signal, onprogress, query.has('artist_picture_bytes') ? 'PUT' : 'POST');

/** Only the route for planned songs takes these parameters. */
const isPlanned = (query: URLSearchParams) => ['cover_bytes', 'lyrics_bytes', 'image', 'match'].some((name) => query.has(name));

export function post<T>(url: string, body: Blob, signal: AbortSignal, onprogress: (bytes: number) => void, method = 'POST'): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest();
    request.open(method, url);
    request.setRequestHeader('Authorization', `Bearer ${access.token}`);
    request.setRequestHeader('Content-Type', 'application/octet-stream');
    request.setRequestHeader('Prefer', 'respond-async');
    request.responseType = 'json';
    request.upload.onprogress = (event) => onprogress(event.loaded);
    request.onload = () => {
      const answer = request.response as T | Problem | null;
      const replicated = request.getResponseHeader('Kadenza-Replicated') !== 'false';
      if (!replicated) replication.report(false);
      // Caddy ends a body that takes too long with an empty 200.
      if (request.status === 200 && !answer) reject(new Refused({}, 408));
      else if (request.status === 200 || request.status === 201) resolve({ ...answer, replicated } as T);
      else reject(new Refused((answer as Problem | null) ?? {}, request.status));
    };
    request.onerror = () => reject(new ApiError('unreachable', 0, ''));
    request.onabort = () => reject(new DOMException('cancelled', 'AbortError'));
    signal.addEventListener('abort', () => request.abort(), { once: true });
    request.send(body);
  });
}

/** The node cannot take it at this moment; another, or the same later, may. Pure. */
export function worthRetry(error: unknown): boolean {
  return error instanceof ApiError && (error.unreachable || [408, 429, 499, 502, 503, 504, 524].includes(error.status));
}
