// SPDX-License-Identifier: AGPL-3.0-or-later
// A listener's own data: playlists, favourites, ratings, plays, queue and share links.
import { get, grouped, items, request, shown, withQuery } from './client';
import type { Album, Artist, Page, ResponseOf, Schemas, Song } from './types';

export type Visibility = Schemas['Visibility'];
export type PlaylistInfo = Schemas['PlaylistInfo'];
/** Only a request with `entries=0` leaves the entries out. */
export type Playlist = Schemas['Playlist'] & Required<Pick<Schemas['Playlist'], 'entries'>>;
export type PlaylistEntry = Playlist['entries'][number];
export type PlaylistChanges = Schemas['PlaylistEdit'];
export type SmartRules = Schemas['SmartRules'];
export type SmartPreview = ResponseOf<'/api/v1/playlists/preview', 'post'>;
export type ImportedPlaylist = ResponseOf<'/api/v1/playlists/import', 'post'>;

export const playlists = async () => (await get<{ items: PlaylistInfo[] }>('/playlists')).items;
export const playlist = (id: string, limit?: number) => get<Playlist>(`/playlists/${id}`, { limit });
export const createPlaylist = (details: PlaylistChanges) =>
  request<PlaylistInfo>('POST', '/playlists?entries=0', details);
export const changePlaylist = (id: string, changes: PlaylistChanges) =>
  request<Schemas['Playlist']>('PATCH', `/playlists/${id}?entries=0`, changes);
export const deletePlaylist = (id: string) => request<void>('DELETE', `/playlists/${id}`);
export const restorePlaylist = (id: string) => request<Playlist>('POST', `/playlists/${id}/restore`);
export const deletedPlaylists = () => items<PlaylistInfo>('/me/deleted-playlists');
export const playlistRemovals = (id: string) => items<Schemas['PlaylistRemoval']>(`/playlists/${id}/removals`);
export const importPlaylist = (name: string, file: Blob) =>
  request<ImportedPlaylist>('POST', withQuery('/playlists/import', { name }), file);
export const importNsp = (file: File) =>
  request<ImportedPlaylist>('POST', withQuery('/playlists/nsp', { source: file.name }), file);
export const previewPlaylist = (rules: SmartRules, signal: AbortSignal) =>
  request<SmartPreview>('POST', '/playlists/preview?limit=25', { rules }, signal);

/** That of an M3U file has only some members. */
export interface ImportReport {
  tracks?: number;
  matched?: number;
  playlists?: number;
  smart_playlists?: number;
  stars?: number;
  ratings?: number;
  plays?: number;
  play_counts?: number;
  dates_added?: number;
  bookmarks?: number;
  radio_stations?: number;
  unmatched?: string[];
  ambiguous?: { name: string; candidates: string[]; codes?: string[] }[];
  unmatched_count?: number;
  ambiguous_count?: number;
  skipped?: ({ name: string; name_id?: string; reason: string } & Partial<Schemas['Message']>)[];
}
export type ImportOptions = { dry_run?: 'true'; accept?: string; refuse?: string };
export const importData = (name: string, file: Blob, options: ImportOptions, signal?: AbortSignal) =>
  request<ImportReport>('POST', withQuery('/me/import', { name, ...options }), file, signal);

export interface Kinds {
  songs: Song;
  albums: Album;
  artists: Artist;
}
export type Kind = keyof Kinds;
export type Ranking = 'starred' | 'rated' | 'frequent' | 'recent';
export type Annotation = Schemas['Annotation'];

/** The player reads these often, and an import may give every song a play count. */
const playedMax = 2_000;
export const annotations = () =>
  get<Record<Kind, Record<string, Annotation>>>('/me/annotations', { played: playedMax, grouped });
export const star = (kind: Kind, id: string, on: boolean) =>
  request<void>(on ? 'PUT' : 'DELETE', `/${kind}/${id}/star`);
