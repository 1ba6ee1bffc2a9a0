// SPDX-License-Identifier: AGPL-3.0-or-later
// Reads a song from the frame that the node's seek table names, for a SourceBuffer. Loaded when first needed.
import { EncodedPacket, type AudioCodec } from 'mediabunny';

import { audioUrl, segmentUrl } from '../../api/client';
import type { Song } from '../../api/types';
import { connection } from '../../library/connection.svelte';
import { kbpsOf } from '../transcoding';
import { joined, parserFor, type Head, type Packet } from './frames';
import { mp3DecoderDelay, packager, type Segment } from './packager';
import { requestSegment, supply, Transfer } from './transfer';

/** What the player knows of a song's bytes on their way. */
export interface Progress {
  received(bytes: number): void;
  /** Whether they arrive at twice the rate at which they play. */
  headroom(has: boolean): void;
  /** Until then, only the first segment is read. */
  wanted: Promise<void>;
}

/** On a fast link a range takes this long, so that the next song never waits behind one. */
const rangeS = 0.5;
const rangeBytesMin = 256_000;
const rangeBytesMax = 1_000_000;
/** Otherwise the round trip between two ranges would cost too much, and slow replicas need the node to read ahead. */
const slowRangeBytes = 4_000_000;
/** A node that reads from replicas sends a whole chunk at once, however slow they are. */
const replicaBurstBytes = 130_000;
const retriesMs = [0, 500, 1_000, 2_000, 4_000];
/** The first sound need not wait for all of a large piece. */
const sliceBytes = 64_000;
const shortByS = 2;

/** The stored bytes of one song, in order. A request that breaks is continued at its byte. */
class SongBytes {
  /** Of the latest segment. */
  head!: Head;
  readonly aacSizes: number[] = [];
  #position = 0;
  #isFast = false;

  constructor(
    private readonly song: Song,
    private readonly signal: AbortSignal,
    private readonly progress: Progress,
  ) {}

