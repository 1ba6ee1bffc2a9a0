<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import * as api from '../api/client';
  import { Pager } from '../api/pager.svelte';
  import type { Genre } from '../api/types';
  import { albumCount, joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { remember } from '../router.svelte';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Shelf from '../ui/Shelf.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { hueOf } from '../ui/tint';

  const pager = remember('genres', () => new Pager<Genre>((cursor) => api.genres({ limit: 200, cursor })));
</script>

<Shelf />
<PageTitle title={t('nav.genres')} />
{#snippet skeleton()}<SkeletonRows count={6} />{/snippet}
<States partial={pager.partial} />
<ul>
  {#each pager.items as genre (genre.name)}
    <li>
      <a href="genre/{encodeURIComponent(genre.name)}" style:--tint-h={hueOf(genre.name)}>
        <strong class="clamp">{genre.name}</strong>
        <span class="muted">{joined(songCount(genre.song_count), albumCount(genre.album_count))}</span>
      </a>
    </li>
  {/each}
</ul>
<States loading={pager.loading} error={pager.error} retry={() => pager.more()} empty={pager.done && pager.items.length === 0} nothing={t('genres.empty')} {skeleton} />
<More {pager} />

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(220px, 42vw), 1fr));
    gap: 16px;
  }
  a {
    display: grid;
    align-content: end;
    height: 118px;
    padding: 14px clamp(12px, 3.6vw, 18px);
    border-radius: 16px;
    background: oklch(var(--tint-l) calc(var(--tint-c) * 1.5) var(--tint-h));
    --muted: color-mix(in oklab, var(--text) 80%, oklch(var(--tint-l) var(--tint-c) var(--tint-h)));
    transition: translate 0.3s var(--ease);
  }
  a:hover {
    translate: 0 -3px;
    text-decoration: none;
  }
  strong {
    font: 680 clamp(18px, 5vw, 21px)/1.2 var(--display);
    letter-spacing: -0.01em;
    hyphens: auto;
  }
  .muted {
    font-size: 13.5px;
  }
</style>
