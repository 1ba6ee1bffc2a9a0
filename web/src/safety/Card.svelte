<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The frame of a node's or a folder's card. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Status } from './wording';

  let { title, about, status, children }: { title: string; about: string; status: Status; children: Snippet } =
    $props();
</script>

<article class="panel" aria-label={title}>
  <header>
    <h3 dir="auto">{title}</h3>
    <p class="muted">{about}</p>
  </header>
  <p class="status {status.tone}">{status.text}</p>
  {@render children()}
</article>

<style>
  article {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    align-content: start;
    gap: 10px;
    padding: 16px;
    font-size: 14px;
    overflow-wrap: anywhere;
  }
  h3 {
    font-size: 17px;
    line-height: 1.3;
    text-align: left;
    text-wrap: wrap;
  }
  .status {
    font-size: 15px;
    font-weight: 600;
  }
  .status::before {
    content: '';
    display: inline-block;
    width: 9px;
    height: 9px;
    margin-right: 8px;
    border-radius: 50%;
    background: currentColor;
  }
  .good {
    color: var(--good);
  }
  .neutral {
    color: var(--muted);
  }
  .warning {
    color: var(--warn);
  }
  .error {
    color: var(--danger);
  }
</style>
