<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The menu items that an album and a playlist have in common. -->
<script lang="ts">
  import FolderArchive from '@lucide/svelte/icons/folder-archive';
  import ListEnd from '@lucide/svelte/icons/list-end';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import ListStart from '@lucide/svelte/icons/list-start';
  import Radio from '@lucide/svelte/icons/radio';
  import Share from '@lucide/svelte/icons/share-2';
  import type { ShareItem } from '../api/personal';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { startRadio } from '../personal/radio';
  import { player } from '../player/player.svelte';
  import { withVersion } from '../versions/choose';
  import { attempt } from './attempt';
  import { openDialog } from './dialogs.svelte';
  import ExplainedItem from './ExplainedItem.svelte';

  interface Props {
    /** Called when an item is chosen: a card has not read its songs yet. */
    songs: () => Song[] | Promise<Song[]>;
    name: string;
    /** Without one, there is no radio and no share link. */
    item?: ShareItem;
    /** The album is one version, which the listener has opened. */
    exact?: boolean;
  }
  let { songs, name, item, exact }: Props = $props();

  /** The menu is gone by the time that the songs arrive, so the props are read first. */
  function withSongs(use: (all: Song[], title: string) => unknown) {
    const [read, title] = [songs(), name];
    void attempt(async () => use(await read, title));
  }
  const queue = (where: 'next' | 'last') => withSongs((all, title) => player.add(all, where, title));
  const addToPlaylist = () => withSongs((all) => openDialog(import('../playlists/AddDialog.svelte'), { songs: all }));

  function saveZip() {
    const save = async (all: Song[], title: string, isAlbum = false) =>
      (await import('../library/zip')).saveZip(title, all, isAlbum);
    if (item?.type !== 'album') return withSongs(save);
    withVersion({ id: item.id, exact, title: t('zip.save') }, (one) => save(one.songs, one.title, true));
  }
  function share(shared: ShareItem) {
    const open = (id: string, title: string, shownName = title) =>
      openDialog(import('../personal/ShareDialog.svelte'), { item: { ...shared, id }, name: title, shownName });
    if (shared.type !== 'album') return open(shared.id, name);
    withVersion({ id: shared.id, exact, title: t('share.action') }, (one, named) => open(one.id, one.title, named));
  }
</script>

{#if player.mayControl}
  <button role="menuitem" onclick={() => queue('next')}><ListStart size={18} /> {t('queue.play_next')}</button>
{/if}
<button role="menuitem" onclick={() => queue('last')}><ListEnd size={18} /> {t('queue.add')}</button>
<button role="menuitem" onclick={addToPlaylist}><ListPlus size={18} /> {t('playlist.add')}</button>
{#if item}
  <button role="menuitem" onclick={() => startRadio(`${item.type}s`, item.id)}>
    <Radio size={18} />
    {t('radio.start')}
  </button>
  <button role="menuitem" onclick={() => share(item)}>
    <Share size={18} />
    {t('share.action')}
  </button>
{/if}
<ExplainedItem icon={FolderArchive} label={t('zip.save')} about={t('zip.about')} onclick={saveZip} />
<hr />
