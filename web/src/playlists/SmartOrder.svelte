<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The order and the limit of a smart playlist. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x';
  import { tick, untrack } from 'svelte';
  import { t } from '../i18n/index.svelte';
  import FieldOptions from './FieldOptions.svelte';
  import { sortKeysMax, type Draft } from './smart_rules';

  let { draft = $bindable() }: { draft: Draft } = $props();

  const delays = ['1h', '1d', '1w'] as const;
  const imported = untrack(() => draft.refreshDelay);
  const random = $derived(draft.sort.some(({ field }) => field === 'random'));
  let keys: HTMLElement;

  async function edit(change: () => unknown) {
    change();
    await tick();
    keys.lastElementChild?.querySelector('select')?.focus();
  }
</script>

<div class="keys" bind:this={keys}>
  {#each draft.sort as key, index (key)}
    <div class="row">
      <label class="field">
        {t(index === 0 ? 'smart.sort' : 'smart.sort.then')}
        <select class="input" bind:value={key.field}>
          <option value="random">{t('smart.random')}</option>
          <FieldOptions without="playlist" />
        </select>
      </label>
      {#if key.field !== 'random'}
        <select class="input" aria-label={t('smart.direction')} bind:value={key.descending}>
          <option value={false}>{t('smart.ascending')}</option>
          <option value={true}>{t('smart.descending')}</option>
        </select>
      {/if}
      {#if index > 0}
        <button
          type="button"
          class="icon"
          aria-label={t('smart.sort.remove')}
          onclick={() => edit(() => draft.sort.splice(index, 1))}
        >
          <X size={18} />
        </button>
      {/if}
    </div>
  {/each}
</div>
{#if random}
  <label class="field">
    {t('smart.reshuffle')}
    <select class="input" bind:value={draft.refreshDelay}>
      {#each delays as delay (delay)}<option value={delay}>{t(`smart.reshuffle.${delay}`)}</option>{/each}
      {#if !delays.some((delay) => delay === imported)}<option value={imported}>{imported}</option>{/if}
    </select>
  </label>
{:else if draft.sort.length < sortKeysMax}
  <div>
    <button
      type="button"
      class="button small"
      onclick={() => edit(() => draft.sort.push({ field: 'title', descending: false }))}
    >
      {t('smart.sort.add')}
    </button>
  </div>
{/if}
<div class="row">
  <label class="field">
    {t('smart.limit')}
    <input
      class="input"
      type="number"
      min="1"
      max={draft.unit === 'limitPercent' ? 100 : undefined}
      bind:value={draft.limit}
    />
  </label>
  <select class="input" aria-label={t('smart.limit.unit')} bind:value={draft.unit}>
    <option value="limit">{t('smart.limit.songs')}</option>
    <option value="limitPercent">{t('smart.limit.percent')}</option>
  </select>
  <label class="field">
    {t('smart.offset')}<input class="input" type="number" min="0" bind:value={draft.offset} />
  </label>
</div>

<style>
  .keys {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .row {
    display: flex;
    flex-wrap: wrap;
    align-items: end;
    gap: 6px;
  }
  .row > :not(.icon) {
    flex: 1 1 120px;
    min-width: 0;
  }
</style>
