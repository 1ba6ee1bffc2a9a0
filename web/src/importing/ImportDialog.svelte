<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Imports a file of personal data. Choosing it starts a dry run; nothing changes before the user confirms. -->
<script lang="ts">
  import type { ImportReport as Report } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { annotations } from '../personal/annotations.svelte';
  import { refreshPlaylists } from '../playlists/listed.svelte';
  import { errorText } from '../ui/attempt';
  import Dialog from '../ui/Dialog.svelte';
  import { hasChoices, type Choices } from './choices';
  import ImportReport from './ImportReport.svelte';
  import { sourceOf, type Source } from './source';

  let input: HTMLInputElement;
  let name = $state('');
  let step = $state<'choosing' | 'checking' | 'ready' | 'importing' | 'done'>('choosing');
  let report = $state.raw<Report>();
  let choices = $state<Choices>({ answers: {} });
  let problem = $state('');
  let over = $state(false);
  let source: Source;
  let checking: AbortController | undefined;
  $effect(() => () => checking?.abort());

  async function choose(file: File | undefined) {
    if (!file || step === 'importing') return;
    checking?.abort();
    const { signal } = (checking = new AbortController());
    [name, step, report, problem] = [file.name, 'checking', undefined, ''];
    choices = { answers: {} };
    try {
      const chosen = await sourceOf(file);
      const preview = await chosen.preview?.(signal);
      if (!signal.aborted) [source, report, step] = [chosen, preview, 'ready'];
    } catch (error) {
      if (!signal.aborted) [problem, step] = [errorText(error), 'choosing'];
    }
  }
  function picked() {
    void choose(input.files?.[0]);
    input.value = '';
  }
  function drag(event: DragEvent) {
    event.preventDefault();
    over = event.type === 'dragover';
    if (event.type === 'drop') void choose(event.dataTransfer?.files[0]);
  }
  async function run() {
    [step, problem] = ['importing', ''];
    try {
      [report, step, choices] = [await source.run(choices), 'done', { answers: {} }];
    } catch (error) {
      [problem, step] = [errorText(error), 'ready'];
    }
    // A failed import may have added a part.
    void annotations.sync();
    refreshPlaylists();
    return 'open';
  }
</script>

<svelte:window ondragover={drag} ondragleave={drag} ondrop={drag} />

<Dialog
  title={t('import.title')}
  action={step === 'ready' || step === 'importing' || hasChoices(choices) ? t('account.import') : undefined}
  {run}
>
  {#if !report}<p>{t('import.about')}</p>{/if}
  <div class={['drop', { over }]}>
    <span dir="auto">{name || t('import.drop')}</span>
    <button type="button" class="button" disabled={step === 'importing'} onclick={() => input.click()}>
      {t(name ? 'import.choose_another' : 'import.choose')}
    </button>
    <input bind:this={input} type="file" hidden aria-label={t('import.choose')} onchange={picked} />
  </div>
  {#if step === 'checking' || step === 'importing'}
    <label class="field">{t(`import.${step}`)}<progress></progress></label>
  {/if}
  {#if problem}<p class="problem" role="alert">{problem}</p>{/if}
  {#if report}<ImportReport {report} done={step === 'done'} bind:choices />{/if}
</Dialog>

<style>
  .drop {
    display: grid;
    justify-items: center;
    gap: 8px;
    padding: 14px;
    border: 2px dashed color-mix(in oklab, var(--muted) 45%, transparent);
    border-radius: 14px;
    text-align: center;
  }
  .over {
    border-color: var(--accent);
    background: color-mix(in oklab, var(--accent) 10%, transparent);
  }
  progress {
    width: 100%;
    accent-color: var(--accent);
  }
</style>
