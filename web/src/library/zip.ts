// SPDX-License-Identifier: AGPL-3.0-or-later
import { downloadZip } from 'client-zip';

import { downloadUrl } from '../api/client';
import type { Song } from '../api/types';
import { bytes } from '../format';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { Explained } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';
import { fileNames, safe } from './file_names';
import { saveBlob } from './save_file';
import { downloadedFile, savedFromDownloads } from './save_song';
import { transfer } from './transfer';

/** The archive is assembled in the browser before it is saved. */
const bytesMax = 4e9;

/** Saves the songs as one ZIP archive, or nothing if one of them cannot be downloaded. */
export async function saveZip(name: string, songs: Song[], asAlbum: boolean): Promise<void> {
  const size = songs.reduce((sum, song) => sum + song.size, 0);
  if (size > bytesMax) throw new Explained(t('zip.too_large', { size: bytes(bytesMax) }));
  const controller = new AbortController();
  toast(t('zip.preparing', { size: bytes(size) }), { label: t('action.cancel'), run: () => controller.abort() });
  const names = fileNames(songs, asAlbum);
  const local = await savedFromDownloads(songs);
  const files = [];
  for (const [index, song] of songs.entries()) {
    const url = async () => downloadUrl(await middleware.liveNode(), `/songs/${song.id}/audio`);
    const downloaded = local.has(song) ? await downloadedFile(song) : undefined;
    const input =
      downloaded?.audio ??
      (await transfer({ url, size: song.size, signal: controller.signal, onprogress: () => {} }).catch(() => null));
    if (controller.signal.aborted) return;
    if (!input) throw new Explained(t('kept.failed', { title: song.title }));
    const file = downloaded ? names[index].replace(/\w+$/, downloaded.extension) : names[index];
    files.push({ name: `${safe(name)}/${file}`, input });
  }
  saveBlob(`${safe(name)}.zip`, await downloadZip(files).blob());
}
