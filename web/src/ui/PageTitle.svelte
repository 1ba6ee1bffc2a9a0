<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The heading of a page, and the title of the window. Takes the focus, so that screen readers tell where one is. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { page } from '../shell/WindowTitle.svelte';

  interface Props {
    title: string;
    hidden?: boolean;
    /** Among other words, without room around it. */
    inline?: boolean;
    children?: Snippet;
  }
  let { title, hidden = false, inline = false, children }: Props = $props();

  let heading: HTMLElement;
  $effect(() => {
    const typing = document.activeElement instanceof HTMLInputElement;
    if (!typing) heading.focus({ preventScroll: true });
  });
  $effect(() => {
    page.title = title;
    return () => (page.title = '');
  });
</script>

<div class={{ hidden, inline }}>
  <h1 bind:this={heading} class="clamp" tabindex="-1">{title}</h1>
  {@render children?.()}
</div>

<style>
  h1 {
    line-height: 1.18;
    --lines: 3;
  }
  div:not(.hidden, .inline) {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 14px 8px;
    margin: min(14px, 2vh) 0 clamp(16px, 3vh, 24px);
  }
  @media (max-height: 500px) {
    h1 {
      --lines: 2;
    }
  }
</style>
