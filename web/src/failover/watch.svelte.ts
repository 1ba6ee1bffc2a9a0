// SPDX-License-Identifier: AGPL-3.0-or-later
// Offers the other nodes when the music stops on a page that has no service worker to fail over.
import { untrack } from 'svelte';
import { on } from 'svelte/events';

import { ApiError, offline, request } from '../api/client';
import { ownNode } from '../base';
import { connection } from '../library/connection.svelte';
import { learnNodes, otherNodes } from '../library/other_nodes';
import { middleware } from '../middleware.svelte';
import { player } from '../player/player.svelte';
import { current } from '../router.svelte';
import { setting } from '../storage/database';
import { openDialog } from '../ui/dialogs.svelte';
import FailoverDialog from './FailoverDialog.svelte';

/** A machine that has lost power refuses nothing, so a request to it would wait for minutes. */
const probeTimeoutMs = 5_000;
/** Longer, since here nothing has failed yet and the link may only be slow. */
const silenceMs = 10_000;

const isDown = (): Promise<boolean> =>
  request('GET', '/session', undefined, AbortSignal.timeout(probeTimeoutMs)).then(
    () => false,
    (error: unknown) => !(error instanceof ApiError) || error.unreachable || error.status >= 502,
  );

async function offerOtherNodes(): Promise<void> {
  const others = otherNodes((await setting('nodes')) ?? [], ownNode);
  // The dialog promises that the music goes on. Addresses in other homes are only in the page's notice.
  if (others.every(({ away }) => away) || !navigator.onLine || !(await isDown()) || player.trouble === 'none') return;
  openDialog(Promise.resolve({ default: FailoverDialog }), {});
}

/**
 * A page that waits for such a machine would show "Loading" as long. Any response in the meantime voids a probe's
 * timeout, but may have been the node's last one, so the probe is repeated. None is aborted: a late answer clears the node.
 */
async function noticeSilence(): Promise<void> {
  if (otherNodes((await setting('nodes')) ?? [], ownNode).length === 0) return;
  do {
    const began = performance.now();
    const timeout = new Promise((done) => setTimeout(done, silenceMs, 'silent'));
    if ((await Promise.race([request('GET', '/session').catch(() => {}), timeout])) !== 'silent') return;
    offline.reachable(false, began);
  } while (connection.reachable);
}

/** Call within a component or an effect. */
export function watchOwnNode(): void {
  $effect(() => {
    if (!connection.reachable) return;
    const learn = (): void => void (document.hidden || learnNodes());
    untrack(learn);
    return on(document, 'visibilitychange', learn);
  });
  let probe: Promise<void> | undefined;
  $effect(() => {
    void current();
    if (middleware.missing) probe ??= untrack(noticeSilence).finally(() => (probe = undefined));
  });
  $effect(() => {
    const { trouble } = player;
    if (middleware.missing && (trouble === 'reconnecting' || trouble === 'unreachable')) void untrack(offerOtherNodes);
  });
}
