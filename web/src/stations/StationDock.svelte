<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Takes the dock's place while a station is on. -->
<script lang="ts">
  import Pause from '@lucide/svelte/icons/pause';
  import Play from '@lucide/svelte/icons/play';
  import X from '@lucide/svelte/icons/x';
  import { t } from '../i18n/index.svelte';
  import Volume from '../shell/Volume.svelte';
  import { wide } from '../ui/screen';
  import { station } from './station.svelte';

  const blocked = $derived(location.protocol === 'https:' && /^http:/i.test(station.current?.stream_url ?? ''));

  $effect(() => station.applyVolume());
</script>

<section aria-label={t('player.label')}>
  <div>
    <strong class="cut">{station.current?.name}</strong>
    <span class={station.state === 'failed' ? 'problem' : 'muted'} role="status">
      {t(station.state === 'failed' && blocked ? 'station.insecure' : `station.${station.state}`)}
    </span>
  </div>
  {#if wide.current}<Volume />{/if}
  <button
    class="icon on"
    aria-label={t(station.playing ? 'player.pause' : 'player.play')}
    onclick={() => station.toggle()}
  >
    {#if station.playing}<Pause size={24} fill="currentColor" />{:else}<Play size={24} fill="currentColor" />{/if}
  </button>
  <button class="icon" aria-label={t('action.close')} onclick={() => station.stop()}><X size={20} /></button>
</section>

<style>
  section {
    position: fixed;
    z-index: 12;
    inset: auto 10px calc(var(--tabs) + 10px + env(safe-area-inset-bottom)) calc(var(--sidebar) + 10px);
    display: flex;
    align-items: center;
    gap: 6px;
    padding: 10px 10px 10px 18px;
    border-radius: 16px;
    background: var(--raised);
    box-shadow:
      inset 0 0 0 1px var(--line),
      var(--shadow);
  }
  div {
    display: grid;
    flex: 1;
  }
</style>
