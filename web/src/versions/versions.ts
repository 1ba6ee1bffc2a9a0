// SPDX-License-Identifier: AGPL-3.0-or-later
import type { AlbumDetail, AlbumVersion, Song } from '../api/types';
import { joined } from '../format';
import { nameOf } from '../people/names.svelte';

/** "FLAC · 1997 · Ana, Bob" */
export const versionLabel = ({ formats, year, version, owners }: AlbumVersion): string =>
  joined(formats.join(', ').toUpperCase(), year, version, owners.map(nameOf).join(', '));

export const versionName = (version: AlbumVersion): string => `${version.title} (${versionLabel(version)})`;

/** Says which copy of a track this is. */
export const copyName = ({ title, format, year, owner }: Song): string =>
  `${title} (${joined(format.toUpperCase(), year, owner && nameOf(owner))})`;

/** The versions to offer. A single one counts if grouping hides some of its songs. */
export const versionsOf = ({ versions = [], songs }: AlbumDetail): AlbumVersion[] =>
  versions.length > 1 || versions[0]?.song_count > songs.length ? versions : [];
