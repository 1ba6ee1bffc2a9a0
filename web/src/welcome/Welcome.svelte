<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What a listener is offered after signing up, until she dismisses it. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x';
  import { t } from '../i18n/index.svelte';
  import { middleware } from '../middleware.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import { isSafari } from './eviction.svelte';
  import { welcome } from './pending';

  const isInstalled = matchMedia('(display-mode: standalone)').matches;
  let dismissed = $state(false);

  function dismiss(): void {
    dismissed = true;
    localStorage.removeItem(welcome);
  }
</script>

{#if !dismissed}
  <section class="panel" aria-label={t('welcome.title')}>
    <header>
      <h2>{t('welcome.title')}</h2>
      <button class="icon" aria-label={t('action.dismiss')} onclick={dismiss}><X size={18} /></button>
    </header>
    <details>
      <summary>{t('welcome.import')}</summary>
      <p class="muted">{t('welcome.import.how')}</p>
      <p class="toolbar">
        <a class="button" href="https://www.spotify.com/account/privacy/" target="_blank" rel="noreferrer">
          {t('welcome.import.request')}
        </a>
        <button class="button primary" onclick={() => openDialog(import('../importing/ImportDialog.svelte'), {})}>
          {t('welcome.import.file')}
        </button>
      </p>
    </details>
    {#if !isInstalled && !middleware.missing}
      <details>
        <summary>{t('welcome.install')}</summary>
        <p class="muted">{t(isSafari() ? 'welcome.install.safari' : 'welcome.install.other')}</p>
      </details>
    {/if}
  </section>
{/if}

<style>
  section {
    margin-bottom: 18px;
    padding: 6px 6px 8px 16px;
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
  }
  h2 {
    font-size: 19px;
  }
  summary {
    padding-block: 10px;
    font-weight: 560;
    cursor: pointer;
  }
  p {
    max-width: 70ch;
    margin: 0 10px 10px 0;
  }
</style>
