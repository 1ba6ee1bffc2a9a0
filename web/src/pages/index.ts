// SPDX-License-Identifier: AGPL-3.0-or-later
// Which page stands at which path. Home is in the first bundle; the others load when opened.
import type { Component } from 'svelte';

import { match } from '../paths';
import Home from './Home.svelte';
import NotFound from './NotFound.svelte';

type Values = Record<string, string>;
type Page = Component<Values>;

type Load = () => Promise<{ default: unknown }>;

const browsing = (name: keyof typeof import('../browsing')): Load => async () => ({ default: (await import('../browsing'))[name] });

const lazyPages: Record<string, Load> = {
  '/albums': browsing('Albums'),
  '/album/{id}': browsing('Album'),
  '/album/{id}/{version}': browsing('Album'),
  '/artists': browsing('Artists'),
  '/artist/{id}': browsing('Artist'),
  '/songs': browsing('Songs'),
  '/genres': browsing('Genres'),
  '/genre/{name}': browsing('Genre'),
  '/folders': () => import('./Folders.svelte'),
  '/folder/{id}': () => import('./Folder.svelte'),
  '/search': browsing('Search'),
  '/mix/{id}': () => import('./Mix.svelte'),
  '/person/{user}': () => import('./Person.svelte'),
  '/playlists': () => import('./Playlists.svelte'),
  '/playlist/new-smart': () => import('./SmartPlaylist.svelte'),
  '/playlist/{id}': () => import('./Playlist.svelte'),
  '/playlist/{id}/rules': () => import('./SmartPlaylist.svelte'),
  '/favorites': () => import('./Ranked.svelte'),
  '/history': () => import('./Ranked.svelte'),
  '/listen/{host}': () => import('./Listen.svelte'),
  '/stations': () => import('./Stations.svelte'),
  '/kept': () => import('./Kept.svelte'),
  '/upload': () => import('./Upload.svelte'),
  '/network': () => import('./Network.svelte'),
  '/settings': () => import('./Settings.svelte'),
  '/account': () => import('./Account.svelte'),
  '/removed': () => import('./Removed.svelte'),
  '/admin': () => import('./Admin.svelte'),
  '/admin/users': () => import('./AdminUsers.svelte'),
  '/admin/trash': () => import('./AdminTrash.svelte'),
  '/admin/settings': () => import('./AdminSettings.svelte'),
  '/certificate': () => import('./Certificate.svelte'),
};

export function pageFor(path: string): { Page: Page; values: Values } | { load: Load; values: Values } {
  if (path === '/') return { Page: Home as Page, values: {} };
  for (const [pattern, load] of Object.entries(lazyPages)) {
    const values = match(pattern, path);
    if (values) return { load, values };
  }
  return { Page: NotFound as Page, values: {} };
}
