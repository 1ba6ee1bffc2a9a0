<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The end of a list that is read page by page: coming near it reads the next page. -->
<script lang="ts">
  import type { Pager } from '../api/pager.svelte';

  let { pager }: { pager: Pager<unknown> } = $props();
  let end: HTMLElement;

  $effect(() => {
    // A busy page gets several changes at once, the newest last.
    const observer = new IntersectionObserver((entries) => entries.at(-1)!.isIntersecting && void pager.more(), { rootMargin: '800px' });
    // Observed anew after each page: one that does not fill the window must be followed by another.
    void pager.items.length;
    observer.observe(end);
    return () => observer.disconnect();
  });
</script>

<div bind:this={end}></div>
