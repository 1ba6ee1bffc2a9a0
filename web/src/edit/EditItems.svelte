<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The menu items that change a song or an album, for those who may. -->
<script lang="ts">
  import FileUp from '@lucide/svelte/icons/file-up';
  import Files from '@lucide/svelte/icons/files';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Trash from '@lucide/svelte/icons/trash';
  import { remove, restore } from '../api/corrections';
  import type { AlbumDetail, AlbumVersion, Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { syncDownloads } from '../library/download_sync.svelte';
  import { prepareRemoval } from '../library/removal.svelte';
  import { player } from '../player/player.svelte';
  import { current, go, reloadPage } from '../router.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import { shownWithActionMs, toast } from '../ui/toasts.svelte';
  import { withVersion } from '../versions/choose';
  import { copyName } from '../versions/versions';

  interface Props {
    item: Song | AlbumDetail;
    /** The album is one version, which the listener has opened. */
    exact?: boolean;
  }
  let { item, exact }: Props = $props();

  const songsOf = (one: Props['item']) => ('songs' in one ? one.songs : [one]);
  const mayChange = (owner?: string | null) => session.isAdmin || (session.mayUpload && owner === session.originalName);
  const allows = (version: AlbumVersion) => mayChange(version.added_by);

  const songs = $derived(songsOf(item));
  const versions = $derived(('songs' in item && item.versions) || []);
  const allowed = $derived(versions.length > 1 ? versions.some(allows) : songs.every(({ owner }) => mayChange(owner)));
  const editLabel = $derived(t('songs' in item ? 'edit.album' : 'edit.song'));

  function withTarget(title: string, use: (target: Props['item'], name: string) => void) {
    if ('songs' in item) withVersion({ id: item.id, exact, title, allows }, use);
    else use(item, item.group_id ? copyName(item) : item.title);
  }

  const edit = (target: Props['item'], name: string) =>
    openDialog(import('./EditDialog.svelte'), { item: target, name });

  function askToRemove(target: Props['item'], name: string) {
    const { id, title } = target;
    const subject = 'songs' in target ? 'albums' : 'songs';
    const ids = songsOf(target).map((song) => song.id);
    const only = name === title ? '' : t('versions.only', { name });
    const text = `${only} ${t('removed.about')} ${t('removed.playlists')}`;
    confirmAction(t('removed.confirm', { title }), text, t('action.remove'), async () => {
      const deleteDownloads = await prepareRemoval(songsOf(target));
      await remove(subject, id);
      for (const { key, song } of [...player.queue.entries].reverse()) if (ids.includes(song.id)) player.remove(key);
      // Downloaded playlists learn of the removal first, so that they fetch a restored song again.
      void syncDownloads();
      // Undo may fail, and the download may be the only reachable copy.
      const deletion = setTimeout(() => void deleteDownloads(), shownWithActionMs);
      toast(t('removed.done', { title }), {
        label: t('action.undo'),
        run() {
          clearTimeout(deletion);
          void attempt(() => restore(subject, id).then(reloadPage));
        },
      });
      if (subject === 'albums' && current().path.startsWith('/album/')) go('/albums', { replace: true });
      else reloadPage();
    });
  }
</script>

{#if allowed}
  <hr />
  <button role="menuitem" onclick={() => withTarget(editLabel, edit)}><Pencil size={18} /> {editLabel}</button>
  {#if !('songs' in item)}
    <button role="menuitem" onclick={() => openDialog(import('./ReplaceDialog.svelte'), { song: songs[0] })}>
      <FileUp size={18} />
      {t('edit.replace')}
    </button>
    <button role="menuitem" onclick={() => openDialog(import('./AlternatesDialog.svelte'), { song: songs[0] })}>
      <Files size={18} />
      {t('alternates.title')}
    </button>
  {/if}
  <button role="menuitem" onclick={() => withTarget(t('removed.action'), askToRemove)}>
    <Trash size={18} />
    {t('removed.action')}
  </button>
{/if}
