<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import FileDown from '@lucide/svelte/icons/file-down';
  import ListChecks from '@lucide/svelte/icons/list-checks';
  import Pencil from '@lucide/svelte/icons/pencil';
  import History from '@lucide/svelte/icons/rotate-ccw';
  import Trash from '@lucide/svelte/icons/trash';
  import { untrack } from 'svelte';
  import { ApiError } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import * as api from '../api/personal';
  import { joined, songCount, span } from '../format';
  import { language, t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import DownloadStatus from '../library/DownloadStatus.svelte';
  import { kept } from '../library/kept.svelte';
  import { removeDeletedPlaylist } from '../library/removal.svelte';
  import { saveFile } from '../library/save_file';
  import { nameOf } from '../people/names.svelte';
  import { player } from '../player/player.svelte';
  import { downloadedPlaylists } from '../playlists/downloaded.svelte';
  import Entries from '../playlists/Entries.svelte';
  import { refreshPlaylists } from '../playlists/listed.svelte';
  import { reorder } from '../playlists/reorder';
  import { undoDeletion, undoRemoval } from '../playlists/restore';
  import { playableSongs, playFromRow } from '../playlists/play';
  import { withAllRows } from '../playlists/rows';
  import { orders, viewOf, type Order } from '../playlists/view';
  import ViewControls from '../playlists/ViewControls.svelte';
  import { go } from '../router.svelte';
  import { session } from '../session.svelte';
  import { watch } from '../together/live.svelte';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import Hero from '../ui/Hero.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongsActions from '../ui/SongsActions.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';

  let { id }: { id: string } = $props();

  /** 10,000 entries are 12 MB of JSON, so this many are shown first. Editing and downloading wait for the rest. */
  const headLength = 200;
  let head = $state.raw<api.Playlist | null>(null);
  const answer = new Answer(read);
  const listed = $derived(answer.value ?? head);
  const playlist = $derived(listed && withAllRows(listed));
  const songs = $derived(answer.value ? playableSongs(playlist!.entries) : []);
  const context = $derived({ path: `playlist/${id}`, name: playlist?.name ?? '' });
  let words = $state('');
  let order = $state<Order>('custom');
  const shown = $derived(viewOf(playlist?.entries ?? [], words, order, language()));
  /** `nextKey` of a queue made from the head. It gets the rest too, unless other songs have been queued since. */
  let headQueued: number | null = null;
  let refreshes = 0;
  let editing = $state(false);
  let saving: Promise<unknown> = Promise.resolve();

  async function read(): Promise<api.Playlist> {
    const playlistId = id;
    const first = await api.playlist(playlistId, headLength);
    if (first.entries.length !== headLength) return first;
    head = first;
    const whole = await api.playlist(playlistId);
    if (headQueued === player.queue.nextKey) player.append(whole.entries.slice(headLength).map(({ song }) => song));
    headQueued = null;
    return whole;
  }
  function play(index: number) {
    const before = player.queue.nextKey;
    playFromRow(shown, index, context);
    if (!answer.value && player.queue.nextKey !== before) headQueued = player.queue.nextKey;
  }

  /** Shows what others have changed. An edit made meanwhile must not be undone, so it waits for that and reads again. */
  async function refresh(playlistId: string): Promise<void> {
    const [turn, edits] = [(refreshes += 1), saving];
    await edits;
    if (turn !== refreshes) return;
    try {
      const whole = await api.playlist(playlistId);
      if (turn !== refreshes) return;
      if (edits === saving) [answer.value, answer.error] = [whole, null];
      else await refresh(playlistId);
    } catch (error) {
      if (error instanceof ApiError && [403, 404].includes(error.status))
        [head, answer.value, answer.error] = [null, null, error];
    }
  }
  /** It may be private, and shared later. The poll would refuse a malformed id. */
  const mayAppear = $derived(answer.error?.status === 404 && /^[a-z2-7]{51}[aq]$/.test(id));
  // A long playlist is not read twice just in case.
  watch(
    () => (mayAppear ? id : playlist?.id),
    (first) => (first && head) || refresh(id),
  );

  // A downloaded playlist follows its changes whenever it is opened online.
  $effect(() => {
    const whole = answer.value;
    if (!whole) return;
    untrack(() => {
      if (connection.reachable && downloadedPlaylists.has(id)) void kept.followPlaylist(whole);
    });
  });

  /** A node's totals and indexes leave out the removed songs. */
  const counted = (entries: api.PlaylistEntry[]) => entries.filter(({ song }) => !song.removed);

  /** Shows the edit at once. Edits are sent in order; a failed one reloads the playlist. */
  function edit(entries: api.PlaylistEntry[], changes: api.PlaylistChanges) {
    const playlistId = id;
    const duration_ms = counted(entries).reduce((sum, { song }) => sum + song.duration_ms, 0);
    answer.value = { ...playlist!, entries, song_count: counted(entries).length, duration_ms };
    async function save() {
      const { removal } = await api.changePlaylist(playlistId, changes);
      if (!removal) return;
      toast(t('playlist.removed', { n: changes.remove!.length }), {
        label: t('action.undo'),
        run: () => undoRemoval(playlistId, removal),
      });
    }
    saving = saving.then(async () => (await attempt(save)) || answer.load());
  }
  function move(ids: ReadonlySet<string>, before: number) {
    const old = playlist!.entries;
    const { entries } = reorder(old, ids, before);
    const { moves } = reorder(counted(old), ids, counted(old.slice(0, before)).length);
    if (moves.length > 0 && entries.some((entry, index) => entry !== old[index])) edit(entries, { move: moves });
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
      const [playlistId, downloaded] = [id, downloadedPlaylists.has(id)];
      await api.deletePlaylist(playlistId);
      await removeDeletedPlaylist(playlistId);
      toast(t('playlist.deleted', { name }), {
        label: t('action.undo'),
        run: () => undoDeletion(playlistId, downloaded),
      });
      refreshPlaylists();
      go('/playlists', { replace: true });
    });
  }
