<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  How far a folder is backed up, and where. `status` adds what only the folder's own node knows. -->
<script lang="ts">
  import type { FolderCard, FolderStatus } from '../api/safety';
  import { bytes, date, joined } from '../format';
  import { language, t } from '../i18n/index.svelte';
  import { nameOf } from '../people/names.svelte';
  import Bar from './Bar.svelte';
  import Card from './Card.svelte';
  import FolderControls from './FolderControls.svelte';
  import FolderDetails from './FolderDetails.svelte';
  import FolderRestore from './FolderRestore.svelte';
  import { backupShare, dateTime, deletedState, folderRemarks, folderStatus, timeLeft } from './wording';

  let { folder, status, onchanged }: { folder: FolderCard; status?: FolderStatus; onchanged: () => void } = $props();

  const { online, updated, bytes_left, seconds_left, backed_up_on = [], restore_test: test } = $derived(folder);
  const share = $derived(backupShare(folder));
  const about = $derived(
    joined(
      t('folders.whose', { user: nameOf(folder.owner), node: folder.node }),
      folder.files !== undefined && t('folders.files', { n: folder.files }),
      !!folder.bytes && bytes(folder.bytes),
    ),
  );

  function progress(done: number): string {
    return joined(
      done.toLocaleString(language(), { style: 'percent' }),
      done < 1 && !!bytes_left && t('folders.left', { size: bytes(bytes_left) }),
      // An offline node copies nothing, so its last estimate is void.
      done < 1 && online && !!seconds_left && t('folders.estimate', { time: timeLeft(seconds_left) }),
    );
  }
</script>

<Card title={folder.path} {about} status={folderStatus(folder)}>
  {#if folder.removed}
    <p>{t('folders.removed.why')}</p>
  {:else if !online}
    <p>{updated ? t('folders.last_known', { time: dateTime(updated) }) : t('folders.node_offline')}</p>
  {:else if !folder.verdict}
    <p>{t('folders.no_summary.why')}</p>
  {/if}
  {#if share !== null}
    <Bar
      role="progressbar"
      label={t('folders.backup')}
      {share}
      caption={progress(share)}
      tone={folderStatus(folder).tone}
    />
  {/if}
  {#if status?.state === 'scanning'}
    <p>{t('folders.scanning', { done: status.scan.files_done, all: status.scan.files })}</p>
  {/if}
  {#each folderRemarks(folder) as remark (remark)}<p>{remark}</p>{/each}
  {#if folder.verdict}
    <dl>
      <dt>{t('folders.backed_up_on')}</dt>
      <dd>{backed_up_on.join(', ') || t('folders.nowhere')}</dd>
      <dt>{t('folders.test')}</dt>
      {#if test?.failed}
        <dd class="problem">{t('folders.test.failed', { date: date(test.failed) })}</dd>
      {:else}
        <dd>{test?.passed ? t('folders.test.passed', { date: date(test.passed) }) : t('folders.test.never')}</dd>
      {/if}
      {#each ['damaged', 'changed', 'deleted'] as const as kind (kind)}
        {#if folder[kind]}
          <dt>{t(`files.${kind}`)}</dt>
          <dd class={{ problem: kind === 'damaged' }}>
            {joined(
              t('folders.files', { n: folder[kind] }),
              kind === 'deleted' && status && deletedState(folder, status),
            )}
          </dd>
        {/if}
      {/each}
    </dl>
  {/if}
  {#if folder.restorable_since}<p>{t('restore.since', { date: date(folder.restorable_since) })}</p>{/if}
  {#if folder.local}
    <FolderControls {folder} {onchanged} />
  {:else if !folder.removed}
    <p class="muted">{t('folders.elsewhere', { node: folder.node, user: nameOf(folder.owner) })}</p>
  {/if}
  <div>
    {#if folder.restore_command && !folder.causes?.includes('no_other_node')}<FolderRestore
        {folder}
        command={folder.restore_command}
      />{/if}
    {#if status}<FolderDetails {status} />{/if}
  </div>
</Card>

<style>
  dl {
    display: grid;
    grid-template-columns: fit-content(50%) minmax(0, 1fr);
    gap: 4px 16px;
  }
  dt {
    color: var(--muted);
  }
</style>
