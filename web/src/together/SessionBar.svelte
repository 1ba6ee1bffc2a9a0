<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Says where the music plays and with whom, unless that is just here and alone. -->
<script lang="ts">
  import Speaker from '@lucide/svelte/icons/monitor-speaker';
  import Users from '@lucide/svelte/icons/users';
  import { t } from '../i18n/index.svelte';
  import { attempt } from '../ui/attempt';
  import { current } from './current.svelte';
  import { companyOf, statusOf } from './status';

  const together = $derived(current());
  const status = $derived(together && statusOf(together));
  const company = $derived(together?.followed && companyOf(together.followed));
</script>

<div class:urgent={status?.urgent} aria-live="polite">
  {#if status || company}
    <section aria-label={t('together.label')}>
      {#if company}<Users size={18} />{:else}<Speaker size={18} />{/if}
      <p>
        {#if company}<strong>{company}</strong>{/if}
        {#if status}<span>{status.text}</span>{/if}
      </p>
      <span class="toolbar">
        {#each status?.actions ?? [] as { label, run } (label)}
          <button class="button small" class:primary={status?.urgent} onclick={() => attempt(run)}>{label}</button>
        {/each}
      </span>
    </section>
  {/if}
</div>

<style>
  div {
    max-width: 1480px;
    margin-inline: auto;
    padding-inline: var(--gutter);
  }
  .urgent {
    position: sticky;
    top: var(--top-bar);
    z-index: 7;
  }
  section {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: flex-end;
    gap: 4px 6px;
    min-height: 46px;
    margin-bottom: 6px;
    padding: 6px 8px 6px 14px;
    border-radius: var(--radius);
    background: color-mix(in oklab, var(--accent) 14%, var(--surface));
  }
  p {
    display: flex;
    flex: 1 1 160px;
    flex-wrap: wrap;
    column-gap: 12px;
    font-size: 14px;
    line-height: 1.3;
    overflow-wrap: anywhere;
  }
</style>
