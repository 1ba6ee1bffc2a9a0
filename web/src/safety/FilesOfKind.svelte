<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A folder's damaged, changed or deleted files: each album with its files and the command that brings them back. -->
<script lang="ts">
  import type { AlbumFiles, FileKind, FolderCard, FolderChanges } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { nameOf } from '../people/names.svelte';
  import Command from '../ui/Command.svelte';
  import Entry from '../ui/Entry.svelte';
  import Fold from '../ui/Fold.svelte';
  import Limited from '../ui/Limited.svelte';
  import Panel from '../ui/Panel.svelte';

  interface Props {
    kind: FileKind;
    folder: FolderCard;
    list: FolderChanges['changed'];
    /** Absent if these files cannot be accepted, or not by this user. */
    onaccept?: (name: string, files: AlbumFiles['files']) => void;
  }
  let { kind, folder, list, onaccept }: Props = $props();

  const unfoldedMax = 3;
  // Most deletions are deliberate.
  const unfolded = $derived(kind !== 'deleted' && list.albums.length <= unfoldedMax);
  const unnamed = $derived(list.albums.reduce((rest, { files }) => rest - files.length, list.count));
</script>

{#snippet accept(label: string, name: string, files: AlbumFiles['files'])}
  <button class="button small" aria-label="{label}: {name}" onclick={() => onaccept?.(name, files)}>{label}</button>
{/snippet}
{#snippet remedy(command: string)}<Command label={t(`files.${kind}.run`, { node: folder.node })} {command} />{/snippet}

<Panel title={t(`files.${kind}.count`, { n: list.count })} about={t(`files.${kind}.about`)}>
  {#if kind === 'changed' && !onaccept}<p class="muted">{t('files.owner_only', { user: nameOf(folder.owner) })}</p>{/if}
  <div id="{kind}-{folder.id}">
    <Limited items={list.albums} first={5} key={(album) => album.directory}>
      {#snippet item({ directory, command, files })}
        {const album = $derived(directory || folder.path)}
        <Fold title={album} detail={t('folders.files', { n: files.length })} open={unfolded}>
          {#if kind !== 'changed'}{@render remedy(command)}{/if}
          <Limited items={files} first={12} key={(file) => file.path_base32} list>
            {#snippet item(file)}
              <Entry name={file.name} detail={file.reason ? serverText(file.reason) : ''} plain>
                {#if onaccept}{@render accept(t('files.accept'), file.name, [file])}{/if}
              </Entry>
            {/snippet}
          </Limited>
          {#if onaccept && files.length > 1}<div>{@render accept(t('files.accept_album'), album, files)}</div>{/if}
          {#if kind === 'changed'}{@render remedy(command)}{/if}
        </Fold>
      {/snippet}
    </Limited>
  </div>
  {#if unnamed > 0}<p class="muted">{t('files.unnamed', { n: unnamed })}</p>{/if}
</Panel>
