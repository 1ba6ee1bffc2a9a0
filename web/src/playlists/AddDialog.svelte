<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Adds songs to a playlist with one tap, or to a new one. Asks before it adds a song a second time. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { Answer } from '../api/pager.svelte';
  import { changePlaylist, createPlaylist, playlist } from '../api/personal';
  import type { Song } from '../api/types';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { syncDownloads } from '../library/download_sync.svelte';
  import { nameOf } from '../people/names.svelte';
  import { current, reloadPage } from '../router.svelte';
  import Cover from '../ui/Cover.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { listedPlaylists, readPlaylists, refreshPlaylists } from './listed.svelte';

  let { songs }: { songs: Song[] } = $props();

  const answer = new Answer(readPlaylists);
  const editable = $derived(
    listedPlaylists()
      .filter((one) => one.editable)
      .sort((a, b) => Date.parse(b.changed) - Date.parse(a.changed)),
  );
  /** Empty for a new playlist. */
  let target = $state('');
  let name = $state('');
  /** Set once the chosen playlist has turned out to hold some of the songs. */
  let duplicates = $state.raw<{ name: string; ids: Set<string> } | null>(null);
  let skip = $state(true);
  const fresh = $derived(songs.filter(({ id }) => !duplicates?.ids.has(id)));

  async function choose(id: string, form: HTMLFormElement) {
    if (form.matches('[aria-busy="true"]')) return;
    target = id;
    // The name must have stopped being required.
    await tick();
    form.requestSubmit();
  }
  async function findDuplicates() {
    const { name, entries } = await playlist(target);
    const ids = new Set(entries.flatMap(({ song }) => [song.id, ...(song.copies ?? [])]));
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
    refreshPlaylists();
    if (target) void syncDownloads();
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
      <label class="check">
        <input type="radio" name="duplicates" value={true} bind:group={skip} />
        {t('playlist.skip_duplicates')}
      </label>
      <label class="check">
        <input type="radio" name="duplicates" value={false} bind:group={skip} />
        {t('playlist.add_all')}
      </label>
    {/if}
  {:else}
    <!-- The list takes the focus while it loads, since the field would open a phone's keyboard. -->
    {#if editable.length > 0 || !answer.settled}
      <!-- svelte-ignore a11y_autofocus -->
      <ul tabindex="-1" autofocus>
        {#each editable as one (one.id)}
          <li>
            <button type="button" onclick={({ currentTarget }) => choose(one.id, currentTarget.form!)}>
              <Cover playlist={one} song={one.cover_song} seed={one.id} size={44} --cover-radius="7px" />
              <span class="names">
                <strong class="cut">{one.name}</strong>
                <span class="muted cut">{joined(!one.owned && nameOf(one.owner), songCount(one.song_count))}</span>
              </span>
            </button>
          </li>
        {/each}
      </ul>
    {/if}
    <States loading={!answer.value && editable.length === 0} error={answer.error} retry={answer.load} {skeleton} />
    <label class="field">
      {t('playlist.new_name')}
      <input
        class="input"
        dir="auto"
        required={!target}
        maxlength="200"
        bind:value={name}
        oninput={() => (target = '')}
      />
    </label>
  {/if}
</Dialog>

<style>
  ul {
    max-height: 42dvh;
    overflow-y: auto;
    overscroll-behavior: contain;
  }
  li button {
    display: grid;
    grid-template-columns: 44px minmax(0, 1fr);
    align-items: center;
    gap: 12px;
    width: 100%;
    padding: 6px;
    border-radius: var(--radius-small);
    outline-offset: -2px;
    text-align: start;
  }
  li button:hover {
    background: var(--line);
  }
  .names {
    display: grid;
  }
  .names span {
    font-size: 14px;
  }
</style>
