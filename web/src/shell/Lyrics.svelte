<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A song's own lyrics, or else fetched ones. Timed lines follow playback and seek when clicked. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { lyrics } from '../api/client';
  import type { FetchedLyrics } from '../api/fetched';
  import { Answer } from '../api/pager.svelte';
  import type { Song } from '../api/types';
  import Attribution from '../fetched/Attribution.svelte';
  import { Lookup } from '../fetched/lookup.svelte';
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
  const hasNone = $derived(answer.value?.lines.length === 0 || answer.error?.status === 404);
  const fetched = new Lookup<FetchedLyrics>(() => (hasNone ? `/songs/${song.id}/fetched-lyrics` : undefined));
  const shown = $derived(fetched.found ?? answer.value);
  const lines = $derived(shown?.lines ?? []);
  const active = $derived(
    shown?.synced ? lines.filter(({ start_ms }) => (start_ms ?? 0) <= player.timeS * 1000).length - 1 : -1,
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
{#snippet retry()}<button class="button" onclick={fetched.load}>{t('state.retry')}</button>{/snippet}
<div class="lyrics">
  {#if lines.length > 0}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <ol bind:this={list} tabindex="0" aria-label={t('player.tab.lyrics')} class={{ synced: shown?.synced }}>
      {#each lines as { start_ms, text }, index (index)}
        <li dir="auto" aria-current={index === active || undefined}>
          {#if start_ms !== null && text}<button onclick={() => player.seek(start_ms / 1000)}>
              {text}
            </button>{:else}{text}{/if}
        </li>
      {/each}
    </ol>
  {:else if !hasNone || fetched.state === 'pending'}
    <States loading error={hasNone ? null : answer.error} retry={answer.load} {skeleton} />
  {:else if fetched.state === 'unavailable'}
    <States empty nothing={t('fetched.unavailable')} remedy={retry} />
  {:else if fetched.state !== 'hidden'}
    <States empty nothing={t(fetched.state === 'instrumental' ? 'fetched.instrumental' : 'player.no_lyrics')} />
  {/if}
  <Attribution lookup={fetched} subject="lyrics" sources={[['lyrics', fetched.found?.source]]} />
</div>

<style>
  .lyrics {
    display: flex;
    flex-direction: column;
    height: 100%;
    padding-inline: 4px;
  }
  ol {
    position: relative;
    flex: 1;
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
  li button {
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
