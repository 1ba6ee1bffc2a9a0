<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import Play from '@lucide/svelte/icons/play';
  import type { Mix } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';
  import Cover from '../ui/Cover.svelte';
  import { mixContext, mixReason, mixTitle } from './wording';

  let { mix }: { mix: Mix } = $props();

  const title = $derived(mixTitle(mix));
  const albums = $derived([...new Map(mix.songs.map((song) => [song.album_id, song])).values()]);
  const covers = $derived(albums.slice(0, albums.length < 4 ? 1 : 4));
</script>

<li>
  <a href="mix/{encodeURIComponent(mix.id)}">
    <div class={['covers', { four: covers.length > 1 }]}>
      {#each covers as { id, cover_hash, album_id, artist_id } (id)}
        <Cover
          song={cover_hash ? id : null}
          version={cover_hash}
          seed={album_id ?? artist_id}
          size={covers.length > 1 ? 96 : 192}
        />
      {/each}
    </div>
    <strong class="clamp">{title}</strong>
    <span class="muted clamp">{mixReason(mix)}</span>
  </a>
  <div class="over">
    <button
      class="button primary"
      aria-label={t(player.onlyAdds ? 'together.add.album' : 'album.play', { title })}
      onclick={() => player.playList({ songs: mix.songs, context: mixContext(mix) })}
    >
      {#if player.onlyAdds}<ListPlus size={20} />{:else}<Play size={20} fill="currentColor" />{/if}
    </button>
  </div>
</li>

<style>
  li {
    position: relative;
  }
  a:hover {
    text-decoration: none;
  }
  .covers {
    display: grid;
    margin-bottom: 10px;
    border-radius: var(--radius);
    overflow: hidden;
    --cover-radius: 0;
  }
  .four {
    grid-template-columns: 1fr 1fr;
  }
  strong {
    font-weight: 600;
  }
  .muted {
    font-size: 14px;
    --lines: 3;
  }
  .over {
    position: absolute;
    inset: 0 0 auto;
    display: grid;
    place-content: end;
    aspect-ratio: 1;
    padding: 8px;
    pointer-events: none;
  }
  .over button {
    width: 42px;
    padding: 0;
    box-shadow: 0 4px 14px #0008;
    pointer-events: auto;
  }
</style>
