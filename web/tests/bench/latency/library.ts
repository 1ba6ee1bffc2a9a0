// SPDX-License-Identifier: AGPL-3.0-or-later
// The albums that are played. Their files are made once, and kept in build/latency.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Song } from '../../../src/api/types';
import { findAlbum } from '../../e2e/music';
import { repository, until, type KadenzaNode } from '../../e2e/node';

const cache = join(repository, 'build/latency');
export const songS = 180;
const coverBytes = 350_000;
const shelfAlbums = 24;

const encoders = {
  flac: ['-c:a', 'flac'],
  mp3: ['-c:a', 'libmp3lame', '-q:a', '0'],
  m4a: ['-c:a', 'aac', '-aac_coder', 'fast', '-b:a', '256k'],
  opus: ['-c:a', 'libopus', '-b:a', '160k'],
  ogg: ['-c:a', 'libvorbis', '-q:a', '6'],
};

interface Album {
  extension: keyof typeof encoders;
  tracks: number;
  coverBytes: number;
  seconds?: number;
}

const albums = {
  flac: { extension: 'flac', tracks: 10, coverBytes },
  mp3: { extension: 'mp3', tracks: 6, coverBytes },
  m4a: { extension: 'm4a', tracks: 6, coverBytes },
  opus: { extension: 'opus', tracks: 6, coverBytes },
  vorbis: { extension: 'ogg', tracks: 6, coverBytes },
  'large-cover': { extension: 'flac', tracks: 6, coverBytes: 2_400_000 },
} satisfies Record<string, Album>;

export type AlbumName = keyof typeof albums;

const ffmpeg = (...args: string[]) => execFileSync('ffmpeg', ['-v', 'error', '-nostdin', '-y', ...args]);

/** An interrupted `make` leaves nothing under the name. */
function cached(name: string, make: (path: string) => unknown): string {
  const path = join(cache, name);
  if (!existsSync(path)) {
    mkdirSync(cache, { recursive: true });
    const partial = join(cache, `partial-${name}`);
    make(partial);
    renameSync(partial, path);
  }
  return path;
}

/** The music was lossy once. Faint noise gives its FLAC the 900 kbit/s of a CD's. */
const recording = () =>
  cached('recording.wav', (path) => {
    const folder = findAlbum();
    const songs = readdirSync(folder).map((name) => join(folder, name));
    const [largest] = songs.sort((a, b) => statSync(b).size - statSync(a).size);
    const noise = (seed: number) => `anoisesrc=r=44100:a=0.008:seed=${seed}[noise${seed}]`;
    const mix = `${noise(1)};${noise(2)};[noise1][noise2]join[noise];[0:a]aresample=44100[music];[music][noise]amix=normalize=0`;
    ffmpeg('-stream_loop', '-1', '-i', largest, '-filter_complex', mix, '-t', String(songS), '-ac', '2', path);
  });

/** Patches of colour, which a thumbnail keeps, under grain. Its side is adjusted until the file has the size. */
const cover = (name: string, bytes: number, seed: number) =>
  cached(`${name}.jpg`, (path) => {
    let side = 1.7 * Math.sqrt(bytes);
    for (let attempt = 0; attempt < 5; attempt += 1) {
      const pixels = 2 * Math.round(side / 2);
      const picture = `color=gray:s=48x48,noise=alls=100:all_seed=${seed},scale=${pixels}:${pixels},noise=c0s=8`;
      ffmpeg('-f', 'lavfi', '-i', picture, '-frames:v', '1', '-q:v', '3', path);
      const excess = statSync(path).size / bytes;
      if (Math.abs(excess - 1) < 0.03) return;
      side /= Math.sqrt(excess);
    }
  });

/** Ogg has its cover in a comment, as a FLAC picture block in Base64. */
function oggComments(jpeg: Buffer): string {
  const numbers = (...values: number[]) =>
    Buffer.from(values.map((n) => n.toString(16).padStart(8, '0')).join(''), 'hex');
  const [frontCover, type] = [3, 'image/jpeg'];
  const block = Buffer.concat([
    numbers(frontCover, type.length),
    Buffer.from(type),
    numbers(0, 0, 0, 0, 0, jpeg.length),
    jpeg,
  ]);
  return `;FFMETADATA1\nMETADATA_BLOCK_PICTURE=${block.toString('base64').replaceAll('=', '\\=')}\n`;
}

function songFile(name: string, album: Album, track: number, seed: number): string {
  const { extension, seconds = songS } = album;
  return cached(`${name}-${track}.${extension}`, (path) => {
    const audio = cached(`recording.${extension}`, (to) => ffmpeg('-i', recording(), ...encoders[extension], to));
    const jpeg = cover(name, album.coverBytes, seed);
    const comments = () => cached(`${name}.txt`, (to) => writeFileSync(to, oggComments(readFileSync(jpeg))));
    const picture = ['opus', 'ogg'].includes(extension)
      ? ['-i', comments(), '-map_metadata', '1']
      : [
          '-i',
          jpeg,
          '-map',
          '0',
          '-map',
          '1',
          '-disposition:v',
          'attached_pic',
          '-metadata:s:v',
          'comment=Cover (front)',
        ];
    const tags = Object.entries({ title: `Song ${track} of ${name}`, artist: `Band ${name}`, album: name, track });
    const metadata = tags.flatMap(([key, value]) => ['-metadata', `${key}=${value}`]);
    const layout = extension === 'm4a' ? ['-movflags', '+faststart'] : [];
    const cut = seconds < songS ? ['-t', String(seconds)] : [];
    ffmpeg('-i', audio, ...picture, '-c', 'copy', ...metadata, ...layout, ...cut, path);
  });
}

async function upload(node: KadenzaNode, files: string[]): Promise<Song[]> {
  const ids: string[] = [];
  for (const file of files) ids.push((await node.upload(readFileSync(file), {})).id);
  for (const id of ids) await until('the analysis', () => node.api(`/songs/${id}/waveform`).catch(() => null), 300_000);
  const songs = await Promise.all(ids.map((id) => node.api<Song>(`/songs/${id}`)));
  for (const song of songs) if (!song.cover_hash) throw new Error(`the node found no cover in ${song.title}`);
  return songs;
}

/** Resolves when the songs are analysed. */
export function addAlbum(node: KadenzaNode, name: AlbumName): Promise<Song[]> {
  const album = albums[name];
  const seed = Object.keys(albums).indexOf(name);
  return upload(
    node,
    Array.from({ length: album.tracks }, (_, at) => songFile(name, album, at + 1, seed)),
  );
}

/** Albums of one short song, which fill Home. */
export function addShelves(node: KadenzaNode): Promise<Song[]> {
  const single: Album = { extension: 'mp3', tracks: 1, coverBytes, seconds: 2 };
  return upload(
    node,
    Array.from({ length: shelfAlbums }, (_, at) => songFile(`single-${at + 1}`, single, 1, 100 + at)),
  );
}
