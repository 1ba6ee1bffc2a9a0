<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The nodes that feed a song to the connected one, and their rates. -->
<script lang="ts">
  import type { Member, SongSources } from '../api/types';
  import { bytes, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { nameOf } from './members';

  let { feed, nodes }: { feed: SongSources; nodes: Member[] } = $props();
</script>

{#each feed.sources as source (source.node)}
  <span class="figures">
    {joined(
      source.replica ? nameOf(nodes, source.node) : t('stored.cache', { name: nameOf(nodes, source.node) }),
      source.bytes_per_second > 0 && t('song.kbps', { n: Math.ceil(source.bytes_per_second / 125) }),
      bytes(source.bytes),
    )}
  </span>
{:else}
  <span class={{ muted: !feed.local }}>{t(feed.local ? 'stored.local' : 'stored.idle')}</span>
{/each}
{#if feed.waiting}<span class="waiting">{t('stored.waiting')}</span>{/if}

<style>
  span {
    display: block;
    overflow-wrap: anywhere;
  }
  .waiting {
    color: var(--warn);
  }
</style>
