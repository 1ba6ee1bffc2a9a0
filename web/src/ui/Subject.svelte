<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The song, album or playlist that a bottom sheet is about. -->
<script lang="ts">
  import type { ComponentProps } from 'svelte';
  import Cover from './Cover.svelte';

  type Props = { title: string; detail: string } & Pick<ComponentProps<typeof Cover>, 'song' | 'version' | 'seed'>;
  let { title, detail, ...cover }: Props = $props();
</script>

<div class="subject">
  <Cover {...cover} size={44} --cover-radius="7px" />
  <p><strong class="clamp">{title}</strong><span class="muted cut">{detail}</span></p>
</div>

<style>
  .subject {
    display: grid;
    grid-template-columns: 44px minmax(0, 1fr);
    align-items: center;
    gap: 12px;
    line-height: 1.3;
  }
  p {
    display: grid;
  }
  strong {
    font-weight: 620;
  }
  span {
    font-size: 14px;
  }
</style>
