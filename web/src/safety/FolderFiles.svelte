<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The damaged, changed and deleted files of a local folder, by album. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Answer } from '../api/pager.svelte';
  import { acceptChanges, folderChanges, type AlbumFiles, type FolderCard } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import { confirmAction } from '../ui/dialogs.svelte';
  import Section from '../ui/Section.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';
  import FilesOfKind from './FilesOfKind.svelte';

  let { folder, onchanged }: { folder: FolderCard; onchanged: () => void } = $props();

  const changes = new Answer(() => folderChanges(folder.id));

  // The request calls every member, so a new report repeats it only if the counts differ from the lists.
  const kinds = ['damaged', 'changed', 'deleted'] as const;
  $effect(() => {
    const listed = untrack(() => changes.value);
    const counts = kinds.map((kind) => folder[kind] ?? 0);
    if (listed && kinds.some((kind, index) => listed[kind].count !== counts[index])) void changes.load();
  });

  function askToAccept(name: string, files: AlbumFiles['files']) {
    const { id } = folder;
    const text = t('files.accept.confirm', { n: files.length });
    confirmAction(t('files.accept_named', { name }), text, t('files.accept'), async () => {
      const accepted = await acceptChanges(id, files).finally(changes.load);
      toast(accepted < files.length ? t('files.changed_again') : t('files.accepted', { n: accepted }));
      onchanged();
    });
  }
</script>

{#snippet skeleton()}<SkeletonRows count={2} />{/snippet}
<Section title={t('files.title', { path: folder.path })}>
  {#if changes.error || !changes.value}
    <States loading error={changes.error} retry={changes.load} {skeleton} />
  {:else}
    {const { can_accept, ...lists } = $derived(changes.value)}
    {#each kinds.filter((kind) => lists[kind].count > 0) as kind (kind)}
      <FilesOfKind
        {kind}
        {folder}
        list={lists[kind]}
        onaccept={kind === 'changed' && can_accept ? askToAccept : undefined}
      />
    {/each}
  {/if}
</Section>
