// SPDX-License-Identifier: AGPL-3.0-or-later
import { request, type ApiError } from './client';
import type { Network } from './types';

/**
 * Whether the node reaches enough others to be up to date. One that is cut off serves what it last knew, so nothing
 * may be deleted because it is missing from that node's responses. A standalone node responds with 404.
 */
export async function hasQuorum(): Promise<boolean> {
  try {
    const { nodes, settings } = await request<Network>('GET', '/network');
    const online = nodes.filter(({ healthy }) => healthy).length;
    return online >= Math.min(settings.write_quorum, nodes.length) && 2 * online >= nodes.length;
  } catch (error) {
    return (error as ApiError).status === 404;
  }
}
