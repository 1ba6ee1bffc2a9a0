// SPDX-License-Identifier: AGPL-3.0-or-later
// Chooses between the original file and a transcoded stream.
import type { Song } from '../api/types';
import { isWebKit, preferences, type Quality } from '../preferences.svelte';
import { limitFor } from './quality/decision';
import { link } from './quality/link';

export type Transcoding = { format: 'flac' | 'opus' | 'mp3'; bitrate?: number };

const kbps: Record<Quality, number | null> = { auto: null, original: null, high: 192, normal: 128, low: 64 };
const fallbackKbps = 256;
const losslessFormats = ['flac', 'alac', 'wav', 'aiff', 'wavpack', 'ape', 'dsf', 'oggflac', 'mp4flac'];

/** The codec that decides, for formats whose content type names only the container. */
const codecs: Partial<Record<Song['format'], string>> = {
  alac: 'alac',
  vorbis: 'vorbis',
  opus: 'opus',
  mp4flac: 'flac',
  mp4opus: 'opus',
  mp4: 'ec-3',
};

/** Nodes state the sample size only of lossless audio, which tells what a Matroska or MP4 file holds. */
export const isLossless = (song: Song): boolean =>
  losslessFormats.includes(song.format) || Boolean(song.bits_per_sample);

/** What every browser plays, with or without byte ranges. */
export const mp3 = (limit: number | null): Transcoding => ({ format: 'mp3', bitrate: limit ?? fallbackKbps });

/** The type to pass to canPlayType(): for a bare container, browsers say "maybe" without having the codec. */
export function mediaType({ format, content_type }: Song): string {
  const codec = codecs[format];
  return codec && !content_type.includes('codecs') ? `${content_type}; codecs="${codec}"` : content_type;
}

/** "cellular", "wifi" and so on; undefined in browsers that do not tell. */
export const connectionType = (): string | undefined =>
  (navigator as { connection?: { type?: string } }).connection?.type;

/** The listener's bit rate limit in kbit/s, if one applies now. */
export function bitRateLimit(): number | null {
  const exempt = preferences.qualityOnMobileOnly && (connectionType() ?? 'cellular') !== 'cellular';
  return exempt ? null : kbps[preferences.quality];
}

/** By the size if the node does not state it. */
export const kbpsOf = (song: Song): number => (song.bit_rate ?? (song.size * 8000) / song.duration_ms) / 1000;

/** The limit for streaming this song now: the listener's, or what the link allows. */
export const streamLimit = (song: Song): number | null =>
  preferences.quality === 'auto' ? limitFor(kbpsOf(song), link.kbps) : bitRateLimit();

/** Null for the original. `force`: the browser claimed to play the original and failed. */
export function transcodingFor(
  song: Song,
  limit: number | null,
  canPlay: (type: string) => boolean,
  force = false,
): Transcoding | null {
  const tooLarge = limit !== null && kbpsOf(song) > 1.1 * limit;
  if (!force && !tooLarge && canPlay(mediaType(song))) return null;
  // WebKit claims FLAC and Opus, but fails on them in a stream that has no byte ranges.
  if (isWebKit()) return mp3(limit);
  if (limit === null && isLossless(song) && canPlay('audio/flac')) return { format: 'flac' };
  return canPlay('audio/ogg; codecs="opus"') ? { format: 'opus', bitrate: limit ?? fallbackKbps } : mp3(limit);
}

/** Lossy downloads use MP3, in which every browser can seek without an index. */
export function downloadTranscoding(song: Song, force = false): Transcoding | null {
  const limit = bitRateLimit();
  const chosen = transcodingFor(song, limit, (type) => document.createElement('audio').canPlayType(type) !== '', force);
  return chosen?.format === 'opus' ? mp3(limit) : chosen;
}
