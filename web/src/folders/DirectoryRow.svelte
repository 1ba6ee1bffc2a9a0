<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One directory of a list, as high as a song's row. A root has only its name until its details arrive. -->
<script lang="ts">
  import Folder from '@lucide/svelte/icons/folder';
  import type { Schemas } from '../api/types';
  import { joined, songCount, span } from '../format';
  import Cover from '../ui/Cover.svelte';
  import type { Directory } from './directories';
  import DirectoryMenu from './DirectoryMenu.svelte';

  let { directory, label }: { directory: Directory | Schemas['DirectoryName']; label?: string } = $props();

  const details = $derived('song_count' in directory ? directory : null);
</script>

<div class="row">
  <span class="lead">
    <Cover
      song={details?.cover_song ?? null}
      version={details?.cover_hash}
      seed={details?.album_id ?? directory.id}
      size={44}
      --cover-radius="7px"
    />
  </span>
  <span class="names">
    <a class="cut" href="folder/{directory.id}" title={label ?? directory.name}>{label ?? directory.name}</a>
    <span class="muted cut">
      <Folder size={13} />
      {details?.song_count ? joined(songCount(details.song_count), span(details.duration_ms)) : ''}
    </span>
  </span>
  {#if details}<DirectoryMenu directory={details} context />{/if}
</div>

<style>
  .row {
    position: relative;
    display: flex;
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
    flex: none;
    width: 44px;
  }
  .names {
    display: grid;
    flex: 1;
    grid-template-columns: minmax(0, 1fr);
  }
  a {
    font-weight: 560;
  }
  a::after {
    content: '';
    position: absolute;
    inset: 0;
  }
  .muted {
    font-size: 14px;
  }
  .muted :global(svg) {
    display: inline;
    vertical-align: -1px;
  }
  .row > :global(.icon) {
    position: relative;
    z-index: 1;
  }
</style>
