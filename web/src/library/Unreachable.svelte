<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Why no node responds, and where the listener can go instead. -->
<script lang="ts">
  import { ownNode } from '../base';
  import { t } from '../i18n/index.svelte';
  import { middleware } from '../middleware.svelte';
  import { current } from '../router.svelte';
  import { setting } from '../storage/database';
  import { connection, setOfflineMode } from './connection.svelte';
  import { otherNodes } from './other_nodes';

  const others = setting('nodes').then((known = []) => otherNodes(known, ownNode));
  const page = $derived(current().path + (current().query.size > 0 ? `?${current().query}` : ''));
</script>

{t(connection.offlineMode ? 'offline.on' : connection.online ? 'state.node_down' : 'state.offline')}
{#if !middleware.missing}{t('state.downloads_only')} <a href="kept">{t('nav.kept')}</a>{/if}
{#if connection.offlineMode}· <button onclick={() => setOfflineMode(false)}>{t('offline.leave')}</button>{/if}
{#await others then nodes}
  {#if connection.online && !connection.offlineMode && nodes.length > 0}
    <span class="nodes">
      {t('state.other_nodes')}
      {#each nodes as { url, name }, index (index)}
        <a href={url.replace(/\/$/, '') + page}>{name ? `${name} (${new URL(url).host})` : new URL(url).host}</a>
      {/each}
    </span>
  {/if}
{/await}

<style>
  .nodes {
    display: flex;
    flex-wrap: wrap;
    gap: 6px 14px;
    overflow-wrap: anywhere;
  }
  a,
  button {
    text-decoration: underline;
  }
</style>
