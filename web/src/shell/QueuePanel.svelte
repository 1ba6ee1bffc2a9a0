<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The queue beside the page. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x';
  import { t } from '../i18n/index.svelte';
  import QueueList from './QueueList.svelte';

  let { onclose }: { onclose: () => void } = $props();
</script>

<aside aria-label={t('queue.label')}>
  <header>
    <h2>{t('queue.label')}</h2>
    <button class="icon" aria-label={t('action.close')} onclick={onclose}><X size={20} /></button>
  </header>
  <QueueList />
</aside>

<style>
  aside {
    position: fixed;
    inset: 12px 12px calc(104px + var(--sound-bar, 0px)) auto;
    width: calc(var(--queue) - 12px);
    padding: 10px 14px;
    overflow-y: auto;
    overscroll-behavior: contain;
    scrollbar-width: thin;
    border-radius: 20px;
    background: var(--surface);
    box-shadow: inset 0 0 0 1px var(--line);
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
  }
</style>
