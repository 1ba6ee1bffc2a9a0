<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Downloads songs for offline listening, cancels that, or removes them. -->
<script lang="ts">
  import Check from '@lucide/svelte/icons/circle-check-big';
  import Down from '@lucide/svelte/icons/circle-arrow-down';
  import Stop from '@lucide/svelte/icons/circle-stop';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { kept } from '../library/kept.svelte';
  import { middleware } from '../middleware.svelte';

  interface Props {
    songs: Song[];
    /** A menu item instead of an icon. */
    item?: boolean;
    /** For a playlist, which is stored besides its songs: whether it is. */
    stored?: boolean;
    onchange?: (downloaded: boolean) => void;
  }
  let { songs, item = false, stored = true, onchange }: Props = $props();

  const pending = $derived(songs.filter(({ id }) => kept.fetching.has(id)));
  const done = $derived(stored && songs.length > 0 && songs.every(({ id }) => kept.has(id)));
  const label = $derived(t(pending.length > 0 ? 'kept.cancel' : done ? 'kept.drop' : 'kept.keep'));
  const Icon = $derived(pending.length > 0 ? Stop : done ? Check : Down);

  function toggle() {
    const download = pending.length === 0 && !done;
    onchange?.(download);
    void (download ? kept.keep(songs) : kept.drop((done ? songs : pending).map(({ id }) => id)));
  }
</script>

{#if middleware.missing}
  {#if item}<a role="menuitem" href="kept"><Down size={18} /> {label}</a>{/if}
{:else if item}
  <button role="menuitem" onclick={toggle}><Icon size={18} /> {label}</button>
{:else}
  <button class="icon" class:on={done} disabled={songs.length === 0} aria-label={label} title={label} onclick={toggle}><Icon size={22} /></button>
{/if}
