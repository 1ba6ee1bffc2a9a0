<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A titled row of albums, or nothing if there are none. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Album } from '../api/types';
  import { session } from '../session.svelte';
  import AlbumCard from './AlbumCard.svelte';
  import Grid from './Grid.svelte';
  import Section from './Section.svelte';

  interface Props {
    title: string;
    albums: Album[] | null;
    href?: string;
    /** Names the friend who added each. */
    credited?: boolean;
    action?: Snippet;
  }
  let { title, albums, href, credited = false, action }: Props = $props();
</script>

{#if albums?.length}
  <Section {title} {href} {action}>
    <Grid row>
      {#each albums as album (album.id)}
        <AlbumCard {album} addedBy={credited && album.added_by !== session.originalName ? album.added_by : null} />
      {/each}
    </Grid>
  </Section>
{/if}
