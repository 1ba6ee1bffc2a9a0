// SPDX-License-Identifier: AGPL-3.0-or-later
// Audio files and pictures for tests, made by FFmpeg.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

function ffmpeg(args: string[], extension: string, input?: Buffer): Buffer {
  const folder = mkdtempSync(join(tmpdir(), 'kadenza-encode-'));
  try {
    execFileSync('ffmpeg', ['-v', 'error', ...args, join(folder, `out.${extension}`)], { input });
    return readFileSync(join(folder, `out.${extension}`));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** A WAV file with one of FFmpeg's codecs, in the container of `extension`. */
export const encodeAs = (wav: Buffer, codec: string, extension: string, ...options: string[]): Buffer =>
  ffmpeg(['-f', 'wav', '-i', '-', '-c:a', codec, ...options], extension, wav);

/** A WAV file in the format of `extension`; "alac" is ALAC in MP4. */
export function encode(wav: Buffer, extension: string, tags: Record<string, string> = {}): Buffer {
  const metadata = Object.entries(tags).flatMap(([name, value]) => ['-metadata', `${name}=${value}`]);
  const codec = extension === 'alac' ? ['-c:a', 'alac'] : [];
  return ffmpeg(['-f', 'wav', '-i', '-', ...codec, ...metadata], extension === 'alac' ? 'm4a' : extension, wav);
}

export const picture = (colour: string): Buffer =>
  ffmpeg(['-f', 'lavfi', '-i', `color=${colour}:s=300x300`, '-frames:v', '1'], 'jpg');
