<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { removed, restore } from '../api/corrections';
  import { Pager } from '../api/pager.svelte';
  import type { Song } from '../api/types';
  import { date, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { attempt, explaining } from '../ui/attempt';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';

  const pager = new Pager<Song>(removed);
  const restored = new SvelteSet<string>();
  const songs = $derived(pager.items.filter(({ id }) => !restored.has(id)));

  const albumOf = (song: Song) => songs.filter(({ album_id }) => album_id !== null && album_id === song.album_id);

  async function bringBack(some: Song[], title: string) {
    for (const { id } of some) {
      await explaining(restore('songs', id), { 409: t('removed.freed') });
      restored.add(id);
    }
    toast(t('removed.restored', { title }));
  }
</script>

<PageTitle title={t('nav.removed')} />
<p class="muted">{t('removed.about')}</p>
{#snippet skeleton()}<SkeletonRows count={4} />{/snippet}
<ol aria-label={t('nav.removed')}>
  {#each songs as song (song.id)}
    {const album = $derived(albumOf(song))}
    <li class="toolbar">
      <span class="names">
        <span class="cut">{song.title}</span><span class="cut muted">
          {joined(song.artist, song.album, song.removed && date(song.removed))}
        </span>
      </span>
      {#if album.length > 1 && album[0] === song}
        <button class="chip" onclick={() => attempt(() => bringBack(album, song.album))}>
          {t('removed.restore_album')}
        </button>
      {/if}
      <button
        class="chip"
        aria-label="{t('removed.restore')} {song.title}"
        onclick={() => attempt(() => bringBack([song], song.title))}
      >
        {t('removed.restore')}
      </button>
    </li>
  {/each}
</ol>
<States
  loading={pager.loading}
  error={pager.error}
  retry={() => pager.more()}
  empty={pager.done && songs.length === 0}
  nothing={t('removed.none')}
  {skeleton}
/>
<More {pager} />

<style>
  p {
    margin: -12px 0 16px;
  }
  li {
    padding-block: 8px;
    border-top: 1px solid var(--line);
  }
  .names {
    display: grid;
    flex: 1 1 180px;
    min-width: 0;
  }
</style>
