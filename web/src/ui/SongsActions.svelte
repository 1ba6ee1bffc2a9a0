<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The buttons of an album or playlist. The children are further menu items. -->
<script lang="ts">
  import Download from '@lucide/svelte/icons/download';
  import Ellipsis from '@lucide/svelte/icons/ellipsis';
  import ListEnd from '@lucide/svelte/icons/list-end';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import ListStart from '@lucide/svelte/icons/list-start';
  import Play from '@lucide/svelte/icons/play';
  import Share from '@lucide/svelte/icons/share-2';
  import Shuffle from '@lucide/svelte/icons/shuffle';
  import type { Snippet } from 'svelte';
  import type { Playlist, ShareItem } from '../api/personal';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';
  import { attempt } from './attempt';
  import { openDialog } from './dialogs.svelte';
  import DownloadButton from './DownloadButton.svelte';
  import Menu from './Menu.svelte';
  import { toast } from './toasts.svelte';

  interface Props {
    songs: Song[];
    name: string;
    item: ShareItem;
    playlist?: Playlist;
    icons: Snippet;
    children: Snippet;
  }
  let { songs, name, item, playlist, icons, children }: Props = $props();

  function queue(where: 'next' | 'last') {
    player.add(songs, where);
    toast(t(where === 'next' ? 'queue.added_next' : 'queue.added', { title: name }));
  }
  const saveZip = () =>
    attempt(async () => (await import('../library/zip')).saveZip(name, songs, item.type === 'album'));
</script>

<div class="actions">
  <button class="button primary" disabled={songs.length === 0} onclick={() => player.playSongs(songs)}
    ><Play size={18} fill="currentColor" /> {t('album.play_button')}</button
  >
  <button
    class="icon"
    disabled={songs.length === 0}
    aria-label={t('album.shuffle')}
    title={t('album.shuffle')}
    onclick={() => player.playShuffled(songs)}><Shuffle size={21} /></button
  >
  <DownloadButton {songs} {playlist} />
  {@render icons()}
  <Menu label={t('song.more', { title: name })}>
    {#snippet button()}<Ellipsis size={22} />{/snippet}
    {#if songs.length > 0}
      <button role="menuitem" onclick={() => queue('next')}><ListStart size={18} /> {t('queue.play_next')}</button>
      <button role="menuitem" onclick={() => queue('last')}><ListEnd size={18} /> {t('queue.add')}</button>
      <button role="menuitem" onclick={() => openDialog(import('../playlists/AddDialog.svelte'), { songs })}
        ><ListPlus size={18} /> {t('playlist.add')}</button
      >
      <button role="menuitem" onclick={() => openDialog(import('../personal/ShareDialog.svelte'), { item, name })}
        ><Share size={18} /> {t('share.action')}</button
      >
      <button role="menuitem" onclick={saveZip}><Download size={18} /> {t('zip.save')}</button>
      <hr />
    {/if}
    {@render children()}
  </Menu>
</div>
