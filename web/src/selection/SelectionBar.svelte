<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What can be done with the selected songs. Empty while there are none. -->
<script lang="ts">
  import CheckCheck from '@lucide/svelte/icons/check-check';
  import ListEnd from '@lucide/svelte/icons/list-end';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import Trash from '@lucide/svelte/icons/trash';
  import X from '@lucide/svelte/icons/x';
  import { MediaQuery } from 'svelte/reactivity';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';
  import { openDialog } from '../ui/dialogs.svelte';

  interface Props {
    songs: Song[];
    onclear: () => void;
    onall?: () => void;
    onremove?: () => void;
  }
  let { songs, onclear, onall, onremove }: Props = $props();

  const labelled = new MediaQuery('(min-width: 1100px)');

  function queue() {
    player.add(songs, 'last');
    onclear();
  }
</script>

{#snippet action(Icon: typeof X, text: string, onclick: () => void)}
  <button class={labelled.current ? 'chip' : 'icon'} aria-label={text} title={text} {onclick}>
    {#if labelled.current}{text}{:else}<Icon size={20} />{/if}
  </button>
{/snippet}
{#if songs.length > 0}
  <div class={['toolbar', { docked: player.song }]} role="toolbar" aria-label={t('playlist.selection')}>
    <strong class="cut">{t('playlist.selected', { n: songs.length })}</strong>
    {#if onall}{@render action(CheckCheck, t('playlist.select_all'), onall)}{/if}
    {@render action(ListEnd, t('queue.add'), queue)}
    {@render action(ListPlus, t('playlist.add'), () => openDialog(import('../playlists/AddDialog.svelte'), { songs }))}
    {#if onremove}{@render action(Trash, t('action.remove'), onremove)}{/if}
    {@render action(X, t('action.cancel'), onclear)}
  </div>
{/if}

<style>
  .toolbar {
    position: sticky;
    z-index: 9;
    bottom: calc(var(--tabs) + 12px);
    margin-top: 8px;
    padding: 10px 14px;
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: var(--shadow);
  }
  .docked {
    bottom: calc(var(--tabs) + 100px);
  }
  strong {
    flex: 1;
  }
  @media (max-width: 1099px) {
    .toolbar {
      gap: 0;
      padding: 4px 4px 4px 14px;
    }
  }
  @media (max-height: 500px) and (min-width: 560px) and (max-width: 899px) {
    .docked {
      bottom: 70px;
    }
  }
</style>
