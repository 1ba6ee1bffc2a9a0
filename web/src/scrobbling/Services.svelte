<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The admin's settings of the scrobbling services. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { serviceSettings } from '../api/scrobbling';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';

  const services = new Answer(serviceSettings);
</script>

<Panel title={t('scrobbling.title')} about={t('scrobbling.admin.about')}>
  <Records
    answer={services}
    name={(one) => one.name}
    detail={(one) => joined(one.url, one.has_api_key === false && t('scrobbling.no_key'))}
  >
    {#snippet actions(one)}
      <button
        class="chip"
        aria-label={t('scrobbling.configure_named', { name: one.name })}
        onclick={() => openDialog(import('./ServiceDialog.svelte'), { settings: one, onsaved: services.load })}
      >
        {t('scrobbling.configure')}
      </button>
    {/snippet}
  </Records>
</Panel>
