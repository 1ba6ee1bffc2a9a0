<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What can be done with a directory and all below it. -->
<script lang="ts">
  import Disc from '@lucide/svelte/icons/disc-3';
  import Ellipsis from '@lucide/svelte/icons/ellipsis';
  import Play from '@lucide/svelte/icons/play';
  import Shuffle from '@lucide/svelte/icons/shuffle';
  import { t } from '../i18n/index.svelte';
  import Favorite from '../personal/Favorite.svelte';
  import Menu from '../ui/Menu.svelte';
  import SongsItems from '../ui/SongsItems.svelte';
  import { playDirectory, songsBelow, type Directory } from './directories';

  let { directory, context = false }: { directory: Directory; context?: boolean } = $props();
</script>

<Menu label={t('song.more', { title: directory.name })} {context}>
  {#snippet button()}<Ellipsis size={20} />{/snippet}
  {#snippet heading()}<strong class="cut">{directory.name}</strong>{/snippet}
  {#if context}
    <button role="menuitem" onclick={() => playDirectory(directory)}>
      <Play size={18} />
      {t('album.play_button')}
    </button>
    <button role="menuitem" onclick={() => playDirectory(directory, true)}>
      <Shuffle size={18} />
      {t('album.shuffle')}
    </button>
  {/if}
  <SongsItems songs={() => songsBelow(directory)} name={directory.name} />
  {#if directory.album_id}
    <Favorite kind="albums" id={directory.album_id} item />
    <a role="menuitem" href="album/{directory.album_id}"><Disc size={18} /> {t('song.to_album')}</a>
  {/if}
</Menu>
