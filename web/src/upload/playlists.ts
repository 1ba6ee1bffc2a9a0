// SPDX-License-Identifier: AGPL-3.0-or-later
// The M3U and .nsp files of an uploaded folder.
import { ApiError, request } from '../api/client';
import { fullPath, type Located } from './files';
import { comparable, decodeText } from './ignore';

const playlistBytesMax = 16 << 20;
const isNsp = ({ file }: Located) => /\.nsp$/i.test(file.name);

/** Not those of an export, which come back with its personal data. Rules come last: they may refer to the others. */
export function playlistsAmong(files: Located[]): Located[] {
  const exports = new Set(
    files.filter(({ file }) => file.name === 'personal-data.json').map(({ folders }) => folders.join('/')),
  );
  return files
    .filter(
      ({ file, folders }) =>
        /\.(m3u8?|nsp)$/i.test(file.name) && file.size <= playlistBytesMax && !exports.has(folders.join('/')),
    )
    .sort((a, b) => Number(isNsp(a)) - Number(isNsp(b)));
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** The paths that an entry may mean. A browser knows no absolute paths, so their ends are tried too. */
function entryPaths(folders: string[], location: string): string[] {
  return [location, percentDecoded(location)].flatMap((spelling) => {
    const names = spelling.split(/[\\/]/).filter((name) => name && name !== '.');
    const resolved = names.reduce((path, name) => (name === '..' ? path.slice(0, -1) : [...path, name]), folders);
    const ends = names.slice(0, -1).map((_, first) => names.slice(first));
    const bases = [folders, folders.slice(0, -1), []];
    return [resolved, ...ends.flatMap((end) => bases.map((base) => [...base, ...end]))].map((path) => path.join('/'));
  });
}

/** Lines to append, which tell the node the songs of the entries that name a file. `songs`: ids by comparable path. */
export function resolvedLines(text: string, folders: string[], songs: Map<string, string>): string {
  const lines = text.split(/\r\n|\r|\n/).flatMap((line, index) => {
    const paths = entryPaths(folders, line.trim().replace(/^"(.+)"$/, '$1'));
    const id = paths.map((path) => songs.get(comparable(path))).find(Boolean);
    return id ? [`#KADENZA-LINE:${index + 1},${id}\n`] : [];
  });
  return `\n${lines.join('')}`;
}

/** Creates the playlist, or updates the one that was made of this file before. */
export async function syncPlaylist(playlist: Located, songs: Map<string, string>): Promise<void> {
  const bytes = new Uint8Array(await playlist.file.arrayBuffer());
  const text = decodeText(bytes);
  // The node knows more legacy encodings, but lines in ASCII cannot follow UTF-16.
  const resolved = isNsp(playlist) ? '' : resolvedLines(text, playlist.folders, songs);
  const body = new Blob([bytes[0] >= 0xfe ? text : bytes, resolved]);
  await request('PUT', `/playlists/import?source=${encodeURIComponent(fullPath(playlist))}`, body);
}

/** Returns the errors. Rules may refer to a later file, so refused ones are retried while others succeed. */
export async function syncPlaylists(playlists: Located[], songs: Map<string, string>): Promise<Map<Located, unknown>> {
  const errors = new Map<Located, unknown>();
  for (let waiting = playlists; ;) {
    const refused: Located[] = [];
    for (const playlist of waiting) {
      errors.delete(playlist);
      await syncPlaylist(playlist, songs).catch((error: unknown) => {
        errors.set(playlist, error);
        if (isNsp(playlist) && error instanceof ApiError && error.status === 400) refused.push(playlist);
      });
    }
    if (refused.length === waiting.length) return errors;
    waiting = refused;
  }
}
