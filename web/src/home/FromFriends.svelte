<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The albums and playlists of the other users. A shelf that is empty or cannot be read is left out. -->
<script lang="ts">
  import { albums, totals } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { unplayedAlbums } from '../api/personal';
  import { type Album } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { readPlaylists } from '../playlists/listed.svelte';
  import PlaylistCard from '../playlists/PlaylistCard.svelte';
  import { remember } from '../router.svelte';
  import { session } from '../session.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import Grid from '../ui/Grid.svelte';
  import Section from '../ui/Section.svelte';

  const limit = 14;
  const friendsMax = 12;

  /** Asks for each friend, since the listener's own albums may fill the list of the newest. */
  async function readAdded(): Promise<Album[]> {
    const isFriend = (name?: string | null): name is string => !!name && name !== session.originalName;
    const all = ((await totals()).contributors ?? []).filter(isFriend);
    const queries =
      all.length > friendsMax ? [{ limit: limit * friendsMax }] : all.map((added_by) => ({ added_by, limit }));
    const pages = await Promise.all(queries.map((query) => albums({ ...query, order: 'newest' })));
    return pages
      .flatMap(({ items }) => items)
      .filter(({ added_by }) => isFriend(added_by))
      .sort((a, b) => b.newest.localeCompare(a.newest))
      .slice(0, limit);
  }
  const added = new Answer(readAdded);
  const unplayed = new Answer(() => remember('unplayed', () => unplayedAlbums(limit)));
  const playlists = new Answer(readPlaylists);
  const shared = $derived(
    (playlists.value ?? [])
      .filter(({ owner }) => owner !== session.current?.user)
      .sort((a, b) => b.changed.localeCompare(a.changed))
      .slice(0, limit),
  );
</script>

{#snippet shelf(title: string, found: Album[] | null)}
  {#if found?.length}
    <Section {title}>
      <Grid row>
        {#each found as album (album.id)}<AlbumCard {album} addedBy={album.added_by} />{/each}
      </Grid>
    </Section>
  {/if}
{/snippet}

{@render shelf(t('home.friends_added'), added.value)}
{#if shared.length > 0}
  <Section title={t('home.friends_playlists')} href="playlists">
    <Grid row>
      {#each shared as playlist (playlist.id)}<PlaylistCard {playlist} />{/each}
    </Grid>
  </Section>
{/if}
{@render shelf(t('home.unplayed'), unplayed.value)}
