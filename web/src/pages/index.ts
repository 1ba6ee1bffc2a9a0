// SPDX-License-Identifier: AGPL-3.0-or-later
// Which page stands at which path. The pages for browsing are in the first bundle; the others load when opened.
import type { Component } from 'svelte';

import { match } from '../paths';
import Album from './Album.svelte';
import Albums from './Albums.svelte';
import Artist from './Artist.svelte';
import Artists from './Artists.svelte';
import Genre from './Genre.svelte';
import Genres from './Genres.svelte';
import Home from './Home.svelte';
import NotFound from './NotFound.svelte';
import Search from './Search.svelte';
import Songs from './Songs.svelte';

type Values = Record<string, string>;
type Page = Component<Values>;

const pages: Record<string, Component | Component<{ id: string }> | Component<{ name: string }>> = {
  '/': Home,
  '/albums': Albums,
  '/album/{id}': Album,
  '/artists': Artists,
  '/artist/{id}': Artist,
  '/songs': Songs,
  '/genres': Genres,
  '/genre/{name}': Genre,
  '/search': Search,
};

type Load = () => Promise<{ default: unknown }>;

const lazyPages: Record<string, Load> = {
  '/playlists': () => import('./Playlists.svelte'),
  '/playlist/new-smart': () => import('./SmartPlaylist.svelte'),
  '/playlist/{id}': () => import('./Playlist.svelte'),
  '/playlist/{id}/rules': () => import('./SmartPlaylist.svelte'),
  '/favorites': () => import('./Ranked.svelte'),
  '/history': () => import('./Ranked.svelte'),
  '/stations': () => import('./Stations.svelte'),
  '/kept': () => import('./Kept.svelte'),
  '/upload': () => import('./Upload.svelte'),
  '/network': () => import('./Network.svelte'),
  '/settings': () => import('./Settings.svelte'),
  '/account': () => import('./Account.svelte'),
  '/removed': () => import('./Removed.svelte'),
  '/admin': () => import('./Admin.svelte'),
  '/certificate': () => import('./Certificate.svelte'),
};

export function pageFor(path: string): { Page: Page; values: Values } | { load: Load; values: Values } {
  for (const [pattern, page] of Object.entries(pages)) {
    const values = match(pattern, path);
    if (values) return { Page: page as Page, values };
  }
  for (const [pattern, load] of Object.entries(lazyPages)) {
    const values = match(pattern, path);
    if (values) return { load, values };
  }
  return { Page: NotFound as Page, values: {} };
}
