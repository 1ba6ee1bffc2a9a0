<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Play and Shuffle for a list of songs. -->
<script lang="ts">
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import Play from '@lucide/svelte/icons/play';
  import Shuffle from '@lucide/svelte/icons/shuffle';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';

  let { disabled = false, onplay }: { disabled?: boolean; onplay: (shuffled: boolean) => void } = $props();
  const shuffle = $derived(t(player.onlyAdds ? 'together.add.shuffled' : 'album.shuffle'));
</script>

<button class="button primary" {disabled} onclick={() => onplay(false)}>
  {#if player.onlyAdds}<ListPlus size={18} />{:else}<Play size={18} fill="currentColor" />{/if}
  <span class="cut">{t(player.onlyAdds ? 'action.add' : 'album.play_button')}</span>
</button>
<button class="icon" {disabled} aria-label={shuffle} title={shuffle} onclick={() => onplay(true)}>
  <Shuffle size={21} />
</button>

<style>
  .primary :global(svg) {
    flex: none;
  }
</style>
