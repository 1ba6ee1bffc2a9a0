<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Creates an app password and shows, once, what to enter in a Subsonic app. -->
<script lang="ts">
  import { createAppPassword } from '../api/accounts';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import { explaining } from '../ui/attempt';
  import Choice from '../ui/Choice.svelte';
  import CopyField from '../ui/CopyField.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import QrCode from '../ui/QrCode.svelte';

  let { oncreated }: { oncreated: () => void } = $props();

  let label = $state('');
  let made = $state.raw<{ server: string; password: string } | null>(null);
  let coded = $state<'server' | 'password'>('password');

  async function run() {
    if (made) return 'open';
    const created = await explaining(createAppPassword(label.trim()), { 409: t('apps.taken') });
    made = { password: created.password, server: created.server! };
    oncreated();
    return 'open';
  }
</script>

<Dialog title={t('apps.connect')} action={made ? undefined : t('action.create')} {run}>
  {#if made}
    <p>{t('apps.enter')}</p>
    <CopyField label={t('apps.server')} value={made.server} />
    <CopyField label={t('sign_in.user')} value={session.current?.user ?? ''} />
    <CopyField label={t('apps.password')} value={made.password} />
    <Choice
      label={t('apps.qr')}
      value={coded}
      onchoose={(value) => (coded = value)}
      options={(['password', 'server'] as const).map((value) => ({ value, text: t(`apps.${value}`) }))}
    />
    <QrCode label={t(`apps.${coded}`)} value={made[coded]} />
  {:else}
    <label class="field">
      {t('apps.label')}<input
        class="input"
        required
        maxlength="64"
        placeholder={t('apps.example')}
        bind:value={label}
      />
    </label>
  {/if}
</Dialog>
