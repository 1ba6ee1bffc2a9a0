<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The buttons of an album, playlist or mix. The children are further menu items. -->
<script lang="ts">
  import Ellipsis from '@lucide/svelte/icons/ellipsis';
  import type { Snippet } from 'svelte';
  import type { Playlist, ShareItem } from '../api/personal';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { expectSong } from '../player/intent';
  import { player } from '../player/player.svelte';
  import type { Context } from '../player/queue';
  import DownloadButton from './DownloadButton.svelte';
  import Menu from './Menu.svelte';
  import PlayButtons from './PlayButtons.svelte';
  import SongsItems from './SongsItems.svelte';

  interface Props {
    songs: Song[];
    context: Context;
    item?: ShareItem;
    /** The album is one version, which the listener has opened. */
    exact?: boolean;
    playlist?: Playlist;
    icons?: Snippet;
    children?: Snippet;
  }
  let { songs, context, item, exact, playlist, icons, children }: Props = $props();

  const name = $derived(context.name);
  const first = $derived(songs[0]);
  $effect(() => expectSong(first));
</script>

<div class="actions">
  <PlayButtons
    {context}
    disabled={songs.length === 0}
    onplay={(shuffled) => (shuffled ? player.playShuffled({ songs, context }) : player.playList({ songs, context }))}
  />
  <DownloadButton {songs} {playlist} />
  {@render icons?.()}
  <Menu label={t('song.more', { title: name })}>
    {#snippet button()}<Ellipsis size={22} />{/snippet}
    {#snippet heading()}<strong class="cut">{name}</strong>{/snippet}
    {#if songs.length > 0}<SongsItems songs={() => songs} {name} {item} {exact} />{/if}
    {@render children?.()}
  </Menu>
</div>
