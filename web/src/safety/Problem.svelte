<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One problem: what happened, what is at risk, and what to do on the host of `node`. -->
<script lang="ts">
  import type { Finding } from '../api/safety';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import Command from '../ui/Command.svelte';
  import { checkName, dateTime } from './wording';

  let { finding, node, minor }: { finding: Finding; node: string; minor: boolean } = $props();

  const { severity, title, risk, since, alert, command } = $derived(finding);
</script>

<li class="panel {severity}" class:minor>
  <div>
    <header>
      <h3>{title ? serverText(title) : checkName(finding)}</h3>
      <p class="muted">
        {joined(
          minor ? t('safety.minor') : t(severity === 'error' ? 'doctor.error' : 'doctor.warning'),
          since && t('safety.since', { time: dateTime(since) }),
          title && !alert && t('safety.watched'),
        )}
      </p>
    </header>
    <p>{serverText(finding)}</p>
    {#if risk}<p><strong>{t('safety.risk')}</strong> {serverText(risk)}</p>{/if}
  </div>
  {#if command}<Command label={t('safety.run', { node })} {command} />{/if}
</li>

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: 12px 32px;
    padding: 16px 16px 16px 20px;
    box-shadow:
      inset 4px 0 var(--tone, var(--warn)),
      inset 0 0 0 1px var(--line);
    overflow-wrap: anywhere;
  }
  li > :global(*) {
    flex: 2 1 300px;
    min-width: 0;
  }
  li > div {
    display: grid;
    flex: 3 1 380px;
    gap: 8px;
  }
  .error {
    --tone: var(--danger);
  }
  .minor {
    --tone: transparent;
    font-size: 14px;
  }
  h3 {
    font-size: 1.2em;
    line-height: 1.25;
  }
  p {
    max-width: 80ch;
  }
  .muted {
    font-size: 13px;
  }
</style>
