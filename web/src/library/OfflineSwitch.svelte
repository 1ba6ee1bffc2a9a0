<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import Switch from '../ui/Switch.svelte';
  import { connection, setOfflineMode } from './connection.svelte';
</script>

<Switch
  label={t('offline.mode')}
  about={t('offline.mode.why')}
  checked={connection.offlineMode}
  onchange={setOfflineMode}
/>
