<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The report of `kadenza folder status` for the node that serves the page, and a button that rescans. -->
<script lang="ts">
  import { get, request, type ApiError } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import type { Schemas } from '../api/types';
  import { bytes, joined, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { attempt } from '../ui/attempt';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';

  type Folder = Schemas['Folder'];
  const kinds = ['exact', 'pending', 'other_rip', 'not_covered', 'unknown', 'deleted', 'missing'] as const;
  const scanningPause = 2000;
  const backupPause = 15_000;

  const folders = new Answer(async () => {
    try {
      return (await get<{ folders: Folder[] }>('/folders')).folders;
    } catch (error) {
      if ((error as ApiError).status === 404) return []; // an older node
      throw error;
    }
  });

  $effect(() => {
    const scanning = folders.value?.some((folder) => folder.state === 'scanning');
    if (!scanning && !folders.value?.some(({ backup, verdict }) => backup.possible && verdict !== 'backed_up')) return;
    const timer = setTimeout(folders.load, scanning ? scanningPause : backupPause);
    return () => clearTimeout(timer);
  });

  function backupText({ possible, bytes_left, seconds_left }: Folder['backup']): string {
    if (!possible) return t('folders.alone');
    if (bytes_left === 0) return '';
    const size = bytes(bytes_left);
    return seconds_left
      ? t('folders.estimate', { size, time: span(seconds_left * 1000) })
      : t('folders.left', { size });
  }
  function detail({ problem, causes, notices = [], warnings, coverage, backup }: Folder): string {
    const reasons = causes ?? (problem ? [problem] : []); // an older node gives no causes
    return joined(
      ...reasons.map(serverText),
      ...notices.map(serverText),
      ...kinds.map((kind) => coverage[kind].files > 0 && t(`folders.${kind}`, { n: coverage[kind].files })),
      (backup.possible || !causes) && backupText(backup),
      !!backup.bytes_needed && t('folders.needed', { size: bytes(backup.bytes_needed) }),
      ...warnings.map(serverText),
    );
  }
  async function rescan() {
    await attempt(() => request<unknown>('POST', '/folders/scan'));
    await folders.load();
  }
</script>

<Panel title={t('folders.title')}>
  <Records answer={folders} nothing={t('folders.none')} name={(folder) => folder.path} {detail}>
    {#snippet actions({ state, scan, problem, verdict, causes })}
      {@const label = state === 'idle' && verdict ? verdict : state}
      <span class:bad={problem ?? causes?.length}
        >{t(`folders.${label}`, { done: scan.files_done, all: scan.files })}</span
      >
    {/snippet}
  </Records>
  {#each folders.value ?? [] as { id, path, suspect } (id)}
    {#if suspect?.count}
      <p class="bad">{t('folders.damaged', { path, n: suspect.count })}</p>
      <ul>
        {#each suspect.files as file (file)}
          <li>{file.path} ({serverText(file.reason)})</li>
        {/each}
      </ul>
    {/if}
  {/each}
  {#if folders.value?.length}<button class="button" onclick={rescan}>{t('folders.rescan')}</button>{/if}
</Panel>

<style>
  p,
  li {
    overflow-wrap: anywhere;
  }
  .bad {
    color: var(--danger);
  }
</style>
