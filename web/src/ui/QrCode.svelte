<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import { qrPath } from './qr';

  let { label, value }: { label: string; value: string } = $props();
</script>

{#await qrPath(value) then { path, size }}
  <svg viewBox="-4 -4 {size + 8} {size + 8}" role="img" aria-label={t('action.qr', { label })}>
    <rect x="-4" y="-4" width="100%" height="100%" fill="#fff" /><path d={path} fill="#000" />
  </svg>
{/await}

<style>
  svg {
    justify-self: center;
    width: 180px;
    border-radius: 10px;
  }
</style>
