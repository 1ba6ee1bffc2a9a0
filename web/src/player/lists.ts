// SPDX-License-Identifier: AGPL-3.0-or-later
// Plays lists that a page has loaded only in part, or not at all.
import { songs, type Query } from '../api/client';
import type { Pager } from '../api/pager.svelte';
import { ranked, type Ranking } from '../api/personal';
import type { ArtistDetail, Page, Song } from '../api/types';
import { inAlbumOrder } from '../library/offline';
import { attempt } from '../ui/attempt';
import { player } from './player.svelte';
import { inRandomOrder, lengthMax, restPageSize, type SongList } from './queue';

export const pageSizeMax = 500;

/** At most as many songs as a queue takes. */
export async function allPages(read: (cursor: string | null) => Promise<Page<Song>>): Promise<Song[]> {
  const all: Song[] = [];
  let cursor: string | null = null;
  do {
    const page: Page<Song> = await read(cursor);
    all.push(...page.items);
    cursor = page.next;
  } while (cursor !== null && all.length < lengthMax);
  return all;
}

const play = (load: () => Promise<SongList>, shuffled: boolean): Promise<boolean> =>
  attempt(() => player.playWhenLoaded(load(), shuffled));

/** Plays the result of a query of /songs, of any length. The queue loads it page by page. */
export function playQuery(wanted: Query, shuffled = false): Promise<boolean> {
  const query = shuffled || player.queue.unshuffled ? inRandomOrder(wanted, Math.random) : wanted;
  return play(async () => {
    const { items, next } = await songs({ ...query, limit: restPageSize });
    return { songs: items, rest: next === null ? null : { query, cursor: next } };
  }, shuffled);
}

/** Plays from a row of a list that `pager` loads with this query of /songs. */
export function playPaged(query: Query, pager: Pager<Song>, index: number): void {
  player.playSongs(pager.items, index, 0, pager.done ? null : { query, cursor: pager.cursor });
}

export function playRanked(order: Ranking, shuffled = false): Promise<boolean> {
  return play(
    async () => ({ songs: await allPages((cursor) => ranked('songs', order, pageSizeMax, cursor)) }),
    shuffled,
  );
}

/** Album by album, as the artist's page lists them; then the songs without an album. Pure. */
export function inArtistOrder(artist: Pick<ArtistDetail, 'albums' | 'appears_on'>, all: readonly Song[]): Song[] {
  const ranks = new Map([...artist.albums, ...artist.appears_on].map(({ id }, rank) => [id, rank]));
  const rankOf = ({ album_id }: Song): number => (album_id ? (ranks.get(album_id) ?? ranks.size) : ranks.size + 1);
  return inAlbumOrder(all).sort((a, b) => rankOf(a) - rankOf(b));
}

export function playArtist(artist: ArtistDetail): Promise<boolean> {
  const read = (cursor: string | null): Promise<Page<Song>> => songs({ artist: artist.id, limit: pageSizeMax, cursor });
  return play(async () => ({ songs: inArtistOrder(artist, await allPages(read)) }), false);
}
