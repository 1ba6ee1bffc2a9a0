// SPDX-License-Identifier: AGPL-3.0-or-later
// The library as far as it is downloaded, in the shapes that the API returns. Pure.
import type { Album, Song } from '../api/types';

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

export function grouped(songs: readonly Song[], keys: (song: Song) => string[]): [string, Song[]][] {
  const groups = new Map<string, Song[]>();
  for (const song of songs)
    for (const key of keys(song)) {
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)!.push(song);
    }
  return [...groups];
}

export const coverSong = (songs: Song[]) => songs.find((song) => song.cover_hash)?.id ?? null;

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

export const creditsOf = (song: Pick<Song, 'artists' | 'artist' | 'artist_id'>) =>
  song.artists?.length ? song.artists : song.artist_id ? [{ id: song.artist_id, name: song.artist }] : [];
