<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A short list in a panel, with its loading, error and empty states. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import type { Answer } from '../api/pager.svelte';
  import Entry from './Entry.svelte';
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
      <Entry name={name(item)} detail={detail(item)}>{@render actions(item)}</Entry>
    {/each}
  </ul>
{/if}
