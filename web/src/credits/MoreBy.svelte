<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { artist } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { type Album } from '../api/types';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import Grid from '../ui/Grid.svelte';
  import Section from '../ui/Section.svelte';
  import { firstYear } from './credits';

  let { album }: { album: Album } = $props();

  const shownMax = 14;
  const answer = new Answer(() => artist(album.artist_id));
  const others = $derived(answer.value?.albums.filter(({ id }) => id !== album.id).slice(0, shownMax) ?? []);
</script>

{#if answer.value && others.length > 0}
  <Section title={t('album.more_by', { name: answer.value.name })} href="artist/{album.artist_id}">
    <Grid row>
      {#each others as other (other.id)}<AlbumCard
          album={other}
          detail={joined(firstYear(other), other.version, songCount(other.song_count))}
        />{/each}
    </Grid>
  </Section>
{/if}
