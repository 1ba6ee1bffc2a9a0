<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import * as api from '../api/client';
  import { Pager } from '../api/pager.svelte';
  import type { Artist } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { current, remember } from '../router.svelte';
  import ArtistCard from '../ui/ArtistCard.svelte';
  import Grid from '../ui/Grid.svelte';
  import Letters from '../ui/Letters.svelte';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Shelf from '../ui/Shelf.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';

  const start = $derived(current().query.get('start'));
  const pager = $derived.by(() => {
    const query = { start, limit: 60 };
    return remember(`artists ${start}`, () => new Pager<Artist>((cursor) => api.artists({ ...query, cursor })));
  });
</script>

<Shelf />
<PageTitle title={t('nav.artists')} />
<Letters error={pager.cursor ? null : pager.error} />
{#snippet skeleton()}<SkeletonGrid round />{/snippet}
<States partial={pager.partial} />
<Grid>{#each pager.items as artist (artist.id)}<ArtistCard {artist} />{/each}</Grid>
<States loading={pager.loading} error={pager.error} retry={() => pager.more()} empty={pager.done && pager.items.length === 0}
  nothing={start ? t('letters.nothing', { letter: start }) : undefined} {skeleton} />
<More {pager} />
