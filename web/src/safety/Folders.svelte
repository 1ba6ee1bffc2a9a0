<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A card for each library folder of every node, and rescanning those of this node. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { localFolders, scanFolders, type FolderCard, type FolderStatus } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import { attempt } from '../ui/attempt';
  import Section from '../ui/Section.svelte';
  import Folder from './Folder.svelte';
  import { poll } from './poll.svelte';

  let { folders, onchanged }: { folders: FolderCard[]; onchanged: () => void } = $props();

  const scanPollMs = 2000;
  let statuses = $state.raw<FolderStatus[]>([]);
  let loading = $state(false);
  /** The admin has requested a scan, and the report does not show its result yet. */
  let rescanning = $state(false);
  const hasLocal = () => folders.some(({ local }) => local);
  const scanning = $derived(statuses.some(({ state }) => state === 'scanning'));

  async function load() {
    const awaited = rescanning;
    loading = true;
    // The cards can do without these details.
    statuses = await localFolders().catch(() => []);
    loading = false;
    if (!awaited || statuses.some(({ requested, completed }) => completed < requested)) return;
    rescanning = false;
    onchanged();
  }
  async function rescan() {
    rescanning = await attempt(scanFolders);
    await load();
  }

  $effect(() => {
    if (hasLocal()) void untrack(load);
  });
  poll(load, scanPollMs, () => !loading && (scanning || rescanning));
</script>

<Section title={t('folders.title')}>
  {#snippet action()}
    {#if hasLocal()}<button class="button small" disabled={rescanning} onclick={rescan}>
        {t('folders.rescan')}
      </button>{/if}
  {/snippet}
  <div>
    {#each folders as folder (`${folder.node}/${folder.id}`)}
      <Folder {folder} {onchanged} status={statuses.find(({ id }) => folder.local && id === folder.id)} />
    {/each}
    {#if !hasLocal()}<p class="muted">{t('folders.none')}</p>{/if}
  </div>
</Section>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 330px), 1fr));
    gap: 12px;
  }
  p {
    grid-column: 1 / -1;
  }
</style>
