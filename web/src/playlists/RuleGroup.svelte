<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Rules of which all or any must hold. Groups nest. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x';
  import { tick } from 'svelte';
  import type { PlaylistInfo } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import RuleGroup from './RuleGroup.svelte';
  import RuleRow from './RuleRow.svelte';
  import { groupDepthMax, newCondition, type Condition, type Group } from './smart_rules';

  interface Props {
    group: Group;
    playlists: PlaylistInfo[];
    depth?: number;
  }
  let { group = $bindable(), playlists, depth = 1 }: Props = $props();

  let list: HTMLElement;
  let addRule: HTMLElement;

  async function add(rule: Condition | Group) {
    group.rules.push(rule);
    await tick();
    list.lastElementChild?.querySelector('select')?.focus();
  }
  function remove(index: number) {
    group.rules.splice(index, 1);
    addRule.focus();
  }
</script>

<div class={['group', { nested: depth > 1 }]}>
  <select class="input match" aria-label={t('smart.match')} bind:value={group.match}>
    <option value="all">{t('smart.match.all')}</option>
    <option value="any">{t('smart.match.any')}</option>
  </select>
  <div class="group" bind:this={list}>
    {#each group.rules as rule, index (rule)}
      {const kind = $derived('match' in rule ? 'group' : 'rule')}
      <div class="rule {kind}-row" role="group" aria-label={t(`smart.${kind}`, { n: index + 1 })}>
        {#if 'match' in rule}
          <RuleGroup bind:group={group.rules[index] as Group} {playlists} depth={depth + 1} />
        {:else}
          <RuleRow bind:rule={group.rules[index] as Condition} {playlists} />
        {/if}
        <button type="button" class="icon" aria-label={t(`smart.remove_${kind}`)} onclick={() => remove(index)}>
          <X size={18} />
        </button>
      </div>
    {/each}
  </div>
  <div class="toolbar">
    <button type="button" class="button small" bind:this={addRule} onclick={() => add(newCondition('genre'))}>
      {t('smart.add_rule')}
    </button>
    {#if depth < groupDepthMax}
      <button
        type="button"
        class="button small"
        onclick={() => add({ match: group.match === 'all' ? 'any' : 'all', rules: [newCondition('genre')] })}
      >
        {t('smart.add_group')}
      </button>
    {/if}
  </div>
</div>

<style>
  .group {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .nested {
    padding-inline-start: 10px;
    border-inline-start: 2px solid var(--accent);
  }
  .match {
    max-width: min(280px, 100% - 44px);
  }
  .rule {
    position: relative;
  }
  .rule-row {
    padding-inline-end: 44px;
  }
  .icon {
    position: absolute;
    inset-block-start: 2px;
    inset-inline-end: 0;
  }
</style>