export const rate = (kind: Kind, id: string, rating: number) =>
  request<void>('PUT', `/${kind}/${id}/rating`, { rating });

/** One page of the listener's songs, albums or artists; the cursor is an offset. */
export async function ranked<K extends Kind>(
  kind: K,
  order: Ranking,
  limit: number,
  cursor: string | null = null,
  onlyShown?: typeof shown,
): Promise<Page<Kinds[K]>> {
  const offset = Number(cursor ?? 0);
  const { items, more } = await get<{ items: Kinds[K][]; more: boolean }>(`/me/${kind}`, {
    order,
    offset,
    limit,
    grouped,
    shown: onlyShown,
  });
  return { items, next: more ? String(offset + limit) : null, partial: false };
}

const heardMax = 50;
/** `heard` has the ids of the queue's songs, in its order. */
export const similar = (kind: Kind | 'playlists', id: string, limit: number, heard: string[]) =>
  items<Song>(`/${kind}/${id}/similar`, { limit, heard: heard.slice(-heardMax).join() });
export const similarAlbums = (id: string, limit: number) => items<Album>(`/albums/${id}/similar-albums`, { limit });
export const similarArtists = (id: string, limit: number) => items<Artist>(`/artists/${id}/similar-artists`, { limit });
export const topSongs = (id: string, limit: number) =>
  items<Song>(`/artists/${id}/top`, { limit, played: 'true', shown });
export const unplayedAlbums = (limit: number) => items<Album>('/me/unplayed-albums', { limit });
export const randomSongs = (limit: number) => items<Song>('/me/shuffle', { limit });

export type Mix = Schemas['Mix'];
export const mixes = () => get<ResponseOf<'/api/v1/me/mixes', 'get'>>('/me/mixes');

export const nowPlaying = () => items<ResponseOf<'/api/v1/now-playing', 'get'>['items'][number]>('/now-playing');
export const reportPlaying = (song: string, position_ms: number, client: string) =>
  request<void>('PUT', '/me/now-playing', { song, position_ms, client });
export const reportStopped = (client: string) => request<void>('DELETE', withQuery('/me/now-playing', { client }));
export const privacy = () => get<Schemas['Privacy']>('/me/privacy');
export const setPrivacy = (wanted: Schemas['Privacy']) => request<void>('PUT', '/me/privacy', wanted);

export interface Play {
  song: string;
  time: number;
}
export const reportPlays = (plays: Play[]) => request<void>('POST', '/me/plays', { plays });

export type SavedQueue = ResponseOf<'/api/v1/me/queue', 'get'>;
export const savedQueue = () => get<SavedQueue>('/me/queue');
export const saveQueue = (queue: { songs: string[]; current: number; position_ms: number; client: string }) =>
  request<void>('PUT', '/me/queue', queue);

export const bookmarks = () => items<ResponseOf<'/api/v1/me/bookmarks', 'get'>['items'][number]>('/me/bookmarks');
export const saveBookmark = (song: string, position_ms: number, comment: string) =>
  request<void>('PUT', `/me/bookmarks/${song}`, { position_ms, comment });
export const deleteBookmark = (song: string) => request<void>('DELETE', `/me/bookmarks/${song}`);

export type ShareItem = Schemas['SharedItem'];
export type Share = Schemas['Share'];
export type Shared = ResponseOf<'/api/v1/shared', 'get'>;
export const shares = async () => (await get<{ items: Share[] }>('/shares')).items;
export const createShare = (item: ShareItem, description: string, expires: number | null) =>
  request<Share>('POST', '/shares', { items: [item], description, expires });
export const deleteShare = (id: string) => request<void>('DELETE', `/shares/${id}`);
export type SharePolicy = Schemas['SharePolicy'];
export const sharePolicy = () => get<SharePolicy>('/share-policy');
export const setSharePolicy = (policy: SharePolicy) => request<void>('PUT', '/share-policy', policy);
export const shared = (token: string) => get<Shared>('/shared', { token });
