<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import * as api from '../api/client';
  import { Pager } from '../api/pager.svelte';
  import type { Artist } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { current, go, remember } from '../router.svelte';
  import ArtistCard from '../ui/ArtistCard.svelte';
  import Choice from '../ui/Choice.svelte';
  import Grid from '../ui/Grid.svelte';
  import Letters from '../ui/Letters.svelte';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Shelf from '../ui/Shelf.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';

  const start = $derived(current().query.get('start'));
  const scopes = ['album', 'all'] as const;
  const scope = $derived(current().query.get('show') === 'all' ? 'all' : 'album');
  const pager = $derived.by(() => {
    const query = { start, album_artists: scope === 'album' ? 'true' : null, limit: 60 };
    return remember(`artists ${scope} ${start}`, () => new Pager<Artist>((cursor) => api.artists({ ...query, cursor })));
  });
</script>

<Shelf filtered />
<PageTitle title={t('nav.artists')}>
  <Choice compact label={t('order.show')} value={scope} options={scopes.map((value) => ({ value, text: t(`artists.${value}`) }))}
    onchoose={(show) => go(api.withQuery('/artists', { show, start }), { replace: true })} />
</PageTitle>
<Letters />
{#snippet skeleton()}<SkeletonGrid round />{/snippet}
<States partial={pager.partial} />
<Grid>{#each pager.items as artist (artist.id)}<ArtistCard {artist} />{/each}</Grid>
<States loading={pager.loading} error={pager.error} retry={() => pager.more()} empty={pager.done && pager.items.length === 0}
  nothing={start ? t('letters.nothing', { letter: start }) : scope === 'album' ? t('artists.none') : undefined} {skeleton} />
<More {pager} />
