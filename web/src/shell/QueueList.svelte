<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The songs to come; they can be dragged, or moved by the keyboard. -->
<script lang="ts">
  import ArrowDown from '@lucide/svelte/icons/arrow-down';
  import ArrowUp from '@lucide/svelte/icons/arrow-up';
  import X from '@lucide/svelte/icons/x';
  import { clock, joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { movementFirst } from '../library/works';
  import { player } from '../player/player.svelte';
  import Cover from '../ui/Cover.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import Playing from '../ui/Playing.svelte';

  const shownMax = 100;
  let dragged = $state<number | null>(null);
  let over = $state<number | null>(null);

  const entries = $derived(player.queue.entries);
  const from = $derived(Math.max(0, player.queue.index - 3));
  const shown = $derived(entries.slice(from, from + shownMax));
  const left = $derived(entries.slice(player.queue.index + 1));
  const leftMs = $derived(left.reduce((sum, entry) => sum + entry.song.duration_ms, 0));

  function drop(at: number) {
    if (dragged !== null) player.move(dragged, at);
    dragged = over = null;
  }
</script>

<div class="head">
  <span class="muted">{left.length > 0 ? joined(t('queue.left'), songCount(left.length), span(leftMs)) : t('queue.none_left')}</span>
  <span class="toolbar">
    <button class="chip" onclick={() => openDialog(import('../playlists/AddDialog.svelte'), { songs: entries.map(({ song }) => song) })}>{t('playlist.add')}</button>
    {#if left.length > 0}<button class="chip" onclick={() => player.clear()}>{t('queue.clear')}</button>{/if}
  </span>
</div>
<ol aria-label={t('queue.label')}>
  {#each shown as entry, index (entry.key)}
    {@const at = from + index}
    {@const playing = at === player.queue.index}
    <li class:past={at < player.queue.index} class:over={over === at} draggable="true"
      ondragstart={() => (dragged = at)} ondragover={(event) => { event.preventDefault(); over = at; }}
      ondragend={() => (dragged = over = null)} ondrop={() => drop(at)}>
      <span class="cover">
        <Cover song={entry.song.cover_hash ? entry.song.id : null} version={entry.song.cover_hash} seed={entry.song.album_id ?? entry.song.artist_id} size={42} --cover-radius="7px" />
        {#if playing}<span class="mark"><Playing paused={!player.playing} /></span>{/if}
      </span>
      <span class="names">
        <button class="cut" class:playing aria-current={playing || undefined} onclick={() => player.playEntry(entry.key)}
          aria-label={t('song.play', { title: movementFirst(entry.song.title), artist: entry.song.artist })}>{movementFirst(entry.song.title)}</button>
        <span class="cut muted small">{entry.song.artist}</span>
      </span>
      <span class="tools">
        <button class="icon" disabled={at === 0} aria-label={t('queue.up', { title: entry.song.title })} onclick={() => player.move(at, at - 1)}><ArrowUp size={17} /></button>
        <button class="icon" disabled={at === entries.length - 1} aria-label={t('queue.down', { title: entry.song.title })} onclick={() => player.move(at, at + 1)}><ArrowDown size={17} /></button>
        <button class="icon" aria-label={t('queue.remove', { title: entry.song.title })} onclick={() => player.remove(entry.key)}><X size={17} /></button>
      </span>
      <span class="figures muted small">{clock(entry.song.duration_ms / 1000)}</span>
    </li>
  {/each}
</ol>

<style>
  .head {
    display: flex;
    align-items: center;
    flex-wrap: wrap;
    justify-content: space-between;
    gap: 12px;
    min-height: 36px;
    margin-bottom: 8px;
  }
  li {
    position: relative;
    display: grid;
    grid-template-columns: 42px minmax(0, 1fr) auto 44px;
    align-items: center;
    gap: 12px;
    min-height: 56px;
    padding: 0 8px;
    border-radius: var(--radius-small);
  }
  li:hover,
  li:focus-within {
    background: var(--line);
  }
  .past {
    opacity: 0.7;
  }
  .over {
    box-shadow: inset 0 2px 0 var(--accent);
  }
  .cover {
    position: relative;
  }
  .mark {
    position: absolute;
    inset: 0;
    display: grid;
    place-items: center;
    border-radius: 7px;
    background: #0009;
  }
  .names {
    display: grid;
    justify-items: start;
    min-width: 0;
  }
  .names > * {
    max-width: 100%;
  }
  .names button::after {
    content: '';
    position: absolute;
    inset: 0;
  }
  .playing {
    color: var(--accent-text);
    font-weight: 600;
  }
  .tools {
    position: relative;
    z-index: 1;
    display: flex;
    opacity: 0;
  }
  li:hover .tools,
  li:focus-within .tools {
    opacity: 1;
  }
  .tools .icon {
    width: 32px;
    height: 36px;
  }
  .small {
    font-size: 13.5px;
    text-align: end;
  }
  @media (hover: none) {
    .tools {
      opacity: 1;
    }
    .tools .icon:not(:last-child) {
      display: none;
    }
  }
</style>
