<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The mute button and the volume slider. -->
<script lang="ts">
  import Loud from '@lucide/svelte/icons/volume-2';
  import Muted from '@lucide/svelte/icons/volume-x';
  import { t } from '../i18n/index.svelte';
  import { player } from '../player/player.svelte';

  const label = $derived(t(player.muted ? 'player.unmute' : 'player.mute'));
  const shown = $derived(player.muted ? 0 : player.volume);
</script>

<div class="volume">
  <button class="icon" aria-label={label} title={label} onclick={() => player.toggleMute()}>
    {#if player.muted}<Muted size={20} />{:else}<Loud size={20} />{/if}
  </button>
  <input
    type="range"
    min="0"
    max="1"
    step="0.01"
    aria-label={t('player.volume')}
    value={shown}
    style:--share={shown}
    oninput={(event) => (player.volume = event.currentTarget.valueAsNumber)}
  />
</div>

<style>
  .volume {
    display: flex;
    align-items: center;
    gap: 6px;
    padding-right: 6px;
  }
  input {
    flex: 1;
    width: 92px;
    height: 24px;
    margin: 0;
    background: none;
    appearance: none;
    cursor: pointer;
  }
  input::-webkit-slider-runnable-track {
    height: 4px;
    border-radius: 2px;
    background: linear-gradient(90deg, var(--text) calc(var(--share) * 100%), var(--wave) 0);
  }
  input::-moz-range-track {
    height: 4px;
    border-radius: 2px;
    background: linear-gradient(90deg, var(--text) calc(var(--share) * 100%), var(--wave) 0);
  }
  input::-webkit-slider-thumb {
    appearance: none;
    width: 14px;
    height: 14px;
    margin-top: -5px;
    border-radius: 50%;
    background: var(--text);
  }
</style>
