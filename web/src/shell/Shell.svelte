<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What stands around every page. -->
<script lang="ts">
  import { untrack, type Snippet } from 'svelte';
  import { t, withTexts } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { refreshPeople } from '../people/names.svelte';
  import { startSync } from '../personal/sync.svelte';
  import { player } from '../player/player.svelte';
  import { closeOnBack, refreshPage } from '../router.svelte';
  import { session } from '../session.svelte';
  import { station } from '../stations/station.svelte';
  import { live } from '../together/live.svelte';
  import { currentDialog } from '../ui/dialogs.svelte';
  import { afterFirstView } from '../ui/first_view.svelte';
  import Lazy from '../ui/Lazy.svelte';
  import { roomy } from '../ui/screen';
  import Toasts from '../ui/Toasts.svelte';
  import Sidebar from './Sidebar.svelte';
  import Tabs from './Tabs.svelte';
  import TopBar from './TopBar.svelte';
  import WindowTitle from './WindowTitle.svelte';
  import { releaseClicked, shortcuts } from './shortcuts';

  let { children }: { children: Snippet } = $props();
  let open = $state(false);
  let queueWanted = $state(false);
  const queueShown = $derived(queueWanted && roomy.current && player.song !== null);
  const dialog = $derived(currentDialog());

  let parts = $state.raw<typeof import('../browsing')>();
  const loadParts = () => parts ?? withTexts(import('../browsing')).then((loaded) => (parts = loaded), () => {});
  $effect(() => {
    if (player.song) void loadParts();
  });

  let later = $state.raw<typeof import('./later.svelte')>();
  afterFirstView().then(() => withTexts(import('./later.svelte'))).then((loaded) => (later = loaded), () => {});
  $effect(() => later?.start());

  startSync(session.originalName!);
  $effect(() => {
    if (connection.reachable) void untrack(refreshPeople);
  });
  const covered = $derived(open && player.song !== null);
  $effect(() => (covered ? closeOnBack(() => (open = false)) : undefined));

  // Otherwise the page would go on listing only the downloads. The delay lets a flapping connection settle.
  const settleMs = 1_000;
  $effect(() => {
    if (!connection.reachable || !connection.stale) return;
    const timer = setTimeout(() => {
      connection.stale = false;
      refreshPage();
    }, settleMs);
    return () => clearTimeout(timer);
  });
</script>

<svelte:window onkeydown={(event) => shortcuts(event, { nowPlaying: () => (open = !open) })} onclick={releaseClicked} onpointerdown={loadParts} onkeyup={loadParts} />

<a class="skip button" href="#main" onclick={(event) => { event.preventDefault(); document.getElementById('main')?.focus(); }}>{t('nav.skip')}</a>
<WindowTitle />
<Sidebar />
<div class={['side', { beside: queueShown }]}>
  <TopBar />
  {#if live.parts}<live.parts.SessionBar />{/if}
  {#if !connection.reachable}<p class="offline" role="status">{#if later}<later.Unreachable />{/if}</p>
  {:else if !connection.replicated}<p class="offline" role="status">{t('state.unreplicated')}</p>{/if}
  {#if session.isAdmin}{#await afterFirstView().then(() => withTexts(import('../safety/Banner.svelte'))).catch(() => null) then banner}{#if banner}<banner.default />{/if}{/await}{/if}
  <main id="main" tabindex="-1" class={{ docked: player.song || station.current }}>{@render children()}{#if parts}<parts.PageSelection />{/if}</main>
</div>
{#if parts && queueShown}<parts.QueuePanel onclose={() => (queueWanted = false)} />{/if}
{#if station.current}<Lazy load={() => import('../stations/StationDock.svelte')} />
{:else if parts && player.song}<parts.Dock onopen={() => (open = true)} {queueShown} onqueue={roomy.current ? () => (queueWanted = !queueWanted) : undefined} />{/if}
<Tabs />
{#if parts && open && player.song}<parts.NowPlaying onclose={() => (open = false)} />{/if}
{#if dialog}{#key dialog}<dialog.Dialog {...dialog.props} />{/key}{/if}
<Toasts />

<style>
  .side {
    margin-left: var(--sidebar);
    min-width: 0;
  }
  .beside {
    margin-right: var(--queue);
    --gutter: 24px;
  }
  main {
    max-width: 1480px;
    margin-inline: auto;
    min-height: calc(100vh - 80px);
    padding: 8px var(--gutter) calc(var(--tabs) + 48px + env(safe-area-inset-bottom));
  }
  main.docked {
    padding-bottom: calc(var(--tabs) + 132px + var(--sound-bar, 0px) + env(safe-area-inset-bottom));
  }
  .skip {
    position: fixed;
    top: 8px;
    left: 8px;
    z-index: 50;
    transform: translateY(-80px);
  }
  .skip:focus {
    transform: none;
  }
  .offline {
    margin: 4px var(--gutter) 12px;
    padding: 9px 16px;
    border-radius: var(--radius);
    background: var(--surface);
    color: var(--warn);
  }
</style>
