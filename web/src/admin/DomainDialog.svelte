<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { setDomain, type DomainStatus, type Provider } from '../api/domain';
  import { t } from '../i18n/index.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { domain, onstarted }: { domain?: DomainStatus['domain']; onstarted: (status: DomainStatus) => void } = $props();

  const examples = { desec: 'studio.dedyn.io', duckdns: 'studio.duckdns.org', cloudflare: 'music.example.org' };
  const sites = {
    desec: 'https://desec.io/signup',
    duckdns: 'https://www.duckdns.org',
    cloudflare: 'https://dash.cloudflare.com/profile/api-tokens',
  };
  const suffixes = { desec: '.dedyn.io', duckdns: '.duckdns.org', cloudflare: '' };

  let name = $state(untrack(() => domain?.name ?? ''));
  let provider = $state<Provider>(untrack(() => domain?.provider ?? 'desec'));
  let token = $state('');
  let agreed = $state(false);

  async function run(): Promise<void> {
    const whole = name.trim() + (name.includes('.') ? '' : suffixes[provider]);
    onstarted(await setDomain(whole, provider, token.trim(), agreed));
  }
</script>

<Dialog title={t('domain.set')} action={t('domain.start')} {run}>
  <p>{t('domain.opens')}</p>
  <label class="field">
    {t('domain.provider')}
    <select class="input" bind:value={provider}>
      <option value="desec">deSEC</option>
      <option value="duckdns">DuckDNS</option>
      <option value="cloudflare">Cloudflare</option>
    </select>
  </label>
  {#if !domain}
    <p class="muted">
      {t(`domain.steps.${provider}`)}
      <a href={sites[provider]} target="_blank" rel="noreferrer">{new URL(sites[provider]).host}</a>
    </p>
  {/if}
  <label class="field">
    {t('domain.name')}<input
      class="input"
      required
      maxlength="200"
      autocapitalize="off"
      placeholder={examples[provider]}
      bind:value={name}
    />
  </label>
  <label class="field">
    {t('domain.token')}<input
      class="input"
      type="password"
      required
      maxlength="256"
      autocomplete="off"
      bind:value={token}
    />
  </label>
  <label class="check"><input type="checkbox" required bind:checked={agreed} /> {t('domain.agree')}</label>
  <a href="https://letsencrypt.org/repository/" target="_blank" rel="noreferrer">{t('domain.terms')}</a>
</Dialog>

<style>
  a {
    justify-self: start;
    text-decoration: underline;
  }
</style>
