<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Disc from '@lucide/svelte/icons/disc-3';
  import Ellipsis from '@lucide/svelte/icons/ellipsis';
  import FileMusic from '@lucide/svelte/icons/file-music';
  import Folder from '@lucide/svelte/icons/folder';
  import ListEnd from '@lucide/svelte/icons/list-end';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import ListStart from '@lucide/svelte/icons/list-start';
  import ListX from '@lucide/svelte/icons/list-x';
  import Mic from '@lucide/svelte/icons/mic-vocal';
  import Radio from '@lucide/svelte/icons/radio';
  import Select from '@lucide/svelte/icons/square-check';
  import Share from '@lucide/svelte/icons/share-2';
  import type { Song } from '../api/types';
  import CreditsItem from '../credits/CreditsItem.svelte';
  import EditItems from '../edit/EditItems.svelte';
  import { hasBrowsableFolders } from '../folders/roots.svelte';
  import { bytes } from '../format';
  import { t } from '../i18n/index.svelte';
  import { creditsOf } from '../library/offline';
  import Favorite from '../personal/Favorite.svelte';
  import { startRadio } from '../personal/radio';
  import Rating from '../personal/Rating.svelte';
  import { player } from '../player/player.svelte';
  import { attempt } from './attempt';
  import { openDialog } from './dialogs.svelte';
  import DownloadButton from './DownloadButton.svelte';
  import ExplainedItem from './ExplainedItem.svelte';
  import Menu from './Menu.svelte';
  import Subject from './Subject.svelte';

  let { song, context = false, onremove, onselect }: { song: Song; context?: boolean; onremove?: () => void; onselect?: () => void } = $props();

  const hasFolders = hasBrowsableFolders();
  const queue = (where: 'next' | 'last') => player.add([song], where, song.title);
  const save = (one: Song) => attempt(async () => (await import('../library/save_song')).saveSong(one));
</script>

<Menu label={t('song.more', { title: song.title })} {context}>
  {#snippet button()}<Ellipsis size={20} />{/snippet}
  {#snippet heading()}
    <Subject title={song.title} detail={song.artist} song={song.cover_hash ? song.id : null} version={song.cover_hash} seed={song.album_id ?? song.artist_id} />
  {/snippet}
  {#if player.mayControl}<button role="menuitem" onclick={() => queue('next')}><ListStart size={18} /> {t('queue.play_next')}</button>{/if}
  <button role="menuitem" onclick={() => queue('last')}><ListEnd size={18} /> {t('queue.add')}</button>
  <button role="menuitem" onclick={() => openDialog(import('../playlists/AddDialog.svelte'), { songs: [song] })}><ListPlus size={18} /> {t('playlist.add')}</button>
  {#if onremove}<button role="menuitem" onclick={onremove}><ListX size={18} /> {t('playlist.remove')}</button>{/if}
  {#if onselect}<button role="menuitem" onclick={onselect}><Select size={18} /> {t('song.select')}</button>{/if}
  <Favorite kind="songs" id={song.id} item />
  <Rating kind="songs" id={song.id} />
  <hr />
  <button role="menuitem" onclick={() => startRadio('songs', song.id, song)}><Radio size={18} /> {t('radio.start')}</button>
  {#if song.album_id}<a role="menuitem" href="album/{song.album_id}"><Disc size={18} /> {t('song.to_album')}</a>{/if}
  {#each creditsOf(song) as { id, name } (id)}
    <a role="menuitem" href="artist/{id}"><Mic size={18} /> {creditsOf(song).length > 1 ? name : t('song.to_artist')}</a>
  {/each}
  {#if hasFolders.current}<a role="menuitem" href="folders?song={song.id}"><Folder size={18} /> {t('directory.go')}</a>{/if}
  <CreditsItem {song} />
  <hr />
  <button role="menuitem" onclick={() => openDialog(import('../personal/ShareDialog.svelte'), { item: { type: 'song', id: song.id }, name: song.title })}>
    <Share size={18} /> {t('share.action')}</button>
  <DownloadButton songs={[song]} item />
  <ExplainedItem icon={FileMusic} label={t('song.download')} onclick={() => save(song)}
    about={t('song.download.about', { file: `${song.format.toUpperCase()}, ${bytes(song.size)}` })} />
  <EditItems item={song} />
</Menu>
