<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import type { PlaylistInfo } from '../api/personal';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import Cover from '../ui/Cover.svelte';

  let { playlist }: { playlist: PlaylistInfo } = $props();
</script>

<a href="playlist/{playlist.id}">
  <Cover song={playlist.cover_song} seed={playlist.id} size={220} />
  <span class="name cut">{playlist.name}</span>
  <span class="muted cut"
    >{joined(
      playlist.smart && t('smart.badge'),
      songCount(playlist.song_count),
      playlist.owner !== session.current?.user && playlist.owner,
    )}</span
  >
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
