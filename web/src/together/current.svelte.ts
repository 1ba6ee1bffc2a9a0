// SPDX-License-Identifier: AGPL-3.0-or-later
import { session } from '../session.svelte';
import { Together } from './together.svelte';

/** A node that does not answer must not hold up signing out. */
const unlistMs = 1_000;

let running = $state.raw<Together | null>(null);

/** Null until a node that has listening sessions has answered. */
export const current = (): Together | null => (running?.presence.events ? running : null);

async function stop(signsOut: boolean): Promise<void> {
  const stopped = running;
  running = null;
  await stopped?.close(signsOut);
}

/** Runs until `signal` aborts, except while the page is in the back/forward cache. */
export function start(account: string, signal: AbortSignal): void {
  running = new Together(account);
  session.beforeLogOut = () => Promise.race([stop(true), new Promise<void>((done) => setTimeout(done, unlistMs))]);
  addEventListener('pagehide', () => void stop(false), { signal });
  addEventListener('pageshow', () => (running ??= new Together(account)), { signal });
  signal.addEventListener('abort', () => void stop(false));
}
