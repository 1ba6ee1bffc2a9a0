<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import type { Song } from '../api/types';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { connection } from './connection.svelte';
  import { kept } from './kept.svelte';

  let { songs }: { songs: Song[] } = $props();

  const here = $derived(songs.filter(({ id }) => kept.has(id)).length);
</script>

{#if songs.some(({ id }) => kept.isMissing(id))}
  <p class="toolbar muted">
    {joined(t('kept.progress', { n: here, of: songs.length }), !connection.reachable && t('kept.waits'))}
    {#if connection.reachable && !kept.running}<button class="chip" onclick={() => kept.resume()}>
        {t('state.retry')}
      </button>{/if}
  </p>
{/if}

<style>
  p {
    margin-block: 10px;
  }
</style>
