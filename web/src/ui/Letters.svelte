<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The A to Z of an alphabetical list. The chosen letter is `start` in the address, and the server begins the list there. -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { current, go } from '../router.svelte';

  const letters = ['', ...'ABCDEFGHIJKLMNOPQRSTUVWXYZ'];
  const start = $derived(current().query.get('start') ?? '');
  let strip: HTMLElement | undefined = $state();

  function jump(letter: string) {
    const query = [...current().query].filter(([name]) => name !== 'start');
    if (letter) query.push(['start', letter]);
    scrollTo(0, 0);
    go(`${current().path}?${new URLSearchParams(query)}`, { replace: true });
  }
  $effect(() => {
    const chosen = strip?.children[letters.indexOf(start)] as HTMLElement | undefined;
    if (chosen) strip!.scrollLeft = chosen.offsetLeft - (strip!.clientWidth - chosen.offsetWidth) / 2;
  });
</script>

{#if connection.reachable}
  <div bind:this={strip} role="group" aria-label={t('letters.label')}>
    {#each letters as letter (letter)}
      <button
        aria-pressed={letter === start}
        aria-label={letter ? undefined : t('letters.top')}
        onclick={() => jump(letter)}
      >
        {letter || '#'}
      </button>
    {/each}
  </div>
{/if}

<style>
  div {
    position: sticky;
    top: var(--top-bar);
    z-index: 7;
    display: flex;
    margin: -10px calc(-1 * var(--gutter)) 12px;
    padding: 4px var(--gutter);
    overflow-x: auto;
    background: var(--ground);
    scrollbar-width: none;
  }
  button {
    flex: 1 0 22px;
    max-width: 40px;
    height: 34px;
    border-radius: 99px;
    color: var(--muted);
    font-size: 14px;
    font-weight: 600;
  }
  button:hover {
    background: var(--line);
    color: var(--text);
  }
  button[aria-pressed='true'] {
    background: var(--text);
    color: var(--ground);
  }
  @media (pointer: coarse), (max-width: 680px) {
    button {
      flex-basis: 34px;
    }
  }
</style>
