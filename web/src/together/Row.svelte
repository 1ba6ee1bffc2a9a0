<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A device or a person in a list, with its buttons. -->
<script lang="ts">
  import type { Component, Snippet } from 'svelte';

  interface Props {
    Icon: Component<{ size: number }>;
    name: string;
    about: string;
    active: boolean;
    children: Snippet;
  }
  let { Icon, name, about, active, children }: Props = $props();
</script>

<li>
  <span class={['badge', { active }]}><Icon size={20} /></span>
  <p><strong class="cut">{name}</strong><span class="muted">{about}</span></p>
  <span class="toolbar">{@render children()}</span>
</li>

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: flex-end;
    gap: 4px 12px;
    padding-block: 6px;
  }
  .toolbar {
    justify-content: flex-end;
  }
  .badge {
    padding: 10px;
    border-radius: 50%;
    background: var(--line);
    color: var(--muted);
  }
  .active {
    background: var(--accent);
    color: var(--on-accent);
  }
  p {
    display: grid;
    flex: 1 1 110px;
    line-height: 1.3;
  }
  .muted {
    font-size: 14px;
  }
</style>
