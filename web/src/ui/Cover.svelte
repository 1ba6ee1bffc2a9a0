<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A cover; where there is none, a pattern that follows from the seed: rings on water. -->
<script lang="ts">
  import { artistPictureUrl, collageUrl, coverUrl } from '../api/client';
  import type { PlaylistInfo } from '../api/personal';
  import type { Artist } from '../api/types';
  import { fraction, hueOf, hueOfImage } from './tint';

  interface Props {
    /** Id of a song that has the cover; null: there is none. */
    song: string | null;
    /** The cover's hash, if known. */
    version?: string | null;
    /** Their picture, if they have one, is shown instead. */
    artist?: Artist;
    /** Its collage is shown instead, unless it fails to load. */
    playlist?: PlaylistInfo;
    /** The URL, for a width in pixels, of a picture that is shown instead unless it fails to load. */
    picture?: (pixels: number) => string;
    /** What the pattern follows from: the id of the album or artist. */
    seed: string;
    /** CSS pixels at most. */
    size: number;
    round?: boolean;
    eager?: boolean;
    /** Told the hue of the cover or the pattern. */
    onhue?: (hue: number | null) => void;
  }
  let { song, version, artist, playlist, picture, seed, size, round = false, eager = false, onhue }: Props = $props();

  const steps = [96, 192, 384, 768, 1280];
  const pixels = $derived.by(() => {
    const wanted = size * Math.min(2, devicePixelRatio);
    return steps.find((step) => step >= wanted) ?? steps[steps.length - 1];
  });
  let loaded = $state(false);
  let failed = $state(false);
  const preferred = $derived(song && playlist ? collageUrl(playlist.id, pixels, playlist.changed + playlist.duration_ms) : picture?.(pixels));
  let refused = $state<string>();
  const source = $derived(artist?.picture_hash ? artistPictureUrl(artist.id, pixels, artist.picture_hash) : (preferred !== refused && preferred) || (song && coverUrl(song, pixels, version)));
  const hue = $derived(hueOf(seed));
  const center = $derived({ x: 12 + 76 * fraction(seed, 1), y: 12 + 76 * fraction(seed, 2) });
  const gap = $derived(7 + 6 * fraction(seed, 3));
  const second = $derived((hue + 30 + 60 * fraction(seed, 4)) % 360);

  $effect(() => {
    loaded = failed = false;
    if (!source) onhue?.(hue);
  });

  function show(event: Event) {
    loaded = true;
    if (onhue) onhue(hueOfImage(event.currentTarget as HTMLImageElement));
  }
</script>

<div class={['cover', { round }]}>
  {#if !loaded}
    <svg viewBox="0 0 100 100" preserveAspectRatio="xMidYMid slice" aria-hidden="true">
      <rect width="100" height="100" fill="oklch(0.36 0.07 {hue})" />
      <circle cx={center.x} cy={center.y} r={gap * 5.2} fill="oklch(0.44 0.09 {second})" />
      <circle cx={center.x} cy={center.y} r={gap * 3.1} fill="oklch(0.55 0.11 {second})" />
      <circle cx={center.x} cy={center.y} r={gap * 1.2} fill="oklch(0.8 0.1 {second})" />
      {#each [2.2, 4.2, 6.4, 7.6, 8.8, 10] as ring (ring)}
        <circle cx={center.x} cy={center.y} r={gap * ring} fill="none" stroke="oklch(0.9 0.05 {second})" stroke-opacity={0.3 - ring / 40} stroke-width=".5" />
      {/each}
    </svg>
  {/if}
  {#if source && !failed}
    <img src={source} alt="" width={size} height={size} loading={eager ? 'eager' : 'lazy'} decoding="async" class={{ loaded }} style:object-position={artist && '50% 15%'} onload={show}
      onerror={() => { refused = preferred; failed = true; onhue?.(hue); }} />
  {/if}
</div>

<style>
  .cover {
    position: relative;
    aspect-ratio: 1;
    width: 100%;
    overflow: hidden;
    border-radius: var(--cover-radius, 10px);
    background: var(--raised);
    isolation: isolate;
  }
  .round {
    border-radius: 50%;
  }
  .cover::after {
    content: '';
    position: absolute;
    inset: 0;
    border-radius: inherit;
    box-shadow: inset 0 0 0 1px #ffffff14;
    pointer-events: none;
  }
  svg,
  img {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    object-fit: cover;
  }
  img {
    opacity: 0;
    transition: opacity 0.25s;
  }
  img.loaded {
    opacity: 1;
  }
</style>
