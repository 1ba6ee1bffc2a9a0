// SPDX-License-Identifier: AGPL-3.0-or-later
// Sends a file of personal data, or a playlist, to a node.
import { importData, importPlaylist, type ImportReport } from '../api/personal';
import { bytes } from '../format';
import { t } from '../i18n/index.svelte';
import { Explained } from '../ui/attempt';
import { requestsFor, type Choices } from './choices';
import { combined } from './report';

const sentBytesMax = 64 << 20;
/** Text shrinks to about a tenth, so a larger file is not worth compressing. */
const compressedBytesMax = 1 << 30;

export interface Source {
  /** A playlist has no preview. */
  preview?: (signal: AbortSignal) => Promise<ImportReport>;
  run: (choices: Choices) => Promise<ImportReport>;
}

function playlistSource(file: File): Source {
  return {
    async run() {
      const { matched, unmatched } = await importPlaylist(file.name.replace(/\.m3u8?$/i, ''), file);
      const lines = unmatched.map(({ line, text }) => `${line}: ${text}`);
      return { playlists: 1, tracks: matched + lines.length, matched, unmatched: lines };
    },
  };
}

/** Rejects a file that no node would take, without sending it. */
export async function sourceOf(file: File): Promise<Source> {
  if (/\.m3u8?$/i.test(file.name)) return playlistSource(file);
  const start = String.fromCharCode(...new Uint8Array(await file.slice(0, 15).arrayBuffer()));
  if (start === 'SQLite format 3') throw new Explained(t('import.database'));
  const packed = start.startsWith('PK') || start.startsWith('\x1f\x8b');
  const compress = !packed && file.size > 0 && file.size <= compressedBytesMax;
  const body = compress ? await new Response(file.stream().pipeThrough(new CompressionStream('gzip'))).blob() : file;
  if (body.size > sentBytesMax) throw new Explained(t('import.too_large', { size: bytes(sentBytesMax) }));
  return {
    preview: (signal) => importData(file.name, body, { dry_run: 'true' }, signal),
    async run(choices) {
      let report: ImportReport = {};
      for (const options of requestsFor(choices)) report = combined(report, await importData(file.name, body, options));
      return report;
    },
  };
}
