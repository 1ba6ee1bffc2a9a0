// SPDX-License-Identifier: AGPL-3.0-or-later
// Has the node apply the folder rules (covers, lyrics, CUE sheets, compilations, encodings) before anything is uploaded.
import { request } from '../api/client';
import type { ServerMessage } from '../api/types';
import { fullPath, type Located } from './files';
import { isAlbumSubfolder, isNumberedFolder, isPicture, isSidecarText, lossOf } from './names';

const audioFilesMax = 2_000;
const filesMax = 8_000;
const picturesAboveMax = 32;
const [headBytes, tailBytes] = [32 << 10, 4 << 10];
const [batchFilesMax, batchBytesMax] = [256, 2 << 20];

/** The files of one album folder. */
export interface Folder {
  audio: Located[];
  sidecars: Located[];
}

export interface PlanOptions {
  guess: boolean;
  encoding: string;
}

export interface PlannedSong {
  /** Indexes count through the folder's audio files, then its sidecars. */
  file: number;
  query: string;
  title?: string;
  /** A track of a CUE sheet. */
  cut?: boolean;
  cover?: number;
  artist_picture?: number;
  match?: string;
  lyrics?: string;
  /** Index of the song that has to be uploaded first. */
  after?: number;
  warning_messages?: ServerMessage[];
  error?: ServerMessage & { code: string };
  encodings?: { name: string; sample: string }[];
}

export interface Plan {
  songs: PlannedSong[];
  used: number[];
  warnings: (ServerMessage & { file: number })[];
}

const withoutLast = (names: string[], when: (name: string) => boolean): string[] =>
  names.length > 1 && when(names.at(-1)!) ? names.slice(0, -1) : names;
const albumFolderOf = ({ folders }: Located): string[] => withoutLast(folders, isAlbumSubfolder);
const stemOf = (one: Located): string =>
  fullPath(one)
    .replace(/\.[^.]*$/, '')
    .normalize('NFKC')
    .toLowerCase();

/**
 * Pure. Sidecars without any audio beside them are in no folder, except that pictures also belong to the folders up to
 * two below theirs. Lossless folders come first, so that they are stored before their lossy copies.
 */
export function groupByFolder(audio: Located[], others: Located[]): Folder[] {
  const folders = new Map<string, Folder>();
  const keyOf = (one: Located) => withoutLast(albumFolderOf(one), isNumberedFolder).join('/');
  for (const one of audio) {
    if (!folders.has(keyOf(one))) folders.set(keyOf(one), { audio: [], sidecars: [] });
    folders.get(keyOf(one))!.audio.push(one);
  }
  const stems = new Set(audio.map(stemOf));
  const pictures = new Map<string, Located[]>();
  for (const one of others) {
    const { name } = one.file;
    const isLyrics = /\.txt$/i.test(name) && stems.has(stemOf(one));
    if (isPicture(name) || isSidecarText(name) || isLyrics) folders.get(keyOf(one))?.sidecars.push(one);
    const folder = albumFolderOf(one).join('/');
    const known = pictures.get(folder) ?? [];
    if (isPicture(name) && known.length < picturesAboveMax) pictures.set(folder, [...known, one]);
  }
  for (const [key, folder] of folders) {
    const names = key.split('/');
    const above = [0, 1, 2].filter((up) => up < names.length).map((up) => names.slice(0, names.length - up).join('/'));
    folder.sidecars = [...new Set([...folder.sidecars, ...above.flatMap((path) => pictures.get(path) ?? [])])];
  }
  const loss = (folder: Folder) => lossOf(folder.audio[0].file.name);
  return [...folders]
    .sort(([a, one], [b, other]) => loss(one) - loss(other) || a.localeCompare(b))
    .flatMap(([, { audio: all, sidecars }]) =>
      Array.from({ length: Math.ceil(all.length / audioFilesMax) }, (_, part) => ({
        audio: all.slice(part * audioFilesMax, (part + 1) * audioFilesMax),
        sidecars: sidecars.slice(0, filesMax - audioFilesMax),
      })),
    );
}

interface Inspection {
  file: File;
  path: string;
  ranges: [number, number][];
  facts?: unknown;
}

async function inspectBatch(batch: Inspection[]): Promise<Inspection[]> {
  const readable: Inspection[] = [];
  const parts: ArrayBuffer[] = [];
  for (const one of batch) {
    const bytes = await new Blob(one.ranges.map(([at, length]) => one.file.slice(at, at + length)))
      .arrayBuffer()
      .catch(() => null);
    if (!bytes) continue;
    readable.push(one);
    parts.push(bytes);
  }
  if (readable.length === 0) return [];
  const listing = new Blob([
    JSON.stringify({ files: readable.map(({ path, file, ranges }) => ({ path, size: file.size, ranges })) }),
  ]);
  const length = new DataView(new ArrayBuffer(4));
  length.setUint32(0, listing.size);
  const { files } = await request<{ files: { facts?: unknown; need?: [number, number] }[] }>(
    'POST',
    '/uploads/inspect',
    new Blob([length, listing, ...parts]),
  );
  return readable.filter((one, index) => {
    const { facts, need } = files[index];
    one.facts = facts;
    if (need) one.ranges.push(need);
    return need !== undefined;
  });
}

/** Sends the start and end of each file, then whatever else the node needs to read its tags. */
async function inspect(inspections: Inspection[]): Promise<void> {
  const waiting = [...inspections];
  while (waiting.length > 0) {
    const batch: Inspection[] = [];
    for (let bytes = 0; waiting.length > 0 && batch.length < batchFilesMax;) {
      bytes += waiting[0].ranges.reduce((sum, [, length]) => sum + length, 0);
      if (batch.length > 0 && bytes > batchBytesMax) break;
      batch.push(waiting.shift()!);
    }
    waiting.push(...(await inspectBatch(batch)));
  }
}

export async function planFolder({ audio, sidecars }: Folder, options: PlanOptions): Promise<Plan> {
  const files = [...audio, ...sidecars].map((one): Inspection => {
    const { size } = one.file;
    const ranges: Inspection['ranges'] =
      size > headBytes + tailBytes
        ? [
            [0, headBytes],
            [size - tailBytes, tailBytes],
          ]
        : [[0, size]];
    return { file: one.file, path: fullPath(one), ranges };
  });
  await inspect(files.filter(({ file }) => !isPicture(file.name)));
  return request<Plan>('POST', '/uploads/plan', {
    files: files.map(({ path, file, facts }) => ({ path, size: file.size, facts })),
    ...options,
    skip: 0,
  });
}
