<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One song of a list: a click plays it. -->
<script lang="ts">
  import Download from '@lucide/svelte/icons/circle-check-big';
  import Heart from '@lucide/svelte/icons/heart';
  import type { Highlight, Song } from '../api/types';
  import { clock } from '../format';
  import { t } from '../i18n/index.svelte';
  import { kept } from '../library/kept.svelte';
  import { annotations } from '../personal/annotations.svelte';
  import { player } from '../player/player.svelte';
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
    /** Offers to remove the song from the playlist that shows it. */
    onremove?: () => void;
  }
  let { song, onplay, lead = 'cover', showAlbum = true, shortTitle, onremove }: Props = $props();

  const current = $derived(player.song?.id === song.id);
</script>

<div class="row" class:current class:wide={showAlbum} class:numbered={lead === 'track'}>
  <span class="lead">
    {#if lead === 'track'}
      {#if current}<Playing paused={!player.playing} />{:else}<span class="muted figures">{song.track ?? '·'}</span>{/if}
    {:else}
      <Cover song={song.cover_hash ? song.id : null} version={song.cover_hash} seed={song.album_id ?? song.artist_id} size={44} --cover-radius="7px" />
      {#if current}<span class="over"><Playing paused={!player.playing} /></span>{/if}
    {/if}
  </span>
  <span class="names">
    <button class="title cut" aria-label={t('song.play', { title: song.title, artist: song.artist })}
      aria-current={current || undefined} onclick={onplay}><Highlighted text={shortTitle ?? song.title} field="title" highlights={song.highlights} /></button>
    <span class="artist muted cut"><ArtistLinks {song} /></span>
  </span>
  {#if showAlbum}
    {#if song.album_id}
      <a class="album muted cut" href="album/{song.album_id}"><Highlighted text={song.album} field="album" highlights={song.highlights} /></a>
    {:else}<span class="album"></span>{/if}
  {/if}
  <span class="marks">
    {#if annotations.of('songs', song.id).starred}<Heart class="heart" size={15} fill="currentColor" role="img" aria-label={t('favorites.is')} />{/if}
    {#if kept.has(song.id)}<Download size={16} role="img" aria-label={t('kept.is')} />
    {:else if kept.fetching.has(song.id)}<span class="muted figures">{Math.floor(kept.fetching.get(song.id)! * 100)}%</span>{/if}
  </span>
  <span class="length muted figures">{clock(song.duration_ms / 1000)}</span>
  <SongMenu {song} {onremove} />
</div>

<style>
  .row {
    position: relative;
    display: grid;
    grid-template-columns: 44px minmax(0, 1fr) 48px 46px 40px;
    align-items: center;
    gap: 14px;
    height: 60px;
    padding: 0 8px 0 10px;
    border-radius: var(--radius-small);
  }
  .row:hover {
    background: var(--surface);
  }
  .lead {
    position: relative;
    display: grid;
    place-items: center;
    width: 44px;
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
    min-width: 0;
    justify-items: start;
  }
  .names > * {
    max-width: 100%;
  }
  .title {
    font-weight: 560;
    text-align: start;
  }
  .title::after {
    content: '';
    position: absolute;
    inset: 0;
  }
  .current .title {
    color: var(--accent-text);
  }
  .artist {
    font-size: 14px;
  }
  .artist,
  .album,
  .row > :global(button) {
    position: relative;
    z-index: 1;
  }
  .marks {
    display: flex;
    align-items: center;
    justify-content: flex-end;
    gap: 6px;
    color: var(--good);
    font-size: 12px;
  }
  .marks :global(.heart) {
    color: var(--accent-text);
  }
  .length {
    text-align: end;
    font-size: 14px;
  }
  .album {
    display: none;
    font-size: 14px;
  }
  @media (min-width: 760px) {
    .wide {
      grid-template-columns: 44px minmax(0, 5fr) minmax(0, 4fr) 48px 46px 40px;
    }
    .album {
      display: block;
      justify-self: start;
      max-width: 100%;
    }
  }
  @media (max-width: 480px) {
    .row {
      grid-template-columns: 44px minmax(0, 1fr) auto 40px;
      gap: 8px;
      padding-inline: 0;
    }
    .numbered {
      grid-template-columns: 24px minmax(0, 1fr) auto 40px;
    }
    .numbered .lead {
      width: 24px;
    }
    .length {
      display: none;
    }
    .title {
      max-height: 2.4em;
      line-height: 1.2;
      white-space: normal;
      overflow-wrap: anywhere;
    }
    /* A tap on the row plays; the menu leads to the artist. */
    .artist {
      pointer-events: none;
    }
  }
</style>
