// SPDX-License-Identifier: AGPL-3.0-or-later
// Splits a song's stored bytes into packets, from a position that the node's seek table has chosen. Pure.

/** The first line of a segment (docs/reference/segments.md). */
export interface Head {
  audio_hash: string;
  sample_rate: number;
  channels: number;
  config: string;
  delay: number;
  samples: number;
  sample: number;
  first: number;
  next: number;
  end: number;
  packet_samples?: number;
  packets?: number[];
  stored: number;
}

export interface Packet {
  data: Uint8Array;
  samples: number;
}

/**
 * Adds the complete packets at the start of `bytes` to `packets`, and returns how many bytes it has used. The rest comes
 * again with the next call. `isLast`: no more follow.
 */
export type Parser = (bytes: Uint8Array, packets: Packet[], isLast: boolean) => number;

export function joined(parts: Uint8Array[]): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  parts.reduce((at, part) => (all.set(part, at), at + part.length), 0);
  return all;
}

const flacHeaderBytesMax = 16;
/** A frame that is numbered further on than this is taken for audio that looks like a header. */
const flacGapMax = 16;

/** RFC 9639, section 9.1. `number` counts frames, or samples if the block size varies. */
function flacHeader(bytes: Uint8Array, at: number): { number: number; step: number; samples: number } | null {
  const [sizeCode, rateCode] = [bytes[at + 2] >> 4, bytes[at + 2] & 15];
  if (bytes[at] !== 0xff || (bytes[at + 1] & 0xfe) !== 0xf8 || !sizeCode) return null;
  const length = Math.clz32(~bytes[at + 4] << 24);
  let [number, end] = [bytes[at + 4] & (0x7f >> length), at + 5];
  while (end < at + 4 + length) number = number * 64 + (bytes[end++] & 63);
  let samples = sizeCode === 1 ? 192 : sizeCode <= 5 ? 144 << sizeCode : 1 << sizeCode;
  if (sizeCode === 6) samples = 1 + bytes[end++];
  if (sizeCode === 7) samples = 1 + 256 * bytes[end++] + bytes[end++];
  if (rateCode >= 12) end += rateCode === 12 ? 1 : 2;
  let crc = 0;
  for (const byte of bytes.subarray(at, end)) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = ((crc << 1) ^ (crc & 0x80 ? 7 : 0)) & 255;
  }
  return crc === bytes[end] ? { number, step: bytes[at + 1] & 1 ? samples : 1, samples } : null;
}

/** A frame does not state its size, so it ends where a header with a following number begins. */
function flac(): Parser {
  let searched = 1;
  return (bytes, packets, isLast) => {
    let used = 0;
    const until = isLast ? bytes.length : bytes.length - flacHeaderBytesMax;
    if (until <= 0) return 0;
    let frame = flacHeader(bytes, 0);
    if (!frame) throw new Error('a FLAC frame is damaged');
    for (let at = bytes.indexOf(0xff, searched); at >= 0 && at < until; at = bytes.indexOf(0xff, at + 1)) {
      const next = bytes[at + 1] === bytes[1] ? flacHeader(bytes, at) : null;
      if (!next || next.number < frame.number + frame.step || next.number > frame.number + flacGapMax * frame.step)
        continue;
      packets.push({ data: bytes.subarray(used, at), samples: frame.samples });
      [used, frame] = [at, next];
    }
    if (isLast) packets.push({ data: bytes.subarray(used), samples: frame.samples });
    searched = Math.max(1, until - used);
    return isLast ? bytes.length : used;
  };
}

const mpeg1Kbps = [0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320];
const mpeg2Kbps = [0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];

/** Skips what is no frame of layer III at the song's rate, such as a tag between two files that were joined. */
function mp3({ sample_rate: rate }: Head): Parser {
  const [samples, table] = rate >= 32_000 ? [1_152, mpeg1Kbps] : [576, mpeg2Kbps];
  const sizeAt = (bytes: Uint8Array, at: number): number => {
    const [version, third] = [(bytes[at + 1] >> 3) & 3, bytes[at + 2]];
    const hertz = [44_100, 48_000, 32_000][(third >> 2) & 3] / [4, NaN, 2, 1][version];
    const kbps = bytes[at] === 0xff && (bytes[at + 1] & 0xe6) === 0xe2 && hertz === rate && table[third >> 4];
    return kbps ? Math.floor((125 * samples * kbps) / rate) + ((third >> 1) & 1) : 0;
  };
  let inStep = true;
  return (bytes, packets, isLast) => {
    let at = 0;
    while (at + 4 <= bytes.length) {
      const size = sizeAt(bytes, at);
      if (at + size + (inStep || isLast ? 0 : 4) > bytes.length) break;
      // After other bytes, a header counts only if another one follows it.
      inStep = size > 0 && (inStep || sizeAt(bytes, at + size) > 0);
      if (inStep) packets.push({ data: bytes.subarray(at, at + size), samples });
      at += inStep ? size : 1;
    }
    return at;
  };
}

/** `sizes` grows with each segment. */
function aac({ packet_samples: samples = 0 }: Head, sizes: number[]): Parser {
  return (bytes, packets) => {
    let [at, count] = [0, 0];
    for (const size of sizes) {
      if (at + Math.abs(size) > bytes.length) break;
      if (size > 0) packets.push({ data: bytes.subarray(at, at + size), samples });
      at += Math.abs(size);
      count += 1;
    }
    sizes.splice(0, count);
    return at;
  };
}

/** RFC 6716, section 3.1. */
function opusSamples([first, second]: Uint8Array): number {
  const config = first >> 3;
  const size =
    config < 12 ? [480, 960, 1_920, 2_880][config & 3] : config < 16 ? 480 << (config & 1) : 120 << (config & 3);
  return size * [1, 2, 2, second & 63][first & 3];
}

/** RFC 3533. The length of a Vorbis packet is hard to find, so those of a page share its length evenly. */
function ogg({ sample }: Head, isOpus: boolean): Parser {
  let granule = sample;
  const open: Uint8Array[] = [];
  return (bytes, packets) => {
    let at = 0;
    while (at + 27 <= bytes.length) {
      const view = new DataView(bytes.buffer, bytes.byteOffset + at);
      if (view.getUint32(0) !== 0x4f676753) throw new Error('an Ogg page is damaged');
      const lacing = bytes.subarray(at + 27, at + 27 + bytes[at + 26]);
      let body = at + 27 + bytes[at + 26];
      if (lacing.reduce((end, size) => end + size, body) > bytes.length) break;
      const ended: Uint8Array[] = [];
      for (const size of lacing) {
        open.push(bytes.subarray(body, (body += size)));
        if (size < 255) ended.push(joined(open.splice(0)));
      }
      const before = granule;
      if (ended.length > 0) granule = Math.max(granule, Number(view.getBigInt64(6, true)));
      for (const data of ended.filter(({ length }) => length > 0))
        packets.push({ data, samples: isOpus ? opusSamples(data) : (granule - before) / ended.length });
      at = body;
    }
    return at;
  };
}

export function parserFor(format: string, head: Head, aacSizes: number[]): Parser {
  if (format === 'flac') return flac();
  if (format === 'mp3') return mp3(head);
  return format === 'aac' ? aac(head, aacSizes) : ogg(head, format === 'opus');
}
