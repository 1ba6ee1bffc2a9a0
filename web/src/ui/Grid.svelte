<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Cards side by side; `row`: one line of them that scrolls sideways on a phone. -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  let { row = false, small = false, children }: { row?: boolean; small?: boolean; children: Snippet } = $props();
</script>

<div class={{ row, small }}>{@render children()}</div>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(168px, 42vw), 1fr));
    gap: 28px 20px;
  }
  .small {
    grid-template-columns: repeat(auto-fill, minmax(120px, 1fr));
  }
  .row {
    grid-template-rows: auto;
    grid-auto-rows: 0;
    row-gap: 0;
    overflow: hidden;
    padding-top: 6px;
    margin-top: -6px;
  }
  @media (max-width: 559px), (max-width: 640px) and (min-height: 501px) {
    div {
      gap: 22px 14px;
    }
    .row {
      grid-template-columns: none;
      grid-auto-flow: column;
      grid-auto-columns: 44vw;
      grid-auto-rows: auto;
      overflow-x: auto;
      scroll-snap-type: x proximity;
      scrollbar-width: none;
      margin-inline: calc(-1 * var(--gutter));
      padding-inline: var(--gutter);
      scroll-padding-inline: var(--gutter);
    }
    .row.small {
      grid-auto-columns: 30vw;
    }
    .row > :global(*) {
      scroll-snap-align: start;
    }
  }
  @media (max-height: 500px) and (min-width: 560px) {
    div,
    .small {
      grid-template-columns: repeat(auto-fill, minmax(116px, 1fr));
      column-gap: 14px;
    }
  }
</style>
