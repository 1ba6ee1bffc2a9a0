// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Album } from '../api/types';
import { firstYear } from './credits';

const shelves = ['album', 'single', 'live', 'compilation'] as const;
const shelfOf = ({ release_type }: Album) =>
  release_type === 'ep' ? 'single' : (shelves.find((one) => one === release_type) ?? 'album');

/** An artist's albums by release type, newest first. EPs go with the singles. Pure. */
export function discography(albums: readonly Album[]) {
  const sorted = [...albums].sort((a, b) => (firstYear(b) ?? 0) - (firstYear(a) ?? 0));
  return shelves.map((type) => ({ type, albums: sorted.filter((album) => shelfOf(album) === type) }));
}
