// SPDX-License-Identifier: AGPL-3.0-or-later
// Saves a song as a file for other apps. That is also how a last copy gets out of the browser.
import type { Song } from '../api/types';
import { lastCopies } from '../playlists/absence';
import { keptAudio } from '../storage/kept';
import { extensionOf, safe } from './file_names';
import { kept } from './kept.svelte';
import { saveBlob, saveFile } from './save_file';

/** The song's download, unless a node has something better: the original of a converted one, or newer audio. */
export async function downloadedFile(song: Song): Promise<{ audio: Blob; extension: string } | undefined> {
  const download = kept.get(song.id);
  if (!download) return undefined;
  if (download.transcodedBytes || download.song.audio_hash !== song.audio_hash) {
    const last = await lastCopies([song]).catch(() => [song]);
    if (last.length === 0) return undefined;
  }
  const audio = await (await keptAudio(song.id))?.blob();
  if (!audio) return undefined;
  const converted = { content_type: audio.type, format: /\/(\w+)/.exec(audio.type)?.[1] ?? 'mp3' };
  return { audio, extension: extensionOf(download.transcodedBytes ? converted : download.song) };
}

export async function saveSong(song: Song): Promise<void> {
  const downloaded = await downloadedFile(song);
  if (!downloaded) return saveFile(`/songs/${song.id}/audio`);
  saveBlob(`${safe(song.artist)} - ${safe(song.title)}.${downloaded.extension}`, downloaded.audio);
}
