<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The songs of a playlist, to select and to reorder by dragging or with the arrow keys. -->
<script lang="ts">
  import Grip from '@lucide/svelte/icons/grip-vertical';
  import { tick } from 'svelte';
  import { SvelteSet } from 'svelte/reactivity';
  import type { PlaylistEntry } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import SelectionBar from '../selection/SelectionBar.svelte';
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

  function remove(ids: string[]) {
    onremove(ids);
    for (const id of ids) selected.delete(id);
  }
</script>

<!-- svelte-ignore a11y_no_static_element_interactions -->
<div
  bind:this={list}
  class={['list', { editing }]}
  onpointermove={(event) => follow(event.clientY)}
  onpointerup={drop}
  onpointercancel={() => (drag = null)}
>
  <VirtualList items={entries} {rowHeight} {label}>
    {#snippet row({ id, song, added_by }: PlaylistEntry, index: number)}
      <div class={['entry', { lifted: selected.has(id) || drag?.ids.has(id) }]}>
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
          selectable={false}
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
            onkeydown={(event) => moveByKey(event, index)}
          >
            <Grip size={18} />
          </button>
        {/if}
      </div>
    {/snippet}
  </VirtualList>
  {#if drag?.moved}<div class="target" style:top="{drag.before * rowHeight}px"></div>{/if}
</div>
<p class="hidden" role="status">{announcement}</p>
<SelectionBar
  songs={songsOf(chosen)}
  onclear={() => selected.clear()}
  onall={() => entries.forEach(({ id }) => selected.add(id))}
  onremove={editable ? () => remove(chosen.map(({ id }) => id)) : undefined}
/>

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
  @media (max-width: 759px) {
    .list:not(.editing) .tool,
    .editing :global(.row > button) {
      display: none;
    }
  }
</style>
