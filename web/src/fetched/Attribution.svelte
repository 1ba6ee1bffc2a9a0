<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Credits the sources of a fetched result, and lets the listener hide it or get it back. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { linkOf, type FetchedState, type Mark, type Source } from '../api/fetched';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import Menu from '../ui/Menu.svelte';
  import type { Lookup } from './lookup.svelte';

  interface Props {
    lookup: Lookup<{ state: FetchedState }>;
    subject: 'lyrics' | 'artist';
    sources: ['lyrics' | 'biography' | 'picture', Source | null | undefined][];
  }
  let { lookup, subject, sources }: Props = $props();

  const credits = $derived(sources.flatMap(([part, source]) => (source ? [{ part, source }] : [])));
  const undoable = $derived(
    lookup.state === 'hidden' || (lookup.state === 'removed' && session.isAdmin) ? lookup.state : null,
  );
  let root: HTMLElement | undefined = $state();

  async function change(mark: Mark, on: boolean) {
    await attempt(() => lookup.mark(mark, on));
    await tick();
    // The pressed button is gone, so the focus moves to its opposite.
    if (document.activeElement === document.body) root?.querySelector('button')?.focus();
  }
</script>

{#if undoable}
  <div bind:this={root} class="attribution muted">
    <p>{t(`fetched.${subject}.${undoable}`)}</p>
    <button class="chip" onclick={() => change(undoable, false)}>{t(`fetched.undo.${undoable}`)}</button>
  </div>
{:else if credits.length > 0 || lookup.state === 'instrumental'}
  <div bind:this={root} class="attribution muted">
    <div>
      {#each credits as { part, source } (part)}
        {const href = $derived(linkOf(source))}
        {const terms = $derived(joined(source.author, source.licence))}
        <p>
          {t(`fetched.credit.${part}`)}
          {#if href}<a {href} target="_blank" rel="noreferrer">{source.name}</a>{:else}{source.name}{/if}
          {#if terms}· <bdi>{terms}</bdi>{/if}
        </p>
      {/each}
    </div>
    <Menu class="chip" label={t(`fetched.${subject}.wrong`)}>
      {#snippet button()}{t(`fetched.${subject}.wrong`)}{/snippet}
      <button role="menuitem" onclick={() => change('hidden', true)}>{t('fetched.hide')}</button>
      {#if session.isAdmin}
        <button role="menuitem" onclick={() => change('removed', true)}>{t('fetched.remove')}</button>
      {/if}
    </Menu>
  </div>
{/if}

<style>
  .attribution {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 6px 16px;
    margin-top: var(--attribution-gap, 4px);
    padding: 4px; /* room for the focus ring in a panel that scrolls */
    margin-inline: -4px;
  }
  p {
    font-size: 13.5px;
    line-height: 24px;
    overflow-wrap: anywhere;
  }
  a {
    text-decoration: underline;
    text-underline-offset: 0.2em;
  }
</style>
