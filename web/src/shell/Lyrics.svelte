<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A song's lyrics. Timed lines follow playback and seek when clicked. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { lyrics } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { player } from '../player/player.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';

  let { song }: { song: Song } = $props();

  /** After the listener scrolls, the lyrics stay put for this long. */
  const handsOffMs = 4_000;
  const answer = new Answer(async () =>
    untrack(() => (song.lyrics_hash || connection.reachable ? lyrics(song.id) : { synced: false, lines: [] })),
  );
  const lines = $derived(answer.value?.lines ?? []);
  const active = $derived(
    answer.value?.synced ? lines.filter(({ start_ms }) => (start_ms ?? 0) <= player.timeS * 1000).length - 1 : -1,
  );
  let list: HTMLElement | undefined = $state();
  let scrolledAt = -Infinity;

  $effect(() => {
    const line = list?.children[active] as HTMLElement | undefined;
    if (line && performance.now() - scrolledAt > handsOffMs)
      list!.scrollTo({ top: line.offsetTop - list!.clientHeight / 3 });
  });
  const scrolled = () => (scrolledAt = performance.now());
</script>

<svelte:window onwheel={scrolled} ontouchmove={scrolled} />
{#snippet skeleton()}<SkeletonRows count={4} />{/snippet}
{#if lines.length > 0}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <ol bind:this={list} tabindex="0" aria-label={t('player.tab.lyrics')} class:synced={answer.value?.synced}>
    {#each lines as { start_ms, text }, index (index)}
      <li dir="auto" aria-current={index === active || undefined}>
        {#if start_ms !== null && text}<button onclick={() => player.seek(start_ms / 1000)}>{text}</button
          >{:else}{text}{/if}
      </li>
    {/each}
  </ol>
{:else if answer.value || answer.error?.status === 404}
  <States empty nothing={t('player.no_lyrics')} />
{:else}
  <States loading error={answer.error} retry={answer.load} {skeleton} />
{/if}

<style>
  ol {
    position: relative;
    height: 100%;
    padding-bottom: 28px;
    overflow-y: auto;
    mask-image: linear-gradient(#000 calc(100% - 28px), transparent);
    font: 600 21px/1.3 var(--display);
    scrollbar-width: thin;
  }
  li {
    min-height: 1.3em;
    padding-block: 5px;
    overflow-wrap: anywhere;
  }
  button {
    text-align: start;
  }
  .synced {
    color: var(--muted);
  }
  [aria-current] {
    color: var(--accent-text);
  }
  @media (prefers-reduced-motion: no-preference) {
    ol {
      scroll-behavior: smooth;
    }
  }
</style>
