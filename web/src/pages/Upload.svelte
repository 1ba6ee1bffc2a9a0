<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Files from '@lucide/svelte/icons/file-music';
  import Folder from '@lucide/svelte/icons/folder';
  import Up from '@lucide/svelte/icons/arrow-up-from-line';
  import { bytes, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import Choice from '../ui/Choice.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import { chosenFiles, droppedFiles } from '../upload/files';
  import { finalOutcomes } from '../upload/upload.svelte';
  import { audioExtensions } from '../upload/names';
  import UploadRow from '../upload/UploadRow.svelte';
  import { uploads } from '../upload/uploads.svelte';

  const rowsAtOnce = 200;
  let filter = $state<'all' | 'attention'>('all');
  let rowsMax = $state(rowsAtOnce);
  let listsIgnored = $state(false);
  const rows = $derived(filter === 'all' ? uploads.all : uploads.all.filter((one) => one.needsAttention));
  let over = $state(false);
  let files: HTMLInputElement | undefined = $state();
  let folder: HTMLInputElement | undefined = $state();

  async function drop(event: DragEvent) {
    event.preventDefault();
    over = false;
    if (session.mayUpload && event.dataTransfer) uploads.add(await droppedFiles(event.dataTransfer));
  }
  function choose(event: Event) {
    const input = event.currentTarget as HTMLInputElement;
    uploads.add(chosenFiles(input.files ?? []));
    input.value = '';
  }
  const share = $derived(uploads.bytes > 0 ? uploads.sent / uploads.bytes : 0);
  const left = $derived(uploads.bytesPerSecond > 0 ? (uploads.bytes - uploads.sent) / uploads.bytesPerSecond : 0);
  const summary = $derived(
    finalOutcomes
      .map((outcome) => ({ outcome, n: uploads.count(outcome) }))
      .filter(({ n }) => n > 0)
      .map(({ outcome, n }) => t(`upload.sum.${outcome}`, { n })),
  );
  const excluded = $derived(joined(
    uploads.hiddenFolders.length > 0 && t('upload.hidden_folders', { n: uploads.hiddenFolders.length }),
    uploads.ignored.size > 0 && t('upload.ignored', { n: uploads.ignored.size }),
  ));
</script>

<svelte:window ondragover={(event) => { event.preventDefault(); over = true; }} ondrop={drop}
  ondragleave={(event) => { if (!event.relatedTarget) over = false; }} />

<PageTitle title={t('nav.upload')}>
  {#if session.mayUpload}<a class="button" href="removed">{t('nav.removed')}</a>{/if}
</PageTitle>
{#if !session.mayUpload}
  <p class="panel">{t('upload.not_allowed')}</p>
{:else}
  <div class={['drop', { over, small: uploads.all.length > 0 }]}>
    {#if uploads.all.length === 0}<Up size={36} strokeWidth={1.4} />{/if}
    <p class="big">{t('upload.drop')}</p>
    {#if uploads.all.length === 0}<p class="muted">{t('upload.formats')}</p>{/if}
    <p class="buttons">
      <button class="button primary" onclick={() => files?.click()}><Files size={18} /> {t('upload.files')}</button>
      <button class="button" onclick={() => folder?.click()}><Folder size={18} /> {t('upload.folder')}</button>
    </p>
    <input bind:this={files} type="file" multiple accept="audio/*,{audioExtensions.join(',')}" hidden aria-label={t('upload.files')} onchange={choose} />
    <input bind:this={folder} type="file" webkitdirectory hidden aria-label={t('upload.folder')} onchange={choose} />
  </div>
{/if}

{#if uploads.all.length > 0}
  <section class="panel total" aria-label={t('upload.total')}>
    <div class="line">
      <strong>{uploads.active
        ? t('upload.sending', { done: uploads.all.filter((one) => one.over).length, n: uploads.all.length })
        : t('upload.over', { n: uploads.count('added') })}</strong>
      <span class="figures muted">{joined(`${bytes(uploads.sent)} / ${bytes(uploads.bytes)}`,
        uploads.active && uploads.bytesPerSecond > 0 && `${bytes(uploads.bytesPerSecond)}/s`,
        uploads.active && left > 0 && t('upload.left', { time: left < 90 ? `${Math.ceil(left)} s` : `${Math.round(left / 60)} min` }))}</span>
    </div>
    <progress max="1" value={share} aria-label={t('upload.total')}></progress>
    <div class="line">
      <span role="status">{joined(...summary, excluded)}</span>
      <span class="buttons">
        {#if uploads.active}<button class="chip" onclick={() => uploads.cancelAll()}>{t('upload.cancel_all')}</button>{/if}
        {#if uploads.count('failed', 'cancelled') > 0}<button class="chip" onclick={() => uploads.retryAll(['failed', 'cancelled'])}>{t('upload.retry_all')}</button>{/if}
        {#if uploads.count('differs') > 1}<button class="chip" onclick={() => uploads.retryAll(['differs'], 'update')}>{t('upload.update_all')}</button>{/if}
        {#if uploads.count('untagged') > 1}
          <button class="chip" onclick={() => uploads.replan(uploads.all.filter(({ outcome }) => outcome === 'untagged'), { guess: true })}>{t('upload.guess')}</button>
        {/if}
        {#if !uploads.active}<button class="chip" onclick={() => uploads.clear()}>{t('upload.clear')}</button>{/if}
      </span>
    </div>
  </section>
  {#if uploads.all.some((one) => one.needsAttention)}
    <Choice label={t('order.show')} value={filter} onchoose={(value) => (filter = value)}
      options={(['all', 'attention'] as const).map((value) => ({ value, text: t(`upload.show.${value}`) }))} />
  {:else if filter !== 'all'}
    <button class="chip" onclick={() => (filter = 'all')}>{t('upload.show.all')}</button>
  {/if}
  <ol aria-label={t('upload.list')}>
    {#each rows.slice(0, rowsMax) as upload (upload.key)}<UploadRow {upload} />{/each}
  </ol>
  {#if rows.length > rowsMax}<button class="button more" onclick={() => (rowsMax += rowsAtOnce)}>{t('upload.show.more')}</button>{/if}
{/if}
{#if excluded}
  <details class="panel more" bind:open={listsIgnored}>
    <summary>{uploads.all.length > 0 ? t('upload.skipped') : excluded}</summary>
    {#if listsIgnored}
      <ul>
        {#each uploads.hiddenFolders as path (path)}<li>{path} <span class="muted">· {t('upload.hidden_folder')}</span></li>{/each}
        {#each uploads.ignored as [path, why] (path)}<li>{path} <span class="muted">· {why}</span></li>{/each}
      </ul>
    {/if}
  </details>
{/if}

<style>
  .drop {
    display: grid;
    justify-items: center;
    gap: 8px;
    padding: clamp(34px, 8vw, 90px) 16px;
    border: 2px dashed color-mix(in oklab, var(--muted) 45%, transparent);
    border-radius: 22px;
    text-align: center;
    transition: 0.2s;
  }
  .drop.small {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: center;
    column-gap: 28px;
    padding-block: 12px;
  }
  .drop.over {
    border-color: var(--accent);
    background: color-mix(in oklab, var(--accent) 10%, transparent);
  }
  .big {
    font: 680 24px/1.2 var(--display);
  }
  .buttons {
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 10px;
  }
  .drop:not(.small) .buttons {
    margin-top: 14px;
  }
  .more {
    margin-top: 16px;
    overflow-wrap: anywhere;
  }
  .total {
    display: grid;
    gap: 12px;
    margin: 20px 0 10px;
  }
  .line {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 8px 20px;
  }
  progress {
    width: 100%;
    height: 8px;
    border: 0;
    border-radius: 4px;
    overflow: hidden;
    background: var(--line);
    appearance: none;
  }
  progress::-webkit-progress-bar {
    background: var(--line);
  }
  progress::-webkit-progress-value {
    border-radius: 4px;
    background: var(--accent);
    transition: width 0.2s;
  }
  progress::-moz-progress-bar {
    background: var(--accent);
  }
</style>
