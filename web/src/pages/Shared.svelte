<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The public page of a share link. It needs no account. -->
<script lang="ts">
  import Download from '@lucide/svelte/icons/download';
  import { tick } from 'svelte';
  import { withQuery, type Query } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { shared } from '../api/personal';
  import type { Song } from '../api/types';
  import { clock, date, joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { transcodingFor } from '../player/transcoding';
  import { current } from '../router.svelte';
  import Brand from '../shell/Brand.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import VirtualList from '../ui/VirtualList.svelte';

  const token = current().query.get('token') ?? '';
  const answer = new Answer(() => shared(token));
  const songs = $derived(answer.value?.songs ?? []);
  let index = $state(0);
  let failed = $state(false);
  let audio: HTMLAudioElement | undefined = $state();
  const song = $derived(songs.at(index));

  const url = ({ id }: Song, part: string, query: Query = {}) =>
    withQuery(`api/v1/shared/songs/${id}/${part}`, { token, ...query });
  function source(one: Song): string {
    const transcoding = transcodingFor(one, null, (type) => document.createElement('audio').canPlayType(type) !== '');
    return transcoding ? url(one, 'transcode', transcoding) : url(one, 'audio');
  }
  async function play(wanted: number) {
    if (wanted >= songs.length) return;
    [index, failed] = [wanted, false];
    await tick();
    await audio?.play().catch(() => {});
  }
</script>

{#snippet skeleton()}<SkeletonRows />{/snippet}
<main>
  <Brand />
  {#if answer.value}
    {@const { title, description, owner, expires } = answer.value}
    {#if song?.cover_hash}<img src={url(song, 'cover', { size: 384 })} alt="" width="200" height="200" />{/if}
    <PageTitle title={title || description} inline />
    <p class="muted">
      {joined(
        t('share.by', { user: owner }),
        songCount(songs.length),
        expires && t('time.expires', { date: date(expires) }),
      )}
    </p>
    {#if song}
      <audio
        bind:this={audio}
        controls
        preload="metadata"
        src={source(song)}
        aria-label={song.title}
        onended={() => play(index + 1)}
        onerror={() => (failed = true)}
      ></audio>
      {#if failed}<p class="problem" role="alert">{t('trouble.unplayable')}</p>{/if}
    {/if}
    <VirtualList items={songs} rowHeight={68} label={t('nav.songs')}>
      {#snippet row(one: Song, at: number)}
        <div class="row">
          <button aria-current={at === index || undefined} onclick={() => play(at)}>
            <span class="hidden">{t('player.play')}</span> <span class="title">{one.title}</span>
            <span class="cut muted">{one.artist}</span>
          </button>
          <span class="muted figures">{clock(one.duration_ms / 1000)}</span>
          <a
            class="icon"
            href={url(one, 'audio', { download: 1 })}
            download
            aria-label="{t('song.download')}: {one.title}"><Download size={18} /></a
          >
        </div>
      {/snippet}
    </VirtualList>
    <States empty={songs.length === 0} />
  {:else if answer.error?.status === 404 || answer.error?.status === 400}
    <PageTitle title={t('state.not_found')} inline />
    <p role="alert">{t('share.gone')}</p>
  {:else}
    <States loading error={answer.error} retry={answer.load} {skeleton} />
  {/if}
</main>

<style>
  main {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 14px;
    max-width: 720px;
    margin-inline: auto;
    padding: 24px var(--gutter);
    overflow-wrap: anywhere;
  }
  img {
    border-radius: var(--radius);
    object-fit: cover;
  }
  audio {
    position: sticky;
    top: 8px;
    z-index: 1;
    width: 100%;
  }
  .row {
    display: flex;
    align-items: center;
    gap: 10px;
    height: 68px;
  }
  button {
    display: grid;
    flex: 1;
    min-width: 0;
    text-align: start;
  }
  .title {
    max-height: 2.3em;
    overflow: hidden;
    line-height: 1.15;
    unicode-bidi: plaintext;
  }
  button[aria-current] {
    color: var(--accent-text);
  }
</style>
