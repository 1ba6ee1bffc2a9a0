<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Switches an album's page between the merged tracks and each version. -->
<script lang="ts">
  import type { AlbumDetail } from '../api/types';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { versionLabel, versionsOf } from './versions';

  let { group, shown }: { group: AlbumDetail; shown?: string } = $props();

  const versions = $derived(versionsOf(group));
  let nav = $state<HTMLElement>();
  $effect(() => {
    const link = nav?.querySelector<HTMLElement>('[aria-current]');
    if (link) nav!.scrollLeft = link.offsetLeft - (nav!.clientWidth - link.offsetWidth) / 2;
  });
</script>

{#snippet link(id: string | undefined, label: string, detail: string)}
  <a class="chip" href="album/{group.id}{id ? `/${id}` : ''}" aria-current={id === shown ? 'page' : undefined}>
    <strong>{label}</strong>
    <small class="cut">{detail}</small>
  </a>
{/snippet}

{#if versions.length > 0}
  <nav bind:this={nav} aria-label={t('versions.title')}>
    {@render link(undefined, t('versions.all'), songCount(group.songs.length))}
    {#each versions as one (one.id)}
      {@render link(
        one.id,
        versionLabel(one),
        joined(songCount(one.song_count), one.title !== group.title && one.title),
      )}
    {/each}
  </nav>
{/if}

<style>
  nav {
    position: relative;
    display: flex;
    gap: 8px;
    margin: 0 calc(-1 * var(--gutter)) 8px;
    padding: 4px var(--gutter);
    overflow-x: auto;
    scrollbar-width: thin;
  }
  a {
    display: grid;
    flex: none;
    padding-block: 6px;
    border-radius: var(--radius);
  }
  small {
    max-width: 260px;
    font-size: 13px;
  }
</style>
