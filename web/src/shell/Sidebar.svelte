<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import { current } from '../router.svelte';
  import { session } from '../session.svelte';
  import Brand from './Brand.svelte';
  import { admin, home, isAt, library, network, playlists, upload } from './places';

  const groups = $derived([[home, playlists], library, [...(session.mayUpload ? [upload] : []), network, ...(session.isAdmin ? [admin] : [])]]);
</script>

<nav aria-label={t('nav.main')}>
  <a class="brand" href="./" aria-label={t('nav.to_home')}><Brand /></a>
  {#each groups as group, index (index)}
    <ul>
      {#each group as place (place.path)}
        {@const Icon = place.icon}
        <li>
          <a href=".{place.path}" aria-current={isAt(place, current().path) ? 'page' : undefined}>
            <Icon size={19} strokeWidth={1.8} /> {t(place.label)}
          </a>
        </li>
      {/each}
    </ul>
  {/each}
</nav>

<style>
  nav {
    position: fixed;
    inset: 0 auto 0 0;
    z-index: 5;
    display: none;
    width: var(--sidebar);
    padding: 26px 14px 120px;
    overflow-y: auto;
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
  ul + ul {
    margin-top: clamp(4px, 1vh, 18px);
    padding-top: clamp(4px, 1vh, 18px);
    border-top: 1px solid var(--line);
  }
  li a {
    display: flex;
    align-items: center;
    gap: 13px;
    min-height: clamp(32px, 5.4vh, 42px);
    padding: 0 12px;
    border-radius: var(--radius-small);
    color: var(--muted);
    font-weight: 540;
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
