<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The listener's connections to ListenBrainz and Last.fm. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { disconnect, scrobblers, type Scrobbler } from '../api/scrobbling';
  import { language, t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';

  const pollMs = 5000;
  const services = new Answer(scrobblers);
  const waiting = $derived(services.value?.some((one) => one.state === 'connected' && one.waiting > 0));

  $effect(() => {
    if (!waiting) return;
    const timer = setInterval(services.load, pollMs);
    return () => clearInterval(timer);
  });

  const moment = (time: string): string =>
    new Date(time).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' });

  function describe(one: Scrobbler): string {
    const named = one.state === 'connected' && one.user;
    return [
      named ? t('scrobbling.connected_as', { user: one.user }) : t(`scrobbling.${one.state}`),
      one.problem && serverText(one.problem),
      one.waiting > 0 && t('scrobbling.waiting', { n: one.waiting }),
      one.retry_at && t('scrobbling.retry', { time: moment(one.retry_at) }),
      one.last_sent && t('scrobbling.last_sent', { time: moment(one.last_sent) }),
      one.discarded > 0 && t('scrobbling.discarded', { n: one.discarded }),
      one.set_aside && t('scrobbling.set_aside', { n: one.set_aside }),
      ...(one.failures ?? []).map((failure) => serverText(failure)),
    ]
      .filter(Boolean)
      .join(' ');
  }

  function changed(): Promise<void> {
    return services.load();
  }
  function remove(one: Scrobbler): void {
    confirmAction(
      t('scrobbling.disconnect_named', { name: one.name }),
      t('scrobbling.disconnect.why'),
      t('scrobbling.disconnect'),
      () => disconnect(one).then(changed),
    );
  }
</script>

<Panel title={t('scrobbling.title')} about={t('scrobbling.about')}>
  <Records answer={services} name={(one) => one.name} detail={describe}>
    {#snippet actions(one)}
      {#if one.state === 'disconnected' || one.state === 'needs_reconnect'}
        <button
          class="chip"
          aria-label={t('scrobbling.connect_named', { name: one.name })}
          onclick={() => openDialog(import('./ConnectDialog.svelte'), { scrobbler: one, onconnected: changed })}
        >
          {t('scrobbling.connect')}
        </button>
      {/if}
      {#if one.state === 'connected' || one.state === 'needs_reconnect'}
        <button
          class="chip"
          aria-label={t('scrobbling.disconnect_named', { name: one.name })}
          onclick={() => remove(one)}
        >
          {t('scrobbling.disconnect')}
        </button>
      {/if}
    {/snippet}
  </Records>
</Panel>
