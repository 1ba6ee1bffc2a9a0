// SPDX-License-Identifier: AGPL-3.0-or-later
// The bytes of songs kept for the time without a network, in a cache that the page fills and the worker reads.
import type { DerivedFacts, Lyrics } from '../api/types';

export interface Details {
  coverHash?: string | null;
  lyrics?: Lyrics;
  waveform?: DerivedFacts;
}

const cacheName = 'kadenza-kept-1';
const audioKey = (id: string) => `/kept/${id}/audio`;
const coverKey = (id: string) => `/kept/${id}/cover`;
const detailsKey = (id: string) => `/kept/${id}/details`;

async function read(key: string): Promise<Response | undefined> {
  return (await caches.has(cacheName)) ? (await caches.open(cacheName)).match(key) : undefined;
}

export const keptAudio = (id: string) => read(audioKey(id));
export const keptCover = (id: string) => read(coverKey(id));
export const keptDetails = async (id: string): Promise<Details | undefined> => (await read(detailsKey(id)))?.json();

export async function putAudio(id: string, audio: Blob): Promise<void> {
  await (await caches.open(cacheName)).put(audioKey(id), new Response(audio, { headers: { 'Content-Type': audio.type } }));
}

export async function putDetails(id: string, details: Details, cover: Response | undefined): Promise<void> {
  const cache = await caches.open(cacheName);
  if (cover) await cache.put(coverKey(id), cover);
  await cache.put(detailsKey(id), new Response(JSON.stringify(details)));
}

export async function removeBytes(id: string): Promise<void> {
  const cache = await caches.open(cacheName);
  await Promise.all([audioKey, coverKey, detailsKey].map((key) => cache.delete(key(id))));
}
