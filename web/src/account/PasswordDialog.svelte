<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Changes one's own password or, for an admin, sets that of `user`. -->
<script lang="ts">
  import { changePassword, changeUser } from '../api/accounts';
  import { t } from '../i18n/index.svelte';
  import { reloadPage } from '../router.svelte';
  import { session } from '../session.svelte';
  import { explaining } from '../ui/attempt';
  import Dialog from '../ui/Dialog.svelte';
  import { toast } from '../ui/toasts.svelte';
  import NewPassword from './NewPassword.svelte';

  let { user }: { user?: string } = $props();

  let current = $state('');
  let password = $state('');

  async function run() {
    if (user) await changeUser(user, { password });
    else await session.replace(await explaining(changePassword(current, password), { 403: t('password.wrong') }));
    toast(t('password.changed'));
    reloadPage();
  }
</script>

<Dialog title={user ? t('password.reset_for', { user }) : t('password.change')} action={t('action.save')} {run}>
  {#if !user}
    <label class="field">
      {t('password.current')}
      <input class="input" type="password" autocomplete="current-password" required bind:value={current} />
    </label>
  {/if}
  <NewPassword bind:value={password} />
</Dialog>
