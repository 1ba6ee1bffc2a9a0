<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { deviceName } from '../account/device';
  import * as accounts from '../api/accounts';
  import { Answer } from '../api/pager.svelte';
  import * as personal from '../api/personal';
  import { date, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { saveFile } from '../library/save_file';
  import Scrobbling from '../scrobbling/Scrobbling.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';

  const sessions = new Answer(accounts.sessions);
  const apps = new Answer(accounts.appPasswords);
  const shares = new Answer(personal.shares);

  const revokeApp = ({ id, label }: accounts.AppPassword) =>
    confirmAction(t('action.revoke_named', { name: label }), t('apps.revoke.why'), t('action.revoke'), () =>
      accounts.revokeAppPassword(id).then(apps.load),
    );
  const revokeShare = ({ id, description }: personal.Share) =>
    confirmAction(t('action.revoke_named', { name: description }), t('share.revoke.why'), t('action.revoke'), () =>
      personal.deleteShare(id).then(shares.load),
    );
  function showShare({ description, url }: personal.Share) {
    openDialog(import('../ui/CopyDialog.svelte'), {
      title: description,
      text: t('share.about'),
      label: t('share.link'),
      value: url!,
      qr: true,
    });
  }
</script>

<PageTitle title={t('nav.account')} />
{#if session.renameNotice}<p role="status">{session.renameNotice}</p>{/if}
<div class="panels">
  <Panel title={t('apps.title')} about={t('apps.about')}>
    <Records
      answer={apps}
      nothing={t('apps.none')}
      name={(app) => app.label}
      detail={(app) => t('time.created', { date: date(app.created) })}
    >
      {#snippet actions(app)}
        <button class="chip" aria-label={t('action.revoke_named', { name: app.label })} onclick={() => revokeApp(app)}>
          {t('action.revoke')}
        </button>
      {/snippet}
    </Records>
    <button
      class="button primary"
      onclick={() => openDialog(import('../account/AppPasswordDialog.svelte'), { oncreated: apps.load })}
    >
      {t('apps.connect')}
    </button>
  </Panel>
  <Scrobbling />
  <Panel title={t('sign_in.password')} about={t('password.about')}>
    <button class="button" onclick={() => openDialog(import('../account/PasswordDialog.svelte'), {})}>
      {t('password.change')}
    </button>
  </Panel>
  <Panel title={t('sessions.title')}>
    <Records
      answer={sessions}
      name={(one) => deviceName(one.client) || t('sessions.unknown')}
      detail={(one) =>
        one.current
          ? t('sessions.current')
          : joined(one.last_used && t('sessions.last_used', { date: date(one.last_used) }))}
    >
      {#snippet actions(one)}
        <button
          class="chip"
          onclick={() =>
            attempt(() => (one.current ? session.logOut() : accounts.endSession(one.id).then(sessions.load)))}
        >
          {t('account.log_out')}
        </button>
      {/snippet}
    </Records>
    {#if (sessions.value?.length ?? 0) > 1}
      <button class="button" onclick={() => attempt(() => accounts.endOtherSessions().then(sessions.load))}>
        {t('sessions.end_others')}
      </button>
    {/if}
  </Panel>
  <Panel title={t('share.title')}>
    <Records
      answer={shares}
      nothing={t('share.none')}
      name={(share) => share.description || t('share.link')}
      detail={(share) =>
        joined(
          t('share.visits', { n: share.visits }),
          share.expires && t('time.expires', { date: date(share.expires) }),
        )}
    >
      {#snippet actions(share)}
        <button class="chip" onclick={() => showShare(share)}>{t('share.link')}</button>
        <button
          class="chip"
          aria-label={t('action.revoke_named', { name: share.description })}
          onclick={() => revokeShare(share)}
        >
          {t('action.revoke')}
        </button>
      {/snippet}
    </Records>
  </Panel>
  <Panel title={t('account.data')} about={t('account.data.about')}>
    <div class="toolbar">
      <button class="button" onclick={() => saveFile('/me/export')}>{t('account.export')}</button>
      <button class="button" onclick={() => openDialog(import('../importing/ImportDialog.svelte'), {})}>
        {t('account.import')}
      </button>
    </div>
  </Panel>
</div>
