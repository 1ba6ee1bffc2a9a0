<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Shuffle from '@lucide/svelte/icons/shuffle';
  import * as api from '../api/client';
  import { Pager } from '../api/pager.svelte';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { playPaged, playQuery, shuffleAll } from '../player/lists';
  import { player } from '../player/player.svelte';
  import { current, go, remember } from '../router.svelte';
  import Choice from '../ui/Choice.svelte';
  import Letters from '../ui/Letters.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Shelf from '../ui/Shelf.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongRow from '../ui/SongRow.svelte';
  import States from '../ui/States.svelte';
  import VirtualList from '../ui/VirtualList.svelte';

  const orders = ['title', 'newest'] as const;

  const order = $derived(orders.find((one) => one === current().query.get('order')) ?? 'title');
  const artist = $derived(current().query.get('artist'));
  const title = $derived(artist ? (current().query.get('name') ?? t('nav.songs')) : t('nav.songs'));
  const start = $derived(order === 'title' ? current().query.get('start') : null);
  const query = $derived({ order, artist, start, limit: 200 });
  const pager = $derived.by(() => {
    const chosen = query;
    return remember(`songs ${order} ${artist} ${start}`, () => {
      const made = new Pager<Song>((cursor) => api.songs({ ...chosen, cursor }));
      void made.more();
      return made;
    });
  });
  const context = $derived({ path: api.withQuery('songs', Object.fromEntries(current().query)), name: title });
  const shuffle = $derived(t(player.onlyAdds ? 'together.add.shuffled' : 'songs.shuffle_all'));

  function choose(value: (typeof orders)[number]) {
    go(api.withQuery('/songs', { ...Object.fromEntries(current().query), order: value, start: null }), { replace: true });
  }
</script>

<Shelf filtered />
<PageTitle {title}>
  <div class="tools">
    <Choice label={t('order.label')} value={order} options={orders.map((value) => ({ value, text: t(`order.${value}`) }))} onchoose={choose} />
    <button class="button small" aria-label={shuffle} onclick={() => (artist ? playQuery(context, { artist }, true) : shuffleAll(context))}><Shuffle size={16} /> <span>{shuffle}</span></button>
  </div>
</PageTitle>
{#if order === 'title'}<Letters />{/if}
{#snippet skeleton()}<SkeletonRows />{/snippet}
<States partial={pager.partial} />
<VirtualList items={pager.items} rowHeight={60} label={title} onend={() => pager.more()}>
  {#snippet row(song: Song, index: number)}<SongRow {song} onplay={() => playPaged(context, query, pager, index)} />{/snippet}
</VirtualList>
<States loading={pager.loading} error={pager.error} retry={() => pager.more()} empty={pager.done && pager.items.length === 0}
  nothing={start ? t('letters.nothing', { letter: start }) : undefined} {skeleton} />

<style>
  .tools {
    display: flex;
    gap: 20px;
  }
  @media (max-width: 440px) {
    .tools {
      justify-content: space-between;
      width: 100%;
    }
    span {
      display: none;
    }
  }
</style>
