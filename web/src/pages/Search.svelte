<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What is found while one types. The last answer stays until the next is here. -->
<script lang="ts">
  import * as api from '../api/client';
  import type { ApiError } from '../api/client';
  import { Answer, Pager } from '../api/pager.svelte';
  import { search, searchSongs } from '../api/search';
  import type { Match, SearchResults, Song } from '../api/types';
  import { language, t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { matches } from '../library/offline';
  import { shownName } from '../network/members';
  import HiddenHits from '../people/HiddenHits.svelte';
  import { nameOf } from '../people/names.svelte';
  import { expectSong } from '../player/intent';
  import { player } from '../player/player.svelte';
  import { readPlaylists } from '../playlists/listed.svelte';
  import PlaylistCard from '../playlists/PlaylistCard.svelte';
  import { current } from '../router.svelte';
  import { entersResults, focusResult, onResultKey, resultsIn } from '../search/keys';
  import LyricRows from '../search/LyricRows.svelte';
  import { LyricHits } from '../search/lyrics.svelte';
  import { rememberSearch } from '../search/recent.svelte';
  import { sectionOrder } from '../search/sections';
  import Suggestions from '../search/Suggestions.svelte';
  import { session } from '../session.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import ArtistCard from '../ui/ArtistCard.svelte';
  import Grid from '../ui/Grid.svelte';
  import More from '../ui/More.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import SongRow from '../ui/SongRow.svelte';
  import States from '../ui/States.svelte';

  const repeatMs = 3_000;

  const words = $derived((current().query.get('q') ?? '').trim());
  let results = $state.raw<SearchResults | null>(null);
  let error = $state.raw<ApiError | null>(null);
  let attempt = $state(0);
  /** The query that `results` answers. */
  let searched = $state('');

  $effect(() => {
    void attempt;
    error = null;
    if (!words) {
      results = null;
      return;
    }
    const controller = new AbortController();
    search(words, controller.signal).then(
      (found) => ([results, searched] = [found, words]),
      (failed: unknown) => {
        if (!controller.signal.aborted) error = failed as ApiError;
      },
    );
    return () => controller.abort();
  });

  // The index may lag behind an import, or a node be offline. The results stay as they are until a complete answer replaces them.
  $effect(() => {
    if (!results?.partial || searched !== words) return;
    const controller = new AbortController();
    let timer = setTimeout(async function repeat() {
      const found = await search(words, controller.signal).catch(() => null);
      if (controller.signal.aborted) return;
      if (found && !found.partial) results = found;
      else timer = setTimeout(repeat, repeatMs);
    }, repeatMs);
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  });

  const more = $derived.by(() => {
    const [query, first] = [words, results?.next];
    if (!first || searched !== query) return null;
    return new Pager<Song & Match>(async (cursor) => {
      const { songs, next, partial } = await searchSongs(query, cursor ?? first);
      return { items: songs, next: songs.length > 0 ? next : null, partial };
    });
  });
  // Two pages can have the same song: through two of its copies, or after an upload.
  const songs = $derived([...new Map([...(results?.songs ?? []), ...(more?.items ?? [])].map((song) => [song.id, song])).values()]);

  const lyrics = new LyricHits(() => searched, () => results);

  // Playlists and genres are few, so they are read once and matched here.
  const namesShown = 14;
  const genresMax = 5_000;
  const allPlaylists = new Answer(readPlaylists);
  const allGenres = new Pager((cursor) => api.genres({ limit: 500, cursor }));
  $effect(() => {
    if (!allGenres.error && allGenres.items.length < genresMax) void allGenres.more();
  });
  const playlists = $derived((allPlaylists.value ?? []).filter(({ name, owner }) => matches(searched, name, owner, nameOf(owner))).slice(0, namesShown));
  const genres = $derived(allGenres.items.filter(({ name }) => matches(searched, name)).slice(0, namesShown));
  const count = $derived(results ? results.songs.length + results.albums.length + results.artists.length + playlists.length + genres.length + lyrics.songs.length : 0);

  const sections = $derived(results ? sectionOrder(searched, { artists: results.artists, albums: results.albums, songs: results.songs, playlists, genres }) : []);
  // The list of songs has no end, so only its first few can stand before another kind.
  const leadingSongs = 5;
  const cut = $derived(sections.at(-1) === 'songs' ? Infinity : leadingSongs);

  let area: HTMLElement | undefined = $state();
  /** Enter was pressed after these words, whose results may still be on their way. */
  let entered = $state<string | null>(null);
  $effect(() => {
    if (entered !== words) entered = null;
    if (!area || entered !== searched || (lyrics.pending && (count === 0 || results?.dropped))) return;
    entered = null;
    if (count > 0) rememberSearch(searched);
    focusResult(resultsIn(area)[0]);
  });
  // Not for each letter that is typed.
  $effect(() => {
    const timer = setTimeout(expectSong, 400, songs[0]);
    return () => clearTimeout(timer);
  });
  // Other words start at the top, where the best result and the recent searches are.
  $effect(() => {
    void words;
    if (document.activeElement?.id === 'search') scrollTo(0, 0);
  });
  function enter(event: KeyboardEvent) {
    if (!words || !entersResults(event)) return;
    event.preventDefault();
    entered = words;
  }

  const anyOf = (texts: string[]) => new Intl.ListFormat(language(), { type: 'disjunction' }).format(texts.map((text) => t('search.quoted', { words: text })));

  /** The other results only share a word with it, so its radio follows instead. That needs a node. */
  function play(index: number) {
    if (connection.reachable) player.playSongs([songs[index]]);
    else player.playSongs(songs, index);
  }
</script>

<svelte:window onkeydown={enter} />
<PageTitle title={words ? t('search.for', { words }) : t('search.label')} hidden />
{#snippet skeleton()}<SkeletonRows count={6} />{/snippet}
{#snippet songRows(label: string, from: number, to: number)}
  <ol aria-label={label}>
    {#each songs.slice(from, to) as song, index (song.id)}
      <li><SongRow {song} onplay={() => play(from + index)} /></li>
    {/each}
  </ol>
{/snippet}

{#if !words}
  <Suggestions genres={allGenres.items} />
{:else if error}
  <States {error} retry={() => (attempt += 1)} />
{:else if results}
  <States partial={results.partial || more?.partial} reason={results.partial_reason} empty={count === 0 && !lyrics.pending} nothing={t(results.hidden ? 'shown.nothing' : 'search.nothing', { words })} />
  {#if count === 0 && lyrics.partial}<p class="muted">{t('search.lyrics.partial')}</p>{/if}
  <p class="hidden" role="status">{t('search.found', { n: count })}</p>
  <!-- svelte-ignore a11y_no_static_element_interactions -->
  <div bind:this={area} onkeydown={(event) => onResultKey(event, area!)}
    onclickcapture={({ target }) => (target as Element).closest('a, button') && rememberSearch(searched)}>
    <!-- Names that lack a word are a worse answer than lyrics that have them all. -->
    {#if results.dropped}
      <LyricRows songs={lyrics.songs} />
      <p class="muted" role="status">{t('search.dropped', { dropped: anyOf(results.dropped) })}</p>
    {/if}
    {#each sections as kind (kind)}
      <section>
        <h2>{t(`nav.${kind}`)}</h2>
        {#if kind === 'artists'}
          <Grid row small>{#each results.artists as artist (artist.id)}<ArtistCard {artist} />{/each}</Grid>
        {:else if kind === 'albums'}
          <Grid row small>{#each results.albums as album (album.id)}<AlbumCard {album} />{/each}</Grid>
        {:else if kind === 'playlists'}
          <Grid row small>{#each playlists as playlist (playlist.id)}<PlaylistCard {playlist} />{/each}</Grid>
        {:else if kind === 'genres'}
          <div class="toolbar">{#each genres as { name } (name)}<a class="chip" href="genre/{encodeURIComponent(name)}"><span class="cut">{name}</span></a>{/each}</div>
        {:else}
          {@render songRows(t('nav.songs'), 0, cut)}
        {/if}
      </section>
    {/each}
    {#if songs.length > cut}
      <section>
        <h2>{t('search.more_songs')}</h2>
        {@render songRows(t('search.more_songs'), cut, Infinity)}
      </section>
    {/if}
    {#if !results.dropped}<LyricRows songs={lyrics.songs} />{/if}
  </div>
  {#if more && songs.length > 0}
    <States loading={more.loading} error={more.error} retry={() => more.more()} {skeleton} />
    <More pager={more} />
  {/if}
  <HiddenHits hits={results.hidden} />
  <LyricRows songs={lyrics.hidden} title={t('search.lyrics.hidden')} />
  {#if session.mayUpload && results.nodes?.length}
    <p class="muted">{t('search.nodes', { nodes: results.nodes.map(shownName).join(', ') })}</p>
  {/if}
{:else}
  <States loading {skeleton} />
{/if}

<style>
  section {
    margin: 16px 0 22px;
  }
  .chip {
    max-width: 100%;
  }
  h2 {
    margin-bottom: 14px;
  }
</style>
