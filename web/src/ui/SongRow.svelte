<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One song of a list: a click plays it, or selects it while others are selected. -->
<script lang="ts">
  import Download from '@lucide/svelte/icons/circle-check-big';
  import Waiting from '@lucide/svelte/icons/circle-arrow-down';
  import Heart from '@lucide/svelte/icons/heart';
  import User from '@lucide/svelte/icons/circle-user-round';
  import type { Snippet } from 'svelte';
  import type { Highlight, Song } from '../api/types';
  import { clock } from '../format';
  import { t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { kept } from '../library/kept.svelte';
  import { nameOf } from '../people/names.svelte';
  import { annotations } from '../personal/annotations.svelte';
  import { playIntent } from '../player/intent';
  import { player } from '../player/player.svelte';
  import { selection, toggleSelected } from '../selection/selection.svelte';
  import ArtistLinks from './ArtistLinks.svelte';
  import Cover from './Cover.svelte';
  import Highlighted from './Highlighted.svelte';
  import Playing from './Playing.svelte';
  import SongMenu from './SongMenu.svelte';

  interface Props {
    song: Song & { highlights?: Highlight[] };
    onplay: () => void;
    /** In front: the cover, or the number on the album. */
    lead?: 'cover' | 'track';
    showAlbum?: boolean;
    /** The title without the name of the work, which a heading shows. */
    shortTitle?: string;
    /** Instead of the title, also for screen readers. */
    name?: string;
    /** Who put it into the playlist that shows it. */
    addedBy?: string;
    /** Offers to remove the song from the playlist that shows it. */
    onremove?: () => void;
    /** Instead of the heart and the menu, which need an account. */
    actions?: Snippet;
    /** False in a list that has its own selection. */
    selectable?: boolean;
  }
  let { song, onplay, lead = 'cover', showAlbum = true, name, shortTitle = name, addedBy, onremove, actions, selectable = !actions }: Props = $props();

  const current = $derived(player.song?.id === song.id);
  const selecting = $derived(selectable && selection.size > 0);
  const starred = $derived(annotations.of('songs', song.id).starred !== null);
  const unavailable = $derived((song.missing || song.removed || !connection.reachable) && !kept.has(song.id));
</script>

<div class={['row', { selected: selecting && selection.has(song.id), current, unavailable, numbered: lead === 'track' }]} {...playIntent(() => (current || selecting ? undefined : song))}>
  <span class="lead">
    {#if selecting}
      <label class="check"><input type="checkbox" aria-label={t('playlist.select', { title: song.title })} checked={selection.has(song.id)} onchange={() => toggleSelected(song)} /></label>
    {:else if lead === 'track'}
      {#if current}<Playing paused={!player.playing} />{:else}<span class="muted figures">{song.track ?? '·'}</span>{/if}
    {:else}
      <Cover song={song.cover_hash ? song.id : null} version={song.cover_hash} seed={song.album_id ?? song.artist_id} size={44} --cover-radius="7px" />
      {#if current}<span class="over"><Playing paused={!player.playing} /></span>{/if}
    {/if}
  </span>
  <span class="names">
    <button class="title" aria-label={t(selecting ? 'playlist.select' : player.onlyAdds ? 'together.add.song' : 'song.play', { title: name ?? song.title, artist: song.artist })}
      aria-current={current || undefined} onclick={(event) => (selecting || (selectable && (event.ctrlKey || event.metaKey)) ? toggleSelected(song) : onplay())}><span class="clamp"><Highlighted text={shortTitle ?? song.title} field="title" highlights={song.highlights} /></span></button>
    <span class="byline muted"><span class="artist cut">{#if song.removed}<strong>{t('song.removed')}</strong>{' · '}{:else if song.missing}<strong title={t('song.missing.why')}>{t('song.missing')}</strong>{' · '}{/if}<ArtistLinks {song} /></span>
      {#if addedBy}<span class="adder cut" title={t('credits.added_by', { name: nameOf(addedBy) })}><User size={13} role="img" aria-label={t('credits.filter')} /> {nameOf(addedBy)}</span>{/if}</span>
  </span>
  {#if showAlbum}
    <span class="album muted cut">
      {#if song.album_id}<a href="album/{song.album_id}"><Highlighted text={song.album} field="album" highlights={song.highlights} /></a>{/if}
    </span>
  {/if}
  <span class="marks">
    {#if kept.has(song.id)}<Download size={16} role="img" aria-label={t('kept.is')} />
    {:else if kept.fetching.has(song.id)}<span class="muted figures">{Math.floor(kept.fetching.get(song.id)! * 100)}%</span>
    {:else if kept.isMissing(song.id)}<Waiting class="muted" size={16} role="img" aria-label={t('kept.missing')} />{/if}
  </span>
  {#if !actions}
    <button class="icon heart" aria-label={t('favorites.named', { title: song.title })} aria-pressed={starred}
      title={t(starred ? 'favorites.remove' : 'favorites.add')} onclick={() => annotations.toggleStar('songs', song.id)}>
      <Heart size={18} fill={starred ? 'currentColor' : 'none'} /></button>
  {/if}
  <span class="length muted figures">{clock(song.duration_ms / 1000)}</span>
  {#if actions}{@render actions()}{:else}<SongMenu {song} {onremove} onselect={selectable && !selecting ? () => toggleSelected(song) : undefined} context />{/if}
</div>

<style>
  .row {
    position: relative;
    display: flex;
    align-items: center;
    gap: 6px;
    height: 60px;
    padding: 0 8px 0 10px;
    border-radius: var(--radius-small);
  }
  .row:hover {
    background: var(--surface);
  }
  .row.selected {
    background: var(--line);
  }
  .lead {
    position: relative;
    display: grid;
    place-items: center;
    flex: none;
    width: 44px;
    margin-right: 8px;
  }
  .over {
    position: absolute;
    inset: 0;
    display: grid;
    place-items: center;
    border-radius: 7px;
    background: #0009;
  }
  .names {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    flex: 5;
    min-width: 0;
    justify-items: start;
  }
  .names > * {
    max-width: 100%;
  }
  .title {
    font-weight: 560;
    text-align: start;
    --lines: 1;
  }
  .title::after {
    content: '';
    position: absolute;
    inset: 0;
  }
  .unavailable .title {
    color: var(--muted);
    font-weight: 400;
  }
  .unavailable .lead {
    opacity: 0.45;
  }
  .current .title {
    color: var(--accent-text);
  }
  .byline {
    display: flex;
    gap: 10px;
    min-width: 0;
    font-size: 14px;
  }
  .adder {
    display: flex;
    align-items: center;
    flex: none;
    gap: 3px;
    max-width: 90px;
  }
  .check,
  .artist,
  .album a,
  .row > :global(.icon) {
    position: relative;
    z-index: 1;
  }
  .marks {
    display: flex;
    align-items: center;
    justify-content: flex-end;
    flex: none;
    min-width: 32px;
    color: var(--good);
    font-size: 12px;
  }
  .row:not(:hover, :focus-within) .heart[aria-pressed='false'] {
    opacity: 0.7;
  }
  .length {
    flex: none;
    width: 46px;
    text-align: end;
    font-size: 14px;
  }
  .album {
    display: none;
    font-size: 14px;
  }
  @media (min-width: 760px) {
    .album {
      display: block;
      flex: 4;
      margin-left: 8px;
    }
  }
  @media (max-width: 480px) {
    .row {
      gap: 0;
      padding-inline: 0;
    }
    .lead {
      margin-right: 10px;
    }
    .numbered .lead {
      width: 24px;
    }
    .marks {
      min-width: 0;
    }
    .length {
      display: none;
    }
    .row > :global(.icon) {
      width: 36px;
    }
    .title {
      line-height: 1.2;
      --lines: 2;
    }
    /* A tap on the row plays; the menu leads to the artist. */
    .artist {
      pointer-events: none;
    }
  }
</style>
