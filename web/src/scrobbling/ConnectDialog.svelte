<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  ListenBrainz takes a token. Last.fm takes two steps: get a link, then confirm the approval. -->
<script lang="ts">
  import { beginApproval, connect, type Approval, type Scrobbler } from '../api/scrobbling';
  import { t } from '../i18n/index.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { scrobbler, onconnected }: { scrobbler: Scrobbler; onconnected: () => Promise<void> } = $props();

  let token = $state('');
  let approval = $state.raw<Approval | null>(null);
  const needsLink = $derived(scrobbler.service === 'lastfm' && !approval);

  async function run(): Promise<'open' | undefined> {
    if (needsLink) {
      approval = await beginApproval(scrobbler);
      return 'open';
    }
    await connect(scrobbler, approval?.token ?? token.trim());
    await onconnected();
  }
</script>

<Dialog
  title={t('scrobbling.connect_named', { name: scrobbler.name })}
  action={t(needsLink ? 'scrobbling.continue' : 'scrobbling.connect')}
  {run}
>
  <p>{t('scrobbling.destination', { url: scrobbler.url })}</p>
  {#if approval}
    <p>{t('scrobbling.approve')}</p>
    <a href={approval.url} target="_blank" rel="noreferrer">{t('scrobbling.open_lastfm')}</a>
  {:else if !needsLink}
    <label class="field">
      {t('scrobbling.token')}<input
        class="input"
        type="password"
        required
        maxlength="128"
        autocomplete="off"
        bind:value={token}
      />
    </label>
    <p class="muted">{t('scrobbling.token.where')}</p>
  {/if}
</Dialog>

<style>
  a {
    justify-self: start;
    padding-block: 10px;
    text-decoration: underline;
  }
</style>