</script>

{#snippet skeleton()}<SkeletonRows />{/snippet}
{#snippet remedy()}
  {#if !playlist?.smart}
    <a class="button" href="songs">{t('playlist.browse')}</a>
  {:else if playlist.owned}
    <a class="button" href="playlist/{id}/rules">{t('smart.edit')}</a>
  {/if}
{/snippet}
{#if playlist}
  <Hero {playlist} song={playlist.cover_song} seed={playlist.id}>
    <PageTitle title={playlist.name} inline />
    {#if playlist.comment}<p>{playlist.comment}</p>{/if}
    <p class="muted">
      {joined(
        playlist.smart && t('smart.playlist'),
        t(`playlist.${playlist.visibility}`),
        nameOf(playlist.owner),
        songCount(playlist.song_count),
        playlist.song_count > 0 && span(playlist.duration_ms),
      )}
    </p>
    <SongsActions songs={answer.value ? playableSongs(shown) : []} {context} item={{ type: 'playlist', id }} {playlist}>
      {#snippet icons()}
        <button
          class="icon narrow"
          aria-pressed={editing}
          aria-label={t('playlist.edit_songs')}
          title={t('playlist.edit_songs')}
          onclick={() => (editing = !editing)}
        >
          <ListChecks size={21} />
        </button>
      {/snippet}
      <button role="menuitem" onclick={() => saveFile(`/playlists/${id}/m3u`)}>
        <FileDown size={18} />
        {t('playlist.export')}
      </button>
      {#if playlist.smart}
        <button role="menuitem" onclick={() => saveFile(`/playlists/${id}/nsp`)}>
          <FileDown size={18} />
          {t('smart.export')}
        </button>
      {/if}
      {#if playlist.owned && playlist.smart}
        <button role="menuitem" onclick={() => go(`/playlist/${id}/rules`)}>
          <Pencil size={18} />
          {t('smart.edit')}
        </button>
      {:else if playlist.owned}
        <button role="menuitem" onclick={() => openDialog(import('../playlists/PlaylistDialog.svelte'), { playlist })}>
          <Pencil size={18} />
          {t('playlist.edit')}
        </button>
      {/if}
      {#if playlist.editable}
        <button role="menuitem" onclick={() => openDialog(import('../playlists/RemovalsDialog.svelte'), { id })}>
          <History size={18} />
          {t('playlist.removals')}
        </button>
      {/if}
      {#if playlist.owned || session.isAdmin}
        <button role="menuitem" onclick={() => deleteIt(playlist.name)}>
          <Trash size={18} />
          {t('action.delete')}
        </button>
      {/if}
    </SongsActions>
  </Hero>
  <DownloadStatus {songs} />
  {#if playlist.entries.length > 1 || words}
    <ViewControls
      bind:words
      bind:order
      orders={orders.filter((one) => one !== 'newest' || !playlist.smart)}
      label={t('playlist.filter')}
      disabled={!answer.value}
    />
  {/if}
  <States empty={shown.length === 0 && playlist.entries.length > 0} nothing={t('search.nothing', { words })} />
  <Entries
    entries={shown}
    movable={shown === playlist.entries}
    showsAuthors={playlist.visibility === 'collaborative' ||
      playlist.entries.some(({ added_by }) => added_by && added_by !== playlist.owner)}
    label={playlist.name}
    editable={playlist.editable && answer.value !== null}
    {editing}
    onplay={play}
    onmove={move}
    onremove={remove}
  />
  <States
    loading={!answer.value}
    error={answer.value ? null : answer.error}
    retry={answer.load}
    {skeleton}
    empty={playlist.entries.length === 0}
    nothing={t(playlist.smart ? 'smart.empty' : 'playlist.empty')}
    {remedy}
  />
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
