// SPDX-License-Identifier: AGPL-3.0-or-later
import { basePath } from './base';
import { restoreScroll } from './scroll';

export interface Place {
  path: string;
  query: URLSearchParams;
}

/**
 * The state of a history entry. A visit to a page has one entry at depth 0, and one more for each layer (a dialog, a
 * menu, Now Playing) that opens over it, so that Back closes the layer. An entry outlives a layer that was closed in
 * another way: history.back() is asynchronous and could cancel the next navigation. Such a spare entry is reused by
 * the next layer or page, and Back and Forward skip it.
 */
interface Entry {
  visit: number;
  depth: number;
}

interface Visit {
  url: string;
  scrollY: number;
  memory: Map<string, unknown>;
}

/** Visits further back than this forget their lists. */
const rememberedMax = 10;

const here = (): Place => ({ path: location.pathname.slice(basePath.length) || '/', query: new URLSearchParams(location.search) });
const entryOf = (state: unknown): Entry => ({ visit: 0, depth: 0, ...(state as Partial<Entry> | null) });

let place = $state.raw<Place>(here());
let entry = entryOf(history.state);
const visits: (Visit | undefined)[] = [];
let layers: { close: () => void }[] = [];

const thisVisit = (): Visit => (visits[entry.visit] ??= { url: '', scrollY: 0, memory: new Map() });

export const current = (): Place => place;

let reloads = $state(0);
export const revision = (): number => reloads;

/** Has the current page read its data again, and leaves Now Playing open. */
export function refreshPage(): void {
  for (const visit of visits) visit?.memory.clear();
  restoreScroll(scrollY);
  reloads += 1;
}

/** The same after an edit, as a new place. */
export function reloadPage(): void {
  refreshPage();
  place = here();
}

/** Makes a value once per visit, so that Back finds the same list or random order again. */
export function remember<T>(key: string, make: () => T): T {
  const { memory } = thisVisit();
  if (!memory.has(key)) memory.set(key, make());
  return memory.get(key) as T;
}

/** Has Back call `close` instead of leaving the page. Call the result when the layer has closed. */
export function closeOnBack(close: () => void): () => void {
  const layer = { close };
  layers.push(layer);
  if (entry.depth < layers.length) {
    thisVisit().url = location.pathname + location.search;
    history.pushState((entry = { ...entry, depth: entry.depth + 1 }), '');
  }
  return () => (layers = layers.filter((one) => one !== layer));
}

export function go(url: string, { replace = false } = {}): void {
  const reuses = replace || entry.depth > 0;
  if (!replace) {
    thisVisit().scrollY = scrollY;
    entry = { visit: entry.visit + 1, depth: 0 };
    visits.length = entry.visit;
    visits[entry.visit - rememberedMax]?.memory.clear();
  }
  history[reuses ? 'replaceState' : 'pushState'](entry, '', basePath + url);
  thisVisit().url = basePath + url;
  if (!replace) restoreScroll(0);
  place = here();
}

function traversed({ state }: PopStateEvent): void {
  // The address bar changed only the fragment.
  if (!state) return history.replaceState(entry, '');
  const from = entry;
  thisVisit().scrollY = scrollY;
  entry = entryOf(state);
  // A replacing go() reaches only one of a visit's entries.
  if (thisVisit().url) history.replaceState(entry, '', thisVisit().url);
  if (entry.visit !== from.visit) {
    for (const layer of layers.splice(0)) layer.close();
    restoreScroll(thisVisit().scrollY);
    place = here();
  } else if (entry.depth > from.depth) history.forward();
  else if (layers.length > 0) layers.pop()!.close();
  else history.back();
}

/** Plain clicks on links within the player change the place without loading a page. */
function follow(event: MouseEvent): void {
  if (event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey)
    return;
  const link = (event.target as Element).closest('a');
  if (!link || link.origin !== location.origin || link.hasAttribute('download') || link.target) return;
  const path = link.pathname.slice(basePath.length);
  if (!link.pathname.startsWith(basePath + '/') || path.startsWith('/api/')) return;
  event.preventDefault();
  if (link.href !== location.href) go(path + link.search);
  else for (const layer of layers.splice(0)) layer.close();
}

export function startRouter(): void {
  history.scrollRestoration = 'manual';
  history.replaceState(entry, '');
  window.addEventListener('click', follow);
  window.addEventListener('popstate', traversed);
}
