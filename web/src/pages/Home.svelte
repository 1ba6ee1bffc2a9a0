<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Dices from '@lucide/svelte/icons/dices';
  import type { Component } from 'svelte';
  import * as api from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { mixes, playlists, ranked, unplayedAlbums } from '../api/personal';
  import type { Album } from '../api/types';
  import { joined, songCount, span } from '../format';
  import { addedByFriends } from '../home/added_by_friends';
  import Continue from '../home/Continue.svelte';
  import { continued, playlistPlays } from '../home/continued';
  import Listening from '../home/Listening.svelte';
  import { distinctShelves, shelfLength } from '../home/shelves';
  import { t, withTexts } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import Mixes from '../mixes/Mixes.svelte';
  import { knownPeople } from '../people/names.svelte';
  import { queueElsewhere } from '../personal/sync.svelte';
  import { player } from '../player/player.svelte';
  import { remember } from '../router.svelte';
  import { session } from '../session.svelte';
  import { live } from '../together/live.svelte';
  import AlbumRow from '../ui/AlbumRow.svelte';
  import { afterFirstView, holdScriptsUntil } from '../ui/first_view.svelte';
  import Hero from '../ui/Hero.svelte';
  import Lazy from '../ui/Lazy.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import PlayButtons from '../ui/PlayButtons.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { isNewcomer } from '../welcome/pending';

  /** More than a shelf shows, since earlier shelves take some. */
  const limit = 3 * shelfLength;

  const newest = new Answer(() => api.albums({ order: 'newest', limit }));
  const recent = new Answer(async () => {
    const plays = playlistPlays(session.originalName!);
    const [albums, played] = await Promise.all([ranked('albums', 'recent', limit, null, api.shown), plays.length > 0 ? playlists().catch(() => []) : []]);
    return continued(albums.items, plays, [...played, { id: 'favorites', name: t('nav.favorites'), cover_song: null }]);
  });
  const daily = new Answer(mixes);
  const frequent = new Answer(() => ranked('albums', 'frequent', limit, null, api.shown));
  const unplayed = new Answer(() => remember('unplayed', () => unplayedAlbums(limit)));
  const added = new Answer(() => addedByFriends(limit));
  const dice = remember('dice', () => ({ seed: Math.floor(Math.random() * 1e6) }));
  const random = new Answer(() => api.albums({ order: 'random', seed: dice.seed, limit }));
  const shelves = $derived(distinctShelves({
    recent: recent.value as Album[] | null,
    latest: newest.value?.items.slice(0, 1),
    newest: newest.value?.items,
    frequent: frequent.value?.items,
    unplayed: unplayed.value,
    added: added.value,
    random: random.value?.items,
  }));
  const first = $derived(shelves.latest.at(0));
  const context = $derived({ path: `album/${first?.id}`, name: first?.title || t('album.none') });
  const ready = $derived(newest.value && recent.settled);
  holdScriptsUntil(() => ready || newest.error);

  function roll() {
    dice.seed += 1;
    void random.load();
  }
  async function play(id: string, shuffled: boolean) {
    try {
      const { songs } = await api.album(id);
      if (shuffled) player.playShuffled({ songs, context });
      else player.playList({ songs, context });
    } catch {
      toast(t('state.unreachable'));
    }
  }
</script>

<PageTitle title={t('nav.home')} hidden />
{#snippet later(load: () => Promise<{ default: Component }>)}
  {#await afterFirstView().then(() => withTexts(load())).catch(() => null) then part}{#if part}<part.default />{/if}{/await}
{/snippet}
<div class={{ reserved: session.mayUpload && knownPeople().length > 1 }}>{@render later(() => import('../people/WhoseMusic.svelte'))}</div>
{#if isNewcomer()}<Lazy load={() => import('../welcome/Welcome.svelte')} />{/if}
{#if queueElsewhere()}<Lazy load={() => import('../personal/ContinueQueue.svelte')} />{/if}

{#snippet skeleton()}<SkeletonGrid count={6} row /><div class="hero"></div>{/snippet}

<States loading={!ready} error={newest.error} retry={newest.load} partial={newest.value?.partial} {skeleton} />
{#if ready}
  <div class="shelves">
    <Continue tiles={shelves.recent} />
    {#if connection.reachable && !daily.error}<Mixes mixes={daily.value?.items} />{/if}
    {#if newest.value?.items.length === 0}<Lazy load={() => import('../home/NoAlbums.svelte')} />{/if}
    {#if live.parts}<live.parts.OpenSessions />{/if}
    <Listening />
    {@render later(() => import('../people/FriendLinks.svelte'))}
    {@render later(() => import('../people/NameInvitation.svelte'))}
    {#if first}
      <div class="latest">
        <Hero song={first.cover_song} version={first.cover_hash} seed={first.id} href="album/{first.id}">
          <span class="muted">{t('home.latest')}</span>
          <h2 class="clamp"><a href="album/{first.id}">{first.title || t('album.none')}</a></h2>
          <p class="clamp"><a href="artist/{first.artist_id}">{first.artist}</a></p>
          <p class="muted">{joined(first.year, songCount(first.song_count), span(first.duration_ms))}</p>
          <div class="actions"><PlayButtons {context} onplay={(shuffled) => play(first.id, shuffled)} /></div>
        </Hero>
      </div>
    {/if}
    <AlbumRow title={t('home.newest')} href="albums" albums={shelves.newest} credited />
    <AlbumRow title={t('order.frequent')} href="history?kind=albums&order=frequent" albums={shelves.frequent} />
    <AlbumRow title={t('home.unplayed')} albums={shelves.unplayed} credited />
    {@render later(() => import('../home/FriendsPlaylists.svelte'))}
    <AlbumRow title={t('home.friends_added')} albums={shelves.added} credited />
    <AlbumRow title={t('home.random')} albums={shelves.random}>
      {#snippet action()}<button class="chip" onclick={roll}><Dices size={16} />&nbsp; {t('home.others')}</button>{/snippet}
    </AlbumRow>
  </div>
{/if}

<style>
  .reserved {
    min-height: 52px;
  }
  .latest {
    margin-top: 40px;
  }
  .shelves > :global(:first-child) {
    margin-top: 4px;
  }
  h2 a:hover {
    text-decoration: none;
  }
  h2:has(a) {
    font-size: clamp(22px, min(4.2vw, 5vh), 50px);
    line-height: 1.18;
  }
  .hero {
    height: clamp(220px, 28vw, 366px);
    margin-top: 40px;
    border-radius: 22px;
    background: var(--surface);
  }
</style>
