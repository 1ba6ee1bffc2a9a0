<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The nodes on Kademlia's ring, as they come and go. -->
<script lang="ts">
  import * as api from '../api/client';
  import type { Holders, Member } from '../api/types';
  import { bytes, decimal } from '../format';
  import { t } from '../i18n/index.svelte';
  import { base32 } from '../library/base32';
  import { middleware } from '../middleware.svelte';
  import { live } from '../network/live.svelte';
  import { members, nameOf, shownName, standing } from '../network/members';
  import Ring from '../network/Ring.svelte';
  import { player } from '../player/player.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';

  const probeMs = 4_000;

  const network = live(api.network);
  // Nodes that nobody needs are seldom heard of. While somebody looks, lookups for any key keep the picture fresh.
  live(() => api.lookup(base32(crypto.getRandomValues(new Uint8Array(32)))), probeMs);
  const held = live<Holders | null>(async () => (player.song ? api.holders(player.song.id) : null));
  const nodes = $derived(network.value ? members(network.value) : []);
  const holders = $derived(held.value?.holders.map((holder) => holder.node) ?? []);
  const alone = $derived(network.error?.status === 404);
  const entry = $derived(middleware.source?.node && middleware.source.node !== 'kept' ? new URL(middleware.source.node).host : location.host);

  const share = (node: Member) => (node.capacity_bytes ? Math.min(1, (node.stored_bytes ?? 0) / node.capacity_bytes) : 0);
  const shards = $derived(network.value?.search?.shards);
  const searchShare = (node: Member) => (shards && typeof node.search_shards === 'number' ? `${Math.round((100 * node.search_shards) / shards)}\u00a0%` : '–');
  const roundTrip = (node: Member) =>
    node.id === network.value?.self ? t('network.this') : node.round_trip_ms === null ? '–' : `${decimal(node.round_trip_ms, 2)} ms`;
</script>

<PageTitle title={t('nav.network')} />
{#snippet skeleton()}<SkeletonRows count={4} />{/snippet}
{#if alone}
  <States empty nothing={t('network.alone')} />
{:else if network.value}
  {#if network.error}<p class="stale" role="status">{t('network.stale')}</p>{/if}
  {#if network.value.link_suspected}<p class="stale" role="status">{t('network.link')}</p>{/if}
  <div class="picture">
    <Ring {nodes} self={network.value.self} song={player.song?.id} {holders} source={held.value?.source} large />
    <div class="panel">
      {#if player.song}
        <h2>{t('network.playing', { title: player.song.title })}</h2>
        <dl>
          <div><dt>{t('stored.entry')}</dt><dd>{middleware.source?.node === 'kept' ? t('stored.kept') : entry}</dd></div>
          {#if held.value}
            {#if held.value.source}<div><dt>{t('stored.source')}</dt><dd>{nameOf(nodes, held.value.source)}</dd></div>{/if}
            <div><dt>{t('stored.holders')}</dt><dd>{holders.map((id) => nameOf(nodes, id)).join(', ') || '–'}</dd></div>
          {/if}
        </dl>
      {:else}
        <p class="muted">{t('network.play_something')}</p>
      {/if}
    </div>
  </div>
  <table>
    <caption class="hidden">{t('nav.network')}</caption>
    <thead><tr><th scope="col">{t('network.node')}</th><th scope="col">{t('network.health')}</th><th scope="col">{t('network.round_trip')}</th><th scope="col">{t('network.stored')}</th><th scope="col" class="wide">{t('network.search')}</th></tr></thead>
    <tbody>
      {#each nodes as node (node.id)}
        <tr>
          <th scope="row"><span class="name">{shownName(node)}</span><span class="id muted">{node.id.slice(0, 16)}…</span></th>
          <td>
            <span class="state {standing(node)}">{t(`network.state.${standing(node)}`)}</span>
            <span class="narrow muted">{t('network.search')}: {searchShare(node)}</span>
          </td>
          <td class="figures">{roundTrip(node)}</td>
          <td class="figures">
            {#if node.capacity_bytes}
              {bytes(node.stored_bytes ?? 0)} / {bytes(node.capacity_bytes)}
              <span class="bar" style:--share={share(node)}></span>
            {:else if node.stored_bytes}{bytes(node.stored_bytes)}{:else}–{/if}
          </td>
          <td class="figures wide">{searchShare(node)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
{:else}
  <States loading error={network.error} {skeleton} />
{/if}

<style>
  .stale {
    margin-bottom: 14px;
    color: var(--warn);
  }
  .picture {
    display: grid;
    grid-template-columns: minmax(0, 2fr) minmax(0, 1fr);
    align-items: center;
    gap: 28px;
    margin-bottom: 34px;
  }
  h2 {
    margin-bottom: 14px;
    font-size: 19px;
  }
  dl {
    display: grid;
    gap: 12px;
  }
  dt {
    font-size: 13.5px;
    color: var(--muted);
  }
  table {
    width: 100%;
    border-collapse: collapse;
  }
  th,
  td {
    padding: 12px 10px;
    border-bottom: 1px solid var(--line);
    text-align: start;
    vertical-align: middle;
  }
  thead th {
    font-size: 13.5px;
    font-weight: 540;
    color: var(--muted);
  }
  .name {
    display: block;
    font-weight: 600;
    overflow-wrap: anywhere;
  }
  .id {
    font: 12px ui-monospace, monospace;
  }
  .state {
    display: inline-flex;
    align-items: center;
    gap: 8px;
    white-space: nowrap;
  }
  .state::before {
    content: '';
    width: 9px;
    height: 9px;
    border-radius: 50%;
    background: var(--muted);
  }
  .live::before {
    background: var(--good);
  }
  .suspected::before,
  .leaving::before {
    background: var(--warn);
  }
  .dead::before {
    background: var(--danger);
  }
  .bar {
    display: block;
    width: min(180px, 100%);
    height: 5px;
    margin-top: 5px;
    border-radius: 3px;
    background: linear-gradient(90deg, var(--accent) calc(var(--share) * 100%), var(--line) 0);
  }
  .narrow {
    display: none;
  }
  @media (max-width: 760px) {
    .picture {
      grid-template-columns: minmax(0, 1fr);
    }
    .id,
    .wide {
      display: none;
    }
    .narrow {
      display: block;
      contain: inline-size;
      font-size: 12px;
    }
    th,
    td {
      padding-inline: 4px;
      font-size: 14px;
    }
  }
</style>
