<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Every user's public links, and the limits on them. -->
<script lang="ts">
  import { revokeShareOf, sharesOf, users } from '../api/accounts';
  import { Answer } from '../api/pager.svelte';
  import { setSharePolicy, sharePolicy, type Share, type SharePolicy } from '../api/personal';
  import { date, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { attempt } from '../ui/attempt';
  import { confirmAction } from '../ui/dialogs.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';
  import Switch from '../ui/Switch.svelte';

  const pageSize = 20;
  let limit = $state(pageSize);
  const policy = new Answer(sharePolicy);
  const links = new Answer(async () => {
    const all: Share[] = [];
    for (const { user, disabled } of await users()) if (!disabled) all.push(...(await sharesOf(user)));
    return all.sort((a, b) => b.created.localeCompare(a.created));
  });
  const days = $derived(policy.value?.max_days ?? 0);
  const choices = $derived([...new Set([0, 1, 7, 30, 365, days])]);

  const nameOf = ({ title, description }: Share) => title || description || t('share.link');
  const detailOf = ({ owner, visits, expires }: Share) =>
    joined(
      owner,
      t('share.visits', { n: visits }),
      expires ? t('time.expires', { date: date(expires) }) : t('sharing.no_expiry'),
    );

  async function change(changes: Partial<SharePolicy>) {
    const wanted = (policy.value = { ...policy.value!, ...changes });
    await ((await attempt(() => setSharePolicy(wanted))) ? links.load() : policy.load());
  }
  const revoke = (link: Share) =>
    confirmAction(t('action.revoke_named', { name: nameOf(link) }), t('share.revoke.why'), t('action.revoke'), () =>
      revokeShareOf(link.owner!, link.id).then(links.load),
    );
</script>

<Panel title={t('sharing.title')}>
  {#if policy.value}
    <Switch
      label={t('sharing.allow')}
      about={t('sharing.allow.why')}
      checked={policy.value.enabled}
      onchange={(enabled) => change({ enabled })}
    />
    <label class="field">
      {t('sharing.lifetime')}
      <select class="input" bind:value={() => days, (max_days) => change({ max_days })}>
        {#each choices as n (n)}<option value={n}>
            {n ? t('sharing.days', { n }) : t('sharing.unlimited')}
          </option>{/each}
      </select>
    </label>
  {/if}
  <Records answer={links} {limit} nothing={t('sharing.none')} name={nameOf} detail={detailOf}>
    {#snippet actions(link)}
      <button class="chip" aria-label={t('action.revoke_named', { name: nameOf(link) })} onclick={() => revoke(link)}>
        {t('action.revoke')}
      </button>
    {/snippet}
  </Records>
  {#if (links.value?.length ?? 0) > limit}<button class="chip" onclick={() => (limit = Infinity)}>
      {t('home.all')}
    </button>{/if}
</Panel>
