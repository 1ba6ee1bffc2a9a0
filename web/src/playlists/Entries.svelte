<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The songs of a playlist, to select and to reorder by dragging or with the arrow keys. -->
<script lang="ts">
  import CheckCheck from '@lucide/svelte/icons/check-check';
  import Grip from '@lucide/svelte/icons/grip-vertical';
  import ListEnd from '@lucide/svelte/icons/list-end';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import Trash from '@lucide/svelte/icons/trash';
  import X from '@lucide/svelte/icons/x';
  import { tick } from 'svelte';
  import { MediaQuery, SvelteSet } from 'svelte/reactivity';
  import type { PlaylistEntry } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import { sideways } from '../ui/screen';
  import SongRow from '../ui/SongRow.svelte';
  import VirtualList from '../ui/VirtualList.svelte';

  interface Props {
    entries: PlaylistEntry[];
    label: string;
    editable: boolean;
    /** False while the entries are filtered or sorted. */
    movable: boolean;
    showsAuthors: boolean;
    /** Narrow screens show the checkboxes and handles only while editing. */
    editing: boolean;
    onplay: (index: number) => void;
    onmove: (ids: ReadonlySet<string>, before: number) => void;
    onremove: (ids: string[]) => void;
  }
  let { entries, label, editable, movable, showsAuthors, editing, onplay, onmove, onremove }: Props = $props();

  const rowHeight = 60;
  const edge = $derived(
    sideways.current ? { top: 40, bottom: 90, speed: 0.25 } : { top: 110, bottom: 170, speed: 0.25 },
  );
  const labelled = new MediaQuery('(min-width: 1100px)');
  const selected = new SvelteSet<string>();
  let anchor = 0;
  let list: HTMLElement;
  let drag = $state<{ ids: ReadonlySet<string>; before: number; y: number; moved: boolean } | null>(null);
  let announcement = $state('');

  const chosen = $derived(entries.filter(({ id }) => selected.has(id)));
  const songsOf = (some: PlaylistEntry[]) => some.map(({ song }) => song);
  /** A selected row takes the whole selection with it. */
  const movedWith = (id: string): ReadonlySet<string> => new Set(selected.has(id) ? selected : [id]);

  function select(event: MouseEvent, index: number) {
    const on = !selected.has(entries[index].id);
    const from = event.shiftKey ? anchor : index;
    for (const { id } of entries.slice(Math.min(from, index), Math.max(from, index) + 1))
      selected[on ? 'add' : 'delete'](id);
    anchor = index;
  }

  // The list captures the pointer, because the dragged row leaves the page when it scrolls out of view.
  function grab(event: PointerEvent, index: number) {
    if (event.button !== 0) return;
    list.setPointerCapture(event.pointerId);
    drag = { ids: movedWith(entries[index].id), before: index, y: event.clientY, moved: false };
    requestAnimationFrame(scrollAtEdges);
  }
  function follow(y: number) {
    if (!drag) return;
    const before = Math.round((y - list.getBoundingClientRect().top) / rowHeight);
    drag = { ...drag, y, moved: true, before: Math.max(0, Math.min(entries.length, before)) };
  }
  function scrollAtEdges() {
    if (!drag) return;
    if (drag.moved) {
      scrollBy(0, edge.speed * (Math.min(0, drag.y - edge.top) + Math.max(0, drag.y - innerHeight + edge.bottom)));
      follow(drag.y);
    }
    requestAnimationFrame(scrollAtEdges);
  }
  function drop() {
    if (drag?.moved) onmove(drag.ids, drag.before);
    drag = null;
  }

  async function moveByKey(event: KeyboardEvent, index: number) {
    const { id, song } = entries[index];
    const ids = movedWith(id);
    const places = entries.flatMap((entry, at) => (ids.has(entry.id) ? [at] : []));
    const before = { ArrowUp: places[0] - 1, ArrowDown: places.at(-1)! + 2, Home: 0, End: entries.length }[event.key];
    if (before === undefined) return;
    event.preventDefault();
    onmove(ids, Math.max(0, Math.min(entries.length, before)));
    await tick();
    const now = entries.findIndex((entry) => entry.id === id);
    const y = list.getBoundingClientRect().top + now * rowHeight;
    if (y < edge.top || y > innerHeight - edge.bottom - rowHeight) {
      scrollBy(0, y - innerHeight / 2);
      await new Promise(requestAnimationFrame);
      await tick();
    }
    list.querySelector<HTMLElement>(`[aria-posinset="${now + 1}"] .handle`)?.focus({ preventScroll: true });
    announcement = t('playlist.moved', { title: song.title, n: now + 1, of: entries.length });
  }

  function queueChosen() {
    player.add(songsOf(chosen), 'last');
    selected.clear();
  }
  function remove(ids: string[]) {
    onremove(ids);
    for (const id of ids) selected.delete(id);
  }
