<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Says where the music plays and with whom, unless that is just here and alone. -->
<script lang="ts">
  import Chevron from '@lucide/svelte/icons/chevron-right';
  import Speaker from '@lucide/svelte/icons/monitor-speaker';
  import Users from '@lucide/svelte/icons/users';
  import { t } from '../i18n/index.svelte';
  import { attempt } from '../ui/attempt';
  import { openDialog } from '../ui/dialogs.svelte';
  import { current } from './current.svelte';
  import { companyOf, statusOf } from './status';

  const together = $derived(current());
  const status = $derived(together && statusOf(together));
  const company = $derived(together?.followed && companyOf(together.followed));
</script>

<div class={{ urgent: status?.urgent }} aria-live="polite">
  {#if status || company}
    <section aria-label={t('together.label')}>
      {#if company}<Users size={18} />{:else}<Speaker size={18} />{/if}
      <p>
        {#if company}
          <button
            aria-haspopup="dialog"
            onclick={() => openDialog(import('./Friends.svelte'), { together: together! })}
          >
            {company}<Chevron size={16} />
          </button>
        {/if}
        {#if status}<span>{status.text}</span>{/if}
      </p>
      <span class="toolbar">
        {#each status?.actions ?? [] as { label, run } (label)}
          <button class={['button small', { primary: status?.urgent }]} onclick={() => attempt(run)}>{label}</button>
        {/each}
        {#if company && !together?.followed?.isHost}
          <button class="button small" onclick={() => together!.leave()}>{t('together.leave')}</button>
        {/if}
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
    position: relative;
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
  p button {
    display: flex;
    align-items: center;
    font-weight: 700;
    text-align: start;
  }
  p button::after {
    content: '';
    position: absolute;
    inset: 0;
  }
  .toolbar {
    position: relative;
  }
</style>
