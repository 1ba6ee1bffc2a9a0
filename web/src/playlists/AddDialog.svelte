<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Adds songs to a playlist, or to a new one. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { changePlaylist, createPlaylist, playlists } from '../api/personal';
  import type { Song } from '../api/types';
  import { songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { current, reloadPage } from '../router.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';

  let { songs }: { songs: Song[] } = $props();

  const answer = new Answer(playlists);
  /** Empty for a new playlist. */
  let target = $state('');
  let name = $state('');

  async function run() {
    const ids = songs.map(({ id }) => id);
    const playlist = await (target ? changePlaylist(target, { add: ids }) : createPlaylist({ name, songs: ids }));
    toast(t('playlist.added', { name: playlist.name }));
    if (current().path === `/playlist/${target}`) reloadPage();
  }
</script>

{#snippet skeleton()}<SkeletonRows count={2} />{/snippet}
<Dialog title={t('playlist.add')} action={t('action.add')} {run}>
  <label class="check"><input type="radio" name="playlist" value="" bind:group={target} /> {t('playlist.new')}</label>
  <label class="field"
    >{t('playlist.name')}
    <input
      class="input"
      dir="auto"
      required={!target}
      maxlength="200"
      bind:value={name}
      oninput={() => (target = '')}
    /></label
  >
  {#each answer.value?.filter(({ editable }) => editable) ?? [] as playlist (playlist.id)}
    <label class="check"
      ><input type="radio" name="playlist" value={playlist.id} bind:group={target} />
      <span class="cut">{playlist.name} <span class="muted">· {songCount(playlist.song_count)}</span></span></label
    >
  {/each}
  <States loading={!answer.value} error={answer.error} retry={answer.load} {skeleton} />
</Dialog>
