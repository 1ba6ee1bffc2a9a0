<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import type { Artist, Highlight } from '../api/types';
  import { albumCount, songCount } from '../format';
  import Cover from './Cover.svelte';
  import Highlighted from './Highlighted.svelte';

  let { artist }: { artist: Artist & { highlights?: Highlight[] } } = $props();
  // Matches in an artist's name are told as matches of "artist" or of its title.
  const highlights = $derived(artist.highlights?.map((one) => ({ ...one, field: 'artist' as const })));
</script>

<a href="artist/{artist.id}">
  <Cover {artist} song={artist.cover_song} seed={artist.id} size={200} round />
  <span class="name cut"><Highlighted text={artist.name} field="artist" {highlights} /></span>
  <span class="muted">{artist.album_count > 0 ? albumCount(artist.album_count) : songCount(artist.song_count)}</span>
</a>

<style>
  a {
    display: grid;
    justify-items: center;
    min-width: 0;
    text-align: center;
  }
  a > :global(.cover) {
    margin-bottom: 12px;
    transition: transform 0.35s var(--ease);
  }
  a:hover > :global(.cover) {
    transform: translateY(-4px);
  }
  .name {
    max-width: 100%;
    font-weight: 600;
  }
  .muted {
    font-size: 14px;
  }
</style>
