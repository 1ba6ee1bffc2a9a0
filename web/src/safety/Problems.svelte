<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The findings that are not ok: those with an alert, those that are being watched, and the minor ones. -->
<script lang="ts">
  import BellOff from '@lucide/svelte/icons/bell-off';
  import type { Finding, Safety } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import Fold from '../ui/Fold.svelte';
  import Problem from './Problem.svelte';

  let { report }: { report: Safety } = $props();

  const problems = $derived(
    report.findings
      .filter(({ severity }) => severity !== 'ok')
      .sort((a, b) => Number(!!b.alert) - Number(!!a.alert) || Number(!!b.title) - Number(!!a.title)),
  );
  const major = $derived(problems.filter(({ title }) => title));
  // Beside a major problem, the minor ones are mostly its consequences.
  const folded = $derived(major.length > 0 ? problems.filter(({ title }) => !title) : []);
  const node = $derived(report.nodes.find(({ self }) => self)?.name ?? '');
  const hint = $derived(report.findings.find(({ message_id }) => message_id === 'notify_not_configured'));
</script>

{#snippet cards(findings: Finding[])}
  {#each findings as finding, index (index)}
    <Problem {finding} {node} folders={report.folders} minor={!finding.title} />
  {/each}
{/snippet}

{#if problems.length > 0}
  <ul class="first" aria-label={t('safety.problems')}>{@render cards(major.length > 0 ? major : problems)}</ul>
{/if}
{#if folded.length > 0}
  <div><Fold title={t('safety.minor.count', { n: folded.length })}><ul>{@render cards(folded)}</ul></Fold></div>
{/if}
{#if hint}<p class="muted"><BellOff size={18} /> {serverText(hint)}</p>{/if}

<style>
  ul {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .first {
    margin-top: clamp(14px, 3vh, 24px);
  }
  p {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 10px;
    margin-top: 16px;
    font-size: 14px;
    overflow-wrap: anywhere;
  }
</style>
