<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import LoaderCircle from '@lucide/svelte/icons/loader-circle';
  import Pause from '@lucide/svelte/icons/pause';
  import Play from '@lucide/svelte/icons/play';
  import Plus from '@lucide/svelte/icons/plus';
  import Repeat from '@lucide/svelte/icons/repeat';
  import RepeatOne from '@lucide/svelte/icons/repeat-1';
  import Shuffle from '@lucide/svelte/icons/shuffle';
  import SkipBack from '@lucide/svelte/icons/skip-back';
  import SkipForward from '@lucide/svelte/icons/skip-forward';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';

  let { large = false }: { large?: boolean } = $props();
</script>

<div class={{ large }}>
  <button class="icon extra" aria-label={t('player.shuffle')} title={t('player.shuffle')} aria-pressed={player.queue.unshuffled !== null}
    disabled={!player.mayControl} onclick={() => player.toggleShuffle()}><Shuffle size={19} /></button>
  <button class="icon back" aria-label={t('player.previous')} title={t('player.previous')} disabled={!player.mayControl} onclick={() => player.previous()}>
    <SkipBack size={22} fill="currentColor" /></button>
  {#if !player.mayControl && !player.shared?.listens}
    <a class="play" href="search" aria-label={t('together.add')} title={t('together.add')}><Plus size={24} /></a>
  {:else}
    <button class="play" aria-label={t(player.playing ? 'player.pause' : 'player.play')} onclick={() => player.toggle()}>
      {#if player.playing && player.waiting}<LoaderCircle class="spin" size={24} />
      {:else if player.playing}<Pause size={24} fill="currentColor" strokeWidth={1} />
      {:else}<Play class="nudge" size={24} fill="currentColor" />{/if}
    </button>
  {/if}
  <button class="icon" aria-label={t('player.next')} title={t('player.next')} disabled={!player.mayControl} onclick={() => player.next()}>
    <SkipForward size={22} fill="currentColor" /></button>
  <button class={['icon extra', { on: player.queue.repeat !== 'off' }]} aria-label={t(`player.repeat.${player.queue.repeat}`)}
    title={t(`player.repeat.${player.queue.repeat}`)} disabled={!player.mayControl} onclick={() => player.cycleRepeat()}>
    {#if player.queue.repeat === 'one'}<RepeatOne size={19} />{:else}<Repeat size={19} />{/if}</button>
</div>

<style>
  div {
    display: flex;
    align-items: center;
    gap: 4px;
  }
  .icon {
    color: var(--text);
  }
  .extra:not([aria-pressed='true'], .on) {
    color: var(--muted);
  }
  .extra[aria-pressed='true'],
  .extra.on {
    color: var(--accent-text);
  }
  .play {
    display: grid;
    place-items: center;
    flex: none;
    width: 48px;
    height: 48px;
    margin-inline: 6px;
    border-radius: 50%;
    background: var(--text);
    color: var(--ground);
    transition: transform 0.15s var(--ease);
  }
  .play:hover {
    transform: scale(1.05);
  }
  .play :global(.nudge) {
    translate: 2px;
  }
  .play :global(.spin) {
    animation: spin 1s linear infinite;
  }
  .large {
    justify-content: center;
    gap: 12px;
  }
  .large .icon {
    width: 48px;
    height: 48px;
  }
  .large .play {
    width: var(--play, 70px);
    height: var(--play, 70px);
    background: var(--accent);
    color: var(--on-accent);
  }
  @media (max-width: 1020px) {
    div:not(.large) .extra {
      display: none;
    }
  }
  @media (max-width: 899px) {
    div:not(.large) .back {
      display: none;
    }
  }
</style>
