<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import FileDown from '@lucide/svelte/icons/file-down';
  import ListChecks from '@lucide/svelte/icons/list-checks';
  import Pencil from '@lucide/svelte/icons/pencil';
  import Trash from '@lucide/svelte/icons/trash';
  import { untrack } from 'svelte';
  import { Answer } from '../api/pager.svelte';
  import * as api from '../api/personal';
  import { joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { kept } from '../library/kept.svelte';
  import { saveFile } from '../library/save_file';
  import { downloadedPlaylists } from '../playlists/downloaded.svelte';
  import Entries from '../playlists/Entries.svelte';
  import { reorder } from '../playlists/reorder';
  import { go } from '../router.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import Hero from '../ui/Hero.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongsActions from '../ui/SongsActions.svelte';
  import States from '../ui/States.svelte';

  let { id }: { id: string } = $props();

  const answer = new Answer(() => api.playlist(id));
  const playlist = $derived(answer.value);
  const songs = $derived(playlist?.entries.map(({ song }) => song) ?? []);
  let editing = $state(false);
  let saving: Promise<unknown> = Promise.resolve();

  // A downloaded playlist follows its changes whenever it is opened online.
  $effect(() => {
    if (!playlist) return;
    untrack(() => {
      if (connection.reachable && downloadedPlaylists.has(id)) void kept.keepPlaylist(playlist);
    });
  });

  /** Shows the edit at once. Edits are sent in order; a failed one reloads the playlist. */
  function edit(entries: api.PlaylistEntry[], changes: api.PlaylistChanges) {
    const playlistId = id;
    answer.value = { ...playlist!, entries, song_count: entries.length };
    saving = saving.then(async () => (await attempt(() => api.changePlaylist(playlistId, changes))) || answer.load());
  }
  function move(ids: ReadonlySet<string>, before: number) {
    const { entries, moves } = reorder(playlist!.entries, ids, before);
    if (entries.some((entry, index) => entry !== playlist!.entries[index])) edit(entries, { move: moves });
  }
  function remove(ids: string[]) {
    const removed = new Set(ids);
    edit(
      playlist!.entries.filter((entry) => !removed.has(entry.id)),
      { remove: ids },
    );
  }
  function deleteIt(name: string) {
    confirmAction(t('action.delete_named', { name }), t('playlist.delete.why'), t('action.delete'), async () => {
      await api.deletePlaylist(id);
      await kept.releasePlaylist(id);
      go('/playlists', { replace: true });
    });
  }
</script>

{#snippet skeleton()}<SkeletonRows />{/snippet}
{#snippet remedy()}<a class="button" href="songs">{t('playlist.browse')}</a>{/snippet}
{#if playlist}
  <Hero song={playlist.cover_song} seed={playlist.id}>
    <PageTitle title={playlist.name} inline />
    {#if playlist.comment}<p>{playlist.comment}</p>{/if}
    <p class="muted">
      {joined(
        t(`playlist.${playlist.visibility}`),
        playlist.owner,
        songCount(songs.length),
        songs.length > 0 && span(songs.reduce((sum, song) => sum + song.duration_ms, 0)),
      )}
    </p>
    <SongsActions {songs} name={playlist.name} item={{ type: 'playlist', id }} {playlist}>
      {#snippet icons()}
        <button
          class="icon narrow"
          aria-pressed={editing}
          aria-label={t('playlist.edit_songs')}
          title={t('playlist.edit_songs')}
          onclick={() => (editing = !editing)}><ListChecks size={21} /></button
        >
      {/snippet}
      <button role="menuitem" onclick={() => saveFile(`/playlists/${id}/m3u`)}
        ><FileDown size={18} /> {t('playlist.export')}</button
      >
      {#if playlist.owned}
        <button role="menuitem" onclick={() => openDialog(import('../playlists/PlaylistDialog.svelte'), { playlist })}
          ><Pencil size={18} /> {t('playlist.edit')}</button
        >
      {/if}
      {#if playlist.owned || session.isAdmin}
        <button role="menuitem" onclick={() => deleteIt(playlist.name)}><Trash size={18} /> {t('action.delete')}</button
        >
      {/if}
    </SongsActions>
  </Hero>
  <Entries
    entries={playlist.entries}
    label={playlist.name}
    editable={playlist.editable}
    {editing}
    onmove={move}
    onremove={remove}
  />
  <States empty={songs.length === 0} nothing={t('playlist.empty')} {remedy} />
{:else}
  <States loading error={answer.error} retry={answer.load} {skeleton} />
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
  @media (min-width: 760px) {
    .narrow {
      display: none;
    }
  }
</style>
