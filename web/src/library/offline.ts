// SPDX-License-Identifier: AGPL-3.0-or-later
// The library as far as it is downloaded, in the shapes that the API returns. Pure.
import type { Query } from '../api/client';
import type { Annotation, Kind, Ranking } from '../api/personal';
import type { Album, Artist, Genre, Page, Song } from '../api/types';

const folded = (text: string) => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();

/** Whether each word occurs in one of the texts, ignoring case and accents. */
export function matches(words: string, ...texts: string[]): boolean {
  const all = folded(texts.join('\n'));
  return folded(words)
    .split(/\s+/)
    .every((word) => all.includes(word));
}

/** The album under which a song is listed. */
export const listedAlbum = (song: Song): string | null => song.group_id ?? song.album_id;

export const byTrack = (a: Song, b: Song): number => (a.disc ?? 1) - (b.disc ?? 1) || (a.track ?? 0) - (b.track ?? 0);

export const inAlbumOrder = (songs: readonly Song[]): Song[] =>
  [...songs].sort(
    (a, b) =>
      a.album.localeCompare(b.album) ||
      (a.album_id ?? '').localeCompare(b.album_id ?? '') ||
      byTrack(a, b) ||
      a.title.localeCompare(b.title),
  );

function grouped(songs: readonly Song[], keys: (song: Song) => string[]): [string, Song[]][] {
  const groups = new Map<string, Song[]>();
  for (const song of songs)
    for (const key of keys(song)) {
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)!.push(song);
    }
  return [...groups];
}

const coverSong = (songs: Song[]) => songs.find((song) => song.cover_hash)?.id ?? null;

export function albumsOf(all: readonly Song[]): (Album & { songs: Song[] })[] {
  return grouped(inAlbumOrder(all), (song) => (song.album_id ? [listedAlbum(song)!] : [])).map(([id, songs]) => {
    songs.sort(byTrack);
    const { album: title, album_artist, artist, artist_id, year, genres, first_stored, date_added } = songs[0];
    return {
      id,
      title,
      artist: album_artist || artist,
      artist_id,
      year,
      genres,
      newest: date_added ?? first_stored,
      songs,
      song_count: songs.length,
      duration_ms: songs.reduce((sum, song) => sum + song.duration_ms, 0),
      cover_song: coverSong(songs),
    };
  });
}

const albumCount = (songs: Song[]) => new Set(songs.flatMap((song) => listedAlbum(song) ?? [])).size;

export const creditsOf = (song: Pick<Song, 'artists' | 'artist' | 'artist_id'>) =>
  song.artists?.length ? song.artists : song.artist_id ? [{ id: song.artist_id, name: song.artist }] : [];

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
