<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The song that plays, over everything else: its cover, its waveform, the queue, its lyrics and where it is stored.
  On small screens a chosen tab takes the place of the large cover, so that the title and the controls stay in view. -->
<script lang="ts">
  import ChevronDown from '@lucide/svelte/icons/chevron-down';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import { access } from '../api/client';
  import { clock, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import Favorite from '../personal/Favorite.svelte';
  import { player } from '../player/player.svelte';
  import { current } from '../router.svelte';
  import { live } from '../together/live.svelte';
  import ArtistLinks from '../ui/ArtistLinks.svelte';
  import Cover from '../ui/Cover.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import { phone, wide } from '../ui/screen';
  import SongMenu from '../ui/SongMenu.svelte';
  import Waveform from '../ui/Waveform.svelte';
  import Controls from './Controls.svelte';
  import Lyrics from './Lyrics.svelte';
  import QueueList from './QueueList.svelte';
  import SleepMenu from './SleepMenu.svelte';
  import { skips, swipeable } from './swipe';
  import Volume from './Volume.svelte';
  import WhereStored from './WhereStored.svelte';

  let { onclose }: { onclose: () => void } = $props();

  let dialog: HTMLDialogElement;
  let hue = $state<number | null>(null);
  type Tab = 'queue' | 'lyrics' | 'stored';
  const song = $derived(player.song!);
  const tabs = $derived<Tab[]>(!access.share ? ['queue', 'lyrics', 'stored'] : song.lyrics_hash ? ['lyrics'] : []);
  let chosen = $state<Tab | null>(null);
  const compact = $derived(phone.current || !wide.current);
  const tab = $derived(tabs.find((one) => one === chosen) ?? (compact ? undefined : tabs.at(0)));
  const swipes = swipeable({ ...skips, down: () => dialog.close() });
  const opened = current();
  const formatNames = { flac: 'FLAC', opus: 'Opus', mp3: 'MP3' };
  const transcoding = $derived(player.shared?.sounds === false ? null : player.playback.transcoding);

  $effect(() => {
    dialog.showModal();
    // Otherwise the Close button has the focus, and Space presses it.
    dialog.focus();
  });
  // A link to an album or artist leads to its page.
  $effect(() => {
    if (current() !== opened) dialog.close();
  });
</script>

<dialog bind:this={dialog} tabindex="-1" class={{ compact, split: tab }} aria-label={t('player.now')} {onclose} style:--tint-h={hue ?? 205} style:--tint-c={hue === null ? 0.012 : undefined}>
  <header>
    <button class="icon" aria-label={t('player.close')} onclick={() => dialog.close()}><ChevronDown size={26} /></button>
    {#if player.context && !access.share}
      <a class="from" href={player.context.path}><span class="muted cut">{t('player.from')}</span> <strong class="cut">{player.context.name}</strong></a>
    {:else}
      <span class="muted cut">{player.entry?.origin === 'radio' || player.queue.radio ? t('queue.part.radio') : song.album}</span>
    {/if}
    <div class="tools">{#if live.parts}<live.parts.DevicesButton />{/if}{#if !access.share}<Favorite kind="songs" id={song.id} />{#if player.shared?.listens !== false}<SleepMenu />{/if}<SongMenu {song} />{/if}</div>
  </header>
  <div class="stage">
    <div class="now">
      <div class="cover" {@attach swipes}>
        {#key song.id}
          <Cover song={song.cover_hash ? song.id : null} version={song.cover_hash} seed={song.album_id ?? song.artist_id} size={560} eager onhue={(found) => (hue = found)} --cover-radius="16px" />
        {/key}
      </div>
      <div class="names" {@attach swipes}>
        <h2 class="clamp">{song.title}</h2>
        <p class="cut"><ArtistLinks {song} />{#if song.album_id && !access.share}{' · '}<a href="album/{song.album_id}">{song.album}</a>{/if}</p>
        <p class="format muted small cut">{joined(song.year, song.format.toUpperCase(), song.bit_rate && t('song.kbps', { n: Math.round(song.bit_rate / 1000) }),
          song.sample_rate && t('song.khz', { n: song.sample_rate / 1000 }))}</p>
        {#if transcoding}
          <p class="quality small">{t(player.playback.reduced ? 'quality.reduced' : 'quality.transcoded', {
            quality: joined(formatNames[transcoding.format], transcoding.bitrate && t('song.kbps', { n: transcoding.bitrate })) })}</p>
        {/if}
        {#if player.facts?.damaged}<p class="damaged small">{t('song.damaged')}</p>{/if}
        {#if !access.share}
          <button class="icon add" aria-label={t('playlist.add_song')} title={t('playlist.add_song')}
            onclick={() => openDialog(import('../playlists/AddDialog.svelte'), { songs: [song] })}><ListPlus size={22} /></button>
        {/if}
      </div>
      <div class="seek">
        <Waveform values={player.facts?.waveform ?? []} timeS={player.timeS} durationS={player.durationS} bufferedS={player.bufferedS}
          height={compact ? 38 : 52} onseek={(seconds) => player.seek(seconds)} />
        <p class="times figures muted small"><span>{clock(player.timeS)}</span>
          <span role="status">{player.trouble !== 'none' ? t(`trouble.${player.trouble}`) : player.waiting && player.playback.nodeWaits ? t('quality.node_waits') : live.parts?.statusText(false)}</span>
          <span>{clock(player.durationS)}</span></p>
      </div>
      <div class="controls"><Controls large /></div>
      <div class="loudness"><Volume /></div>
    </div>
    {#if tabs.length > 0}
      <div class="beside">
        <div class="tabs" role="tablist">
          {#each tabs as name (name)}
            <button class="chip" role="tab" id="tab-{name}" aria-selected={tab === name} aria-controls={tab === name ? 'now-panel' : undefined}
              onclick={() => (chosen = compact && tab === name ? null : name)}>{t(`player.tab.${name}`)}</button>
          {/each}
        </div>
        {#if tab}
          {#key tab}
            <div id="now-panel" role="tabpanel" tabindex="0" aria-labelledby="tab-{tab}">
              {#if tab === 'queue'}<QueueList />
              {:else if tab === 'lyrics'}{#key song}<Lyrics {song} />{/key}
              {:else}<WhereStored {song} />{/if}
            </div>
          {/key}
        {/if}
      </div>
    {/if}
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
    padding: env(safe-area-inset-top) env(safe-area-inset-right) env(safe-area-inset-bottom) env(safe-area-inset-left);
    border: 0;
    overflow: hidden auto;
    overscroll-behavior: contain;
    color: var(--text);
    background: linear-gradient(160deg, oklch(calc(var(--tint-l) + 0.05) calc(var(--tint-c) * 1.5) var(--tint-h)), var(--ground) 78%);
    --header: 60px;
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
    grid-template-columns: minmax(40px, 1fr) minmax(0, auto) minmax(160px, 1fr);
    align-items: center;
    height: var(--header);
    padding: 0 clamp(10px, 2vw, 26px);
    text-align: center;
  }
  .from {
    display: grid;
    padding-block: 4px;
    font-size: 14px;
    line-height: 1.2;
  }
  .from span {
    font-size: 12px;
  }
  .tools {
    display: flex;
    justify-content: flex-end;
  }
  .stage {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 640px);
    justify-content: center;
    column-gap: clamp(28px, 5vw, 90px);
    max-width: 1400px;
    height: calc(100% - var(--header));
    margin-inline: auto;
    padding: 0 clamp(20px, 5vw, 72px) 16px;
  }
  .split .stage {
    grid-template-columns: minmax(0, 11fr) minmax(320px, 9fr);
  }
  /* The cover gets the height that the controls leave. */
  .now {
    display: flex;
    flex-direction: column;
    justify-content: center;
    gap: 10px;
    min-width: 0;
  }
  .cover {
    display: grid;
    place-items: center;
    flex: 0 1 560px;
    min-height: 0;
    container-type: size;
  }
  .cover :global(.cover) {
    width: min(100cqmin, 560px);
    box-shadow: 0 20px 60px #0007;
  }
  .names {
    position: relative; /* above the cover's shadow */
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 3px;
    text-align: center;
  }
  .names:has(.add) > :is(h2, h2 + p) {
    margin-inline: 32px;
  }
  .add {
    position: absolute;
    top: 4px;
    right: -10px;
  }
  h2 {
    padding-inline: 0.6em; /* the ellipsis of a centred line can stick out */
    font-size: clamp(22px, min(2.6vw, 4.4vh), 36px);
    line-height: 1.2;
  }
  .small {
    font-size: 13.5px;
  }
  .times {
    display: flex;
    justify-content: space-between;
    gap: 12px;
    margin-top: 4px;
    text-align: center;
  }
  .loudness {
    width: min(100%, 240px);
    margin-inline: auto;
  }
  .damaged {
    color: var(--warn);
  }
  .beside {
    display: grid;
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    gap: 16px;
  }
  .tabs {
    display: flex;
    gap: 8px;
  }
  [role='tabpanel'] {
    overflow-y: auto;
    overscroll-behavior: contain;
    scrollbar-width: thin;
  }

  .compact {
    --header: 52px;
  }
  .compact :is(.now, .beside) {
    display: contents;
  }
  .compact .stage {
    grid-template: 'cover' minmax(72px, 1fr) 'names' 'seek' 'controls' 'loudness' 'tabs' / minmax(0, 560px);
    gap: 0;
    padding: 0 20px 12px;
  }
  .compact.split .stage {
    grid-template: 'cover names' 'panel panel' minmax(96px, 1fr) 'seek seek' 'controls controls' 'tabs tabs' / 52px minmax(0, 508px);
    column-gap: 12px;
  }
  .compact .cover {
    grid-area: cover;
  }
  .compact .names {
    grid-area: names;
    margin-top: 14px;
  }
  .compact .seek {
    grid-area: seek;
    margin-top: 10px;
  }
  .compact .controls {
    grid-area: controls;
    margin-top: 2px;
  }
  .compact .loudness {
    grid-area: loudness;
  }
  .compact .tabs {
    grid-area: tabs;
    justify-content: center;
    margin-top: 8px;
  }
  .compact [role='tabpanel'] {
    grid-area: panel;
    margin-top: 12px;
  }
  .compact .controls > :global(.large) {
    gap: 4px;
    --play: 62px;
  }
  .compact.split :is(.format, .quality, .loudness) {
    display: none;
  }
  .compact.split .cover :global(.cover) {
    border-radius: 9px;
    box-shadow: none;
  }
  .compact.split .names {
    align-content: center;
    gap: 0;
    min-height: 52px;
    margin: 0;
    text-align: start;
  }
  .compact.split .names > :is(h2, h2 + p) {
    margin-left: 0;
  }
  .compact.split h2 {
    padding: 0;
    font-size: 17px;
  }
  @media (max-height: 500px) and (min-width: 560px) {
    .compact {
      --header: 42px;
    }
    .compact .stage {
      grid-template:
        'cover .' 1fr 'cover names' 'cover seek' 'cover controls' 'cover loudness' 'cover tabs' 'cover .' 1fr
        / minmax(0, 4fr) minmax(280px, 5fr);
      column-gap: 24px;
    }
    .compact.split .stage {
      grid-template:
        'panel . .' 1fr 'panel cover names' 'panel seek seek' 'panel controls controls' 'panel tabs tabs' 'panel . .' 1fr
        / minmax(0, 1fr) 52px minmax(204px, 30%);
    }
    .compact .names {
      margin: 0;
    }
    .compact:not(.split) h2 {
      --lines: 1;
    }
    .compact .format {
      display: none;
    }
    .compact [role='tabpanel'] {
      margin: 0 8px 0 0;
    }
    .compact .controls > :global(.large) {
      gap: 0;
      --play: 54px;
    }
  }
</style>
