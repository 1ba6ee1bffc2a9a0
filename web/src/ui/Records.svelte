<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A short list in a panel, with its loading, error and empty states. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import type { Answer } from '../api/pager.svelte';
  import SkeletonRows from './SkeletonRows.svelte';
  import States from './States.svelte';

  interface Props {
    answer: Answer<T[]>;
    /** Shows only the first so many. */
    limit?: number;
    nothing?: string;
    name: (item: T) => string;
    detail: (item: T) => string;
    actions: Snippet<[T]>;
  }
  let { answer, limit, nothing, name, detail, actions }: Props = $props();
</script>

{#snippet skeleton()}<SkeletonRows count={2} />{/snippet}
{#if answer.error || !answer.value}
  <States loading error={answer.error} retry={answer.load} {skeleton} />
{:else if answer.value.length === 0}
  <p class="muted">{nothing}</p>
{:else}
  <ul>
    {#each answer.value.slice(0, limit) as item (item)}
      <li>
        <span class="names" class:long={detail(item).length > 100}
          ><strong dir="auto">{name(item)}</strong><span class="muted">{detail(item)}</span></span
        >{@render actions(item)}
      </li>
    {/each}
  </ul>
{/if}

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 4px 8px;
    min-height: 56px;
    padding-block: 6px;
    border-top: 1px solid var(--line);
  }
  .names {
    display: grid;
    flex: 1 1 8em;
    min-width: 0;
  }
  /* On a phone the buttons go below it. */
  .long {
    flex-basis: 16em;
  }
  strong {
    font-weight: 600;
    line-height: 1.3;
    text-align: left;
    overflow-wrap: anywhere;
  }
  .muted {
    font-size: 14px;
    overflow-wrap: anywhere;
  }
  ul:first-child li:first-child {
    border-top: 0;
  }
</style>
