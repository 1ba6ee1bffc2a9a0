<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Chooses whose albums are listed: `added_by` in the address. Hidden while only one person has added any. -->
<script lang="ts">
  import { totals } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { t } from '../i18n/index.svelte';
  import { nameOf } from '../people/names.svelte';
  import { current, go } from '../router.svelte';
  import Choice from '../ui/Choice.svelte';
  import { phone } from '../ui/screen';

  const answer = new Answer(totals);
  const chosen = $derived(current().query.get('added_by') ?? '');
  const names = $derived([...new Set([...(answer.value?.contributors ?? []), chosen])].filter(Boolean));
  const options = $derived([
    { value: '', text: t('credits.everyone') },
    ...names.map((name) => ({ value: name, text: nameOf(name) })),
  ]);

  function choose(name: string): void {
    const query = [...current().query].filter(([key]) => key !== 'added_by');
    if (name) query.push(['added_by', name]);
    go(`${current().path}?${new URLSearchParams(query)}`, { replace: true });
  }
</script>

{#if chosen || names.length > 1}
  {#if phone.current}
    <Choice compact label={t('credits.filter')} value={chosen} {options} onchoose={choose} />
  {:else}
    <div>
      <span class="muted" aria-hidden="true">{t('credits.filter')}</span>
      <Choice label={t('credits.filter')} value={chosen} {options} onchoose={choose} />
    </div>
  {/if}
{/if}

<style>
  div {
    display: flex;
    align-items: center;
    gap: 12px;
    margin-bottom: 16px;
  }
  span {
    flex: none;
  }
</style>
