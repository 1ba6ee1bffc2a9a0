// SPDX-License-Identifier: AGPL-3.0-or-later
import { downloadUrl, type Query } from '../api/client';
import { ownNode } from '../base';
import { middleware } from '../middleware.svelte';

/** Has the browser save an API resource, from a node that is up. */
export async function saveFile(path: string, query: Query = {}): Promise<void> {
  const node = await middleware.liveNode();
  const link = document.createElement('a');
  link.href = downloadUrl(node, path, query);
  // Browsers ignore `download` across origins; an error response must not replace the player.
  if (node === ownNode) link.download = '';
  else link.target = '_blank';
  link.click();
}

const revokeAfterMs = 60_000;

/** Has the browser save what the player has made itself. */
export function saveBlob(name: string, content: Blob): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), revokeAfterMs);
}
