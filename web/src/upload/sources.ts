// SPDX-License-Identifier: AGPL-3.0-or-later
// What the node read of the files that this browser uploaded last, so that it recognises them after any retag.
import { fullPath, type Located } from './files';

const storageKey = 'kadenza.upload-sources';
const sourcesMax = 2_000;

/** FNV-1a, so that no names stay in the browser. The node checks the audio, so a collision is harmless. */
function keyOf(one: Located): number {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(fullPath(one))) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash;
}

function load(): Map<number, string> {
  try {
    return new Map(JSON.parse(localStorage.getItem(storageKey) ?? '[]') as [number, string][]);
  } catch {
    return new Map();
  }
}

let sources: Map<number, string> | undefined;

export const sourceOf = (one: Located): string | undefined => (sources ??= load()).get(keyOf(one));

/** A name without its folder could be any album's. */
export function rememberSource(one: Located, source: string): void {
  if (one.folders.length === 0) return;
  (sources ??= load()).delete(keyOf(one));
  sources.set(keyOf(one), source);
}

export function saveSources(): void {
  try {
    if (sources) localStorage.setItem(storageKey, JSON.stringify([...sources].slice(-sourcesMax)));
  } catch {
    // Without them, the node judges a retag by the names.
  }
}
