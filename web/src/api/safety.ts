// SPDX-License-Identifier: AGPL-3.0-or-later
// What the safety page shows and does.
import { get, request } from './client';
import type { ResponseOf, Schemas } from './types';

export type Finding = Schemas['Finding'];
export type NodeCard = Schemas['NodeCard'];
export type FolderCard = Schemas['FolderCard'];
export type FolderStatus = Schemas['Folder'];
export type FolderChanges = Schemas['FolderChanges'];
export type FolderControls = Schemas['FolderControls'];
export type FileKind = 'damaged' | 'changed' | 'deleted';
export type AlbumFiles = Schemas['FilesByAlbum']['albums'][number];
export type SongSet = Schemas['SongSet'];
export type LibraryHealth = Schemas['Health'];
export type NodeHealth = LibraryHealth['nodes'][number];
export type Safety = Schemas['Safety'];

/** Keeps a request with long paths small, and its response within the worker's timeout. */
const acceptBatch = 100;

export const safety = () => get<Safety>('/safety');
export const libraryHealth = () => get<LibraryHealth>('/health');
export const localFolders = async () => (await get<{ folders: FolderStatus[] }>('/folders')).folders;
export const scanFolders = () => request<unknown>('POST', '/folders/scan');
export const folderChanges = (id: string) => get<FolderChanges>(`/folders/${id}/changes`);
export const folderControls = (id: string) => request<FolderControls>('GET', `/folders/${id}/controls`);
export const changeFolder = (id: string, change: { browsable?: boolean; paused?: boolean }) =>
  request<FolderControls>('PATCH', `/folders/${id}/controls`, change);
/** Only starts the restore test. */
export const verifyFolder = (id: string) => request<FolderControls>('POST', `/folders/${id}/verify`);

/** Resolves to the number of accepted files. */
export async function acceptChanges(id: string, files: AlbumFiles['files']): Promise<number> {
  type Accepted = ResponseOf<'/api/v1/folders/{id}/accept', 'post'>;
  let accepted = 0;
  for (let from = 0; from < files.length; from += acceptBatch) {
    const batch = files.slice(from, from + acceptBatch);
    const shown = {
      paths_base32: batch.map((file) => file.path_base32),
      versions: batch.flatMap((file) => file.version ?? []),
    };
    accepted += (await request<Accepted>('POST', `/folders/${id}/accept`, shown)).accepted;
  }
  return accepted;
}
