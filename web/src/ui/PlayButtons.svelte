<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Play and Shuffle for a list of songs. -->
<script lang="ts">
  import Play from '@lucide/svelte/icons/play';
  import Shuffle from '@lucide/svelte/icons/shuffle';
  import { t } from '../i18n/index.svelte';

  let { disabled = false, onplay }: { disabled?: boolean; onplay: (shuffled: boolean) => void } = $props();
</script>

<button class="button primary" {disabled} onclick={() => onplay(false)}>
  <Play size={18} fill="currentColor" /><span class="cut">{t('album.play_button')}</span>
</button>
<button class="icon" {disabled} aria-label={t('album.shuffle')} title={t('album.shuffle')} onclick={() => onplay(true)}>
  <Shuffle size={21} />
</button>

<style>
  .primary :global(svg) {
    flex: none;
  }
</style>
