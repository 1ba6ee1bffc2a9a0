<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Why HTTPS matters here, and how each device learns to trust the cluster's own authority. -->
<script lang="ts">
  import Download from '@lucide/svelte/icons/download';
  import { t } from '../i18n/index.svelte';
  import { middleware } from '../middleware.svelte';
  import PageTitle from '../ui/PageTitle.svelte';

  /** Only nodes that are started with --https have an authority to give away. */
  const authorityIsThere = () => fetch('ca.pem', { method: 'HEAD' }).then((answer) => answer.ok, () => false);
  const devices = ['android', 'ios', 'windows', 'macos', 'linux', 'firefox'] as const;
</script>

<PageTitle title={t('certificate.title')} />
<div class="text">
  <p class={['panel', { good: !middleware.missing }]}>{t(middleware.missing ? 'settings.worker.off' : 'settings.worker.on')}</p>
  <p>{t('certificate.why')}</p>
  {#await authorityIsThere() then there}
    {#if there}
      <p>{t('certificate.get.here')}</p>
      <p><a class="button primary" href="ca.pem" download="kadenza-ca.pem"><Download size={18} /> {t('certificate.download')}</a></p>
    {:else}
      <p>{t('certificate.get')}</p>
    {/if}
  {/await}
  {#each devices as device (device)}
    <details class="panel"><summary>{t(`certificate.${device}`)}</summary><p>{t(`certificate.${device}.how`)}</p></details>
  {/each}
  <p class="muted">{t('certificate.after')}</p>
</div>

<style>
  .text {
    display: grid;
    gap: 14px;
    max-width: 70ch;
  }
  summary {
    font-weight: 600;
    cursor: pointer;
  }
  details p {
    margin-top: 10px;
    color: var(--muted);
  }
  .panel:not(details) {
    color: var(--warn);
  }
  .panel.good {
    color: var(--good);
  }
</style>
