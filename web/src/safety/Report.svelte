<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Answers "is my music safe?": the verdict, the problems, and then the folders and nodes behind them. -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import Fold from '../ui/Fold.svelte';
  import States from '../ui/States.svelte';
  import { SafetyCheck } from './check.svelte';
  import Copies from './Copies.svelte';
  import FolderFiles from './FolderFiles.svelte';
  import Folders from './Folders.svelte';
  import Nodes from './Nodes.svelte';
  import PassedChecks from './PassedChecks.svelte';
  import Problems from './Problems.svelte';
  import Verdict from './Verdict.svelte';

  const check = new SafetyCheck();
  const report = $derived(check.report);
  const toReview = $derived(
    report?.folders.filter(({ local, damaged, changed, deleted }) => local && (damaged || changed || deleted)) ?? [],
  );
</script>

{#if check.error && !report}
  <States error={check.error} retry={check.run} />
{:else}
  <Verdict {check} />
{/if}
{#if report}
  <Problems {report} />
  {#each toReview as folder (folder.id)}<FolderFiles {folder} onchanged={check.run} />{/each}
  <Folders folders={report.folders} onchanged={check.run} />
  <Nodes nodes={report.nodes} />
  <div class="panel">
    <PassedChecks findings={report.findings} />
    <Fold title={t('copies.title')}><Copies /></Fold>
  </div>
{/if}

<style>
  div {
    margin-top: 40px;
    padding-block: 4px;
  }
</style>
