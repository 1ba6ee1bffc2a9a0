<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A song's artists, each linked to its page, except on a share page. -->
<script lang="ts">
  import { access } from '../api/client';
  import type { Highlight, Song } from '../api/types';
  import { creditsOf } from '../library/offline';
  import Highlighted from './Highlighted.svelte';

  let { song }: { song: Pick<Song, 'artists' | 'artist' | 'artist_id'> & { highlights?: Highlight[] } } = $props();

  const credits = $derived(creditsOf(song));

  /** Highlights count from the start of the whole credit. */
  function highlightsIn(name: string): Highlight[] {
    const at = song.artist.indexOf(name);
    if (at < 0) return [];
    const start = [...song.artist.slice(0, at)].length;
    return (song.highlights ?? [])
      .map((one) => ({ ...one, offset: one.offset - start }))
      .filter(({ offset }) => offset >= 0 && offset < [...name].length);
  }
</script>

{#if access.share}{song.artist}{:else}{#each credits as { id, name }, index (id)}{index > 0 ? ', ' : ''}<a
      href="artist/{id}"
    >
      <Highlighted
        text={credits.length > 1 ? name : song.artist}
        field="artist"
        highlights={credits.length > 1 ? highlightsIn(name) : song.highlights}
      />
    </a>{/each}{/if}
