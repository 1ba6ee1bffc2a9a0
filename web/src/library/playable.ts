// SPDX-License-Identifier: AGPL-3.0-or-later
// Makes sure that a download will play when there is no node to transcode it.
import type { Song } from '../api/types';

const timeoutMs = 10_000;
/** For these the media type names the codec, so canPlayType() can be trusted. */
const unambiguous: Song['format'][] = ['mp3', 'flac', 'aac', 'adts', 'alac', 'opus', 'vorbis'];

/** Tries the file in an audio element. No answer counts as no: some browsers load nothing without a user gesture. */
export function isPlayable(song: Song, file: Blob): Promise<boolean> {
  if (unambiguous.includes(song.format)) return Promise.resolve(true);
  const element = document.createElement('audio');
  const url = URL.createObjectURL(file);
  return new Promise<boolean>((resolve) => {
    element.addEventListener('loadeddata', () => resolve(true));
    element.addEventListener('error', () => resolve(false));
    setTimeout(() => resolve(false), timeoutMs);
    element.preload = 'auto';
    element.src = url;
    element.load();
  }).finally(() => {
    element.removeAttribute('src');
    element.load();
    URL.revokeObjectURL(url);
  });
}

/**
 * Fills in the sample count of a FLAC stream that was encoded without knowing it (RFC 9639, section 8.2). Browsers
 * cannot seek in a file of unknown length.
 */
export async function withFlacLength(file: Blob, durationMs: number): Promise<Blob> {
  // The sample rate (20 bits), channels (3), sample size (5) and sample count (36).
  const [from, to] = [18, 26];
  const view = new DataView(await file.slice(from, to).arrayBuffer());
  const fields = view.getBigUint64(0);
  if (BigInt.asUintN(36, fields) !== 0n) return file;
  view.setBigUint64(0, fields | BigInt(Math.round((Number(fields >> 44n) * durationMs) / 1000)));
  return new Blob([file.slice(0, from), view, file.slice(to)], { type: file.type });
}
