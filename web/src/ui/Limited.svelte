<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The first items of a long list, and a button that shows more. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import { t } from '../i18n/index.svelte';

  interface Props {
    items: T[];
    first: number;
    key: (item: T) => string;
    /** The items are `li` elements. */
    list?: boolean;
    item: Snippet<[T]>;
  }
  let { items, first, key, list = false, item }: Props = $props();

  let factor = $state(1);
  const shown = $derived(items.slice(0, first * factor));
</script>

<div>
  <svelte:element this={list ? 'ul' : 'div'}>
    {#each shown as one (key(one))}{@render item(one)}{/each}
  </svelte:element>
  {#if shown.length < items.length}
    <button class="chip" onclick={() => (factor *= 5)}>
      {t('action.show_more', { n: items.length - shown.length })}
    </button>
  {/if}
</div>

<style>
  button {
    margin-top: 8px;
  }
</style>
