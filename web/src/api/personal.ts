// SPDX-License-Identifier: AGPL-3.0-or-later
// A listener's own data: playlists, favourites, ratings, plays, queue and share links.
import { get, request, withQuery } from './client';
import type { Album, Artist, Page, Song } from './types';

export type Visibility = 'private' | 'shared' | 'collaborative';
export interface PlaylistInfo {
  id: string;
  name: string;
  comment: string;
  owner: string;
  visibility: Visibility;
  owned: boolean;
  editable: boolean;
  song_count: number;
  duration_ms: number;
  cover_song: string | null;
}
export interface PlaylistEntry {
  id: string;
  song: Song;
}
export type Playlist = PlaylistInfo & { entries: PlaylistEntry[] };
export interface PlaylistChanges {
  name?: string;
  comment?: string;
  visibility?: Visibility;
  add?: string[];
  remove?: string[];
  move?: { entry: string; index: number }[];
}
export interface ImportedPlaylist {
  playlist: PlaylistInfo;
  matched: number;
  unmatched: { line: number; text: string }[];
}

export const playlists = async () => (await get<{ items: PlaylistInfo[] }>('/playlists')).items;
export const playlist = (id: string) => get<Playlist>(`/playlists/${id}`);
export const createPlaylist = (details: PlaylistChanges & { songs?: string[] }) =>
  request<PlaylistInfo>('POST', '/playlists?entries=0', details);
export const changePlaylist = (id: string, changes: PlaylistChanges) =>
  request<PlaylistInfo>('PATCH', `/playlists/${id}?entries=0`, changes);
export const deletePlaylist = (id: string) => request<void>('DELETE', `/playlists/${id}`);
export const importPlaylist = (name: string, file: Blob) =>
  request<ImportedPlaylist>('POST', withQuery('/playlists/import', { name }), file);

export interface Kinds {
  songs: Song;
  albums: Album;
  artists: Artist;
}
export type Kind = keyof Kinds;
export type Ranking = 'starred' | 'rated' | 'frequent' | 'recent';
export interface Annotation {
  starred: string | null;
  rating: number;
}

export const annotations = () => get<Record<Kind, Record<string, Annotation>>>('/me/annotations');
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
): Promise<Page<Kinds[K]>> {
  const offset = Number(cursor ?? 0);
  const { items, more } = await get<{ items: Kinds[K][]; more: boolean }>(`/me/${kind}`, { order, offset, limit });
  return { items, next: more ? String(offset + limit) : null, partial: false };
}
export const similar = async (kind: Kind, id: string, limit: number) =>
  (await get<{ items: Song[] }>(`/${kind}/${id}/similar`, { limit })).items;

export interface Play {
  song: string;
  time: number;
}
export const reportPlays = (plays: Play[]) => request<void>('POST', '/me/plays', { plays });

export interface SavedQueue {
  songs: Song[];
  current: number;
  position_ms: number;
  client: string;
  changed: string | null;
}
export const savedQueue = () => get<SavedQueue>('/me/queue');
export const saveQueue = (queue: { songs: string[]; current: number; position_ms: number; client: string }) =>
  request<void>('PUT', '/me/queue', queue);

export interface ShareItem {
  type: 'song' | 'album' | 'playlist';
  id: string;
}
export interface Share {
  id: string;
  path: string;
  url?: string;
  description: string;
  expires: string | null;
  visits: number;
}
export interface Shared {
  title: string;
  description: string;
  owner: string;
  expires: string | null;
  songs: Song[];
}
export const shares = async () => (await get<{ items: Share[] }>('/shares')).items;
export const createShare = (item: ShareItem, description: string, expires: number | null) =>
  request<Share>('POST', '/shares', { items: [item], description, expires });
export const deleteShare = (id: string) => request<void>('DELETE', `/shares/${id}`);
export const shared = (token: string) => get<Shared>('/shared', { token });
