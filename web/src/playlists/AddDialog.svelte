<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Adds songs to a playlist, or to a new one. Asks before it adds a song a second time. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { changePlaylist, createPlaylist, playlist } from '../api/personal';
  import type { Song } from '../api/types';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { syncDownloads } from '../library/download_sync.svelte';
  import { nameOf } from '../people/names.svelte';
  import { current, reloadPage } from '../router.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { readPlaylists, refreshPlaylists } from './listed.svelte';

  let { songs }: { songs: Song[] } = $props();

  const answer = new Answer(readPlaylists);
  /** Empty for a new playlist. */
  let target = $state('');
  let name = $state('');
  /** Set once the chosen playlist has turned out to hold some of the songs. */
  let duplicates = $state.raw<{ name: string; ids: Set<string> } | null>(null);
  let skip = $state(true);
  const fresh = $derived(songs.filter(({ id }) => !duplicates?.ids.has(id)));

  async function findDuplicates() {
    const { name, entries } = await playlist(target);
    const ids = new Set(entries.map(({ song }) => song.id));
    return songs.some(({ id }) => ids.has(id)) ? { name, ids } : null;
  }
  async function run() {
    if (target && !duplicates) {
      duplicates = await findDuplicates();
      if (duplicates) return 'open';
    }
    const ids = (skip && fresh.length > 0 ? fresh : songs).map(({ id }) => id);
    const changed = await (target ? changePlaylist(target, { add: ids }) : createPlaylist({ name, songs: ids }));
    toast(t('playlist.added', { name: changed.name }));
    if (!target) refreshPlaylists();
    else void syncDownloads();
    if (current().path === `/playlist/${target}`) reloadPage();
  }
</script>

{#snippet skeleton()}<SkeletonRows count={2} />{/snippet}
<Dialog
  title={t('playlist.add')}
  action={t(duplicates && fresh.length === 0 ? 'playlist.add_anyway' : 'action.add')}
  {run}
>
  {#if duplicates}
    <p role="alert">
      {t(songs.length === 1 ? 'playlist.duplicate' : 'playlist.duplicates', {
        n: songs.length - fresh.length,
        title: songs[0].title,
        name: duplicates.name,
      })}
    </p>
    {#if fresh.length > 0}
      <label class="check"
        ><input type="radio" name="duplicates" value={true} bind:group={skip} /> {t('playlist.skip_duplicates')}</label
      >
      <label class="check"
        ><input type="radio" name="duplicates" value={false} bind:group={skip} /> {t('playlist.add_all')}</label
      >
    {/if}
  {:else}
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
    {#each answer.value?.filter(({ editable }) => editable) ?? [] as one (one.id)}
      <label class="check"
        ><input type="radio" name="playlist" value={one.id} bind:group={target} />
        <span class="cut"
          >{one.name}
          <span class="muted">· {joined(!one.owned && nameOf(one.owner), songCount(one.song_count))}</span></span
        ></label
      >
    {/each}
    <States loading={!answer.value} error={answer.error} retry={answer.load} {skeleton} />
  {/if}
</Dialog>
