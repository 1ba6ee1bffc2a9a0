<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  How to get a folder's deleted files or an earlier state back. A node never writes to a folder, so these are commands. -->
<script lang="ts">
  import type { FolderCard } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import Command from '../ui/Command.svelte';
  import Fold from '../ui/Fold.svelte';
  import ShowFiles from './ShowFiles.svelte';
  import { restoreAtOptions } from './wording';

  let { folder, command }: { folder: FolderCard; command: string } = $props();

  const { node, local, deleted, restorable_since } = $derived(folder);
</script>

<Fold title={t('restore.title')}>
  <p>{local ? t('restore.album') : t('restore.album.elsewhere', { node })}</p>
  {#if local && deleted}<ShowFiles folder={folder.id} kind="deleted" />{/if}
  <Command label={t('restore.all', { node })} {command} />
  {#if restorable_since}
    <Command label={t('restore.at')} command="{command} {restoreAtOptions(restorable_since, Date.now())}" />
  {/if}
  <p><a href="admin/trash">{t('restore.trash')}</a></p>
</Fold>

<style>
  a {
    text-decoration: underline;
    text-underline-offset: 0.2em;
  }
</style>
