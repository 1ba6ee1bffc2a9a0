// SPDX-License-Identifier: AGPL-3.0-or-later
// Lists, restores and deletes the files in the trash.
import { get, request } from './client';
import type { Schemas, Song } from './types';

export type TrashEntry = Schemas['TrashEntry'];
export type Trash = Schemas['Trash'];
type Emptied = Schemas['TrashEmptied'];

const pageSize = 500;
const emptyBatch = 100;
/** For an overwritten file, a replica reads the whole newer version. */
const emptyBatchBytes = 200_000_000;
const entriesMax = 10_000;

/** The latest entries; `next` is set if there are more than `entriesMax`. */
export async function listTrash(): Promise<Trash> {
  let all: Trash = { items: [], next: null, partial: false };
  do {
    const page = await get<Trash>('/trash', { limit: pageSize, cursor: all.next });
    all = { ...page, items: [...all.items, ...page.items], partial: all.partial || page.partial };
  } while (all.next !== null && all.items.length < entriesMax);
  // Pages overlap if the trash grows meanwhile.
  return { ...all, items: [...new Map(all.items.map((entry) => [entry.id, entry])).values()] };
}

export const restoreFromTrash = (id: string) => request<Song>('POST', `/trash/${id}/restore`);

export async function emptyTrash(entries: TrashEntry[]): Promise<Emptied> {
  const all: Emptied = { files: 0, bytes: 0, skipped: [] };
  for (let from = 0; from < entries.length;) {
    const ids: string[] = [];
    let batchBytes = 0;
    for (const { id, size } of entries.slice(from, from + emptyBatch)) {
      ids.push(id);
      batchBytes += size;
      if (batchBytes >= emptyBatchBytes) break;
    }
    from += ids.length;
    const { files, bytes, skipped } = await request<Emptied>('POST', '/trash/empty', { ids });
    all.files += files;
    all.bytes += bytes;
    all.skipped.push(...skipped);
  }
  return all;
}
