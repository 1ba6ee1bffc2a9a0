<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The row of the player bar that says which of the user's devices plays. -->
<script lang="ts">
  import Speaker from '@lucide/svelte/icons/monitor-speaker';
  import Action from './Action.svelte';
  import { current } from './current.svelte';
  import { barStatusOf } from './status';

  const together = $derived(current());
  const status = $derived(together && barStatusOf(together));
</script>

{#if status}
  <div class="sound-bar">
    <Speaker size={18} />
    <span class="cut" role="status">{status.text}</span>
    {#each status.actions as { label, run } (label)}<Action text={label} primary={status.urgent} {run} />{/each}
  </div>
{/if}

<style>
  :global(:root:has(.sound-bar)) {
    --sound-bar: 38px;
  }
  div {
    display: flex;
    grid-column: 1 / -1;
    align-items: center;
    justify-content: flex-end;
    gap: 10px;
    font-size: 14px;
  }
  div > :global(svg) {
    flex: none;
  }
</style>
