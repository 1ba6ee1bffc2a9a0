<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A titled section of a settings page. -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  let { title, about, children }: { title: string; about?: string; children: Snippet } = $props();
</script>

<section class="panel" aria-label={title}>
  <h2>{title}</h2>
  {#if about}<p class="muted">{about}</p>{/if}
  {@render children()}
</section>

<style>
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 14px;
    margin-bottom: 18px;
    break-inside: avoid;
  }
  section > :global(.button) {
    justify-self: start;
  }
  h2 {
    font-size: 19px;
  }
</style>
