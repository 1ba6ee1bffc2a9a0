<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { createShare, sharePolicy, type ShareItem } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import CopyField from '../ui/CopyField.svelte';
  import Dialog from '../ui/Dialog.svelte';

  /** `name` becomes public. `shownName`, which may name a version's owners, does not. */
  let { item, name, shownName = name }: { item: ShareItem; name: string; shownName?: string } = $props();

  const dayMs = 86_400_000;
  const policy = new Answer(sharePolicy);
  const off = $derived(policy.value?.enabled === false);
  const longest = $derived(policy.value?.max_days ?? 0);
  const choices = $derived([...[1, 7, 30].filter((n) => !longest || n < longest), longest]);
  let days = $derived(Math.min(30, longest || 30));
  let link = $state('');

  async function run() {
    if (link) return 'open';
    link = (await createShare(item, name, days ? Date.now() + days * dayMs : null)).url!;
    return 'open';
  }
</script>

<Dialog
  title={t('share.named', { name: shownName })}
  action={link || off ? undefined : t('settings.device.make')}
  {run}
>
  <p>{t(off ? 'share.off' : 'share.about')}</p>
  {#if link}
    <CopyField label={t('share.link')} value={link} qr />
  {:else if !off}
    <label class="field">
      {t('share.expires')}
      <select class="input" bind:value={days}>
        {#each choices as n (n)}<option value={n}>{n ? t('share.days', { n }) : t('share.never')}</option>{/each}
      </select>
    </label>
  {/if}
</Dialog>
