<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Grid from './Grid.svelte';

  let { count = 12, row = false, round = false }: { count?: number; row?: boolean; round?: boolean } = $props();
</script>

<Grid {row}>
  {#each { length: count }, index (index)}
    <div class="card" aria-hidden="true"><i class={['picture', { round }]}></i><i></i><i class="short"></i></div>
  {/each}
</Grid>

<style>
  .card {
    display: grid;
    gap: 9px;
  }
  i {
    height: 13px;
    border-radius: 6px;
    background: var(--surface);
    animation: breathe 1.6s ease-in-out infinite alternate;
  }
  .picture {
    height: auto;
    aspect-ratio: 1;
    border-radius: 10px;
  }
  .round {
    border-radius: 50%;
  }
  .short {
    width: 60%;
  }
  @keyframes breathe {
    to {
      background: var(--raised);
    }
  }
</style>
