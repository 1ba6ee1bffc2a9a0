<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The public page of a share link: the player, without what needs an account. -->
<script lang="ts">
  import Save from '@lucide/svelte/icons/download';
  import { untrack } from 'svelte';
  import { access, withQuery } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { shared } from '../api/personal';
  import type { Song } from '../api/types';
  import { date, joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { movements } from '../library/works';
  import { player } from '../player/player.svelte';
  import { closeOnBack } from '../router.svelte';
  import Brand from '../shell/Brand.svelte';
  import Dock from '../shell/Dock.svelte';
  import NowPlaying from '../shell/NowPlaying.svelte';
  import { releaseClicked, shortcuts } from '../shell/shortcuts';
  import WindowTitle from '../shell/WindowTitle.svelte';
  import Hero from '../ui/Hero.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import PlayButtons from '../ui/PlayButtons.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongRow from '../ui/SongRow.svelte';
  import States from '../ui/States.svelte';
  import Toasts from '../ui/Toasts.svelte';
  import VirtualList from '../ui/VirtualList.svelte';

  const token = access.share;
  const answer = new Answer(() => shared(token));
  const songs = $derived(answer.value?.songs ?? []);
  const context = $derived({ path: 'share', name: answer.value?.title || answer.value?.description || '' });
  const pictured = $derived(songs.find((song) => song.cover_hash));
  const oneAlbum = $derived(songs.every(({ album_id }) => album_id !== null && album_id === songs[0].album_id));
  const artist = $derived(
    songs.length === 1 ? songs[0].artist : oneAlbum && (songs[0]?.album_artist || songs[0]?.artist),
  );
  /** Titles without the name of a work that all of them share, which then stands above the list. */
  const parts = $derived(movements(songs.map(({ title }) => title)));
  const work = $derived(
    parts.every(({ title, heading }, index) => title && (index === 0 || !heading)) && parts[0]?.heading,
  );
  let open = $state(false);

  $effect(() => (open ? closeOnBack(() => (open = false)) : undefined));
  // Cued without sound, so that the controls are there from the start.
  $effect(() => {
    const all = songs;
    untrack(() => player.append(all));
  });
</script>

<svelte:window onkeydown={(event) => shortcuts(event, { nowPlaying: () => (open = !open) })} onclick={releaseClicked} />
<WindowTitle />

{#snippet skeleton()}<SkeletonRows />{/snippet}
<div class="page">
  <header><Brand /></header>
  <main>
    {#if answer.value}
      {const { title, description, owner, owner_name, expires } = $derived(answer.value)}
      <Hero
        song={pictured?.id ?? null}
        version={pictured?.cover_hash}
        seed={songs[0]?.album_id ?? songs[0]?.artist_id ?? token}
      >
        <span class="muted clamp">{t('share.by', { user: owner_name ?? owner })}</span>
        <PageTitle title={title || description} inline />
        {#if artist}<p class="by clamp">{artist}</p>{/if}
        {#if title && description !== title}<p class="about" dir="auto">{description}</p>{/if}
        <p class="muted">
          {joined(
            songCount(songs.length),
            songs.length > 0 && span(songs.reduce((sum, song) => sum + song.duration_ms, 0)),
            expires && t('time.expires', { date: date(expires) }),
          )}
        </p>
        <div class="actions">
          <PlayButtons
            {context}
            disabled={songs.length === 0}
            onplay={(shuffled) =>
              shuffled ? player.playShuffled({ songs, context }) : player.playList({ songs, context })}
          />
        </div>
      </Hero>
      {#if work}<p class="work muted">{work}</p>{/if}
      <VirtualList items={songs} rowHeight={60} label={t('nav.songs')}>
        {#snippet row(song: Song, index: number)}
          <SongRow
            {song}
            lead={oneAlbum ? 'track' : 'cover'}
            showAlbum={false}
            shortTitle={work ? parts[index].title : undefined}
            onplay={() => player.playList({ songs, context }, index)}
          >
            {#snippet actions()}
              <a
                class="icon"
                href={withQuery(`api/v1/shared/songs/${song.id}/audio`, { token, download: 1 })}
                download
                title={t('song.download')}
                aria-label="{t('song.download')}: {song.title}"
              >
                <Save size={18} />
              </a>
            {/snippet}
          </SongRow>
        {/snippet}
      </VirtualList>
      <States empty={songs.length === 0} />
    {:else if answer.error?.status === 404 || answer.error?.status === 400}
      <PageTitle title={t('state.not_found')} />
      <p class="panel" role="alert">{t('share.gone')}</p>
    {:else}
      <States loading error={answer.error} retry={answer.load} {skeleton} />
    {/if}
  </main>
  {#if player.song}<Dock onopen={() => (open = true)} />{/if}
  {#if open && player.song}<NowPlaying onclose={() => (open = false)} />{/if}
  <Toasts />
</div>

<style>
  .page {
    max-width: 980px;
    margin-inline: auto;
    padding: 0 var(--gutter) calc(140px + env(safe-area-inset-bottom));
    --tabs: 0px;
    --sidebar: 0px;
  }
  header {
    display: flex;
    padding-block: min(22px, 2.4vh);
  }
  .by {
    font-size: 18px;
    font-weight: 560;
  }
  .about,
  .work {
    overflow-wrap: anywhere;
  }
  .work {
    margin: 10px 0 2px;
    font-weight: 600;
  }
  @media (min-width: 1240px) {
    .page :global(section.dock) {
      inset-inline: calc(50% - 600px);
    }
  }
</style>
