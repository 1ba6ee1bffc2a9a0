<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What plays, at the lower edge of every page. -->
<script lang="ts">
  import ChevronUp from '@lucide/svelte/icons/chevron-up';
  import ListMusic from '@lucide/svelte/icons/list-music';
  import { access } from '../api/client';
  import { clock } from '../format';
  import { t } from '../i18n/index.svelte';
  import { movementFirst } from '../library/works';
  import Favorite from '../personal/Favorite.svelte';
  import { player } from '../player/player.svelte';
  import { live } from '../together/live.svelte';
  import ArtistLinks from '../ui/ArtistLinks.svelte';
  import Cover from '../ui/Cover.svelte';
  import Waveform from '../ui/Waveform.svelte';
  import Controls from './Controls.svelte';
  import SleepMenu from './SleepMenu.svelte';
  import { skips, swipeable } from './swipe';
  import Volume from './Volume.svelte';

  let { onopen, onqueue, queueShown }: { onopen: () => void; onqueue?: () => void; queueShown?: boolean } = $props();

  const song = $derived(player.song!);
  const elsewhere = $derived(live.parts?.statusText());
  let hue = $state<number | null>(null);
</script>

<section class={['dock', { shared: access.share }]} aria-label={t('player.label')} style:--tint-h={hue ?? 205} style:--tint-c={hue === null ? 0.012 : undefined}
  style:--share={player.durationS > 0 ? player.timeS / player.durationS : 0}>
  <div class="song" {@attach swipeable(skips)}>
    <button class="cover" aria-label={t('player.open')} onclick={onopen}>
      {#key song.id}
        <Cover song={song.cover_hash ? song.id : null} version={song.cover_hash} seed={song.album_id ?? song.artist_id} size={56} eager onhue={(found) => (hue = found)} --cover-radius="9px" />
      {/key}
      <span><ChevronUp size={22} /></span>
    </button>
    <div class="names">
      <button class="title cut" onclick={onopen}>{movementFirst(song.title)}</button>
      <span class="cut small" role="status">
        {#if player.trouble !== 'none'}<span class="trouble">{t(`trouble.${player.trouble}`)}</span>
        {:else if elsewhere}<span class="trouble">{elsewhere}</span>
        {:else}<span class="artist"><ArtistLinks {song} /></span>{/if}
      </span>
    </div>
  </div>
  <Controls />
  <div class="seek">
    <span class="figures small">{clock(player.timeS)}</span>
    <Waveform values={player.facts?.waveform ?? []} timeS={player.timeS} durationS={player.durationS} bufferedS={player.bufferedS}
      onseek={(seconds) => player.seek(seconds)} />
    <span class="figures small">{clock(player.durationS)}</span>
  </div>
  <div class="more">
    {#if !access.share}<Favorite kind="songs" id={song.id} />{#if player.shared?.listens !== false}<SleepMenu />{/if}{/if}
    <Volume />
    {#if onqueue}<button class="icon" aria-label={t('queue.label')} title={t('queue.label')} aria-pressed={queueShown} onclick={onqueue}><ListMusic size={20} /></button>
    {:else}<button class="icon" aria-label={t('player.open')} title={t('player.open')} onclick={onopen}><ChevronUp size={22} /></button>{/if}
  </div>
  {#if live.parts}<live.parts.SoundBar />{/if}
</section>

<style>
  .dock {
    position: fixed;
    z-index: 12;
    inset: auto 12px calc(var(--tabs) + 12px + env(safe-area-inset-bottom));
    display: grid;
    grid-template-columns: minmax(180px, 260px) auto minmax(0, 1fr) auto;
    align-items: center;
    gap: 4px 22px;
    min-height: 80px;
    padding: 12px 16px 12px 12px;
    border-radius: 20px;
    background: oklch(var(--tint-l) var(--tint-c) var(--tint-h));
    box-shadow:
      inset 0 0 0 1px var(--line),
      var(--shadow);
    transition: background 0.6s;
    --wave: color-mix(in oklab, var(--text) 42%, oklch(var(--tint-l) var(--tint-c) var(--tint-h)));
    --muted: color-mix(in oklab, var(--text) 78%, oklch(var(--tint-l) var(--tint-c) var(--tint-h)));
  }
  .song {
    display: flex;
    align-items: center;
    gap: 13px;
    min-width: 0;
  }
  .cover {
    position: relative;
    flex: none;
    width: 56px;
  }
  .cover span {
    position: absolute;
    inset: 0;
    display: grid;
    place-items: center;
    border-radius: 9px;
    background: #0008;
    color: #fff;
    opacity: 0;
    transition: opacity 0.15s;
  }
  .cover:hover span,
  .cover:focus-visible span {
    opacity: 1;
  }
  .names {
    display: grid;
    min-width: 0;
  }
  .title {
    font-weight: 620;
    text-align: start;
  }
  .small {
    font-size: 13.5px;
    color: var(--muted);
  }
  .trouble {
    color: var(--warn);
  }
  .seek {
    display: flex;
    align-items: center;
    gap: 12px;
    min-width: 0;
  }
  .more {
    display: flex;
    align-items: center;
    gap: 6px;
  }
  @media (min-width: 1340px) {
    .dock {
      left: calc(var(--sidebar) + 12px);
    }
  }
  @media (max-width: 1180px) {
    .more :global(input) {
      display: none;
    }
  }
  @media (max-width: 899px) {
    .dock {
      inset: auto max(8px, env(safe-area-inset-right)) calc(var(--tabs) + 8px + env(safe-area-inset-bottom)) calc(var(--sidebar) + 8px);
      grid-template-columns: minmax(0, 1fr) auto;
      gap: 8px;
      min-height: 64px;
      padding: 8px;
      border-radius: 16px;
      overflow: hidden;
    }
    .dock:not(.shared)::after {
      content: '';
      position: absolute;
      inset: auto 0 0;
      height: 3px;
      background: var(--accent);
      transform-origin: left;
      transform: scaleX(var(--share));
    }
    .cover {
      width: 48px;
    }
    .names {
      position: relative;
    }
    .title::after {
      content: '';
      position: absolute;
      inset: -10px 0 -10px -13px;
    }
    .artist {
      pointer-events: none;
    }
    .seek,
    .more {
      display: none;
    }
    /* A visitor does not know that the title opens the rest. */
    .shared .seek {
      display: flex;
      grid-column: 1 / -1;
      margin-block: -8px -4px;
      padding-inline: 4px;
    }
  }
  @media (max-height: 500px) and (min-width: 560px) and (max-width: 899px) {
    .dock {
      grid-template-columns: minmax(0, 1fr) auto minmax(0, 1fr);
      min-height: 0;
      padding-block: 4px;
    }
    .dock:not(.shared)::after {
      display: none;
    }
    .cover {
      width: 44px;
    }
    .dock .seek {
      display: flex;
      grid-column: auto;
      margin: 0;
      padding-inline: 4px;
    }
  }
</style>