  async *from(start: Transfer): AsyncGenerator<Uint8Array> {
    let failures = 0;
    for (let [transfer, isSegment] = [start, true]; ; [transfer, isSegment] = this.#request()) {
      const before = this.#position;
      try {
        yield* this.#read(transfer, isSegment);
      } catch (error) {
        failures = this.#position > before ? 0 : failures + 1;
        const isHopeless = transfer.refused || !connection.reachable || failures === retriesMs.length;
        if (!this.head || isHopeless || this.signal.aborted) throw error;
        await new Promise((done) => setTimeout(done, retriesMs[failures]));
      } finally {
        transfer.abortAfter(this.#isFast || transfer.kbps === 0 ? undefined : 0);
      }
      if (this.#position >= this.head.end) return;
      await this.progress.wanted;
      this.signal.throwIfAborted();
    }
  }

  /** AAC goes on in segments, since only they have the sizes of its packets. */
  #request(): [Transfer, boolean] {
    const { song, head } = this;
    const end = head.packets ? head.next : head.end;
    if (this.#position >= end) return [requestSegment(segmentUrl(song, { at_byte: this.#position })), true];
    const fastBytes = Math.min(Math.max(125 * supply.kbps * rangeS, rangeBytesMin), rangeBytesMax);
    const last = Math.min(end, this.#position + Math.round(this.#isFast ? fastBytes : slowRangeBytes)) - 1;
    // The worker's copy of a song that has been downloaded meanwhile has no tag.
    const continues = ({ headers }: Response) =>
      !!headers.get('Content-Range')?.endsWith(`/${song.size}`) &&
      (headers.get('ETag')?.includes(head.audio_hash) ?? true);
    return [new Transfer(audioUrl(song), { headers: { Range: `bytes=${this.#position}-${last}` } }, continues), false];
  }

  async *#read(transfer: Transfer, isSegment: boolean): AsyncGenerator<Uint8Array> {
    let line = isSegment ? new Uint8Array() : null;
    for await (let piece of transfer.read(this.signal)) {
      this.progress.received(piece.length);
      if (line) {
        line = joined([line, piece]);
        const end = line.indexOf(10);
        if (end < 0) continue;
        this.#begin(JSON.parse(new TextDecoder().decode(line.subarray(0, end))) as Head);
        [piece, line] = [line.subarray(end + 1), null];
      }
      this.#judge(transfer);
      this.#position += piece.length;
      for (let at = 0; at < piece.length; at += sliceBytes) yield piece.subarray(at, at + sliceBytes);
    }
  }

  #begin(head: Head): void {
    if (head.audio_hash !== this.song.audio_hash) throw new Error('the song has other audio now');
    [this.head, this.#position] = [head, head.first];
    this.aacSizes.push(...(head.packets ?? []));
  }

  #judge({ kbps, bytes, state }: Transfer): void {
    const { stored } = this.head;
    if (!stored && state === 'loading' && bytes < replicaBurstBytes) return;
    // A short response that came in one piece has no rate.
    this.#isFast = (kbps || supply.kbps || (state === 'complete' ? Infinity : 0)) >= 2 * kbpsOf(this.song);
    this.progress.headroom(this.#isFast);
  }
}

function decoderConfig(format: string, head: Head): AudioDecoderConfig {
  const config = Uint8Array.from(head.config.match(/../g) ?? [], (digits) => parseInt(digits, 16));
  // "fLaC", and the header of a last block with the stream's parameters.
  const description = format === 'flac' ? joined([Uint8Array.of(102, 76, 97, 67, 128, 0, 0, 34), config]) : config;
  const codec = format === 'aac' ? 'mp4a.40.2' : format;
  return { codec, sampleRate: head.sample_rate, numberOfChannels: head.channels, description };
}

/** The song from its segment `start` to its end, as segments of the SourceBuffer type `type`. */
export async function* stream(
  song: Song,
  start: Transfer,
  type: string,
  signal: AbortSignal,
  progress: Progress,
): AsyncGenerator<Segment> {
  const { format } = song;
  const bytes = new SongBytes(song, signal, progress);
  const pieces = bytes.from(start);
  try {
    let piece = await pieces.next();
    const { head } = bytes;
    const rate = head.sample_rate;
    const parse = parserFor(format, head, bytes.aacSizes);
    const output = await packager(type, format as AudioCodec, decoderConfig(format, head));
    const delay = head.delay - (type === 'audio/mpeg' && head.delay > 0 ? mp3DecoderDelay : 0);
    const timing = {
      startS: (head.sample - delay) / rate,
      lengthS: head.samples / rate,
      trimmed: format !== 'flac' && format !== 'vorbis',
    };
    let [rest, sample] = [new Uint8Array() as Uint8Array, 0];
    for (; ; piece = await pieces.next()) {
      const packets: Packet[] = [];
      if (!piece.done) rest = joined([rest, piece.value]);
      rest = rest.subarray(parse(rest, packets, !!piece.done));
      for (const { data, samples } of packets) {
        await output.add(new EncodedPacket(data, 'key', sample / rate, samples / rate));
        sample += samples;
      }
      if (piece.done) break;
      yield { bytes: output.take(), ...timing };
    }
    if (timing.startS + sample / rate < timing.lengthS - shortByS) throw new Error('packets are missing');
    await output.finish();
    yield { bytes: output.take(), ...timing };
  } finally {
    await pieces.return(undefined);
  }
}

/** The first call of the muxer takes tens of milliseconds to compile, which the first song should not wait for. */
async function warmUp(): Promise<void> {
  const head = { config: '00'.repeat(34), sample_rate: 1, channels: 1 } as Head;
  const output = await packager('audio/mp4', 'flac', decoderConfig('flac', head));
  for (const second of [0, 1, 2]) await output.add(new EncodedPacket(new Uint8Array(1), 'key', second, 1));
}
warmUp().catch(() => {});
