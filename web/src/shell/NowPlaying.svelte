<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The song that plays, over everything else: its cover, its waveform, the queue, and where it is stored. -->
<script lang="ts">
  import ChevronDown from '@lucide/svelte/icons/chevron-down';
  import { tick } from 'svelte';
  import { clock, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import Favorite from '../personal/Favorite.svelte';
  import { player } from '../player/player.svelte';
  import { current } from '../router.svelte';
  import ArtistLinks from '../ui/ArtistLinks.svelte';
  import Cover from '../ui/Cover.svelte';
  import SongMenu from '../ui/SongMenu.svelte';
  import Waveform from '../ui/Waveform.svelte';
  import Controls from './Controls.svelte';
  import Lyrics from './Lyrics.svelte';
  import QueueList from './QueueList.svelte';
  import SleepMenu from './SleepMenu.svelte';
  import WhereStored from './WhereStored.svelte';

  let { onclose }: { onclose: () => void } = $props();

  let dialog: HTMLDialogElement;
  let hue = $state<number | null>(null);
  let tab = $state<'queue' | 'lyrics' | 'stored'>('queue');
  const song = $derived(player.song!);
  const opened = current();

  $effect(() => {
    dialog.showModal();
    // Otherwise the Close button has the focus, and Space presses it.
    dialog.focus();
  });
  async function show(wanted: typeof tab) {
    tab = wanted;
    await tick();
    dialog.querySelector('.beside')?.scrollIntoView({ block: 'nearest' });
  }
  // A link to an album or artist leads to its page.
  $effect(() => {
    if (current() !== opened) dialog.close();
  });
</script>

<dialog bind:this={dialog} tabindex="-1" aria-label={t('player.now')} {onclose} style:--tint-h={hue ?? 205} style:--tint-c={hue === null ? 0.012 : undefined}>
  <header>
    <button class="icon" aria-label={t('player.close')} onclick={() => dialog.close()}><ChevronDown size={26} /></button>
    <span class="muted cut">{song.album}</span>
    <div class="tools"><Favorite kind="songs" id={song.id} /><SleepMenu /><SongMenu {song} /></div>
  </header>
  <div class="stage">
    <section class="now">
      <div class="cover">
        {#key song.id}
          <Cover song={song.cover_hash ? song.id : null} version={song.cover_hash} seed={song.album_id ?? song.artist_id} size={560} eager onhue={(found) => (hue = found)} --cover-radius="16px" />
        {/key}
      </div>
      <div class="names">
        <h2>{song.title}</h2>
        <p class="cut"><ArtistLinks {song} />{#if song.album_id}{' · '}<a href="album/{song.album_id}">{song.album}</a>{/if}</p>
        <p class="muted small">{joined(song.year, song.format.toUpperCase(), song.bit_rate && t('song.kbps', { n: Math.round(song.bit_rate / 1000) }),
          song.sample_rate && t('song.khz', { n: song.sample_rate / 1000 }))}</p>
      </div>
      <div>
        <Waveform values={player.facts?.waveform ?? []} timeS={player.timeS} durationS={player.durationS} bufferedS={player.bufferedS}
          height={52} onseek={(seconds) => player.seek(seconds)} />
        <p class="times figures muted small"><span>{clock(player.timeS)}</span>
          <span role="status">{player.trouble === 'none' ? '' : t(`trouble.${player.trouble}`)}</span>
          <span>{clock(player.durationS)}</span></p>
      </div>
      <div class="controls"><Controls large /></div>
      {#if player.facts?.damaged}<p class="damaged small">{t('song.damaged')}</p>{/if}
    </section>
    <section class="beside">
      <div class="tabs" role="tablist">
        {#each ['queue', 'lyrics', 'stored'] as const as name (name)}
          <button class="chip" role="tab" id="tab-{name}" aria-selected={tab === name} aria-controls="panel-{name}" onclick={() => show(name)}>{t(`player.tab.${name}`)}</button>
        {/each}
      </div>
      <div id="panel-{tab}" role="tabpanel" aria-labelledby="tab-{tab}">
        {#if tab === 'queue'}<QueueList />
        {:else if tab === 'lyrics'}{#key song}<Lyrics {song} />{/key}
        {:else}<WhereStored {song} />{/if}
      </div>
    </section>
  </div>
</dialog>

<style>
  dialog {
    position: fixed;
    inset: 0;
    width: 100%;
    height: 100%;
    max-width: none;
    max-height: none;
    margin: 0;
    padding: 0;
    border: 0;
    overflow-y: auto;
    color: var(--text);
    background: linear-gradient(160deg, oklch(calc(var(--tint-l) + 0.05) calc(var(--tint-c) * 1.5) var(--tint-h)), var(--ground) 78%);
    animation: up 0.3s var(--ease);
    --wave: color-mix(in oklab, var(--text) 38%, transparent);
    --muted: color-mix(in oklab, var(--text) 76%, oklch(var(--tint-l) var(--tint-c) var(--tint-h)));
  }
  @keyframes up {
    from {
      opacity: 0;
      translate: 0 40px;
    }
  }
  header {
    display: grid;
    grid-template-columns: minmax(40px, 1fr) minmax(0, auto) minmax(120px, 1fr);
    align-items: center;
    height: 60px;
    padding: 0 clamp(10px, 2vw, 26px);
    text-align: center;
  }
  .tools {
    display: flex;
    justify-content: flex-end;
  }
  .stage {
    display: grid;
    grid-template-columns: minmax(0, 11fr) minmax(320px, 9fr);
    gap: clamp(28px, 5vw, 90px);
    max-width: 1400px;
    margin-inline: auto;
    padding: 0 clamp(20px, 5vw, 72px) 40px;
  }
  /* Fills the window. The cover gets the height that the controls leave. */
  .now {
    display: flex;
    flex-direction: column;
    justify-content: center;
    gap: 12px;
    height: calc(100dvh - 80px);
    min-width: 0;
  }
  .cover {
    display: grid;
    place-items: center;
    flex: 0 1 min(560px, 100vw - 40px);
    min-height: 0;
    container-type: size;
  }
  .cover :global(.cover) {
    width: 100cqmin;
    box-shadow: 0 20px 60px #0007;
  }
  .names {
    position: relative; /* above the cover's shadow */
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 5px;
    text-align: center;
  }
  h2 {
    display: -webkit-box;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
    overflow: hidden;
    overflow-wrap: anywhere;
    font-size: clamp(22px, min(2.6vw, 4.4vh), 36px);
    line-height: 1.2;
  }
  .small {
    font-size: 13.5px;
  }
  .times,
  .controls {
    display: flex;
    align-items: center;
    justify-content: space-between;
    margin-top: 6px;
  }
  .controls {
    justify-content: center;
  }
  .damaged {
    color: var(--warn);
    text-align: center;
  }
  .tabs {
    display: flex;
    gap: 8px;
    margin-bottom: 16px;
  }
  .beside {
    min-width: 0;
  }
  @media (min-width: 900px) {
    .beside {
      position: sticky;
      top: 12px;
      height: calc(100vh - 110px);
      overflow-y: auto;
      scrollbar-width: thin;
    }
  }
  @media (max-width: 899px) {
    .stage {
      grid-template-columns: minmax(0, 1fr);
    }
    .now {
      height: calc(100dvh - 140px);
    }
    .beside {
      min-height: calc(100dvh - 60px);
    }
  }
  @media (max-width: 400px) {
    .controls > :global(div.large) {
      gap: 6px;
    }
  }
</style>
