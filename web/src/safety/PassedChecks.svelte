<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The findings that are ok, folded away. -->
<script lang="ts">
  import type { Finding } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import Entry from '../ui/Entry.svelte';
  import Fold from '../ui/Fold.svelte';
  import { checkName } from './wording';

  let { findings }: { findings: Finding[] } = $props();

  // That hint is shown below the problems.
  const passed = $derived(
    findings.filter((one) => one.severity === 'ok' && one.message_id !== 'notify_not_configured'),
  );
</script>

<Fold title={t('safety.passed', { n: passed.length })}>
  <ul>
    {#each passed as finding (finding)}<Entry name={checkName(finding)} detail={serverText(finding)} />{/each}
  </ul>
</Fold>
