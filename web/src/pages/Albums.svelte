<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import * as api from '../api/client';
  import { Pager } from '../api/pager.svelte';
  import type { Album } from '../api/types';
  import AddedByFilter from '../credits/AddedByFilter.svelte';
  import { t } from '../i18n/index.svelte';
  import { current, go, remember } from '../router.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import Choice from '../ui/Choice.svelte';
  import Grid from '../ui/Grid.svelte';
  import Letters from '../ui/Letters.svelte';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import { phone } from '../ui/screen';
  import Shelf from '../ui/Shelf.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';

  const orders = ['newest', 'title', 'artist', 'year', 'random'] as const;
  const order = $derived(orders.find((one) => one === current().query.get('order')) ?? 'newest');
  const alphabetical = $derived(order === 'title' || order === 'artist');
  const start = $derived(alphabetical ? current().query.get('start') : null);
  const addedBy = $derived(current().query.get('added_by'));
  const pager = $derived.by(() => {
    const query = { order, start, added_by: addedBy, seed: order === 'random' ? Math.floor(Math.random() * 1e6) : null, limit: 60 };
    return remember(`albums ${order} ${start} ${addedBy}`, () => new Pager<Album>((cursor) => api.albums({ ...query, cursor })));
  });
</script>

<Shelf filtered />
<PageTitle title={t('nav.albums')}>
  <Choice compact label={t('order.label')} value={order} options={orders.map((value) => ({ value, text: t(`order.${value}`) }))}
    onchoose={(value) => go(`/albums?order=${value}${addedBy ? `&added_by=${encodeURIComponent(addedBy)}` : ''}`, { replace: true })} />
  {#if phone.current}<AddedByFilter />{/if}
</PageTitle>
{#if !phone.current}<AddedByFilter />{/if}
{#if alphabetical}<Letters />{/if}
{#snippet skeleton()}<SkeletonGrid />{/snippet}
<States partial={pager.partial} />
<Grid>{#each pager.items as album (album.id)}<AlbumCard {album} />{/each}</Grid>
<States loading={pager.loading} error={pager.error} retry={() => pager.more()} empty={pager.done && pager.items.length === 0}
  nothing={start ? t('letters.nothing', { letter: start }) : undefined} {skeleton} />
<More {pager} />
