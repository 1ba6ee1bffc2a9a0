<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Opens the session with friends. A narrow top bar has no room for it, so there it is on Home. -->
<script lang="ts">
  import Users from '@lucide/svelte/icons/users';
  import { t } from '../i18n/index.svelte';
  import { openDialog } from '../ui/dialogs.svelte';
  import { current } from './current.svelte';

  let { only }: { only?: 'wide' | 'narrow' } = $props();
  const together = $derived(current());
</script>

{#if together}
  <div class={only}>
    <button
      type="button"
      class="button small"
      aria-haspopup="dialog"
      onclick={() => openDialog(import('./Friends.svelte'), { together })}
    >
      <Users size={16} />{t('together.title')}
    </button>
  </div>
{/if}

<style>
  .narrow {
    margin-top: 16px;
  }
  @media (max-width: 1199px) {
    .wide {
      display: none;
    }
  }
  @media (min-width: 1200px) {
    .narrow {
      display: none;
    }
  }
</style>
