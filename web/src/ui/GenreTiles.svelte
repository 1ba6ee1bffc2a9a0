<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import type { Genre } from '../api/types';
  import { albumCount, joined, songCount } from '../format';
  import { hueOf } from './tint';

  let { genres }: { genres: Genre[] } = $props();
</script>

<ul>
  {#each genres as genre (genre.name)}
    <li>
      <a href="genre/{encodeURIComponent(genre.name)}" style:--tint-h={hueOf(genre.name)}>
        <strong class="clamp">{genre.name}</strong>
        <span class="muted">{joined(songCount(genre.song_count), albumCount(genre.album_count))}</span>
      </a>
    </li>
  {/each}
</ul>

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(220px, 42vw), 1fr));
    gap: 16px;
  }
  a {
    display: grid;
    align-content: end;
    height: 118px;
    padding: 14px clamp(12px, 3.6vw, 18px);
    border-radius: 16px;
    background: oklch(var(--tint-l) calc(var(--tint-c) * 1.5) var(--tint-h));
    --muted: color-mix(in oklab, var(--text) 80%, oklch(var(--tint-l) var(--tint-c) var(--tint-h)));
    transition: translate 0.3s var(--ease);
  }
  a:hover {
    translate: 0 -3px;
    text-decoration: none;
  }
  strong {
    font: 680 clamp(18px, 5vw, 21px)/1.2 var(--display);
    letter-spacing: -0.01em;
    hyphens: auto;
  }
  .muted {
    font-size: 13.5px;
  }
</style>
