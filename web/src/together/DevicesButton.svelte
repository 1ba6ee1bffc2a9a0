<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Opens the list of devices. -->
<script lang="ts">
  import Speaker from '@lucide/svelte/icons/monitor-speaker';
  import { t } from '../i18n/index.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import { current } from './current.svelte';

  const together = $derived(current());
</script>

{#if together}
  <button
    class={['icon', { on: together.followed }]}
    aria-label={t('devices.label')}
    title={t('devices.label')}
    aria-haspopup="dialog"
    onclick={() => openDialog(import('./DevicesDialog.svelte'), { together })}
  >
    <Speaker size={22} strokeWidth={1.8} />
  </button>
{/if}
