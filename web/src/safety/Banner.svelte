<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Shows an admin the worst problem that is not dismissed on every page, and leads to the safety page. -->
<script lang="ts">
  import TriangleAlert from '@lucide/svelte/icons/triangle-alert';
  import X from '@lucide/svelte/icons/x';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { connection } from '../library/connection.svelte';
  import { current } from '../router.svelte';
  import { session } from '../session.svelte';
  import { alerts, refreshAlerts, setAlerts } from './alerts.svelte';
  import { Dismissed } from './dismissed.svelte';

  const refreshMs = 3 * 60_000;
  const dismissed = $derived(new Dismissed(session.current?.user ?? ''));
  const worst = $derived(alerts().find((alert) => !dismissed.hides(alert)));

  function refresh() {
    if (!document.hidden && connection.reachable) void refreshAlerts();
  }
  // Runs again when the connection returns.
  $effect(() => {
    refresh();
    const timer = setInterval(refresh, refreshMs);
    return () => clearInterval(timer);
  });
  $effect(() => () => setAlerts([]));
</script>

<svelte:document onvisibilitychange={refresh} />

{#if worst && current().path !== '/admin'}
  <aside class={worst.severity} aria-label={t('safety.problems')}>
    <TriangleAlert size={20} />
    <p role="status">
      <strong class="clamp">{serverText(worst.title ?? worst)}</strong>
      {#if alerts().length > 1}<span>{t('safety.banner.more', { n: alerts().length - 1 })}</span>{/if}
      <a href="admin">{t('safety.banner.open')}</a>
    </p>
    <button
      class="icon"
      aria-label={t('safety.banner.dismiss')}
      title={t('safety.banner.dismiss')}
      onclick={() => dismissed.set(alerts())}
    >
      <X size={18} />
    </button>
  </aside>
{/if}

<style>
  aside {
    --tone: var(--warn);
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 10px;
    margin: 4px var(--gutter) 12px;
    padding: 10px 16px;
    border-radius: var(--radius);
    background: color-mix(in srgb, var(--tone) 10%, var(--surface));
    box-shadow: inset 0 0 0 1px color-mix(in srgb, var(--tone) 45%, transparent);
    color: var(--tone);
  }
  .error {
    --tone: var(--danger);
  }
  p {
    display: flex;
    flex-wrap: wrap;
    column-gap: 12px;
    color: var(--text);
    overflow-wrap: anywhere;
  }
  button {
    margin: -9px -12px -9px 0;
  }
  a {
    text-decoration: underline;
    text-underline-offset: 0.2em;
  }
</style>
