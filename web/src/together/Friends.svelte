<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Opens a session to friends, and shows who is in it. -->
<script lang="ts">
  import Headphones from '@lucide/svelte/icons/headphones';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import { isLocalLink } from '../api/link_scope';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { isLoopback } from '../library/other_nodes';
  import { middleware } from '../middleware.svelte';
  import { attempt } from '../ui/attempt';
  import CopyField from '../ui/CopyField.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Switch from '../ui/Switch.svelte';
  import Action from './Action.svelte';
  import { nameOf } from './names.svelte';
  import Row from './Row.svelte';
  import type { Together } from './together.svelte';

  let { together }: { together: Together } = $props();

  const { session, user: me } = $derived(together);
  const listens = $derived(together.followed?.isOutput ?? false);

  /** At the address that most friends can reach. */
  async function linkTo(host: string): Promise<string> {
    const nodes = await middleware.nodes();
    const node = nodes.find((url) => !isLocalLink(url)) ?? nodes.find((url) => !isLoopback(url)) ?? nodes[0];
    return `${node}/listen/${encodeURIComponent(host)}`;
  }
</script>

<Dialog title={t('together.title')}>
  {#if !session?.open}<p class="muted">{t('together.about')}</p>{/if}
  <div class="toolbar" tabindex="-1">
    {#if !session?.open}
      <Action primary text={t('together.start')} run={() => together.open()} />
    {:else if session.host === me}
      {#if !together.followed && session.participants.some(({ online }) => online)}
        <Action text={t('together.listen')} run={() => together.join(me, true)} />
      {:else if !together.followed}
        <Action primary text={t('together.start')} run={() => together.open()} />
      {/if}
      <Action text={t('together.end')} run={() => together.send({ action: 'end' })} />
    {:else}
      {const { host } = $derived(session)}
      <Action text={t(listens ? 'together.only_add' : 'together.listen')} run={() => together.join(host, !listens)} />
      <Action text={t('together.leave')} run={() => together.leave()} />
    {/if}
  </div>
  {#if session?.open}
    {const { host, add_only } = $derived(session)}
    <ul aria-label={t('together.participants')}>
      {#each session.participants as { user, device, online } (user)}
        {const doing = $derived(t(`together.state.${!online ? 'away' : device ? 'listening' : 'adding'}`))}
        <Row
          Icon={device ? Headphones : ListPlus}
          name={nameOf(user)}
          about={joined(user === host ? t('together.host') : '', doing)}
          active={online && !!device}
        >
          {#if host === me && user !== me}
            <Action
              text={t('together.remove')}
              label={t('together.remove.named', { user: nameOf(user) })}
              run={() => together.send({ action: 'remove_guest', user })}
            />
          {/if}
        </Row>
      {/each}
    </ul>
    {#if host === me}
      {#await linkTo(me) then value}<CopyField label={t('together.link')} {value} qr />{/await}
      <Switch
        label={t('together.add_only')}
        about={t('together.add_only.about')}
        checked={add_only}
        onchange={(add_only) => attempt(() => together.send({ action: 'open', add_only }))}
      />
    {:else if add_only}<p class="muted">{t('together.add_only.notice')}</p>{/if}
  {/if}
</Dialog>
