<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One condition of a smart playlist: field, operator and value. -->
<script lang="ts">
  import type { PlaylistInfo } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { nameOf } from '../people/names.svelte';
  import FieldOptions from './FieldOptions.svelte';
  import { operators, typeOf, type Operator } from './smart_fields';
  import { changed, inputOf, type Condition } from './smart_rules';

  let { rule = $bindable(), playlists }: { rule: Condition; playlists: PlaylistInfo[] } = $props();

  const input = $derived(inputOf(rule));
  const change = (what: Parameters<typeof changed>[1]) => Object.assign(rule, changed(rule, what));
</script>

<div>
  <select class="input" aria-label={t('smart.field')} bind:value={() => rule.field, (field) => change({ field })}>
    <FieldOptions />
  </select>
  <select
    class="input"
    aria-label={t('smart.operator')}
    bind:value={() => rule.operator, (operator: Operator) => change({ operator })}
  >
    {#each operators[typeOf(rule.field)] as operator (operator)}
      <option value={operator}>{t(`smart.operator.${operator}`)}</option>
    {/each}
  </select>
  {#if input === 'playlist'}
    <select class="input" required aria-label={t('smart.value')} bind:value={rule.value}>
      {#if !playlists.some(({ id }) => id === rule.value)}
        <option value={rule.value}>{rule.value ? t('smart.playlist_gone') : ''}</option>
      {/if}
      {#each playlists as { id, name, owner, owned } (id)}
        <option value={id}>{owned ? name : `${name} · ${nameOf(owner)}`}</option>
      {/each}
    </select>
  {:else if input === 'days'}
    <label>
      <input class="input" type="number" required min="0" max="100000" bind:value={rule.value} />
      {t('smart.days')}
    </label>
  {:else if input === 'text'}
    <input class="input" dir="auto" required maxlength="1000" aria-label={t('smart.value')} bind:value={rule.value} />
  {:else if input !== 'none'}
    {const step = $derived(input === 'number' ? 'any' : undefined)}
    {#key input}
      <input class="input" type={input} {step} required aria-label={t('smart.value')} bind:value={rule.value} />
      {#if rule.operator === 'inTheRange'}
        <input class="input" type={input} {step} required aria-label={t('smart.upper')} bind:value={rule.upper} />
      {/if}
    {/key}
  {/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    gap: 6px;
  }
  div > * {
    flex: 1 1 150px;
    min-width: 0;
  }
  label {
    display: flex;
    align-items: center;
    gap: 8px;
  }
</style>
