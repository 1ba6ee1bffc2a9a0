<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One file, and what became of it; what it lacks is filled in here. -->
<script lang="ts">
  import RotateCcw from '@lucide/svelte/icons/rotate-ccw';
  import X from '@lucide/svelte/icons/x';
  import { bytes, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { fullPath } from './files';
  import type { Upload } from './upload.svelte';
  import { uploads } from './uploads.svelte';

  let { upload }: { upload: Upload } = $props();

  const good = $derived(['added', 'updated', 'there'].includes(upload.outcome));
  const bad = $derived(upload.outcome === 'refused' || upload.outcome === 'failed');
  const share = $derived(upload.size > 0 ? Math.min(1, upload.sent / upload.size) : 0);
  const sameFolder = () => upload.batch!.uploads.filter(({ outcome }) => outcome === 'encoding');

  function resend(event: SubmitEvent) {
    event.preventDefault();
    uploads.retry(upload);
  }
</script>

<li class={{ bad }}>
  <div class="names">
    {#if upload.song?.album_id && !upload.song.removed}<a class="cut" href="album/{upload.song.album_id}">{upload.song.title}</a>
    {:else}<span class="cut">{upload.song?.title ?? (upload.planned?.cut ? upload.planned.title : upload.file.name)}</span>{/if}
    <span class="cut muted small" title={fullPath(upload.found)}>{joined(upload.song?.artist, bytes(upload.size), fullPath(upload.found))}</span>
  </div>
  <div class="outcome">
    {#if upload.outcome === 'sending'}
      <progress max="1" value={share} aria-label={t('upload.progress', { name: upload.file.name })}></progress>
      <span class="figures small muted">{share < 1 ? `${Math.floor(share * 100)} %` : t('upload.checking')}</span>
    {:else}
      <span class={['word', { good, bad, warn: upload.needsAttention && !good && !bad }]}>
        {t(`upload.outcome.${upload.outcome}`)}{upload.outcome === 'added' && !upload.searchable ? ` · ${t('upload.not_searchable')}` : ''}</span>
    {/if}
  </div>
  <div>
    {#if !upload.over}
      <button class="icon" aria-label={t('upload.cancel', { name: upload.file.name })} onclick={() => uploads.cancel(upload)}><X size={18} /></button>
    {:else if upload.outcome === 'failed' || upload.outcome === 'cancelled'}
      <button class="icon" aria-label={t('upload.retry', { name: upload.file.name })} onclick={() => uploads.retry(upload)}><RotateCcw size={18} /></button>
    {/if}
  </div>
  {#if !upload.replicated}<p class="why warn">{t('upload.unreplicated')}</p>{/if}
  {#if upload.why}<p class="why">{upload.why}</p>{/if}
  {#each upload.warnings as warning, index (index)}<p class="why warn">{warning}</p>{/each}
  {#if upload.outcome === 'differs'}
    <p class="toolbar">{t('upload.differences', { fields: upload.differences.join(', ') })}
      <button class="chip" onclick={() => uploads.retry(upload, 'update')}>{t('upload.update')}</button></p>
  {:else if upload.outcome === 'removed'}
    <p class="toolbar"><button class="chip" onclick={() => uploads.retry(upload, 'restore')}>{t('removed.restore')}</button></p>
  {:else if upload.outcome === 'encoding'}
    <p class="toolbar">{t('upload.choose_encoding')}
      {#each upload.planned?.encodings ?? [] as { name, sample } (name)}
        <button class="chip" title={name} onclick={() => uploads.replan(sameFolder(), { encoding: name })}><span class="cut">{sample}</span></button>
      {/each}</p>
  {:else if upload.outcome === 'untagged'}
    <form onsubmit={resend}>
      <label class="field">{t('upload.title')}<input class="input" required={upload.missing.includes('title')} bind:value={upload.tags.title} /></label>
      <label class="field">{t('upload.artist')}<input class="input" required={upload.missing.includes('artist')} bind:value={upload.tags.artist} /></label>
      <label class="field">{t('upload.album')}<input class="input" bind:value={upload.tags.album} /></label>
      <button class="button primary">{t('upload.resend')}</button>
    </form>
  {/if}
</li>

<style>
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) minmax(120px, auto) 40px;
    align-items: center;
    gap: 4px 16px;
    min-height: 62px;
    padding: 8px 10px;
    border-bottom: 1px solid var(--line);
  }
  .names {
    display: grid;
    min-width: 0;
  }
  .outcome {
    display: flex;
    align-items: center;
    justify-content: flex-end;
    gap: 10px;
    text-align: end;
  }
  .small {
    font-size: 13.5px;
  }
  .good {
    color: var(--good);
  }
  .word.bad,
  .why {
    color: var(--danger);
  }
  .warn {
    color: var(--warn);
  }
  .why,
  .toolbar,
  form {
    grid-column: 1 / -1;
    overflow-wrap: anywhere;
  }
  .chip {
    max-width: 100%;
  }
  .why {
    font-size: 14px;
  }
  form {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(170px, 1fr));
    align-items: end;
    gap: 12px;
    padding: 8px 0 12px;
  }
  progress {
    width: clamp(70px, 16vw, 160px);
    height: 6px;
    border: 0;
    border-radius: 3px;
    overflow: hidden;
    background: var(--line);
    appearance: none;
  }
  progress::-webkit-progress-bar {
    background: var(--line);
  }
  progress::-webkit-progress-value {
    background: var(--accent);
  }
  progress::-moz-progress-bar {
    background: var(--accent);
  }
</style>
