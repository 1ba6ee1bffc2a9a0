<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import * as api from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { similarAlbums } from '../api/personal';
  import AlbumArtists from '../credits/AlbumArtists.svelte';
  import AlbumCredits from '../credits/AlbumCredits.svelte';
  import { firstYear } from '../credits/credits';
  import MoreBy from '../credits/MoreBy.svelte';
  import EditItems from '../edit/EditItems.svelte';
  import { joined, songCount, span } from '../format';
  import { t } from '../i18n/index.svelte';
  import { asDownloaded } from '../library/copies';
  import DownloadStatus from '../library/DownloadStatus.svelte';
  import { movements } from '../library/works';
  import Favorite from '../personal/Favorite.svelte';
  import Rating from '../personal/Rating.svelte';
  import { player } from '../player/player.svelte';
  import AlbumRow from '../ui/AlbumRow.svelte';
  import Hero from '../ui/Hero.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongRow from '../ui/SongRow.svelte';
  import SongsActions from '../ui/SongsActions.svelte';
  import States from '../ui/States.svelte';
  import Versions from '../versions/Versions.svelte';

  /** Without a `version`, the page merges the tracks of all. */
  let { id, version }: { id: string; version?: string } = $props();

  const similarMax = 14;
  const answer = new Answer(() => Promise.all([api.album(version ?? id), version ? api.albumVersion(version) : null]));
  const similar = new Answer(() => similarAlbums(version ?? id, similarMax));
  const group = $derived(answer.value?.[0]);
  const album = $derived(answer.value?.[1] ?? group);
  const songs = $derived(album?.songs.map((song) => asDownloaded(song)) ?? []);
  const context = $derived({ path: `album/${group?.id}${version ? `/${version}` : ''}`, name: album?.title || t('album.none') });
  const discs = $derived([...new Set(songs.map((song) => song.disc ?? 1))]);
  const parts = $derived(movements(songs.map(({ title }) => title), songs.map(({ work }) => work)));
</script>

{#snippet skeleton()}<div class="hero"></div><SkeletonRows />{/snippet}
{#if album && group}
  <Hero song={album.cover_song} version={songs.find((song) => song.id === album.cover_song)?.cover_hash ?? album.cover_hash} seed={album.id}>
    <PageTitle title={album.title || t('album.none')} inline />
    <p class="by"><AlbumArtists {album} /></p>
    <p class="muted">{joined(version ? album.year : firstYear(album), songCount(album.song_count), span(album.duration_ms))}
      {#each album.genres as genre (genre)}{' · '}<a href="genre/{encodeURIComponent(genre)}">{genre}</a>{/each}</p>
    <SongsActions {songs} {context} item={{ type: 'album', id: album.id }} exact={!!version}>
      {#snippet icons()}<Favorite kind="albums" id={group.id} />{/snippet}
      <Rating kind="albums" id={group.id} />
      <EditItems item={album} exact={!!version} />
    </SongsActions>
  </Hero>
  <Versions {group} shown={version && album.id} />
  <DownloadStatus {songs} />
  <States partial={album.partial} reason="row_limit" />
  {#each discs as disc (disc)}
    {const subtitle = $derived(songs.find((song) => (song.disc ?? 1) === disc)?.disc_subtitle)}
    {#if discs.length > 1 || subtitle}<h2>{joined(t('album.disc', { n: disc }), subtitle)}</h2>{/if}
    <ol aria-label={album.title}>
      {#each songs as song, index (song.id)}
        {#if (song.disc ?? 1) === disc}
          <li>
            {#if parts[index].heading}<p class="work muted">{parts[index].heading}</p>{/if}
            <SongRow {song} lead="track" showAlbum={false} shortTitle={parts[index].title} onplay={() => player.playList({ songs, context }, index)} />
          </li>
        {/if}
      {/each}
    </ol>
  {/each}
  <AlbumCredits {album} />
  <MoreBy album={group} />
  <AlbumRow title={t('album.similar')} albums={similar.value} />
{:else}
  <States loading error={answer.error} retry={answer.load} {skeleton} />
{/if}

<style>
  .by {
    font-size: 18px;
    font-weight: 560;
  }
  h2 {
    margin: 26px 0 8px 10px;
    font-size: 17px;
  }
  .work {
    margin: 10px 10px 2px;
    font-weight: 600;
  }
  .hero {
    height: clamp(220px, 28vw, 366px);
    margin: 4px 0 34px;
    border-radius: 22px;
    background: var(--surface);
  }
</style>
