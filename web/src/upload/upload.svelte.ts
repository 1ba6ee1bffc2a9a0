// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import type { Found } from './files';
import { lowerExtension } from './names';
import type { Folder, PlannedSong, PlanOptions } from './plan';
import type { Tags } from './send';
import { sourceOf } from './sources';

export const finalOutcomes = [
  'added',
  'updated',
  'there',
  'differs',
  'removed',
  'other_audio',
  'hidden',
  'untagged',
  'encoding',
  'refused',
  'failed',
  'cancelled',
] as const;
export type Outcome = 'waiting' | 'sending' | (typeof finalOutcomes)[number];

/** A folder, how to read it, and its uploads. */
export interface Batch extends Folder {
  options: PlanOptions;
  uploads: Upload[];
}

let nextKey = 1;

/** One song on its way: a file, or a track of a CUE image. */
export class Upload {
  readonly key = nextKey++;
  outcome = $state<Outcome>('waiting');
  /** Its share of the file's bytes. */
  size = $state(0);
  sent = $state(0);
  song = $state.raw<Song | null>(null);
  searchable = $state(true);
  replicated = $state(true);
  why = $state('');
  warnings = $state.raw<string[]>([]);
  differences = $state.raw<string[]>([]);
  missing = $state.raw<('title' | 'artist')[]>([]);
  tags = $state<Tags>({});
  /** Null until the node has planned the folder. */
  planned = $state.raw<PlannedSong | null>(null);
  batch: Batch | null = null;
  /** Uploads that have to finish first. */
  after: Upload[] = [];
  /** What the listener chose for a song that the library has already. */
  consent: 'update' | 'restore' | null = null;
  controller = new AbortController();

  constructor(readonly found: Found) {
    const { file, kind } = found;
    this.size = file.size;
    if (kind === 'audio') return;
    this.outcome = kind === 'hidden' ? 'hidden' : 'refused';
    if (kind !== 'hidden') this.why = t(`upload.${kind}`, { extension: lowerExtension(file.name) });
  }

  get file(): File {
    return this.found.file;
  }
  get over(): boolean {
    return this.outcome !== 'waiting' && this.outcome !== 'sending';
  }
  get needsAttention(): boolean {
    return this.warnings.length > 0 || (this.over && !['added', 'updated', 'there'].includes(this.outcome));
  }

  /** The pictures and lyrics, which precede the audio in the request, and the query that describes them. */
  request(): { sidecars: Blob; query: URLSearchParams } {
    const { query: planned, cover, artist_picture, match, cut, lyrics = '' } = this.planned!;
    const { audio, sidecars } = this.batch!;
    const picture = (index?: number) => (index === undefined ? new Blob() : sidecars[index - audio.length].file);
    const parts = {
      cover_bytes: picture(cover),
      artist_picture_bytes: picture(artist_picture),
      lyrics_bytes: new Blob([lyrics]),
    };
    // eslint-disable-next-line svelte/prefer-svelte-reactivity -- used once
    const query = new URLSearchParams(planned);
    if (!query.has('path')) query.set('path', this.found.path);
    for (const [name, value] of Object.entries(this.tags)) if (value) query.set(name, value);
    for (const [name, { size }] of Object.entries(parts)) if (size > 0) query.set(name, String(size));
    if (match) query.set('match', match);
    const previous = match && !cut && sourceOf(this.found);
    if (previous) query.set('previous', previous);
    if (this.consent) query.set(this.consent, '1');
    return { sidecars: new Blob(Object.values(parts)), query };
  }
}
