// SPDX-License-Identifier: AGPL-3.0-or-later
// The links in a node's responses. A node of feature level 2 sends none, so they are made from its address.
import { middleware } from '../middleware.svelte';

export const shareLink = async ({ url, path }: { url?: string; path: string }) =>
  url ?? (await middleware.liveNode()) + path;

export const signInLink = async ({ url, code }: { url?: string; code: string }) =>
  url ?? `${await middleware.liveNode()}/#code=${encodeURIComponent(code)}`;

export const appServer = async ({ server }: { server?: string }) => server ?? (await middleware.liveNode());
