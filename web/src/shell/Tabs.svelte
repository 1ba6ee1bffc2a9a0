<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The places, at the lower edge of a phone, or at its side when it is held sideways. -->
<script lang="ts">
  import LibraryBig from '@lucide/svelte/icons/library-big';
  import { t } from '../i18n/index.svelte';
  import { current } from '../router.svelte';
  import { favorites, home, isAt, playlists, search, shelves } from './places';

  const shelf = {
    path: '/albums',
    label: 'nav.library',
    icon: LibraryBig,
    also: shelves.flatMap((place) => [place.path, ...place.also]),
  } as const;
  const tabs = [home, search, shelf, playlists, favorites];
</script>

<nav aria-label={t('nav.main')}>
  {#each tabs as place (place.label)}
    {const Icon = $derived(place.icon)}
    <a href=".{place.path}" aria-current={isAt(place, current().path) ? 'page' : undefined}>
      <Icon size={22} strokeWidth={1.8} /> <span class="cut">{t(place.label)}</span>
    </a>
  {/each}
</nav>

<style>
  nav {
    position: fixed;
    inset: auto 0 0;
    z-index: 10;
    display: grid;
    grid-auto-flow: column;
    grid-auto-columns: 1fr;
    height: calc(var(--tabs) + env(safe-area-inset-bottom));
    padding-bottom: env(safe-area-inset-bottom);
    background: var(--ground);
    border-top: 1px solid var(--line);
  }
  @media (max-height: 500px) and (min-width: 560px) {
    nav {
      inset: 0 auto 0 0;
      grid-auto-flow: row;
      width: var(--sidebar);
      height: auto;
      padding-left: env(safe-area-inset-left);
      border-top: 0;
      border-right: 1px solid var(--line);
    }
  }
  @media (min-width: 900px) {
    nav {
      display: none;
    }
  }
  a {
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 3px;
    min-width: 0;
    color: var(--muted);
    font-size: 12px;
    font-weight: 540;
  }
  a:hover {
    text-decoration: none;
  }
  a[aria-current] {
    color: var(--accent-text);
  }
</style>
