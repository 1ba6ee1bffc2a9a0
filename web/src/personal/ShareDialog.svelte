<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { createShare, type ShareItem } from '../api/personal';
  import { shareLink } from '../api/links';
  import { t } from '../i18n/index.svelte';
  import CopyField from '../ui/CopyField.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { item, name }: { item: ShareItem; name: string } = $props();

  const dayMs = 86_400_000;
  let days = $state(30);
  let link = $state('');

  async function run() {
    if (link) return 'open';
    link = await shareLink(await createShare(item, name, days ? Date.now() + days * dayMs : null));
    return 'open';
  }
</script>

<Dialog title={t('share.named', { name })} action={link ? undefined : t('settings.device.make')} {run}>
  <p>{t('share.about')}</p>
  {#if link}
    <CopyField label={t('share.link')} value={link} qr />
  {:else}
    <label class="field"
      >{t('share.expires')}
      <select class="input" bind:value={days}>
        {#each [1, 7, 30, 0] as n (n)}<option value={n}>{n ? t('share.days', { n }) : t('share.never')}</option>{/each}
      </select></label
    >
  {/if}
</Dialog>
