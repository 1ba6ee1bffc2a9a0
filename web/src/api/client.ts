// SPDX-License-Identifier: AGPL-3.0-or-later
import { serverText, serverTexts } from '../i18n/server';
import type * as api from './types';

/** A request that failed: `code` is the node's, or "unreachable" when no node answered. */
export class ApiError extends Error {
  constructor(
    readonly code: string,
    readonly status: number,
    readonly detail: string,
    readonly retryAfterS: number | null = null,
    readonly problem: Partial<api.Problem> = {},
  ) {
    super(detail);
  }
  get unreachable(): boolean {
    return this.code === 'unreachable';
  }
}

/** Who is logged in; kept by the session. On a share page nobody is, and `share` is the token of the link. */
export const access = { token: '', share: '', refused: (async () => {}) as (token: string) => Promise<void> };

/** Set by library/connection. */
export const offline = {
  /** Answers a GET request from the downloads or with `ask`. */
  read: (_path: string, _query: Query, ask: () => Promise<unknown>) => ask(),
  /** Hears the outcome of a request, and when it began (`performance.now()`). */
  reachable: (() => {}) as (reachable: boolean, began: number) => void,
  /** Audio has arrived, behind which responses may be queued. */
  heard: (): void => {},
  /** The listener has turned on offline mode. */
  chosen: (): boolean => false,
};

/** Hears whether each change reached enough nodes. */
export const replication = { report: (() => {}) as (replicated: boolean) => void };

/** The problem that a node's answer describes; proxies and dying nodes may answer anything. */
export async function problemOf(response: Response): Promise<ApiError> {
  const retryAfter = Number(response.headers.get('Retry-After') ?? NaN);
  const problem = (await response.json().catch(() => ({}))) as Partial<api.Problem>;
  // A 404 is routine before the first view, which does not show its text.
  if (problem.message_id && response.status !== 404) await serverTexts.load();
  return new ApiError(
    problem.code ?? `http_${response.status}`,
    response.status,
    serverText({ detail: response.statusText, ...problem }),
    Number.isFinite(retryAfter) ? retryAfter : null,
    problem,
  );
}

/** A Blob is sent as it is, any other body as JSON. */
export async function request<T>(method: string, path: string, body?: object, signal?: AbortSignal): Promise<T> {
  const headers: Record<string, string> = {};
  const { token } = access;
  if (token) headers.Authorization = `Bearer ${token}`;
  if (body) headers['Content-Type'] = body instanceof Blob ? body.type || 'application/octet-stream' : 'application/json';
  if (method !== 'GET') headers.Prefer = 'respond-async';
  if (token && offline.chosen() && (method === 'GET' || path !== '/session')) throw new ApiError('unreachable', 0, 'offline mode');
  const began = performance.now();
  let response: Response;
  try {
    response = await fetch(`api/v1${path}`, { method, headers, signal, body: body instanceof Blob ? body : JSON.stringify(body) });
  } catch (error) {
    if (signal?.aborted) throw error;
    offline.reachable(false, began);
    throw new ApiError('unreachable', 0, String(error));
  }
  offline.reachable(true, began);
  // A log-in is refused for the password or code that it brings, not for who is logged in.
  if (response.status === 401 && token && path !== '/session') {
    await access.refused(token);
    // Another tab had replaced the session. A write is not repeated, since the user may be another one.
    if (method === 'GET' && access.token && access.token !== token) return request(method, path, body, signal);
  }
  if (!response.ok) throw await problemOf(response);
  if (method !== 'GET' && !/^\/(playlists\/preview|uploads\/|songs\/lookup|listening\/)/.test(path)) replication.report(response.headers.get('Kadenza-Replicated') !== 'false');
  return response.status === 204 ? (undefined as T) : ((await response.json()) as T);
}

export type Query = Record<string, string | number | null | undefined>;

/** "path?name=value", without what is empty. */
export function withQuery(path: string, query: Query): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query))
    if (value !== null && value !== undefined && value !== '') parameters.set(name, String(value));
  const text = parameters.toString();
  return text ? `${path}?${text}` : path;
}

export async function get<T>(path: string, query: Query = {}, signal?: AbortSignal): Promise<T> {
  if (access.share && path.startsWith('/songs/')) return get(`/shared${path}`, { ...query, token: access.share }, signal);
  if (access.share && !path.startsWith('/shared')) throw new ApiError('forbidden', 403, 'A share link does not cover this.');
  return offline.read(path, query, () => getFromNode(withQuery(path, query), signal)) as Promise<T>;
}

const catchUpAttempts = 10;

/** Never answers from the downloads. Waits for a node that has just started or woken. */
export async function getFromNode<T>(path: string, signal?: AbortSignal): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await request<T>('GET', path, undefined, signal);
    } catch (error) {
      if (!(error instanceof ApiError) || error.problem.message_id !== 'node_catching_up' || attempt === catchUpAttempts) throw error;
      await new Promise((done) => setTimeout(done, 1000 * (error.retryAfterS ?? 2)));
    }
  }
}

export const items = async <T>(path: string, query: Query = {}) => (await get<{ items: T[] }>(path, query)).items;

/** The player shows the versions of an album, and the spellings of an artist, as one. */
export const grouped = 'true';
/** Its lists leave out the music that the listener hides. */
export const shown = 'true';

/** `start` matters only to the first page. */
const paged = (query: Query): Query => ({ ...query, grouped, shown, start: query.cursor ? null : query.start });

