<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What an import would add or has added, and what it leaves out. -->
<script lang="ts">
  import type { ImportReport } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { saveBlob } from '../library/save_file';
  import type { Choices } from './choices';
  import { additions, omissions, omissionsText } from './report';
  import UncertainMatches from './UncertainMatches.svelte';

  let { report, done, choices = $bindable() }: { report: ImportReport; done: boolean; choices: Choices } = $props();

  const shownMax = 100;
  const added = $derived(additions(report));
  const omitted = $derived(omissions(report));

  let heading: HTMLElement;
  $effect(() => {
    if (done) heading.scrollIntoView({ block: 'center' });
  });

  const save = () => saveBlob(t('import.list_file'), new Blob([omissionsText(omitted)], { type: 'text/plain' }));
</script>

<div role="status">
  <h3 bind:this={heading}>
    {t(added.length === 0 ? 'import.nothing_new' : done ? 'import.added' : 'import.will_add')}
  </h3>
  {#if added.length > 0}
    <ul>
      {#each added as text (text)}<li>{text}</li>{/each}
    </ul>
  {/if}
  {#if report.tracks}
    <p class="muted">{t('import.matched', { n: report.tracks, matched: report.matched ?? 0 })}</p>
  {/if}
</div>
{#each omitted as { kind, title, items } (title)}
  <details>
    <summary>{title}</summary>
    {#if kind === 'ambiguous' && report.ambiguous?.[0]?.codes}
      <UncertainMatches matches={report.ambiguous} bind:choices />
    {:else}
      <ul>
        {#each items.slice(0, shownMax) as { name, details }, index (index)}
          <li>
            <bdi>{name}</bdi>
            {#each details as detail, at (at)}<p class="muted" dir="auto">{detail}</p>{/each}
          </li>
        {/each}
      </ul>
      {#if items.length > shownMax}<p class="muted">{t('import.more', { n: items.length - shownMax })}</p>{/if}
    {/if}
  </details>
{/each}
{#if omitted.length > 0}
  <p class="muted">{t('import.repeat')}</p>
  <button type="button" class="button" onclick={save}>{t('import.save_list')}</button>
{/if}

<style>
  div {
    display: grid;
    gap: 6px;
  }
  h3 {
    margin: 0;
    font-size: 16px;
  }
  ul {
    margin: 0;
    padding-inline-start: 20px;
    list-style: disc;
  }
  summary {
    padding-block: 6px;
    cursor: pointer;
  }
  button {
    justify-self: start;
  }
</style>
