// SPDX-License-Identifier: AGPL-3.0-or-later
// Fetches and stores what a song needs offline. Loaded with the first download.
import {
  ApiError,
  audioPath,
  coverUrl,
  downloadUrl,
  getFromNode,
  otherCopies,
  probeAudio,
  problemOf,
} from '../api/client';
import type { DerivedFacts, Holders, Lyrics, Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { link } from '../player/quality/link';
import { downloadTranscoding } from '../player/transcoding';
import { keptDetails, putAudio, putDetails } from '../storage/kept';
import { Explained } from '../ui/attempt';
import { hashOf } from './base32';
import { isPlayable, withFlacLength } from './playable';
import { transfer } from './transfer';

const coverPixels = 768;
const detailsTimeoutMs = 60_000;
const probeTimeoutMs = 15_000;

type Progress = (share: number) => void;

/** For a song that no node can serve, although the connection works. */
const unreadable = ({ title }: Song, verdict: 'refused' | { offlineNodes: string }) =>
  new Explained(
    verdict === 'refused'
      ? t('kept.failed.unreadable', { title })
      : t('kept.failed.offline', { title, nodes: verdict.offlineNodes }),
  );

/** An original is checked against its hash. */
async function fetchAudio(
  song: Song,
  convert: boolean,
  signal: AbortSignal,
  onprogress: Progress,
): Promise<{ audio: Blob; isOriginal: boolean }> {
  const transcoding = downloadTranscoding(song, convert);
  const expected = transcoding?.bitrate ? (transcoding.bitrate * song.duration_ms) / 8 : song.size;
  let audio = await transfer({
    url: async () => downloadUrl(await middleware.liveNode(), audioPath(song.id, transcoding), transcoding ?? {}),
    size: transcoding ? null : song.size,
    signal,
    yields: () => link.busy,
    onprogress: (bytes) => signal.aborted || onprogress(Math.min(1, bytes / expected)),
  });
  if (!transcoding && (await hashOf(audio)) !== song.audio_hash) throw new Error('these are not the bytes of the song');
  if (!transcoding && !(await isPlayable(song, audio))) return fetchAudio(song, true, signal, onprogress);
  if (transcoding?.format === 'flac') audio = await withFlacLength(audio, song.duration_ms);
  return { audio, isOriginal: !transcoding };
}

/**
 * Stores the song's audio or, if the node cannot read that, another copy's. Resolves to the size of the audio unless it
 * is the song's own file.
 */
export async function downloadAudio(
  song: Song,
  convert: boolean,
  signal: AbortSignal,
  onprogress: Progress,
): Promise<number | undefined> {
  const { audio, isOriginal } = await fetchAudio(song, convert, signal, onprogress).catch(async (error: unknown) => {
    const verdict = signal.aborted || (await probeAudio(song, null));
    const isUnreadable = verdict === 'refused' || typeof verdict === 'object';
    const [copy] = isUnreadable ? await otherCopies(song.id) : [];
    if (!copy) throw isUnreadable ? unreadable(song, verdict) : error;
    return { ...(await fetchAudio(copy, convert, signal, onprogress)), isOriginal: false };
  });
  signal.throwIfAborted();
  await putAudio(song.id, audio);
  return isOriginal ? undefined : audio.size;
}

/** What a node has found by decoding the song. That takes it a while after an upload or a scan. */
export function audioState(
  id: string,
  signal = AbortSignal.timeout(probeTimeoutMs),
): Promise<'intact' | 'damaged' | 'pending'> {
  return getFromNode<DerivedFacts>(`/songs/${id}/waveform`, signal).then(
    ({ damaged }) => (damaged ? 'damaged' : 'intact'),
    (error: unknown) => {
      if (error instanceof ApiError && error.status === 503) return 'pending';
      throw error;
    },
  );
}

/** Whether a node stores the song's file and can read it. A cached copy does not count. Rejects if no node responds. */
export async function isServed(id: string): Promise<boolean> {
  const signal = AbortSignal.timeout(probeTimeoutMs);
  try {
    // The node reads a byte from each other holder, but takes its own copy on trust.
    const { holders } = await getFromNode<Holders>(`/songs/${id}/holders`, signal);
    if (holders.some(({ self }) => !self)) return true;
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 404)) throw error;
    // A standalone node responds with another 404.
    if (error.problem.message_id === 'song_replica_unavailable') return false;
  }
  const response = await fetch(downloadUrl(await middleware.liveNode(), audioPath(id, null)), {
    headers: { Range: 'bytes=0-0' },
    cache: 'no-store',
    signal,
  });
  return response.ok && (await response.blob()).size > 0;
}

/** Stores what it gets of the cover, lyrics and waveform. Resolves to false if asking again later may bring more. */
export async function downloadDetails({ id, cover_hash, lyrics_hash }: Song): Promise<boolean> {
  const signal = AbortSignal.timeout(detailsTimeoutMs);
  let complete = true;
  const lacking = (error: unknown) => void (complete &&= error instanceof ApiError && error.status === 404);
  async function readCover(): Promise<Response> {
    const response = await fetch(coverUrl(id, coverPixels, cover_hash), { cache: 'reload', signal });
    if (!response.ok) throw await problemOf(response);
    return new Response(await response.blob());
  }
  const [cover, lyrics, waveform] = await Promise.all([
    cover_hash ? readCover().catch(lacking) : undefined,
    lyrics_hash ? getFromNode<Lyrics>(`/songs/${id}/lyrics`, signal).catch(lacking) : undefined,
    getFromNode<DerivedFacts>(`/songs/${id}/waveform`, signal).catch(lacking),
  ]);
  const before = complete ? undefined : await keptDetails(id);
  const coverHash = cover ? cover_hash : before?.coverHash;
  await putDetails(id, { coverHash, lyrics: lyrics ?? before?.lyrics, waveform: waveform ?? before?.waveform }, cover);
  return complete;
}
