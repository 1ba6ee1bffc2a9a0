<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The report in one sentence, and the button that checks again. -->
<script lang="ts">
  import RefreshCw from '@lucide/svelte/icons/refresh-cw';
  import Shield from '@lucide/svelte/icons/shield';
  import ShieldAlert from '@lucide/svelte/icons/shield-alert';
  import ShieldCheck from '@lucide/svelte/icons/shield-check';
  import ShieldEllipsis from '@lucide/svelte/icons/shield-ellipsis';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { errorText } from '../ui/attempt';
  import type { SafetyCheck } from './check.svelte';

  let { check }: { check: SafetyCheck } = $props();

  const looks = {
    at_risk: { Icon: ShieldAlert, colour: '--danger' },
    attention: { Icon: ShieldAlert, colour: '--warn' },
    unprotected: { Icon: ShieldAlert, colour: '--warn' },
    waiting: { Icon: ShieldEllipsis, colour: '--warn' },
    copying: { Icon: ShieldEllipsis, colour: '--muted' },
    safe: { Icon: ShieldCheck, colour: '--good' },
  };
  const verdict = $derived(check.report?.verdict);
  // After a failed check the verdict is old, and must not look reassuring.
  const look = $derived((verdict && !check.error && looks[verdict.state]) || { Icon: Shield, colour: '--muted' });
</script>

<section aria-label={t('safety.verdict')}>
  <span style:color="var({look.colour})"><look.Icon size="100%" strokeWidth={1.7} /></span>
  <div role="status">
    {#if verdict}
      <h2>{serverText(verdict)}</h2>
    {:else}
      <h2 class="muted">{t('safety.checking')}</h2>
      <span class="hidden">{t('state.loading')}</span>
    {/if}
    {#if check.error}<p class="problem">{t('safety.outdated', { reason: errorText(check.error) })}</p>{/if}
  </div>
  {#if check.report}
    <button
      class={['icon', { running: check.running }]}
      aria-label={t('doctor.again')}
      title={t('doctor.again')}
      aria-disabled={check.running}
      onclick={() => check.running || check.run()}
    >
      <RefreshCw size={20} />
    </button>
  {/if}
</section>

<style>
  section {
    display: grid;
    grid-template-columns: clamp(32px, 5vw, 52px) minmax(0, 1fr) auto;
    align-items: center;
    gap: clamp(10px, 1.5vw, 16px);
    min-height: 52px;
  }
  h2 {
    font-size: clamp(20px, 2.6vw, 32px);
    line-height: 1.18;
    text-wrap: pretty;
    overflow-wrap: anywhere;
  }
  p {
    margin-top: 6px;
  }
  .running {
    opacity: 0.6;
    animation: spin 1.2s linear infinite;
  }
</style>
