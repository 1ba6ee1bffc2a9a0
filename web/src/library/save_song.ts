// SPDX-License-Identifier: AGPL-3.0-or-later
// Saves a song as a file for other apps. That is also how a last copy gets out of the browser.
import type { Song } from '../api/types';
import { lastCopies } from '../playlists/absence';
import { keptAudio } from '../storage/kept';
import { extensionOf, safe } from './file_names';
import { kept } from './kept.svelte';
import { saveBlob, saveFile } from './save_file';

/** The songs to save from their downloads. A node may have something better: an original, or newer audio. */
export async function savedFromDownloads(songs: Song[]): Promise<Set<Song>> {
  const isOriginal = ({ id, audio_hash }: Song) => {
    const download = kept.get(id);
    return download?.song.audio_hash === audio_hash && !download.transcodedBytes;
  };
  const others = songs.filter((song) => kept.has(song.id) && !isOriginal(song));
  return new Set([...songs.filter(isOriginal), ...(await lastCopies(others).catch(() => others))]);
}

export async function downloadedFile({ id }: Song): Promise<{ audio: Blob; extension: string } | undefined> {
  const download = kept.get(id);
  const audio = await (await keptAudio(id))?.blob();
  if (!download || !audio) return undefined;
  const converted = { content_type: audio.type, format: /\/(\w+)/.exec(audio.type)?.[1] ?? 'mp3' };
  return { audio, extension: extensionOf(download.transcodedBytes ? converted : download.song) };
}

export async function saveSong(song: Song): Promise<void> {
  const downloaded = (await savedFromDownloads([song])).has(song) && (await downloadedFile(song));
  if (!downloaded) return saveFile(`/songs/${song.id}/audio`);
  saveBlob(`${safe(song.artist)} - ${safe(song.title)}.${downloaded.extension}`, downloaded.audio);
}
