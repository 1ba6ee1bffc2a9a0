<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x';
  import { clock, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { movementFirst } from '../library/works';
  import { continueElsewhere, dismissQueueElsewhere, queueElsewhere } from './sync.svelte';

  const queue = $derived(queueElsewhere());
</script>

{#if queue}
  <section aria-label={t('queue.elsewhere')}>
    <p>
      <span class="cut">
        {joined(movementFirst(queue.songs[queue.current].title), clock(queue.position_ms / 1000))}
      </span>
      <span class="muted">{joined(t('queue.elsewhere'), queue.client.replace(/ #\w+$/, ''))}</span>
    </p>
    <button class="button small primary" onclick={() => continueElsewhere(queue)}>{t('queue.continue')}</button>
    <button class="icon" aria-label={t('action.dismiss')} onclick={dismissQueueElsewhere}><X size={18} /></button>
  </section>
{/if}

<style>
  section {
    display: flex;
    align-items: center;
    gap: 8px;
    margin-bottom: 14px;
    padding: 8px 6px 8px 16px;
    border-radius: var(--radius);
    background: var(--surface);
  }
  p {
    display: grid;
    flex: 1;
    min-width: 0;
  }
</style>
