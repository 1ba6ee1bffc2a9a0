<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A friend's music. With ?show=, all of one shelf. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { person } from '../api/people';
  import type { Album } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { readPlaylists } from '../playlists/listed.svelte';
  import PlaylistCard from '../playlists/PlaylistCard.svelte';
  import { current } from '../router.svelte';
  import { session } from '../session.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import AlbumRow from '../ui/AlbumRow.svelte';
  import Grid from '../ui/Grid.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Section from '../ui/Section.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';

  let { user }: { user: string } = $props();

  const rowLength = 14;
  const answer = new Answer(() => person(user));
  const allPlaylists = new Answer(readPlaylists);
  const playlists = $derived(
    (allPlaylists.value ?? []).filter(({ owner, visibility }) => owner === user && visibility !== 'private'),
  );
  const comparisons = $derived(user === session.current?.user ? [] : (['only_theirs', 'shared'] as const));
  const opened = $derived(comparisons.find((one) => one === current().query.get('show')));
  const escaped = $derived(encodeURIComponent(user));
  const recent = $derived(answer.value?.recent.slice(0, rowLength) ?? []);

  /** The albums of the first row come last in the others. */
  function row(albums: Album[]): Album[] {
    const repeats = (album: Album) => Number(recent.some(({ id }) => id === album.id));
    return [...albums].sort((a, b) => repeats(a) - repeats(b)).slice(0, rowLength);
  }
</script>

{#snippet skeleton()}<SkeletonGrid count={6} />{/snippet}
{#if answer.value}
  {const { name } = $derived(answer.value)}
  <PageTitle title={name}>
    {#if name !== user}<p class="muted">{t('people.user', { user })}</p>{/if}
  </PageTitle>
  {#if opened}
    {const { items, total } = $derived(answer.value[opened])}
    <Section
      title={t(`people.${opened}`, {
        name,
        count: total > items.length ? t('people.first', { n: items.length, total }) : total,
      })}
    >
      <Grid>
        {#each items as album (album.id)}<AlbumCard {album} />{/each}
      </Grid>
    </Section>
  {:else}
    <AlbumRow title={t('home.newest')} albums={recent} href="albums?added_by={escaped}" />
    {#each comparisons as part (part)}
      {const { items, total } = $derived(answer.value[part])}
      <AlbumRow
        title={t(`people.${part}`, { name, count: total })}
        albums={row(items)}
        href="person/{escaped}?show={part}"
      />
    {/each}
    {#if playlists.length > 0}
      <Section title={t('people.playlists')}>
        <Grid>
          {#each playlists as playlist (playlist.id)}<PlaylistCard {playlist} />{/each}
        </Grid>
      </Section>
    {/if}
    <States empty={allPlaylists.settled && recent.length + playlists.length + answer.value.shared.total === 0} />
  {/if}
{:else}
  <States loading error={answer.error} retry={answer.load} {skeleton} />
{/if}
