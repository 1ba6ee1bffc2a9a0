// SPDX-License-Identifier: AGPL-3.0-or-later
// Finds the number of samples of music in a lossy file, without encoder delay and padding. Pure.

const ascii = (bytes: Uint8Array, at: number, count: number) => String.fromCharCode(...bytes.subarray(at, at + count));

/** The size of the ID3v2 tag with which these ten bytes start; 0 if there is none. */
export function id3Size(head: Uint8Array): number {
  if (ascii(head, 0, 3) !== 'ID3') return 0;
  return 10 + (head[5] & 0x10 ? 10 : 0) + head.subarray(6, 10).reduce((size, byte) => size * 128 + byte, 0);
}

/** From the Xing header and LAME extension in an MP3's first frame. */
export function lameLength(frame: Uint8Array, samplesPerFrame: number): number | null {
  const xing = ascii(frame, 0, frame.length).search(/Xing|Info/);
  if (xing < 0 || xing + 144 > frame.length) return null;
  const view = new DataView(frame.buffer, frame.byteOffset);
  const flags = view.getUint32(xing + 4);
  const lame = [4, 4, 100, 4].reduce((at, size, bit) => (flags & (1 << bit) ? at + size : at), xing + 8);
  if (!(flags & 1) || !/^(LAME|Lav[cf])/.test(ascii(frame, lame, 4))) return null;
  const both = view.getUint32(lame + 20) & 0xffffff;
  const [delay, padding] = [both >> 12, both & 0xfff];
  return view.getUint32(xing + 8) * samplesPerFrame - delay - padding;
}

/** From the iTunSMPB tag of an AAC file. */
export const itunesLength = (tag: string): number | null => parseInt(tag.trim().split(/\s+/)[3], 16) || null;

/** The granule position of the last page in the tail of an Ogg file: the samples up to the padding. */
export function lastGranule(tail: Uint8Array): number | null {
  for (let at = tail.length - 27; at >= 0; at -= 1) {
    const isLastPage = tail[at] === 0x4f && ascii(tail, at, 5) === 'OggS\0' && (tail[at + 5] & 0xfc) === 4;
    if (isLastPage) return Number(new DataView(tail.buffer, tail.byteOffset).getBigInt64(at + 6, true));
  }
  return null;
}
