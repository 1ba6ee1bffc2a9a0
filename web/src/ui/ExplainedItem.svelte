<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A menu item with a second line that says what it does. -->
<script lang="ts">
  import type { Component } from 'svelte';

  interface Props {
    icon: Component<{ size: number }>;
    label: string;
    about?: string;
    onclick: () => unknown;
  }
  let { icon: Icon, label, about, onclick }: Props = $props();
  const id = $props.id();
</script>

<button role="menuitem" aria-describedby={about && id} {onclick}>
  <Icon size={18} />
  <span>
    {label}{#if about}<small {id} class="muted" aria-hidden="true">{about}</small>{/if}
  </span>
</button>

<style>
  span {
    display: grid;
    padding-block: 5px;
    line-height: 1.3;
  }
  small {
    font-size: 12.5px;
  }
</style>
