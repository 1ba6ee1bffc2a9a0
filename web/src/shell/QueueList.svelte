<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The whole queue, of which only the rows in view are in the page. A handle moves a song, by pointer or arrow keys. -->
<script lang="ts">
  import Grip from '@lucide/svelte/icons/grip-vertical';
  import X from '@lucide/svelte/icons/x';
  import { tick, untrack } from 'svelte';
  import { clock, joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { kept } from '../library/kept.svelte';
  import { movementFirst } from '../library/works';
  import { player } from '../player/player.svelte';
  import { nameOf } from '../together/names.svelte';
  import Cover from '../ui/Cover.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import Playing from '../ui/Playing.svelte';
  import { windowOf } from '../ui/window';

  const rowHeight = 56;
  const headingHeight = 36;
  const spare = 6;
  const playedShown = 3;
  /** Dragging this near the edge of the scrolling panel scrolls it. */
  const edge = { size: 56, speed: 0.25 };

  let list: HTMLElement;
  let top = $state(0);
  let viewHeight = $state(0);
  /** The list starts just before this song. */
  let anchor = $state(player.queue.index);
  let showsPlayed = $state(false);
  let drag = $state.raw<{ key: number; y: number; to: number | null } | null>(null);
  let announcement = $state('');

  const entries = $derived(player.queue.entries);
  const from = $derived(showsPlayed ? 0 : Math.max(0, Math.min(anchor, player.queue.index) - playedShown));
  const shown = $derived(windowOf(top, viewHeight, rowHeight, entries.length - from, spare));
  const left = $derived(entries.slice(player.queue.index + 1));
  const leftMs = $derived(left.reduce((sum, entry) => sum + entry.song.duration_ms, 0));
  /** The rows at which Up next, the list and the radio begin. */
  const headings = $derived(left.flatMap(({ origin }, at) => (at === 0 || origin !== left[at - 1].origin ? [player.queue.index + 1 + at] : [])));
  const topOf = (at: number) => (at - from) * rowHeight + headings.filter((heading) => heading <= at).length * headingHeight;
  const indexOf = (key: number) => entries.findIndex((entry) => entry.key === key);

  function look() {
    top = -list.getBoundingClientRect().top;
    viewHeight = innerHeight;
  }
  // The dialog around the list opens, and so gets its layout, after this effect.
  $effect(() => {
    const observer = new ResizeObserver(look);
    observer.observe(list);
    return () => observer.disconnect();
  });
  // The rows must not shift under a listener who has scrolled down or is dragging.
  $effect(() => {
    const { index } = player.queue;
    if (untrack(() => !drag && top <= 0)) anchor = index;
  });
  $effect(() => {
    if (from + shown.last >= entries.length) untrack(() => void player.loadMore());
  });

  function scroller(): Element {
    for (let parent = list.parentElement; parent; parent = parent.parentElement)
      if (parent.scrollHeight > parent.clientHeight && /auto|scroll/.test(getComputedStyle(parent).overflowY)) return parent;
    return document.documentElement;
  }

  // The list captures the pointer, because the dragged row leaves the page when it scrolls out of view.
  function grab(event: PointerEvent, key: number) {
    if (event.button !== 0 || !player.mayControl) return;
    list.setPointerCapture(event.pointerId);
    drag = { key, y: event.clientY, to: null };
    requestAnimationFrame(() => scrollAtEdges(scroller()));
  }
  function follow(y: number) {
    if (!drag) return;
    const offset = y - list.getBoundingClientRect().top;
    const row = Math.floor((offset - headings.filter((at) => topOf(at) <= offset).length * headingHeight) / rowHeight);
    drag = { ...drag, y, to: Math.max(from, Math.min(entries.length - 1, from + row)) };
  }
  function scrollAtEdges(panel: Element) {
    if (!drag || !list?.isConnected) return;
    if (drag.to !== null) {
      const box = panel.getBoundingClientRect();
      const [upper, lower] = [Math.max(0, box.top) + edge.size, Math.min(innerHeight, box.bottom) - edge.size];
      panel.scrollBy(0, edge.speed * (Math.min(0, drag.y - upper) + Math.max(0, drag.y - lower)));
      follow(drag.y);
    }
    requestAnimationFrame(() => scrollAtEdges(panel));
  }
  function drop() {
    if (drag && drag.to !== null) player.move(indexOf(drag.key), drag.to);
    drag = null;
  }

  async function moveByKey(event: KeyboardEvent, at: number) {
    const wanted = { ArrowUp: at - 1, ArrowDown: at + 1, Home: player.queue.index + 1, End: Infinity }[event.key];
    if (wanted === undefined) return;
    event.preventDefault();
    event.stopPropagation();
    const to = Math.max(from, Math.min(entries.length - 1, wanted));
    const { title } = entries[at].song;
    player.move(at, to);
    if (Math.abs(to - at) > 1) scroller().scrollBy(0, (to - at) * rowHeight);
    look();
    await tick();
    list.querySelector<HTMLElement>(`[aria-posinset="${to + 1}"] .handle`)?.focus();
    announcement = t('playlist.moved', { title, n: to + 1, of: entries.length });
  }
</script>

<svelte:window onscrollcapture={look} onresize={look} />

<div class="head">
  <span class="muted">{left.length > 0 ? joined(songCount(left.length), player.queue.rest ? t('queue.more') : span(leftMs)) : t('queue.none_left')}</span>
  <span class="toolbar">
    {#if from > 0}<button class="chip" onclick={() => (showsPlayed = true)}>{t('queue.played')}</button>{/if}
    <button class="chip" onclick={() => openDialog(import('../playlists/AddDialog.svelte'), { songs: entries.map(({ song }) => song) })}>{t('playlist.add')}</button>
    {#if left.length > 0 && (player.shared?.isHost ?? true)}<button class="chip" onclick={() => player.clear()}>{t('queue.clear')}</button>{/if}
  </span>
</div>
<ol bind:this={list} aria-label={t('queue.label')} style:height="{topOf(entries.length)}px"
  onpointermove={(event) => follow(event.clientY)} onpointerup={drop} onpointercancel={() => (drag = null)}>
  {#each entries.slice(from + shown.first, from + shown.last) as entry, index (entry.key)}
    {const at = $derived(from + shown.first + index)}
    {const playing = $derived(at === player.queue.index)}
    {const moved = $derived(drag?.to === at ? at - indexOf(drag.key) : 0)}
    <li aria-setsize={entries.length} aria-posinset={at + 1} style:height="{rowHeight}px" style:top="{topOf(at)}px"
      class={{ dim: at < player.queue.index || (!connection.reachable && !kept.has(entry.song.id)), lifted: drag?.key === entry.key, before: moved < 0, after: moved > 0 }}>
      {#if headings.includes(at)}<h3>{t(`queue.part.${entry.origin ?? 'list'}`)}</h3>{/if}
      <span class="cover">
        <Cover song={entry.song.cover_hash ? entry.song.id : null} version={entry.song.cover_hash} seed={entry.song.album_id ?? entry.song.artist_id} size={42} --cover-radius="7px" />
        {#if playing}<span class="mark"><Playing paused={!player.playing} /></span>{/if}
      </span>
      <span class="names">
        <button class={['cut', { playing }]} aria-current={playing || undefined} onclick={() => player.playEntry(entry.key)}
          aria-label={t('song.play', { title: movementFirst(entry.song.title), artist: entry.song.artist })}>{movementFirst(entry.song.title)}</button>
        <span class="cut muted small">{#if entry.addedBy}<span>{t('together.added_by', { user: nameOf(entry.addedBy) })}</span>{' · '}{/if}{entry.song.artist}</span>
      </span>
      <span class="figures muted small time">{clock(entry.song.duration_ms / 1000)}</span>
      <span class="tools">
        <button class="icon" aria-label={t('queue.remove', { title: entry.song.title })} disabled={player.shared?.mayRemove(entry.key) === false} onclick={() => player.remove(entry.key)}><X size={17} /></button>
        <button class="icon handle" aria-label={t('playlist.move', { title: entry.song.title })} title={t('playlist.move.how')} disabled={!player.mayControl}
          onpointerdown={(event) => grab(event, entry.key)} onkeydown={(event) => moveByKey(event, at)}><Grip size={18} /></button>
      </span>
    </li>
  {/each}
</ol>
<p class="hidden" role="status">{announcement}</p>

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
  h3 {
    position: absolute;
    inset: auto 8px calc(100% + 6px);
    font-size: 15px;
    pointer-events: none;
  }
  ol {
    container-type: inline-size;
    position: relative;
    overflow-anchor: none;
    user-select: none;
  }
  li {
    position: absolute;
    inset-inline: 0;
    display: grid;
    grid-template-columns: 42px minmax(0, 1fr) auto auto;
    align-items: center;
    gap: 12px;
    padding: 0 8px;
    border-radius: var(--radius-small);
  }
  .lifted,
  li:hover,
  li:focus-within {
    background: var(--line);
  }
  .dim .cover,
  .dim .names button {
    opacity: 0.7;
  }
  .before {
    box-shadow: inset 0 2px 0 var(--accent);
  }
  .after {
    box-shadow: inset 0 -2px 0 var(--accent);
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
    width: 36px;
    height: 44px;
  }
  .handle {
    cursor: grab;
    touch-action: none;
  }
  .small {
    font-size: 13.5px;
    text-align: end;
  }
  @media (hover: none) {
    .tools {
      opacity: 1;
    }
  }
  @container (max-width: 440px) {
    li {
      grid-template-columns: 42px minmax(0, 1fr) auto;
    }
    .time {
      display: none;
    }
  }
</style>