</script>

<!-- svelte-ignore a11y_no_static_element_interactions -->
<div
  bind:this={list}
  class="list"
  class:editing
  onpointermove={(event) => follow(event.clientY)}
  onpointerup={drop}
  onpointercancel={() => (drag = null)}
>
  <VirtualList items={entries} {rowHeight} {label}>
    {#snippet row({ id, song, added_by }: PlaylistEntry, index: number)}
      <div class="entry" class:lifted={selected.has(id) || drag?.ids.has(id)}>
        <label class="check tool">
          <input
            type="checkbox"
            aria-label={t('playlist.select', { title: song.title })}
            checked={selected.has(id)}
            onclick={(event) => select(event, index)}
          />
        </label>
        <SongRow
          {song}
          addedBy={showsAuthors ? added_by : undefined}
          onplay={() => onplay(index)}
          onremove={editable ? () => remove([id]) : undefined}
        />
        {#if editable && movable}
          <button
            class="icon handle tool"
            aria-label={t('playlist.move', { title: song.title })}
            title={t('playlist.move.how')}
            onpointerdown={(event) => grab(event, index)}
            onkeydown={(event) => moveByKey(event, index)}><Grip size={18} /></button
          >
        {/if}
      </div>
    {/snippet}
  </VirtualList>
  {#if drag?.moved}<div class="target" style:top="{drag.before * rowHeight}px"></div>{/if}
</div>
<p class="hidden" role="status">{announcement}</p>
{#snippet action(Icon: typeof X, text: string, onclick: () => void)}
  <button class={labelled.current ? 'chip' : 'icon'} aria-label={text} title={text} {onclick}>
    {#if labelled.current}{text}{:else}<Icon size={20} />{/if}
  </button>
{/snippet}
{#if chosen.length > 0}
  <div class="toolbar" class:docked={player.song} role="toolbar" aria-label={t('playlist.selection')}>
    <strong class="cut">{t('playlist.selected', { n: chosen.length })}</strong>
    {@render action(CheckCheck, t('playlist.select_all'), () => entries.forEach(({ id }) => selected.add(id)))}
    {@render action(ListEnd, t('queue.add'), queueChosen)}
    {@render action(ListPlus, t('playlist.add'), () =>
      openDialog(import('./AddDialog.svelte'), { songs: songsOf(chosen) }),
    )}
    {#if editable}{@render action(Trash, t('action.remove'), () => remove(chosen.map(({ id }) => id)))}{/if}
    {@render action(X, t('action.cancel'), () => selected.clear())}
  </div>
{/if}

<style>
  .list {
    position: relative;
  }
  .entry {
    display: flex;
    align-items: center;
    border-radius: var(--radius-small);
  }
  .entry > :global(.row) {
    flex: 1;
    min-width: 0;
  }
  .lifted {
    background: var(--line);
  }
  .check {
    padding: 20px 8px 19px;
  }
  .handle {
    cursor: grab;
    touch-action: none;
  }
  .target {
    position: absolute;
    inset-inline: 0;
    height: 2px;
    background: var(--accent);
  }
  .toolbar {
    position: sticky;
    z-index: 9;
    bottom: calc(var(--tabs) + 12px);
    margin-top: 8px;
    padding: 10px 14px;
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: var(--shadow);
  }
  .docked {
    bottom: calc(var(--tabs) + 100px);
  }
  strong {
    flex: 1;
  }
  @media (max-width: 1099px) {
    .toolbar {
      gap: 0;
      padding: 4px 4px 4px 14px;
    }
  }
  @media (max-height: 500px) and (min-width: 560px) and (max-width: 899px) {
    .docked {
      bottom: 70px;
    }
  }
  @media (max-width: 759px) {
    .list:not(.editing) .tool,
    .editing :global(.row > button) {
      display: none;
    }
  }
</style>
