// SPDX-License-Identifier: AGPL-3.0-or-later
// Keeps scripts that nobody waits for from competing with the first view's requests.
import { tick } from 'svelte';

let drawn: Promise<void> | undefined;

/** Call from a page's component. `isReady` tells when it has its content. */
export function holdScriptsUntil(isReady: () => unknown): void {
  drawn ??= new Promise((done) => {
    $effect(() => {
      if (isReady()) done();
      return () => done();
    });
  });
}

export const afterFirstView = (): Promise<void> => tick().then(() => drawn);
