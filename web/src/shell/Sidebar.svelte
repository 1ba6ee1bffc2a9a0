<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { t } from '../i18n/index.svelte';
  import { connection } from '../library/connection.svelte';
  import { nameOf } from '../people/names.svelte';
  import { listedPlaylists, refreshPlaylists } from '../playlists/listed.svelte';
  import { current } from '../router.svelte';
  import { session } from '../session.svelte';
  import Cover from '../ui/Cover.svelte';
  import { wide } from '../ui/screen';
  import Brand from './Brand.svelte';
  import { admin, home, isAt, library, network, playlists, upload } from './places';
  import { isShown } from './shown.svelte';

  const groups = $derived([[home, ...library], [...(session.mayUpload ? [upload] : []), network, ...(session.isAdmin ? [admin] : [])], [{ ...playlists, also: [] }]]
    .map((group) => group.filter(isShown)).filter((group) => group.length > 0));
  const listed = $derived(wide.current ? listedPlaylists() : []);

  $effect(() => {
    if (wide.current && connection.reachable) untrack(refreshPlaylists);
  });
</script>

<nav aria-label={t('nav.main')}>
  <a class="brand" href="./" aria-label={t('nav.to_home')}><Brand /></a>
  {#each groups as group, index (index)}
    <ul>
      {#each group as place (place.path)}
        {const Icon = $derived(place.icon)}
        <li>
          <a href=".{place.path}" aria-current={isAt(place, current().path) ? 'page' : undefined}>
            <Icon size={19} strokeWidth={1.8} /> {t(place.label)}
          </a>
        </li>
      {/each}
    </ul>
  {/each}
  {#if listed.length > 0}
    <ul class="playlists" aria-label={t('nav.playlists')}>
      {#each listed as { id, name, owner, cover_song } (id)}
        <li>
          <a href="playlist/{id}" title={name} aria-current={current().path === `/playlist/${id}` ? 'page' : undefined}>
            <span class="cover"><Cover song={cover_song} seed={id} size={22} --cover-radius="5px" /></span>
            <span class="cut">{name}</span>
            {#if owner !== session.current?.user}<small class="cut">{nameOf(owner)}</small>{/if}
          </a>
        </li>
      {/each}
    </ul>
  {/if}
</nav>

<style>
  small {
    flex: none;
    max-width: 40%;
    margin-left: auto;
    font-weight: 400;
  }
  nav {
    position: fixed;
    inset: 0 auto 0 0;
    z-index: 5;
    display: none;
    width: var(--sidebar);
    padding: 26px 14px 120px;
    overflow-y: auto;
    scrollbar-width: thin;
    border-right: 1px solid var(--line);
  }
  @media (min-width: 900px) {
    nav {
      display: block;
    }
  }
  .brand {
    display: block;
    padding: 0 12px;
    margin-bottom: clamp(12px, 2.4vh, 26px);
  }
  .brand:hover {
    text-decoration: none;
  }
  ul + ul:not(.playlists) {
    margin-top: clamp(4px, 1vh, 18px);
    padding-top: clamp(4px, 1vh, 18px);
    border-top: 1px solid var(--line);
  }
  li a {
    display: flex;
    align-items: center;
    gap: 13px;
    min-height: clamp(32px, 4.6vh, 40px);
    padding: 0 12px;
    border-radius: var(--radius-small);
    color: var(--muted);
    font-weight: 540;
  }
  .playlists a {
    font-size: 14px;
    font-weight: 440;
  }
  .cover {
    flex: none;
    width: 22px;
    margin-inline: -1.5px;
  }
  li a:hover {
    color: var(--text);
    text-decoration: none;
  }
  li a[aria-current] {
    background: var(--surface);
    color: var(--text);
  }
  li a[aria-current] :global(svg) {
    color: var(--accent-text);
  }
</style>
