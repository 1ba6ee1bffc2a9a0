// SPDX-License-Identifier: AGPL-3.0-or-later
// Edits, removes and restores songs and albums.
import { get, items, request } from './client';
import type { Page, Schemas, Song } from './types';

export type Alternate = Schemas['Alternates']['items'][number];
export type Subject = 'songs' | 'albums';
export type TagChanges = Record<string, string | number | boolean | string[] | null>;

/** An album's id changes with its title or artist. */
export const editTags = (subject: Subject, id: string, changes: TagChanges) =>
  request<{ id: string }>('PATCH', `/${subject}/${id}`, changes);
export const setCover = (subject: Subject, id: string, image: Blob | null) =>
  request<unknown>(image ? 'PUT' : 'DELETE', `/${subject}/${id}/cover`, image ?? undefined);
export const setLyrics = (id: string, text: string) =>
  request<unknown>(
    text ? 'PUT' : 'DELETE',
    `/songs/${id}/lyrics`,
    text ? new Blob([text], { type: 'text/plain; charset=utf-8' }) : undefined,
  );
export const remove = (subject: Subject, id: string) => request<void>('DELETE', `/${subject}/${id}`);
export const restore = (subject: Subject, id: string) => request<unknown>('POST', `/${subject}/${id}/restore`);
export const revertAudio = (id: string) => request<Song>('POST', `/songs/${id}/revert-audio`);
export const alternates = (id: string) => items<Alternate>(`/songs/${id}/alternates`);
export const chooseAlternate = (id: string, hash: string) =>
  request<Song>('POST', `/songs/${id}/alternates/${hash}/choose`);
export const removed = (cursor: string | null) => get<Page<Song>>('/removed', { limit: 100, cursor });
