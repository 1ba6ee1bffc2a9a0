<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The first songs that rules choose. It follows them while they are edited. -->
<script lang="ts">
  import { previewPlaylist, type SmartPreview, type SmartRules } from '../api/personal';
  import { joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { errorText } from '../ui/attempt';

  let { rules }: { rules: SmartRules } = $props();

  const typingPauseMs = 200;
  const text = $derived(JSON.stringify(rules));
  let preview = $state.raw<SmartPreview | null>(null);
  let problem = $state('');

  $effect(() => {
    const wanted = JSON.parse(text) as SmartRules;
    const request = new AbortController();
    const timer = setTimeout(async () => {
      try {
        [preview, problem] = [await previewPlaylist(wanted, request.signal), ''];
      } catch (error) {
        if (!request.signal.aborted) [preview, problem] = [null, errorText(error)];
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
  <p role="status" class={problem ? 'problem' : 'muted'}>
    {#if preview?.song_count}
      {joined(
        songCount(preview.song_count),
        span(preview.duration_ms),
        preview.matched > preview.song_count && t('smart.matched', { n: preview.matched }),
      )}
    {:else}
      {preview ? t('smart.empty') : problem || t('state.loading')}
    {/if}
  </p>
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
