<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { createPlaylist, mixes, type Mix } from '../api/personal';
  import { date, joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { mixContext, mixReason, mixTitle } from '../mixes/wording';
  import { nameOf, pageOf } from '../people/names.svelte';
  import { player } from '../player/player.svelte';
  import { refreshPlaylists } from '../playlists/listed.svelte';
  import { go } from '../router.svelte';
  import { attempt } from '../ui/attempt';
  import Hero from '../ui/Hero.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongRow from '../ui/SongRow.svelte';
  import SongsActions from '../ui/SongsActions.svelte';
  import States from '../ui/States.svelte';

  let { id }: { id: string } = $props();

  const answer = new Answer(mixes);
  const mix = $derived(answer.value?.items.find((one) => one.id === id));
  // Without a time, the day would be read as UTC and shown as the one before in America.
  const day = $derived(answer.value && date(`${answer.value.day}T12:00`));
  let saving = $state(false);

  async function save(saved: Mix) {
    saving = true;
    await attempt(async () => {
      const playlist = await createPlaylist({
        name: joined(mixTitle(saved), day),
        songs: saved.songs.map((song) => song.id),
      });
      refreshPlaylists();
      go(`/playlist/${playlist.id}`);
    });
    saving = false;
  }
</script>

{#snippet skeleton()}<SkeletonRows />{/snippet}
{#snippet remedy()}<a class="button" href="./">{t('mix.all')}</a>{/snippet}
{#if mix}
  {const { songs, user } = $derived(mix)}
  {const context = $derived(mixContext(mix))}
  {const cover = $derived(songs.find((song) => song.cover_hash))}
  <Hero song={cover?.id ?? null} version={cover?.cover_hash} seed={id}>
    <PageTitle title={mixTitle(mix)} inline />
    <p>{mixReason(mix)}</p>
    <p class="muted">
      {joined(day, songCount(songs.length), span(songs.reduce((sum, song) => sum + song.duration_ms, 0)))}
    </p>
    <SongsActions {songs} {context} />
  </Hero>
  <div class="toolbar">
    <button class="button small" disabled={saving} onclick={() => save(mix)}>{t('mix.save')}</button>
    {#if user}<a class="chip" href={pageOf(user)}>
        <span class="cut">{t('people.music', { name: nameOf(user) })}</span>
      </a>{/if}
  </div>
  <ol aria-label={mixTitle(mix)}>
    {#each songs as song, index (index)}
      <li><SongRow {song} onplay={() => player.playList({ songs, context }, index)} /></li>
    {/each}
  </ol>
{:else}
  <States
    loading={!answer.value}
    error={answer.error}
    retry={answer.load}
    empty
    nothing={t('mix.gone')}
    {remedy}
    {skeleton}
  />
{/if}

<style>
  ol {
    margin-top: 12px;
  }
  .chip {
    max-width: 100%;
  }
</style>
