<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The title of the browser tab: the song while one plays, otherwise the page. -->
<script lang="ts" module>
  export const page = $state({ title: '' });
</script>

<script lang="ts">
  import { joined } from '../format';
  import { player } from '../player/player.svelte';

  const song = $derived(player.playing ? player.song : null);
</script>

<svelte:head><title>{song ? joined(song.title, song.artist) : joined(page.title, 'Kadenza')}</title></svelte:head>
