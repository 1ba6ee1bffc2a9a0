// SPDX-License-Identifier: AGPL-3.0-or-later
// The nodes that a listener can open when the page's own node is down and the service worker cannot fail over.
import { network } from '../api/client';
import { ownNode } from '../base';
import { setSetting, type RememberedNode } from '../storage/database';
import { addressesIn } from '../worker/node_book';

const linksMax = 6;

export const isLoopback = (url: string): boolean => /^(localhost|127\..*|\[::1\])$/.test(new URL(url).hostname);

/** Stores the cluster's addresses, unless the service worker does. */
export async function learnNodes(): Promise<void> {
  if (navigator.serviceWorker?.controller) return;
  const found = await network().catch(() => null);
  if (!found) return;
  const name = found.nodes?.find(({ id }) => id === found.self)?.name ?? '';
  await setSetting('nodes', [{ url: ownNode, name }, ...addressesIn(found)]);
}

/** The addresses worth a link on a page of the node at `own`: each node's first before any node's second. Pure. */
export function otherNodes(known: readonly RememberedNode[], own: string): RememberedNode[] {
  const ownName = known.find(({ url }) => url === own)?.name;
  const others = known
    .filter(({ url }) => /^https?:\/\//.test(url) && URL.canParse(url) && (isLoopback(own) || !isLoopback(url)))
    .filter(({ url, name }) => url !== own && !(name && name === ownName));
  const isFirst = (node: RememberedNode): boolean => others.find(({ name }) => name === node.name) === node;
  return [...others.filter(isFirst), ...others.filter((node) => !isFirst(node))].slice(0, linksMax);
}
