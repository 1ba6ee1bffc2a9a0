<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Buttons that open this page on another node, signed in and with the same queue. A link could be copied with the login in it. -->
<script lang="ts">
  import { ownNode } from '../base';
  import { t } from '../i18n/index.svelte';
  import { otherNodes } from '../library/other_nodes';
  import { player } from '../player/player.svelte';
  import { current } from '../router.svelte';
  import { session } from '../session.svelte';
  import { setting } from '../storage/database';
  import { fragmentOf } from './handoff';

  const others = setting('nodes').then((known = []) => otherNodes(known, ownNode));

  function open(node: string): void {
    const { path, query } = current();
    const fragment = fragmentOf(session.current!, player.own, player.playing || player.trouble !== 'none');
    location.assign(node.replace(/\/$/, '') + path + (query.size > 0 ? `?${query}` : '') + fragment);
  }
</script>

{#await others then nodes}
  {#if nodes.length > 0}
    <span class="toolbar">
      {#each nodes as { url, name, away }, index (index)}
        {const isFirst = $derived(name && nodes.findIndex((one) => one.name === name) === index)}
        <button type="button" class={['button', { primary: index === 0 && !away }]} onclick={() => open(url)}>
          {t(away ? 'failover.continue.away' : 'failover.continue', { name: isFirst ? name : new URL(url).host })}
        </button>
      {/each}
    </span>
  {/if}
{/await}

<style>
  span {
    margin-block: 6px;
  }
  button {
    max-width: 100%;
    white-space: normal;
    overflow-wrap: anywhere;
  }
</style>