export const albums = (query: Query) => get<api.Page<api.Album>>('/albums', paged(query));
/** Each track of all its versions, once. */
export async function album(id: string): Promise<api.AlbumDetail> {
  const found = await get<api.AlbumDetail>(`/albums/${id}`, { grouped });
  return (found.versions?.length ?? 0) > 1 ? { ...found, songs: found.songs.map((song) => ({ ...song, group_id: found.id })) } : found;
}
export const albumVersion = (id: string) => get<api.AlbumDetail>(`/albums/${id}`);
export const artists = (query: Query) => get<api.Page<api.Artist>>('/artists', paged(query));
export const artist = (id: string) => get<api.ArtistDetail>(`/artists/${id}`, { grouped, shown });
export const genres = (query: Query) => get<api.Page<api.Genre>>('/genres', { ...query, shown });
export const songs = (query: Query) => get<api.Page<api.Song>>('/songs', paged(query));
export const derivedFacts = (id: string, signal?: AbortSignal) =>
  get<api.DerivedFacts>(`/songs/${id}/waveform`, {}, signal);
/** The song as which a file with this hash would be found to be there; null: it has to be sent. */
export const findUploaded = (hash: string, query: URLSearchParams, signal: AbortSignal) =>
  request<api.Schemas['Found']>('GET', `/audio/${hash}?${query}`, undefined, signal);
export const lyrics = (id: string) => get<api.Lyrics>(`/songs/${id}/lyrics`);
export const albumLoudness = (id: string) => get<api.Schemas['AlbumLoudness']>(`/albums/${id}/loudness`);
export const totals = () => get<api.Totals>('/totals', { shown });
export const network = () => get<api.Network>('/network');
/** A real lookup: whoever it meets on its way, the node asked hears of. */
export const lookup = (key: string) => get<api.Lookup>(`/network/lookup/${key}`);
export const otherCopies = (id: string) => items<api.Song>(`/songs/${id}/copies`).catch(() => []);
export const holders = (id: string) => get<api.Holders>(`/songs/${id}/holders`);
export const sources = (id: string, signal?: AbortSignal) => get<api.SongSources>(`/songs/${id}/sources`, {}, signal);

export const logIn = (user: string, password: string) =>
  request<api.Session>('POST', '/session', { user, password });
export const redeem = (code: string) => request<api.Session>('POST', '/session', { code });
export const logOut = () => request<void>('DELETE', '/session');
export const oneTimeCode = () => request<api.Schemas['Code']>('POST', '/session/code');

/**
 * The address of a song's audio or cover for elements, which cannot set header fields. The service worker adds the
 * log-in to them; without it the log-in goes into the address (RFC 6750, section 2.3), which nodes leave out of logs.
 */
export function mediaUrl(path: string, query: Query = {}): string {
  if (access.share)
    return withQuery(`api/v1/shared${path}`, { ...query, v: path.endsWith('/transcode') ? null : query.v, token: access.share });
  const worker = globalThis.navigator?.serviceWorker?.controller;
  return 'api/v1' + withQuery(path, worker ? query : { ...query, access_token: access.token });
}
/** The original file, or with `transcoding` a stream that starts at `offset_ms`. */
export const audioPath = (id: string, transcoding: Query | null) => `/songs/${id}/${transcoding ? 'transcode' : 'audio'}`;
/** Audio and covers can be replaced, so their hash (`v`) keeps a cached copy from being used. */
export const audioUrl = (song: api.Song, transcoding: Query | null = null) =>
  mediaUrl(audioPath(song.id, transcoding), { ...transcoding, v: song.audio_hash });
/** A few seconds of the original from a frame on, with what a decoder needs. */
export const segmentUrl = (song: api.Song, at: { at_ms: number } | { at_byte: number }) =>
  mediaUrl(audioPath(song.id, null), { ...at, v: song.audio_hash });
/** Finds out why a media element could not load a song. */
export async function probeAudio(song: api.Song, query: Query | null): Promise<'served' | 'refused' | 'unreachable' | { offlineNodes: string }> {
  const began = performance.now();
  const { token } = access;
  const response = await fetch(audioUrl(song, query), { headers: query ? {} : { Range: 'bytes=0-0' } }).catch(() => null);
  if (response?.status === 503) {
    const { message_id, message_args = [] } = (await problemOf(response)).problem;
    if (message_id === 'library_folder_offline') return 'refused';
    return message_id === 'song_node_offline' ? { offlineNodes: serverText(message_args[0] ?? '') } : 'unreachable';
  }
  if (response?.status === 500) return (await problemOf(response)).problem.code === 'corrupted' ? 'refused' : 'unreachable';
  void response?.body?.cancel();
  if (!response) offline.reachable(false, began);
  if (response?.status === 401) {
    await access.refused(token);
    return 'unreachable';
  }
  if (response?.ok) return 'served';
  return response && response.status < 500 && response.status !== 429 ? 'refused' : 'unreachable';
}
/** Downloads bypass the worker, so the URL carries the token. */
export const downloadUrl = (node: string, path: string, query: Query = {}) =>
  `${node}/api/v1` + withQuery(path, { ...query, download: 1, access_token: access.token });
export const artistPictureUrl = (id: string, size: number, v: string) => mediaUrl(`/artists/${id}/picture`, { size, v });
export const collageUrl = (id: string, size: number, v: string) => mediaUrl(`/playlists/${id}/cover`, { size, v });
export const coverUrl = (id: string, size: number, v?: string | null) => mediaUrl(`/songs/${id}/cover`, { size, v });
