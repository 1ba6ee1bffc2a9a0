<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One of several, side by side. -->
<script lang="ts" generics="T extends string">
  import { phone } from './screen';

  interface Props {
    label: string;
    options: { value: T; text: string }[];
    value: T;
    /** On a phone, a drop-down list that fits beside the page's title. */
    compact?: boolean;
    onchoose: (value: T) => void;
  }
  let { label, options, value, compact = false, onchoose }: Props = $props();
</script>

{#if compact && phone.current}
  <select class="chip" aria-label={label} {value} onchange={(event) => onchoose(event.currentTarget.value as T)}>
    {#each options as option (option.value)}<option value={option.value}>{option.text}</option>{/each}
  </select>
{:else}
  <div role="group" aria-label={label}>
    {#each options as option (option.value)}
      <button class="chip" aria-pressed={option.value === value} onclick={() => onchoose(option.value)}>{option.text}</button>
    {/each}
  </div>
{/if}

<style>
  select {
    display: block;
    flex: 1 1 0;
    min-width: 0;
    max-width: max-content;
    padding: 0 0 0 6px;
    border: 0;
    border-right: 4px solid transparent;
    box-shadow: 0 0 0 1px var(--line);
    background: var(--ground);
    color: var(--text);
    text-overflow: ellipsis;
  }
  div {
    display: flex;
    gap: 8px;
    max-width: 100%;
    overflow-x: auto;
    scrollbar-width: none;
  }
</style>
