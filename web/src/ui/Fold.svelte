<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A disclosure. Its content is created only while it is open, so it may be long or send requests. -->
<script lang="ts">
  import ChevronRight from '@lucide/svelte/icons/chevron-right';
  import { untrack, type Snippet } from 'svelte';

  interface Props {
    title: string;
    detail?: string;
    /** At first; a later value does not overrule the user. */
    open?: boolean;
    children: Snippet;
  }
  let { title, detail, open = false, children }: Props = $props();

  let shown = $state(untrack(() => open));
</script>

<details bind:open={shown} aria-label={title}>
  <summary>
    <span class="chevron"><ChevronRight size={18} /></span>
    <span class="names">
      <strong dir="auto">{title}</strong>
      {#if detail}<span class="muted">{detail}</span>{/if}
    </span>
  </summary>
  {#if shown}<div>{@render children()}</div>{/if}
</details>

<style>
  details:not(:first-child) {
    border-top: 1px solid var(--line);
  }
  summary {
    display: flex;
    gap: 8px;
    padding-block: 12px;
    list-style: none;
    cursor: pointer;
  }
  summary::-webkit-details-marker {
    display: none;
  }
  .chevron {
    align-self: start;
    margin-top: 2px;
    color: var(--muted);
  }
  [open] > summary .chevron {
    rotate: 90deg;
  }
  .names {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    column-gap: 12px;
    min-width: 0;
    overflow-wrap: anywhere;
  }
  strong {
    font-weight: 600;
  }
  .muted {
    font-size: 14px;
  }
  div {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
    padding-bottom: 16px;
  }
  @media (min-width: 600px) {
    div {
      padding-left: 26px;
    }
  }
</style>
