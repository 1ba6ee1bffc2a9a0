<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Favourites and history: the listener's songs, albums or artists in some order. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Pager } from '../api/pager.svelte';
  import { ranked, type Annotation, type Kind, type Kinds, type Ranking } from '../api/personal';
  import type { Album, Artist, Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { annotations } from '../personal/annotations.svelte';
  import { dayName, withDays } from '../personal/days';
  import { starsVersion } from '../personal/favorites.svelte';
  import FavoriteSongs from '../personal/FavoriteSongs.svelte';
  import { playRanked } from '../player/lists';
  import { player } from '../player/player.svelte';
  import { current, go } from '../router.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import ArtistCard from '../ui/ArtistCard.svelte';
  import Choice from '../ui/Choice.svelte';
  import Grid from '../ui/Grid.svelte';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import PlayButtons from '../ui/PlayButtons.svelte';
  import Shelf from '../ui/Shelf.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongRow from '../ui/SongRow.svelte';
  import States from '../ui/States.svelte';
  import VirtualList from '../ui/VirtualList.svelte';

  const { path } = untrack(current);
  const name = path === '/history' ? 'history' : 'favorites';
  const orders: Ranking[] = name === 'history' ? ['recent', 'frequent'] : ['starred', 'rated'];
  const kinds: Kind[] = ['songs', 'albums', 'artists'];
  const order = $derived(orders.find((one) => one === current().query.get('order')) ?? orders[0]);
  const kind = $derived(kinds.find((one) => one === current().query.get('kind')) ?? 'songs');
  const context = $derived({ path: `${name}?order=${order}`, name: t(`order.${order}`) });
  const stars = $derived(order === 'starred' && starsVersion(kind));
  // Another device may have given a star since the last refresh.
  if (name === 'favorites') void annotations.sync();
  const pager = $derived.by(() => {
    void stars;
    const chosen = [kind, order] as const;
    return new Pager<Kinds[Kind]>((cursor) => ranked(...chosen, 200, cursor));
  });
  /** The downloads answer without annotations. */
  const lastPlayed = (item: Kinds[Kind] & { annotation?: Annotation }) =>
    (item.annotation ?? annotations.of(kind, item.id)).last_played;

  const show = (wantedKind: Kind, wantedOrder: Ranking) =>
    go(`${path}?kind=${wantedKind}&order=${wantedOrder}`, { replace: true });
</script>

{#snippet skeleton()}<SkeletonRows />{/snippet}
{#snippet choices()}
  <div class="toolbar choices">
    <Choice
      label={t('order.label')}
      value={order}
      options={orders.map((value) => ({ value, text: t(`order.${value}`) }))}
      onchoose={(value) => show(kind, value)}
    />
    <Choice
      label={t('order.show')}
      value={kind}
      options={kinds.map((value) => ({ value, text: t(`nav.${value}`) }))}
      onchoose={(value) => show(value, order)}
    />
  </div>
{/snippet}
{#if order === 'starred' && kind === 'songs'}
  <FavoriteSongs>{@render choices()}</FavoriteSongs>
{:else}
  {#if name === 'history'}<Shelf />{/if}
  <PageTitle title={t(`nav.${name}`)}>
    {#if kind === 'songs'}
      <div class="toolbar">
        <PlayButtons
          {context}
          disabled={pager.items.length === 0}
          onplay={(shuffled) => playRanked(context, order, shuffled)}
        />
      </div>
    {/if}
  </PageTitle>
  {@render choices()}
  {#if kind === 'songs'}
    {const songs = $derived(pager.items as Song[])}
    <VirtualList
      items={order === 'recent' ? withDays(songs, lastPlayed) : songs}
      rowHeight={60}
      label={t(`order.${order}`)}
    >
      {#snippet row(song: Song | string)}
        {#if typeof song === 'string'}
          <h2>{song}</h2>
        {:else}
          <SongRow {song} onplay={() => player.playList({ songs, context }, songs.indexOf(song))} />
        {/if}
      {/snippet}
    </VirtualList>
  {:else}
    <Grid>
      {#each pager.items as item, index (index)}
        {const time = $derived(order === 'recent' && lastPlayed(item))}
        <div class={kind}>
          {#if kind === 'albums'}<AlbumCard album={item as Album} />{:else}<ArtistCard artist={item as Artist} />{/if}
          {#if time}<time class="muted" datetime={time}>{dayName(time)}</time>{/if}
        </div>
      {/each}
    </Grid>
  {/if}
  <States
    loading={pager.loading}
    error={pager.error}
    retry={() => pager.more()}
    empty={pager.done && pager.items.length === 0}
    nothing={t(name === 'history' ? 'history.empty' : order === 'rated' ? 'rating.empty' : 'favorites.empty')}
    {skeleton}
  />
  {#key pager}<More {pager} />{/key}
{/if}

<style>
  h2 {
    padding-top: 28px;
    font-size: 17px;
  }
  time {
    font-size: 14px;
  }
  .artists {
    text-align: center;
  }
  .choices {
    gap: 8px 24px;
    margin-bottom: 18px;
  }
</style>
