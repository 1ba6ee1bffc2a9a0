// SPDX-License-Identifier: AGPL-3.0-or-later
// SPDX-License-Identifier: AGPL-3.0-or-later
// The API's responses, made from the downloads. Pure, and loaded when no node answers.
import type { Query } from '../api/client';
import type { Annotation, Kind, Ranking } from '../api/personal';
import type { Artist, Genre, Page, Song } from '../api/types';
import { albumsOf, coverSong, creditsOf, grouped, inAlbumOrder, listedAlbum, matches } from './offline';

const albumCount = (songs: Song[]) => new Set(songs.flatMap((song) => listedAlbum(song) ?? [])).size;

function artistsOf(all: readonly Song[]): Artist[] {
  return grouped(all, (song) => creditsOf(song).map(({ id }) => id))
    .map(([id, songs]) => ({
      id,
      name: creditsOf(songs[0]).find((one) => one.id === id)!.name,
      album_count: albumCount(songs),
      song_count: songs.length,
      cover_song: coverSong(songs),
    }))
    .sort((a, b) => a.name.localeCompare(b.name));
}

const genresOf = (all: readonly Song[]): Genre[] =>
  grouped(all, (song) => song.genres).map(([name, songs]) => ({
    name,
    song_count: songs.length,
    album_count: albumCount(songs),
  }));

const page = <T>(items: T[]): Page<T> => ({ items, next: null, partial: false });
const unranked = <T>(items: T[]) => items.map((item) => ({ ...item, score: 0, highlights: [] }));

/** The response to /me/songs, /me/albums or /me/artists. */
export function offlineRanking(
  downloaded: readonly Song[],
  kind: Kind,
  order: Ranking,
  annotationOf: (id: string) => Annotation,
): { items: { id: string }[]; more: boolean } {
  const scoreOf = (id: string): number => {
    const { starred, rating, plays, last_played } = annotationOf(id);
    return {
      starred: Date.parse(starred ?? ''),
      rated: rating,
      frequent: plays,
      recent: Date.parse(last_played ?? ''),
    }[order];
  };
  const all: { id: string }[] = { songs: inAlbumOrder, albums: albumsOf, artists: artistsOf }[kind](downloaded);
  const scored = all.map((item) => ({ item, score: scoreOf(item.id) })).filter(({ score }) => score > 0);
  return { items: scored.sort((a, b) => b.score - a.score).map(({ item }) => item), more: false };
}

/** The response to a GET request; undefined if the downloads have nothing for it. */
export function offlineAnswer(downloaded: readonly Song[], path: string, query: Query): unknown {
  if (downloaded.length === 0 || query.cursor) return undefined;
  const [, kind, id, below] = path.split('/');
  const by = (artist: unknown) => (song: Song) => !artist || creditsOf(song).some((one) => one.id === artist);
  const songs = downloaded
    .filter(by(query.artist))
    .filter((song) => !query.genre || song.genres.includes(String(query.genre)));
  if (below) return undefined;
  if (kind === 'songs' && !id) return page(inAlbumOrder(songs));
  if (kind === 'genres' && !id) return page(genresOf(songs));
  if (kind === 'albums') {
    const albums = albumsOf(songs);
    const album =
      albums.find((one) => one.id === id) ?? albums.find((one) => one.songs.some((song) => song.album_id === id));
    return id ? album && { ...album, partial: false } : page(albums);
  }
  if (kind === 'artists') {
    const artists = artistsOf(songs);
    const artist = artists.find((one) => one.id === id);
    return id
      ? artist && { ...artist, albums: albumsOf(songs.filter(by(id))), appears_on: [], partial: false }
      : page(artists);
  }
  if (kind !== 'search') return undefined;
  const words = String(query.q);
  return {
    songs: unranked(inAlbumOrder(songs.filter((song) => matches(words, song.title, song.artist, song.album)))),
    albums: unranked(albumsOf(songs).filter((album) => matches(words, album.title, album.artist))),
    artists: unranked(artistsOf(songs).filter((artist) => matches(words, artist.name))),
    next: null,
    partial: false,
  };
}
