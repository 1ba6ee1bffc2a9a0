<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Ellipsis from '@lucide/svelte/icons/ellipsis';
  import * as accounts from '../api/accounts';
  import { Answer } from '../api/pager.svelte';
  import { date, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import { attempt, explaining } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import Menu from '../ui/Menu.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';

  const users = new Answer(accounts.users);
  const invitations = new Answer(accounts.invitations);

  async function apply(change: Promise<unknown>) {
    await explaining(change, { 409: t('users.last_admin') });
    await Promise.all([users.load(), session.refresh()]);
  }
  const change = (user: string, changes: Partial<accounts.User>) =>
    attempt(() => apply(accounts.changeUser(user, changes)));
  const remove = (user: string) =>
    confirmAction(t('action.delete_named', { name: user }), t('users.delete.why'), t('action.delete'), () =>
      apply(accounts.deleteUser(user)),
    );
</script>

<Panel title={t('users.title')}>
  <Records
    answer={users}
    name={(one) => one.user}
    detail={(one) =>
      joined(
        t(`role.${one.role}`),
        one.disabled && t('users.disabled'),
        one.renamed_from && t('users.renamed', { name: one.renamed_from }),
      )}
  >
    {#snippet actions({ user, role, disabled })}
      <Menu label={t('song.more', { title: user })}>
        {#snippet button()}<Ellipsis size={20} />{/snippet}
        {#each accounts.roles as one (one)}
          <button role="menuitemradio" aria-checked={one === role} onclick={() => change(user, { role: one })}>
            {t(`role.${one}`)}
          </button>
        {/each}
        {#if user !== session.current?.user}
          <hr />
          <button role="menuitem" onclick={() => openDialog(import('../account/PasswordDialog.svelte'), { user })}>
            {t('password.reset')}
          </button>
          <button role="menuitem" onclick={() => change(user, { disabled: !disabled })}>
            {t(disabled ? 'users.enable' : 'users.disable')}
          </button>
          <button role="menuitem" onclick={() => remove(user)}>{t('action.delete')}</button>
        {/if}
      </Menu>
    {/snippet}
  </Records>
  <button
    class="button primary"
    onclick={() => openDialog(import('./InviteDialog.svelte'), { oncreated: invitations.load })}
  >
    {t('invite.title')}
  </button>
</Panel>
<Panel title={t('invite.pending')}>
  <Records
    answer={invitations}
    nothing={t('invite.none')}
    name={(one) => one.label || t('invite.link')}
    detail={(one) => joined(t(`role.${one.role}`), t('time.expires', { date: date(one.expires) }))}
  >
    {#snippet actions({ id })}
      <button class="chip" onclick={() => attempt(() => accounts.revokeInvitation(id).then(invitations.load))}>
        {t('action.revoke')}
      </button>
    {/snippet}
  </Records>
</Panel>
