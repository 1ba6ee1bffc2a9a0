<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { inviteNode } from '../api/accounts';
  import { date } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import CopyField from '../ui/CopyField.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let owner = $state<'friend' | 'me'>('friend');
  let name = $state('');
  let made = $state.raw<Awaited<ReturnType<typeof inviteNode>> | null>(null);

  async function run() {
    if (made) return 'open';
    made = await inviteNode(owner === 'friend' ? name.trim() : undefined);
    return 'open';
  }
</script>

<Dialog title={t('nodes.invite')} action={made ? undefined : t('nodes.create')} {run}>
  {#if made}
    {const user = $derived(made.friend ?? 'admin')}
    <p>{t(made.new_account ? 'nodes.new_account' : 'nodes.acts_as', { user })}</p>
    <p>{[t('nodes.run', { date: date(made.expires) }), ...(made.warnings ?? []).map(serverText)].join(' ')}</p>
    <CopyField label={t('nodes.package')} value={`sudo kadenza-setup --join ${made.token}`} />
    <CopyField label={t('nodes.command')} value={made.command} />
  {:else}
    <label class="field">
      {t('nodes.owner')}
      <select class="input" bind:value={owner}>
        <option value="friend">{t('nodes.owner.friend')}</option>
        <option value="me">{t('nodes.owner.me')}</option>
      </select>
    </label>
    {#if owner === 'friend'}
      <label class="field">{t('nodes.friend')}<input class="input" required maxlength="64" bind:value={name} /></label>
    {/if}
  {/if}
</Dialog>
