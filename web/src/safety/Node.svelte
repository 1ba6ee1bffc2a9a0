<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Whose a node is, whether it is online, and its space. -->
<script lang="ts">
  import type { NodeCard } from '../api/safety';
  import { bytes, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import Bar from './Bar.svelte';
  import Card from './Card.svelte';
  import { dateTime, nodeStatus } from './wording';

  let { node, showZone }: { node: NodeCard; showZone: boolean } = $props();

  const nearlyFull = 0.9;
  const { used_bytes: used, free_bytes: free } = $derived(node);
  // The disk may have less space than the configured capacity.
  const total = $derived(free === undefined ? node.capacity_bytes : (used ?? 0) + free);
  const caption = $derived(
    joined(
      used !== undefined && t('nodes.used', { size: bytes(used) }),
      free !== undefined && t('copies.free', { size: bytes(free) }),
    ),
  );
</script>

<Card
  title={node.name}
  about={joined(node.operator && t('nodes.operator', { user: node.operator }), node.self && t('nodes.self'))}
  status={nodeStatus(node)}
>
  {#if !node.online && node.offline_since}<p>{t('safety.since', { time: dateTime(node.offline_since) })}</p>{/if}
  {#if showZone && node.zone}<p class="muted">{t('nodes.zone', { zone: node.zone })}</p>{/if}
  {#if node.often_off && node.stores}<p class="muted">{t('nodes.often_off')}</p>{/if}
  {#if !node.stores}
    <p class="muted">{t('nodes.no_replicas')}</p>
  {:else if used !== undefined && total}
    {const share = $derived(used / total)}
    <Bar role="meter" label={t('doctor.disk')} {share} {caption} tone={share < nearlyFull ? 'neutral' : 'warning'} />
  {:else if caption}
    <p class="muted">{caption}</p>
  {/if}
</Card>
