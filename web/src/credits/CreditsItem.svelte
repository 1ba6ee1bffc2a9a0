<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The menu item for a song's credits, if it has any. -->
<script lang="ts">
  import Info from '@lucide/svelte/icons/info';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import { sharedCredits } from './credits';

  let { song }: { song: Song } = $props();
</script>

{#if sharedCredits([song]).length > 0}
  <button role="menuitem" onclick={() => openDialog(import('./CreditsDialog.svelte'), { song })}>
    <Info size={18} />
    {t('credits.show')}
  </button>
{/if}
