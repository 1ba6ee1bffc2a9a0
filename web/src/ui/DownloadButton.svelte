<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Downloads songs for offline listening, cancels that, or removes them. -->
<script lang="ts">
  import Check from '@lucide/svelte/icons/circle-check-big';
  import Down from '@lucide/svelte/icons/circle-arrow-down';
  import Stop from '@lucide/svelte/icons/circle-stop';
  import LoaderCircle from '@lucide/svelte/icons/loader-circle';
  import type { Playlist } from '../api/personal';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { kept } from '../library/kept.svelte';
  import { checking, removePlaylist, removeSongs } from '../library/removal.svelte';
  import { downloadedPlaylists } from '../playlists/downloaded.svelte';
  import ExplainedItem from './ExplainedItem.svelte';

  interface Props {
    songs: Song[];
    /** A song's menu item instead of an icon. It removes the song even from downloaded playlists. */
    item?: boolean;
    /** The playlist that the songs make up. */
    playlist?: Playlist;
  }
  let { songs, item = false, playlist }: Props = $props();

  /** The songs whose download this button can undo. */
  const own = $derived.by(() => {
    if (playlist) return downloadedPlaylists.has(playlist.id) ? songs : [];
    return songs.filter(({ id }) => item || !kept.isPlaylistOnly(id));
  });
  const pending = $derived(own.filter(({ id }) => kept.isMissing(id)));
  /** A playlist that lists nothing any more may still be downloaded. */
  const isEmptied = $derived(playlist?.entries.length === 0 && downloadedPlaylists.has(playlist.id));
  const done = $derived(
    isEmptied || (songs.length > 0 && own.length === songs.length && own.every(({ id }) => kept.has(id))),
  );
  const label = $derived(t(pending.length > 0 ? 'kept.cancel' : done ? 'kept.drop' : 'kept.keep'));
  const about = $derived(pending.length > 0 || done ? undefined : t('kept.keep.about'));
  const busy = $derived(playlist ? checking.has(playlist.id) : done && songs.every(({ id }) => checking.has(id)));
  const Icon = $derived(busy ? LoaderCircle : pending.length > 0 ? Stop : done ? Check : Down);

  function toggle() {
    if (busy) return;
    if (pending.length === 0 && !done) return playlist ? kept.keepPlaylist(playlist) : kept.keep(songs);
    if (playlist) return done ? removePlaylist(playlist) : kept.cancelPlaylist(playlist.id);
    const remove = (item ? kept.drop : kept.release).bind(kept);
    return done ? removeSongs(songs, remove) : remove(pending.map(({ id }) => id));
  }
</script>

{#if item}
  <ExplainedItem icon={Icon} {label} {about} onclick={toggle} />
{:else}
  <button
    class={['icon', { on: done }]}
    disabled={songs.length === 0 && !isEmptied}
    aria-label={label}
    aria-busy={busy}
    title={about ? `${label}: ${about}` : label}
    onclick={toggle}
  >
    <Icon size={22} />
  </button>
{/if}

<style>
  [aria-busy='true'] :global(svg) {
    animation: spin 1s linear infinite;
  }
</style>
