<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A local folder's files by their state in the backup, and its notices and warnings. -->
<script lang="ts">
  import type { FolderStatus } from '../api/safety';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import Fold from '../ui/Fold.svelte';

  let { status }: { status: FolderStatus } = $props();

  const kinds = ['exact', 'pending', 'other_rip', 'not_covered', 'unknown', 'missing'] as const;
  const { coverage, notices = [], warnings } = $derived(status);
  const lines = $derived([
    ...kinds
      .filter((kind) => coverage[kind].files > 0)
      .map((kind) => t(`folders.${kind}`, { n: coverage[kind].files })),
    ...[...notices, ...warnings].map(serverText),
  ]);
</script>

{#if lines.length > 0}
  <Fold title={t('folders.details')}>
    <ul>
      {#each lines as line, index (index)}<li>{line}</li>{/each}
    </ul>
  </Fold>
{/if}

<style>
  li + li {
    margin-top: 4px;
  }
</style>
