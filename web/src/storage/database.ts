// SPDX-License-Identifier: AGPL-3.0-or-later
// What this browser remembers, shared by the page and its service worker (IndexedDB).
import type { Annotation, Playlist } from '../api/personal';
import type { Session, Song } from '../api/types';

/** A song that can be heard without any node; its bytes are in the cache of `kept.ts`. */
export interface KeptSong {
  id: string;
  song: Song;
  keptAt: number;
  /** Size of a transcoded download; missing for the original file. */
  transcodedBytes?: number;
  /** Whether the cover and the lyrics of `song` are stored too. */
  hasDetails?: boolean;
}

/** A node that answered once, as the worker remembers it. */
export interface RememberedNode {
  url: string;
  name: string;
  /** Its address is that of another home's network. */
  away?: boolean;
}

/**
 * `missingSince`: when a node first did not list it. `declined`: the listener has removed the song's download.
 * `absent`: the playlist no longer lists it, and no node can serve its song.
 */
export interface StoredPlaylist extends Playlist {
  missingSince?: number;
  entries: (Playlist['entries'][number] & { missingSince?: number; declined?: boolean; absent?: boolean })[];
}

export interface KeptPlaylist {
  user: string;
  playlist: StoredPlaylist;
}

interface Settings {
  playlists: KeptPlaylist[];
  /** Ids of the songs that were downloaded only as part of a playlist. */
  playlistOnly: string[];
  /** Songs whose download was asked for. Some may have arrived since. */
  wanted: Song[];
  offlineMode: boolean;
  session: Session;
  nodes: RememberedNode[];
  /** By user, as JSON. */
  [name: `queue/${string}`]: string;
  [name: `annotations/${string}`]: [key: string, annotation: Annotation][];
}

let opened: Promise<IDBDatabase> | undefined;

function settled<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

function database(): Promise<IDBDatabase> {
  opened ??= (async () => {
    const request = indexedDB.open('kadenza', 1);
    request.onupgradeneeded = () => {
      request.result.createObjectStore('settings');
      request.result.createObjectStore('kept', { keyPath: 'id' });
    };
    return settled(request);
  })();
  return opened;
}

async function store(name: string, mode: IDBTransactionMode): Promise<IDBObjectStore> {
  return (await database()).transaction(name, mode).objectStore(name);
}

/** Commits at once: a transaction that waits for the page is lost if the page is left meanwhile. */
async function write(name: string, change: (store: IDBObjectStore) => IDBRequest): Promise<void> {
  const request = change(await store(name, 'readwrite'));
  request.transaction!.commit?.();
  await settled(request);
}

export async function setting<K extends keyof Settings>(name: K): Promise<Settings[K] | undefined> {
  return settled((await store('settings', 'readonly')).get(name));
}
export async function setSetting<K extends keyof Settings>(name: K, value: Settings[K] | undefined): Promise<void> {
  await write('settings', (settings) => (value === undefined ? settings.delete(name) : settings.put(value, name)));
}

/** Changes a setting in one transaction, so that no other tab writes in between. Resolves to the new value. */
export async function updateSetting<K extends keyof Settings>(
  name: K,
  change: (stored: Settings[K] | undefined) => Settings[K] | undefined,
): Promise<Settings[K] | undefined> {
  const settings = await store('settings', 'readwrite');
  const value = change(await settled(settings.get(name)));
  await settled<unknown>((value === undefined ? settings.delete(name) : settings.put(value, name)) as IDBRequest);
  return value;
}

export async function keptSongs(): Promise<KeptSong[]> {
  return settled((await store('kept', 'readonly')).getAll());
}
export async function keptSong(id: string): Promise<KeptSong | undefined> {
  return settled((await store('kept', 'readonly')).get(id));
}
export async function putKept(kept: KeptSong): Promise<void> {
  await write('kept', (songs) => songs.put(kept));
}
export async function removeKept(id: string): Promise<void> {
  await write('kept', (songs) => songs.delete(id));
}
