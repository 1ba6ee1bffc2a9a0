<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Dices from '@lucide/svelte/icons/dices';
  import * as api from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { ranked } from '../api/personal';
  import { joined, songCount, span } from '../format';
  import FromFriends from '../home/FromFriends.svelte';
  import Listening from '../home/Listening.svelte';
  import { t } from '../i18n/index.svelte';
  import { queueElsewhere } from '../personal/sync.svelte';
  import { player } from '../player/player.svelte';
  import { remember } from '../router.svelte';
  import { live } from '../together/live.svelte';
  import AlbumCard from '../ui/AlbumCard.svelte';
  import { holdScriptsUntil } from '../ui/first_view.svelte';
  import Grid from '../ui/Grid.svelte';
  import Hero from '../ui/Hero.svelte';
  import Lazy from '../ui/Lazy.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import PlayButtons from '../ui/PlayButtons.svelte';
  import Section from '../ui/Section.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';

  const newestCount = 19;
  const randomCount = 14;

  const newest = new Answer(() => api.albums({ order: 'newest', limit: newestCount }));
  const dice = remember('dice', () => ({ seed: Math.floor(Math.random() * 1e6) }));
  const random = new Answer(() => api.albums({ order: 'random', seed: dice.seed, limit: randomCount }));
  const played = (['recent', 'frequent'] as const).map((order) => ({ order, answer: new Answer(() => ranked('albums', order, randomCount)) }));
  const first = $derived(newest.value?.items[0]);
  holdScriptsUntil(() => newest.value ?? newest.error);

  function roll() {
    dice.seed += 1;
    void random.load();
  }
  async function play(id: string, shuffled: boolean) {
    try {
      const { songs } = await api.album(id);
      if (shuffled) player.playShuffled(songs);
      else player.playSongs(songs);
    } catch {
      toast(t('state.unreachable'));
    }
  }
</script>

<PageTitle title={t('nav.home')} hidden />
{#if queueElsewhere()}<Lazy load={() => import('../personal/ContinueQueue.svelte')} />{/if}

{#snippet skeleton()}<div class="hero"></div><SkeletonGrid count={6} row />{/snippet}

{#if first}
  <Hero song={first.cover_song} version={first.cover_hash} seed={first.id} href="album/{first.id}">
    <span class="muted">{t('home.latest')}</span>
    <h2 class="clamp"><a href="album/{first.id}">{first.title || t('album.none')}</a></h2>
    <p class="clamp"><a href="artist/{first.artist_id}">{first.artist}</a></p>
    <p class="muted">{joined(first.year, songCount(first.song_count), span(first.duration_ms))}</p>
    <div class="actions"><PlayButtons onplay={(shuffled) => play(first.id, shuffled)} /></div>
  </Hero>
{/if}

<States loading={!newest.value} error={newest.error} retry={newest.load} partial={newest.value?.partial} {skeleton} />
{#if newest.value?.items.length === 0}<Lazy load={() => import('../home/NoAlbums.svelte')} />{/if}
{#if newest.value && live.parts}<live.parts.OpenSessions />{/if}
{#if newest.value}<Listening />{/if}

{#each played as { order, answer } (order)}
  {#if newest.value && answer.value && answer.value.items.length > (order === 'recent' ? 0 : 3)}
    <Section title={t(`order.${order}`)} href="history?kind=albums&order={order}">
      <Grid row>{#each answer.value.items as album (album.id)}<AlbumCard {album} />{/each}</Grid>
    </Section>
  {/if}
{/each}
{#if newest.value && newest.value.items.length > 1}
  <Section title={t('home.newest')} href="albums">
    <Grid row>{#each newest.value.items.slice(1) as album (album.id)}<AlbumCard {album} />{/each}</Grid>
  </Section>
{/if}
{#if newest.value}<FromFriends />{/if}
{#if random.value && random.value.items.length > 1}
  <Section title={t('home.random')}>
    {#snippet action()}<button class="chip" onclick={roll}><Dices size={16} />&nbsp; {t('home.others')}</button>{/snippet}
    <Grid row>{#each random.value.items as album (album.id)}<AlbumCard {album} />{/each}</Grid>
  </Section>
{/if}

<style>
  h2 a:hover {
    text-decoration: none;
  }
  h2:has(a) {
    font-size: clamp(22px, min(4.2vw, 5vh), 50px);
    line-height: 1.18;
  }
  .hero {
    height: clamp(220px, 28vw, 366px);
    margin: 4px 0 34px;
    border-radius: 22px;
    background: var(--surface);
  }
</style>
