<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The menu items that change a song or an album, for those who may. -->
<script lang="ts">
  import FileUp from '@lucide/svelte/icons/file-up';
  import Files from '@lucide/svelte/icons/files';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Trash from '@lucide/svelte/icons/trash';
  import { remove, restore } from '../api/corrections';
  import type { AlbumDetail, Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { kept } from '../library/kept.svelte';
  import { player } from '../player/player.svelte';
  import { current, go, reloadPage } from '../router.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import { toast } from '../ui/toasts.svelte';

  let { item }: { item: Song | AlbumDetail } = $props();

  const songs = $derived('songs' in item ? item.songs : [item]);
  const allowed = $derived(
    session.isAdmin || (session.mayUpload && songs.every(({ owner }) => owner === session.originalName)),
  );

  function askToRemove() {
    const { id, title } = item;
    const subject = 'songs' in item ? 'albums' : 'songs';
    const ids = songs.map((song) => song.id);
    confirmAction(t('removed.confirm', { title }), t('removed.about'), t('action.remove'), async () => {
      await remove(subject, id);
      for (const { key, song } of [...player.queue.entries].reverse()) if (ids.includes(song.id)) player.remove(key);
      void kept.drop(ids);
      toast(t('removed.done', { title }), {
        label: t('action.undo'),
        run: () => attempt(() => restore(subject, id).then(reloadPage)),
      });
      if (subject === 'albums' && current().path.startsWith('/album/')) go('/albums', { replace: true });
      else reloadPage();
    });
  }
</script>

{#if allowed}
  <hr />
  <button role="menuitem" onclick={() => openDialog(import('./EditDialog.svelte'), { item })}
    ><Pencil size={18} /> {t('songs' in item ? 'edit.album' : 'edit.song')}</button
  >
  {#if !('songs' in item)}
    <button role="menuitem" onclick={() => openDialog(import('./ReplaceDialog.svelte'), { song: songs[0] })}
      ><FileUp size={18} /> {t('edit.replace')}</button
    >
    <button role="menuitem" onclick={() => openDialog(import('./AlternatesDialog.svelte'), { song: songs[0] })}
      ><Files size={18} /> {t('alternates.title')}</button
    >
  {/if}
  <button role="menuitem" onclick={askToRemove}><Trash size={18} /> {t('removed.action')}</button>
{/if}
