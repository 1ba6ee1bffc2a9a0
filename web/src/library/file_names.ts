// SPDX-License-Identifier: AGPL-3.0-or-later
// Names for the files that the player saves.
import type { Song } from '../api/types';

const extensions: Record<string, string> = {
  vorbis: 'ogg',
  alac: 'm4a',
  adts: 'aac',
  mpeg: 'mp3',
  oggflac: 'oga',
  wavpack: 'wv',
  musepack: 'mpc',
  'audio/mp4': 'm4a',
  'audio/webm': 'webm',
  'audio/x-matroska': 'mka',
};

/** A name that every file system accepts. */
export const safe = (name: string) =>
  [...name.replace(/[\p{Cc}<>:"/\\|?*]/gu, '_').replace(/^\.+/, '')].slice(0, 60).join('').trim() || '_';

export function extensionOf({ content_type, format }: { content_type: string; format: string }): string {
  const container = content_type.split(';')[0];
  if (container === 'audio/ogg' && format === 'flac') return 'oga';
  return extensions[container] ?? extensions[format] ?? format;
}

/** Unique names that sort in playing order. */
export function fileNames(songs: Song[], asAlbum: boolean): string[] {
  const digits = Math.max(2, String(songs.length).length);
  const used = new Set<string>();
  const discs = new Set(songs.map(({ disc }) => disc ?? 1)).size;
  return songs.map((song, index) => {
    const number = String((asAlbum && song.track) || index + 1).padStart(digits, '0');
    let name = `${asAlbum && discs > 1 ? `${song.disc ?? 1}-` : ''}${number} ${safe(song.title)}`;
    if (used.has(name.toLowerCase())) name += ` (${index + 1})`;
    used.add(name.toLowerCase());
    return `${name}.${extensionOf(song)}`;
  });
}
