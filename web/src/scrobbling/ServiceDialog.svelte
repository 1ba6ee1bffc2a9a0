<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { configure, type ServiceSettings, type SettingsChange } from '../api/scrobbling';
  import { t } from '../i18n/index.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { settings, onsaved }: { settings: ServiceSettings; onsaved: () => Promise<void> } = $props();

  let url = $state(untrack(() => settings.url));
  let approvalUrl = $state(untrack(() => settings.approval_url));
  let contact = $state(untrack(() => settings.contact));
  let key = $state('');
  let secret = $state('');

  async function run(): Promise<void> {
    const change: SettingsChange = {};
    if (url !== settings.url) change.url = url.trim();
    if (approvalUrl !== settings.approval_url) change.approval_url = approvalUrl?.trim();
    if (contact !== settings.contact) change.contact = contact?.trim();
    if (key || secret) [change.api_key, change.api_secret] = [key.trim(), secret.trim()];
    await configure(settings, change);
    await onsaved();
  }
</script>

<Dialog title={t('scrobbling.configure_named', { name: settings.name })} action={t('scrobbling.save')} {run}>
  <p>{t('scrobbling.configure.why')}</p>
  <label class="field">{t('scrobbling.url')}<input class="input" type="url" maxlength="256" bind:value={url} /></label>
  {#if settings.service === 'lastfm'}
    <label class="field">
      {t('scrobbling.approval_url')}<input class="input" type="url" maxlength="256" bind:value={approvalUrl} />
    </label>
    <label class="field">
      {t('scrobbling.key')}<input class="input" maxlength="128" autocomplete="off" bind:value={key} />
    </label>
    <label class="field">
      {t('scrobbling.secret')}<input
        class="input"
        type="password"
        maxlength="128"
        autocomplete="new-password"
        bind:value={secret}
      />
    </label>
    <p class="muted">{t(settings.has_api_key ? 'scrobbling.key.kept' : 'scrobbling.key.where')}</p>
  {:else if settings.contact !== undefined}
    <label class="field">{t('scrobbling.contact')}<input class="input" maxlength="128" bind:value={contact} /></label>
  {/if}
</Dialog>
