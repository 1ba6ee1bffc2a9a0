<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The findings of `kadenza doctor`, and inviting a node. -->
<script lang="ts">
  import { findings } from '../api/accounts';
  import { Answer } from '../api/pager.svelte';
  import type { Messages } from '../i18n/en';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { openDialog } from '../ui/dialogs.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';
  import Copies from './Copies.svelte';

  const found = new Answer(findings);

  function checkName(check: string): string {
    const key = `doctor.${check}` as keyof Messages;
    return t(key) === key ? check : t(key);
  }
  function checkAgain() {
    found.value = null;
    void found.load();
  }
  const invite = () => openDialog(import('./InviteNodeDialog.svelte'), {});
</script>

<Panel title={t('nodes.title')} about={t('nodes.about')}>
  <button class="button" onclick={invite}>{t('nodes.invite')}</button>
</Panel>
<Copies />
<Panel title={t('doctor.title')} about={t('doctor.sudo')}>
  <Records answer={found} nothing={t('state.empty')} name={(one) => checkName(one.check)} detail={serverText}>
    {#snippet actions({ severity })}<span class={severity}>{t(`doctor.${severity}`)}</span>{/snippet}
  </Records>
  <button class="button" onclick={checkAgain}>{t('doctor.again')}</button>
</Panel>

<style>
  .ok {
    color: var(--good);
  }
  .warning {
    color: var(--warn);
  }
  .error {
    color: var(--danger);
  }
</style>
