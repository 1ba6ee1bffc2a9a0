<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A row of a list in a panel: a name, a line about it, and its buttons. -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  interface Props {
    name: string;
    detail: string;
    /** Lower and not bold, for a row below a heading of its own. */
    plain?: boolean;
    children?: Snippet;
  }
  let { name, detail, plain = false, children }: Props = $props();
</script>

<li class={{ plain }}>
  <span class={['names', { long: detail.length > 100 }]}>
    <strong dir="auto">{name}</strong><span class="muted">{detail}</span>
  </span>{@render children?.()}
</li>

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
  :global(ul:first-child) > li:first-child {
    border-top: 0;
  }
  .plain {
    min-height: 36px;
  }
  .plain strong {
    font-weight: 400;
  }
</style>
