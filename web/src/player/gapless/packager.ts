// SPDX-License-Identifier: AGPL-3.0-or-later
// Wraps packets in the container of a SourceBuffer, without decoding them.
import {
  EncodedAudioPacketSource,
  Mp4OutputFormat,
  NullTarget,
  Output,
  WebMOutputFormat,
  type AudioCodec,
  type EncodedPacket,
} from 'mediabunny';

import { joined } from './frames';

/** Bytes for a SourceBuffer. Times count from the start of the song's music. */
export interface Segment {
  bytes: Uint8Array<ArrayBuffer>;
  /** Where the song's first segment starts; negative by the encoder delay. */
  startS: number;
  /** The exact length, once it is known. */
  lengthS: number | null;
  /** Has samples before 0 or after `lengthS` to cut off. */
  trimmed: boolean;
}

export interface Packager {
  add(packet: EncodedPacket): Promise<void>;
  finish(): Promise<void>;
  /** What has become ready since the last call; may be empty. */
  take(): Uint8Array<ArrayBuffer>;
}

/** A fragment is passed on only once it is complete, and the first sound waits for that. */
const fragmentS = 0.2;
/** Which the encoder's delay includes, and Chromium's parser for `audio/mpeg` takes off by itself. */
export const mp3DecoderDelay = 529;
export const opusRate = 48_000;

let opusSongs = 0;

function opusHeader(original: Uint8Array): Uint8Array {
  const header = Uint8Array.from(original);
  const view = new DataView(header.buffer);
  // The append window removes the pre-skip.
  view.setUint16(10, 0, true);
  view.setUint32(12, opusRate, true);
  // A decoder that keeps the last song's state makes a loud click. Browsers reset it when the header changes, so the
  // output gain alternates by 1/256 dB.
  view.setInt16(16, (view.getInt16(16, true) & ~1) | (opusSongs++ & 1), true);
  return header;
}

/** For the SourceBuffer type `type`. */
export async function packager(type: string, codec: AudioCodec, config: AudioDecoderConfig): Promise<Packager> {
  const ready: Uint8Array[] = [];
  const keep = (data: Uint8Array) => void ready.push(data);
  const take = () => joined(ready.splice(0));
  if (type === 'audio/mpeg') return { add: async ({ data }) => keep(data), finish: async () => {}, take };

  const decoderConfig =
    codec === 'opus' ? { ...config, description: opusHeader(config.description as Uint8Array) } : config;
  const format = type.startsWith('audio/webm')
    ? new WebMOutputFormat({
        appendOnly: true,
        minimumClusterDuration: fragmentS,
        onEbmlHeader: keep,
        onSegmentHeader: keep,
        onCluster: keep,
      })
    : new Mp4OutputFormat({
        fastStart: 'fragmented',
        minimumFragmentDuration: fragmentS,
        onFtyp: keep,
        onMoov: keep,
        onMoof: keep,
        onMdat: keep,
      });
  const output = new Output({ format, target: new NullTarget() });
  const source = new EncodedAudioPacketSource(codec);
  output.addAudioTrack(source);
  await output.start();
  return { add: (packet) => source.add(packet, { decoderConfig }), finish: () => output.finalize(), take };
}
