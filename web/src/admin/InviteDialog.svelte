<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { invite, roles } from '../api/accounts';
  import { domainStatus } from '../api/domain';
  import { Answer } from '../api/pager.svelte';
  import type { Role } from '../api/types';
  import { date } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import CopyField from '../ui/CopyField.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import { closeDialog } from '../ui/dialogs.svelte';

  let { oncreated }: { oncreated: () => void } = $props();

  let label = $state('');
  let role = $state<Role>('listener');
  let made = $state.raw<{ url: string; expires: string } | null>(null);

  const status = new Answer(domainStatus);
  const bases = $derived(status.value?.domain?.links ?? []);
  const trusted = $derived(bases.filter(({ works }) => works !== 'home_untrusted'));
  const links = $derived(
    trusted.some(({ works }) => works === 'home')
      ? trusted
      : [...trusted, ...bases.filter((one) => !trusted.includes(one))],
  );

  async function run() {
    if (made) return 'open';
    made = await invite(role, label.trim());
    oncreated();
    return 'open';
  }
</script>

<Dialog title={t('invite.title')} action={made ? undefined : t('invite.create')} {run}>
  {#if made}
    <p>{t('invite.send', { date: date(made.expires) })}</p>
    {#each links as { url, works } (works)}
      {const kind = $derived(works === 'anywhere' || works === 'outside' ? 'link' : works)}
      <CopyField label={t(`invite.${kind}`)} value={`${url}/${new URL(made.url).hash}`} qr scopeIsInLabel />
    {:else}
      <CopyField label={t('invite.link')} value={made.url} qr />
    {/each}
    {#if status.value?.untrusted}<p>
        {t('domain.untrusted')} <a href="admin/settings" onclick={closeDialog}>{t('domain.set')}</a>
      </p>{/if}
    {#each status.value?.warnings.filter(({ message_id }) => message_id === 'domain_hidden_by_public_url') ?? [] as warning, index (index)}
      <p class="problem">{serverText(warning)}</p>
    {/each}
  {:else}
    <label class="field">{t('invite.label')}<input class="input" maxlength="64" bind:value={label} /></label>
    <label class="field">
      {t('users.role')}
      <select class="input" bind:value={role}>
        {#each roles as one (one)}<option value={one}>{t(`role.${one}`)}</option>{/each}
      </select>
    </label>
    <p class="muted">{t(`role.${role}.about`)}</p>
  {/if}
</Dialog>

<style>
  a {
    text-decoration: underline;
  }
</style>
