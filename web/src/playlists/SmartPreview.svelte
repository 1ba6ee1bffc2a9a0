<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The first songs that rules choose. It follows them while they are edited. -->
<script lang="ts">
  import { previewPlaylist, type SmartPreview, type SmartRules } from '../api/personal';
  import { joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { errorText } from '../ui/attempt';

  /** `summary` receives the line above the songs. */
  let { rules, summary = $bindable() }: { rules: SmartRules; summary: string } = $props();

  const typingPauseMs = 200;
  const text = $derived(JSON.stringify(rules));
  let preview = $state.raw<SmartPreview | null>(null);
  let problem = $state('');

  function describe({ song_count, duration_ms, matched }: SmartPreview): string {
    if (song_count === 0) return t('smart.empty');
    return joined(songCount(song_count), span(duration_ms), matched > song_count && t('smart.matched', { n: matched }));
  }

  $effect(() => {
    const wanted = JSON.parse(text) as SmartRules;
    const request = new AbortController();
    const timer = setTimeout(async () => {
      try {
        [preview, problem] = [await previewPlaylist(wanted, request.signal), ''];
        summary = describe(preview);
      } catch (error) {
        if (request.signal.aborted) return;
        preview = null;
        summary = problem = errorText(error);
      }
    }, typingPauseMs);
    return () => {
      clearTimeout(timer);
      request.abort();
    };
  });
</script>

<section class="panel" aria-label={t('smart.preview')}>
  <h2>{t('smart.preview')}</h2>
  <p role="status" class={problem ? 'problem' : 'muted'}>{summary || t('state.loading')}</p>
  {#if preview?.song_count}
    <ol>
      {#each preview.entries as { id, song } (id)}
        <li><span class="cut">{song.title}</span><span class="muted cut">{joined(song.artist, song.album)}</span></li>
      {/each}
    </ol>
    {#if preview.song_count > preview.entries.length}
      <p class="muted">{t('smart.more', { n: preview.song_count - preview.entries.length })}</p>
    {/if}
  {/if}
</section>

<style>
  section,
  ol,
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
  }
  section,
  ol {
    gap: 10px;
  }
  ol {
    margin: 0;
    padding: 0;
  }
  li .muted {
    font-size: 14px;
  }
</style>
