<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import type { PlaylistInfo } from '../api/personal';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { nameOf } from '../people/names.svelte';
  import Cover from '../ui/Cover.svelte';

  let { playlist, detail }: { playlist: PlaylistInfo; detail?: string } = $props();
</script>

<a href="playlist/{playlist.id}">
  <Cover {playlist} song={playlist.cover_song} seed={playlist.id} size={220} />
  <span class="name cut">{playlist.name}</span>
  <span class="muted cut">
    {detail ?? joined(nameOf(playlist.owner), playlist.smart && t('smart.badge'), songCount(playlist.song_count))}
  </span>
</a>

<style>
  a {
    display: grid;
    align-content: start;
    min-width: 0;
  }
  .name {
    margin-top: 10px;
    font-weight: 600;
  }
  .muted {
    font-size: 14px;
  }
</style>
