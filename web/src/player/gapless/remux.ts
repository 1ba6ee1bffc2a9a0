// SPDX-License-Identifier: AGPL-3.0-or-later
// Reads a whole file's packets for a SourceBuffer: a download, or a song without a seek table. Loaded when first needed.
import {
  EncodedPacketSink,
  FLAC,
  Input,
  MP3,
  MP4,
  OGG,
  UrlSource,
  type EncodedPacket,
  type InputAudioTrack,
} from 'mediabunny';

import { mp3DecoderDelay, opusRate, packager, type Segment } from './packager';
import { id3Size, itunesLength, lameLength, lastGranule } from './padding';

const segmentS = 0.5;
/** Decoders need the packets just before a position. */
const prerollS = 0.2;
/** Packets are held back so that the end is known before any padding is passed on. */
const heldBack = 8;
const oggPageBytesMax = 65_307;

interface Timing {
  /** The packet timestamp at which the music starts. */
  delayS: number;
  lengthS: number | null;
}

async function readRange(url: string, first: number, count: number, signal: AbortSignal): Promise<Uint8Array> {
  const response = await fetch(url, { headers: { Range: `bytes=${first}-${first + count - 1}` }, signal });
  if (!response.ok) throw new Error(`answered ${response.status}`);
  return new Uint8Array(await response.arrayBuffer());
}

/** The encoder delay shows as negative timestamps; the padding has to be read from the file. */
async function timingOf(
  url: string,
  type: string,
  track: InputAudioTrack,
  first: EncodedPacket,
  signal: AbortSignal,
): Promise<Timing> {
  const [codec, rate] = await Promise.all([track.getCodec(), track.getSampleRate()]);
  if (codec === 'mp3') {
    const frame = await readRange(url, id3Size(await readRange(url, 0, 10, signal)), 2_048, signal);
    const length = lameLength(frame, Math.round(first.duration * rate));
    // The timestamps include the decoder delay, which Chromium's MP3 parser also takes off.
    if (length) return { delayS: type === 'audio/mpeg' ? -mp3DecoderDelay / rate : 0, lengthS: length / rate };
  }
  if (codec === 'aac') {
    const tag = (await track.input.getMetadataTags()).raw?.iTunSMPB;
    const length = typeof tag === 'string' && itunesLength(tag);
    if (length) return { delayS: 0, lengthS: length / rate };
  }
  if (codec === 'opus') {
    const size = await track.input.source.getSize();
    const granule = lastGranule(await readRange(url, Math.max(0, size - oggPageBytesMax), oggPageBytesMax, signal));
    const header = (await track.getDecoderConfig())!.description as Uint8Array;
    if (granule) return { delayS: 0, lengthS: (granule - header[10] - 256 * header[11]) / opusRate };
  }
  return { delayS: 0, lengthS: null };
}

/** The song at `url` from shortly before `atS` to its end, as segments of the SourceBuffer type `type`. */
export async function* remux(
  url: string,
  type: string,
  atS: number,
  signal: AbortSignal,
  fetchFn: typeof fetch,
): AsyncGenerator<Segment> {
  const source = new UrlSource(url, {
    fetchFn,
    maxCacheSize: 16 << 20,
    getRetryDelay: (attempts) => (attempts < 4 ? attempts : null),
    handleUnhandledError: () => {},
  });
  const input = new Input({ source, formats: [FLAC, MP4, OGG, MP3] });
  const dispose = () => input.dispose();
  signal.addEventListener('abort', dispose);
  try {
    const track = await input.getPrimaryAudioTrack();
    const sink = track && new EncodedPacketSink(track);
    const first = await sink?.getFirstPacket();
    if (!track || !sink || !first) throw new Error('the file has no audio');
    const trimmed = (await track.getCodec()) !== 'flac';
    const timing = await timingOf(url, type, track, first, signal);
    const start = (atS > prerollS && (await sink.getPacket(atS - prerollS))) || first;
    const output = await packager(type, (await track.getCodec())!, (await track.getDecoderConfig())!);
    const segment = () => ({
      bytes: output.take(),
      startS: start.timestamp - timing.delayS,
      lengthS: timing.lengthS,
      trimmed,
    });
    // Containers shorten the last packet to mark its padding, but the decoder returns all of it.
    const add = (packet: EncodedPacket) =>
      output.add(
        packet.clone({
          timestamp: packet.timestamp - start.timestamp,
          duration: trimmed ? Math.max(packet.duration, first.duration) : packet.duration,
        }),
      );

    const held: EncodedPacket[] = [];
    let yieldedS = start.timestamp;
    for (let packet: EncodedPacket | null = start; packet; packet = await sink.getNextPacket(packet)) {
      if (held.push(packet) > heldBack) await add(held.shift()!);
      if (packet.timestamp < yieldedS + segmentS) continue;
      yieldedS = packet.timestamp;
      yield segment();
    }
    const last = held.at(-1)!;
    timing.lengthS = Math.min(timing.lengthS ?? Infinity, last.timestamp + last.duration - timing.delayS);
    for (const packet of held) await add(packet);
    await output.finish();
    yield segment();
  } finally {
    signal.removeEventListener('abort', dispose);
    dispose();
  }
}
