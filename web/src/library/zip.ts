// SPDX-License-Identifier: AGPL-3.0-or-later
import { downloadZip } from 'client-zip';

import { downloadUrl } from '../api/client';
import type { Song } from '../api/types';
import { bytes } from '../format';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { Explained } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';
import { saveBlob } from './save_file';
import { transfer } from './transfer';

/** The archive is assembled in the browser before it is saved. */
const bytesMax = 4e9;
const extensions: Record<string, string> = {
  vorbis: 'ogg',
  alac: 'm4a',
  wavpack: 'wv',
  musepack: 'mpc',
  'audio/mp4': 'm4a',
  'audio/webm': 'webm',
  'audio/x-matroska': 'mka',
};

/** A name that every file system accepts. */
const safe = (name: string) =>
  [...name.replace(/[\p{Cc}<>:"/\\|?*]/gu, '_').replace(/^\.+/, '')].slice(0, 60).join('').trim() || '_';

/** Unique names that sort in playing order. Pure. */
export function fileNames(songs: Song[], asAlbum: boolean): string[] {
  const digits = Math.max(2, String(songs.length).length);
  const used = new Set<string>();
  const discs = new Set(songs.map(({ disc }) => disc ?? 1)).size;
  return songs.map((song, index) => {
    const number = String((asAlbum && song.track) || index + 1).padStart(digits, '0');
    let name = `${asAlbum && discs > 1 ? `${song.disc ?? 1}-` : ''}${number} ${safe(song.title)}`;
    if (used.has(name.toLowerCase())) name += ` (${index + 1})`;
    used.add(name.toLowerCase());
    const container = song.content_type.split(';')[0];
    return `${name}.${extensions[container] ?? (container === 'audio/ogg' && song.format === 'flac' ? 'oga' : (extensions[song.format] ?? song.format))}`;
  });
}

/** Saves the original files as one ZIP archive, or nothing if one of them cannot be downloaded. */
export async function saveZip(name: string, songs: Song[], asAlbum: boolean): Promise<void> {
  const size = songs.reduce((sum, song) => sum + song.size, 0);
  if (size > bytesMax) throw new Explained(t('zip.too_large', { size: bytes(bytesMax) }));
  const controller = new AbortController();
  toast(t('zip.preparing', { size: bytes(size) }), { label: t('action.cancel'), run: () => controller.abort() });
  const names = fileNames(songs, asAlbum);
  const files = [];
  for (const [index, song] of songs.entries()) {
    const url = async () => downloadUrl(await middleware.liveNode(), `/songs/${song.id}/audio`);
    const input = await transfer({ url, size: song.size, signal: controller.signal, onprogress: () => {} }).catch(
      () => null,
    );
    if (controller.signal.aborted) return;
    if (!input) throw new Explained(t('kept.failed', { title: song.title }));
    files.push({ name: `${safe(name)}/${names[index]}`, input });
  }
  saveBlob(`${safe(name)}.zip`, await downloadZip(files).blob());
}
