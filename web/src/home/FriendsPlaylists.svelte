<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { t } from '../i18n/index.svelte';
  import { readPlaylists } from '../playlists/listed.svelte';
  import PlaylistCard from '../playlists/PlaylistCard.svelte';
  import { session } from '../session.svelte';
  import Grid from '../ui/Grid.svelte';
  import Section from '../ui/Section.svelte';
  import { shelfLength } from './shelves';

  const playlists = new Answer(readPlaylists);
  const shared = $derived(
    (playlists.value ?? [])
      .filter(({ owner }) => owner !== session.current?.user)
      .sort((a, b) => b.changed.localeCompare(a.changed))
      .slice(0, shelfLength),
  );
</script>

{#if shared.length > 0}
  <Section title={t('home.friends_playlists')} href="playlists">
    <Grid row>
      {#each shared as playlist (playlist.id)}<PlaylistCard {playlist} />{/each}
    </Grid>
  </Section>
{/if}
