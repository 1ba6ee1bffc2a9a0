// SPDX-License-Identifier: AGPL-3.0-or-later
import { audioUrl } from '../../api/client';
import type { Song } from '../../api/types';

const testBytes = 512_000;
const testMs = 2_000;

/** Times the end of the original, which the node has just read for the transcode. Null if that fails. */
export async function speedTest(song: Song): Promise<number | null> {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), 2 * testMs);
  try {
    const headers = { Range: `bytes=${Math.max(0, song.size - testBytes)}-` };
    const response = await fetch(audioUrl(song), { headers, cache: 'no-store', signal: controller.signal });
    if (!response.ok) return null;
    const reader = response.body!.getReader();
    const began = performance.now();
    let bytes = 0;
    while (performance.now() - began < testMs) {
      const { value } = await reader.read();
      if (!value) break;
      bytes += value.byteLength;
    }
    return (8 * bytes) / Math.max(1, performance.now() - began);
  } catch {
    return null;
  } finally {
    clearTimeout(timer);
    controller.abort();
  }
}
