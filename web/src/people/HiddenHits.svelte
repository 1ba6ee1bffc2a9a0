<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What a search finds in the music that the listener hides, below the other results. -->
<script lang="ts">
  import type { SearchResults } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import ArtistCard from '../ui/ArtistCard.svelte';
  import Grid from '../ui/Grid.svelte';
  import SongRow from '../ui/SongRow.svelte';

  let { hits }: { hits: SearchResults['hidden'] } = $props();
</script>

{#if hits && hits.songs.length + hits.albums.length + hits.artists.length > 0}
  <section aria-label={t('shown.hits')}>
    <h2>{t('shown.hits')}</h2>
    {#if hits.artists.length > 0}
      <Grid row small>
        {#each hits.artists as artist (artist.id)}<ArtistCard {artist} />{/each}
      </Grid>
    {/if}
    {#if hits.albums.length > 0}
      <Grid row small>
        {#each hits.albums as album (album.id)}<AlbumCard {album} />{/each}
      </Grid>
    {/if}
    <ol>
      {#each hits.songs as song (song.id)}
        <li><SongRow {song} onplay={() => player.playSongs([song])} /></li>
      {/each}
    </ol>
  </section>
{/if}

<style>
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 14px;
    margin: 16px 0 22px;
  }
</style>
