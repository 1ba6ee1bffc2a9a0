<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  An album's artists, each linked to its page. -->
<script lang="ts">
  import type { Album } from '../api/types';

  let { album }: { album: Album } = $props();

  const artists = $derived(album.artists ?? [{ id: album.artist_id, name: album.artist }]);
</script>

{#each artists as { id, name }, index (id)}{index > 0 ? ', ' : ''}<a href="artist/{id}">{name}</a>{/each}
