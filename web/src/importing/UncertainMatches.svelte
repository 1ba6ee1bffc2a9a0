<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Lets the user accept or refuse uncertain matches, singly or all at once. The next import applies the choices. -->
<script lang="ts">
  import type { ImportReport } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import type { Choices, Verdict } from './choices';

  let { matches, choices = $bindable() }: { matches: NonNullable<ImportReport['ambiguous']>; choices: Choices } =
    $props();

  const pageSize = 50;
  const verdicts: Verdict[] = ['accept', 'refuse'];
  let shown = $state(pageSize);

  function selected(index: number, codes: string[]): string {
    const { verdict, codes: code } = choices.answers[index] ?? { verdict: choices.rest, codes: codes[0] ?? '' };
    return verdict === 'accept' ? code : (verdict ?? '');
  }
  function select(index: number, codes: string[], value: string): void {
    if (value === 'refuse') choices.answers[index] = { verdict: value, codes: codes.join(',') };
    else if (value) choices.answers[index] = { verdict: 'accept', codes: value };
    else Reflect.deleteProperty(choices.answers, index);
  }
</script>

<div class="matches">
  <p class="muted">{t('import.decide')}</p>
  <div class="all">
    {#each verdicts as verdict (verdict)}
      <button
        type="button"
        class="chip"
        aria-pressed={choices.rest === verdict}
        onclick={() => (choices.rest = choices.rest === verdict ? undefined : verdict)}
      >
        {t(`import.${verdict}_all`)}
      </button>
    {/each}
  </div>
  {#each matches.slice(0, shown) as { name, candidates, codes = [] }, index (index)}
    {const options = $derived([...codes.map((code, at) => [code, candidates[at]]), ['refuse', t('import.refuse')]])}
    <fieldset>
      <legend><bdi>{name}</bdi></legend>
      {#each choices.rest ? options : [...options, ['', t('import.undecided')]] as [value = '', label] (value)}
        <label>
          <input
            type="radio"
            name="match-{index}"
            checked={selected(index, codes) === value}
            onchange={() => select(index, codes, value)}
          />
          <bdi>{label}</bdi>
        </label>
      {/each}
    </fieldset>
  {/each}
  {#if matches.length > shown}
    <button type="button" class="button" onclick={() => (shown += pageSize)}>{t('import.show_more')}</button>
  {/if}
</div>

<style>
  .matches {
    display: grid;
    gap: 12px;
  }
  .all,
  label {
    display: flex;
    align-items: center;
    gap: 8px;
  }
  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    font-weight: 600;
  }
  label {
    padding-block: 6px;
  }
  input {
    flex: none;
    accent-color: var(--accent);
  }
</style>
