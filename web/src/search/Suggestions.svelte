<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What the search page offers before anything is typed. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { ranked } from '../api/personal';
  import type { Genre } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import FriendLinks from '../people/FriendLinks.svelte';
  import ArtistCard from '../ui/ArtistCard.svelte';
  import GenreTiles from '../ui/GenreTiles.svelte';
  import Grid from '../ui/Grid.svelte';
  import Section from '../ui/Section.svelte';
  import { forgetSearches, recentSearches } from './recent.svelte';

  let { genres }: { genres: Genre[] } = $props();

  const shownMax = 12;
  const artists = new Answer(() => ranked('artists', 'recent', shownMax));
  const largest = $derived([...genres].sort((a, b) => b.song_count - a.song_count).slice(0, shownMax));
</script>

<p class="muted">{t('search.hint')}</p>
{#if recentSearches().length > 0}
  <Section title={t('search.recent')}>
    {#snippet action()}<button class="chip" aria-label={t('search.recent.clear')} onclick={forgetSearches}>
        {t('queue.clear')}
      </button>{/snippet}
    <div class="toolbar">
      {#each recentSearches() as words (words)}
        <a class="chip" href="search?q={encodeURIComponent(words)}"><span class="cut">{words}</span></a>
      {/each}
    </div>
  </Section>
{/if}
{#if artists.value?.items.length}
  <Section title={t('order.recent')}>
    <Grid row small>
      {#each artists.value.items as artist (artist.id)}<ArtistCard {artist} />{/each}
    </Grid>
  </Section>
{/if}
<FriendLinks />
{#if largest.length > 0}
  <Section title={t('nav.genres')} href="genres"><GenreTiles genres={largest} /></Section>
{/if}

<style>
  a {
    max-width: 100%;
  }
</style>
