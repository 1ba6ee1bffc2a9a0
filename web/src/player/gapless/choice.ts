// SPDX-License-Identifier: AGPL-3.0-or-later
// Decides which songs can be spliced, and how their audio gets into a SourceBuffer.
import type { Song } from '../../api/types';
import { kept } from '../../library/kept.svelte';
import { isWebKit } from '../../preferences.svelte';
import { isLossless, streamLimit, transcodingFor } from '../transcoding';

export interface Feed {
  /** The SourceBuffer's type. */
  type: string;
  /** `remux`: the original packets in another container. `transcode`: FLAC from the server. */
  via: 'remux' | 'transcode';
}

const flac = 'audio/mp4; codecs="flac"';
/** Its packets get only approximate times, so it is not spliced. */
const vorbis = 'audio/webm; codecs="vorbis"';
const remuxTypes: Record<string, string[] | undefined> = {
  flac: [flac],
  mp3: ['audio/mpeg', 'audio/mp4; codecs="mp3"'],
  aac: ['audio/mp4; codecs="mp4a.40.2"'],
  opus: ['audio/mp4; codecs="opus"'],
  vorbis: [vorbis],
};

/** WebKit is left out: Media Source through Web Audio is untested there, and a failure would be silence without an error. */
const supports = (type: string) => !isWebKit() && (globalThis.MediaSource?.isTypeSupported(type) ?? false);

/** Null if the song has to play in an element of its own. */
export function feedFor(song: Song): Feed | null {
  const download = kept.get(song.id);
  if (download ? download.transcodedBytes : transcodingFor(song, streamLimit(song), () => true)) return null;
  const type = remuxTypes[song.format]?.find(supports);
  if (type) return { type, via: 'remux' };
  return !download && isLossless(song) && supports(flac) ? { type: flac, via: 'transcode' } : null;
}

/** Whether it is read from a node in segments, as it is stored. */
export const isStreamed = (song: Song): boolean => !kept.has(song.id) && feedFor(song)?.via === 'remux';

/** Whether `next` continues `song` on one album and can share its SourceBuffer. */
export function splices(song: Song, next: Song): boolean {
  const [type, nextType] = [feedFor(song)?.type, feedFor(next)?.type];
  return (
    song.album_id !== null &&
    song.album_id === next.album_id &&
    song.sample_rate === next.sample_rate &&
    type !== undefined &&
    type !== vorbis &&
    type === nextType
  );
}
