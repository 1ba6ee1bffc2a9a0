<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Kademlia's ring of ids with the nodes on it. It can add a song with its replicas and sources, the buckets, or a lookup. -->
<script lang="ts">
  import type { Lookup, Member, SongSources } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { rangeOf, type Bucket } from './buckets';
  import { shownName, standing } from './members';
  import { angleOf, arc, chord, onCircle, spread, warp } from './ring';

  interface Props {
    nodes: Member[];
    self: string | null;
    /** A song's id, or the target of `lookup`. */
    key?: string | null;
    holders?: string[];
    sources?: SongSources['sources'];
    buckets?: Bucket[];
    lookup?: Lookup | null;
    large?: boolean;
  }
  let { nodes, self, key = null, holders = [], sources = [], buckets = [], lookup = null, large = false }: Props = $props();

  const radius = 100;
  const bucketRadius = 80;
  const arrow = $props.id();
  /** Of a node's mark. */
  const scale = $derived(Math.min(1, Math.max(0.3, 18 / nodes.length)));
  const angles = $derived(nodes.map((node) => angleOf(node.id)));
  const moved = $derived(spread(angles, 0.26 * scale));
  const placed = $derived(nodes.map((node, index) => ({ node, at: onCircle(moved[index], radius), share: filled(node) })));
  const keyAt = $derived(key ? onCircle(warp(angleOf(key), angles, moved), radius - 12 * scale - 6) : null);
  const hops = $derived(lookup?.hops ?? []);
  /** The nodes that the picture is about; the others fade. Empty for all. */
  const involved = $derived(
    buckets.length > 0 ? buckets.flatMap(({ groups }) => groups.flatMap(({ ids }) => ids)) : hops.map(({ id }) => id),
  );
  const fastest = $derived(Math.max(1, ...sources.map((source) => source.bytes_per_second)));
  /** One range for each number of shared bits, up to that of the nearest contact. */
  const ranges = $derived.by(() => {
    const most = Math.max(-1, ...buckets.flatMap(({ groups }) => groups.map(({ bits }) => bits)));
    return Array.from({ length: self ? most + 1 : 0 }, (_, bits) => {
      const range = rangeOf(self!, bits);
      const [from, to] = [range.from, range.to].map((share) => warp(2 * Math.PI * share, angles, moved));
      return { bits, from, to, inLast: bits >= buckets.at(-1)!.bits };
    });
  });
  const labelled = $derived(large && nodes.length <= 40);
  /** Beyond this many, names would cover each other unless they point outwards. */
  const radial = $derived(labelled && nodes.length > 8);
  const online = $derived(nodes.filter((node) => node.state === 'live').length);
  const legend = $derived(
    [
      { mark: 'key', text: t(lookup ? 'lookup.key' : 'stored.key'), shown: keyAt !== null },
      { mark: 'copy', text: t('stored.holders'), shown: holders.length > 0 },
      { mark: 'feed', text: t('stored.source'), shown: sources.some((source) => source.bytes_per_second > 0) },
      { mark: 'asked', text: t('lookup.hop', { n: 1 }), shown: hops.length > 0 },
      { mark: 'referred', text: t('lookup.hop', { n: '≥ 2' }), shown: hops.some((hop) => hop.told_by) },
      { mark: 'failed', text: t('lookup.failed'), shown: hops.some((hop) => hop.state === 'failed') },
    ].filter(({ shown }) => shown),
  );

  function filled(node: Member): number | null {
    return node.capacity_bytes ? Math.min(1, (node.stored_bytes ?? 0) / node.capacity_bytes) : null;
  }
  /** Just inside a node's mark. */
  function beside(id: string | null) {
    const index = nodes.findIndex((node) => node.id === id);
    return index < 0 ? null : onCircle(moved[index], radius - 11 * scale);
  }
  const anchor = (x: number) => (Math.abs(x) < 12 && !radial ? 'middle' : x > 0 ? 'start' : 'end');

  let width = $state(0);
  /** On a phone the names are set larger, and the margin is only as wide as the longest needs. */
  const narrow = $derived(labelled && width > 0 && width < 480);
  const nameMax = $derived(narrow ? 9 : 12);
  const short = (name: string) =>
    name.length > nameMax ? `${name.slice(0, Math.floor(nameMax / 2))}…${name.slice(1 - Math.ceil(nameMax / 2))}` : name;
  const viewBox = $derived.by(() => {
    if (!narrow) return radial ? '-175 -165 350 330' : large ? '-190 -140 380 280' : '-130 -126 260 252';
    const x = 118 + 7 * Math.max(...nodes.map((node) => short(shownName(node)).length));
    const y = radial ? x : 135;
    return `${-x} ${-y} ${2 * x} ${2 * y}`;
  });
</script>

<div bind:clientWidth={width}>
  {#if large && legend.length > 0}
    <ul class="legend">
      {#each legend as { mark, text } (mark)}<li><i data-mark={mark}></i>{text}</li>{/each}
    </ul>
  {/if}
  <svg {viewBox} class={{ narrow }} role="img" aria-label={t('network.ring', { n: nodes.length })}>
    <marker id={arrow} viewBox="0 0 6 6" refX="5" refY="3" markerWidth="6" markerHeight="6" markerUnits="userSpaceOnUse" orient="auto"><path d="M0 0 6 3 0 6z" /></marker>
    <circle class="track" r={radius} />
    {#each Array.from({ length: 64 }) as _, tick (tick)}
      {const inner = $derived(onCircle((tick / 64) * 2 * Math.PI, tick % 16 === 0 ? 90 : 94))}
      {const outer = $derived(onCircle((tick / 64) * 2 * Math.PI, 97))}
      <line class="tick" x1={inner.x} y1={inner.y} x2={outer.x} y2={outer.y} />
    {/each}
    {#each ranges as { bits, from, to, inLast } (bits)}
      {const gap = $derived(Math.min(0.015, (to - from) / 4))}
      {const label = $derived(onCircle((from + to) / 2, bucketRadius - 12))}
      <path class={['bucket', { last: inLast }]} d={arc(from + gap, to - gap, bucketRadius)}><title>{t('buckets.bits', { n: bits })}</title></path>
      {#if to - from > 0.09}<text x={label.x} y={label.y + 3} text-anchor="middle">{bits}</text>{/if}
    {/each}
    {#if keyAt && !lookup}
      {#each placed.filter((one) => holders.includes(one.node.id)) as { node, at } (node.id)}
        <path class="chord {node.state}" d={chord(keyAt, at)} />
      {/each}
    {/if}
    {#each sources.filter((source) => source.bytes_per_second > 0) as source (source.node)}
      {const [from, to] = $derived([beside(source.node), beside(self)])}
      {#if from && to}<path class={['feed', { cache: !source.replica }]} stroke-width={1 + (2.5 * source.bytes_per_second) / fastest} d={chord(to, from)} />{/if}
    {/each}
    {#each hops as hop (hop)}
      {const [from, to] = $derived([beside(hop.told_by ?? self), beside(hop.id)])}
      {#if from && to}
        <path class={['hop', hop.state, { referred: hop.told_by }]} d={chord(from, to)} marker-end="url(#{arrow})" style:animation-delay="{0.6 * (hop.hop - 1)}s" />
      {/if}
    {/each}
    {#each placed as { node, at, share } (node.id)}
      {const aside = $derived(involved.length > 0 && node.id !== self && !involved.includes(node.id))}
      <g class={['node', node.state, { aside, holder: holders.includes(node.id) }]} transform="translate({at.x} {at.y}) scale({scale})">
        {#if node.state === 'live'}<circle class="pulse" r="9" />{/if}
        <circle class="body" r="9" />
        {#if share !== null}<circle class="fill" r="9" pathLength="1" stroke-dasharray="{share} 1" transform="rotate(-90)" />{/if}
        {#if node.state === 'dead'}<path class="cross" d="M-3.5-3.5l7 7m0-7l-7 7" />{/if}
        {#if node.id === self}<circle class="core" r="4.5" />{/if}
        <title>{shownName(node)} · {t(`network.state.${standing(node)}`)}</title>
      </g>
      {#if labelled}
        {const label = $derived(onCircle(at.angle, radius + (radial ? 5 + 11 * scale : 18)))}
        {const degrees = $derived(radial ? (at.angle * 180) / Math.PI + (label.x > 0 ? -90 : 90) : 0)}
        <text transform="translate({label.x} {label.y}) rotate({degrees})" y="3" text-anchor={anchor(label.x)} class={{ aside, faded: node.state === 'dead', own: node.id === self }}>{short(shownName(node))}</text>
      {/if}
    {/each}
    {#if keyAt}
      <g class="song" transform="translate({keyAt.x} {keyAt.y})"><path d="M0-8 7 0 0 8-7 0z" /><title>{t(lookup ? 'lookup.key' : 'stored.key')}</title></g>
    {/if}
    {#if large && !lookup}
      <text class="count" text-anchor="middle" y="2">{online}</text>
      <text class="caption" text-anchor="middle" y="18">{t('network.live', { n: online })}</text>
    {/if}
  </svg>
</div>

<style>
  .legend {
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 4px 16px;
    margin: 0 0 8px;
    padding: 0;
    list-style: none;
    color: var(--muted);
    font-size: 13px;
  }
  i {
    display: inline-block;
    width: 18px;
    margin-inline-end: 6px;
    vertical-align: middle;
  }
  [data-mark='key'] {
    width: 9px;
    height: 9px;
    background: var(--accent);
    rotate: 45deg;
  }
  [data-mark='copy'] {
    width: 12px;
    height: 12px;
    border-radius: 50%;
    background: color-mix(in oklab, var(--accent) 45%, var(--surface));
  }
  [data-mark='feed'] {
    border-top: 2px dashed var(--good);
  }
  [data-mark='asked'] {
    border-top: 1px solid var(--wave);
  }
  [data-mark='referred'] {
    border-top: 2px solid var(--accent);
  }
  [data-mark='failed'] {
    border-top: 2px dashed var(--danger);
  }
  svg {
    width: 100%;
    max-height: 72vh;
    overflow: visible;
  }
  .track {
    fill: none;
    stroke: var(--line);
    stroke-width: 2;
  }
  .tick {
    stroke: var(--wave);
    stroke-width: 0.8;
    opacity: 0.5;
  }
  .node {
    --state: var(--good);
    transition: transform 0.6s var(--ease);
  }
  .suspected {
    --state: var(--warn);
  }
  .dead {
    --state: var(--danger);
  }
  .candidate {
    --state: var(--muted);
  }
  .body {
    fill: var(--surface);
    stroke: color-mix(in oklab, var(--state) 45%, var(--surface));
    stroke-width: 3.4;
  }
  .holder .body {
    fill: color-mix(in oklab, var(--accent) 45%, var(--surface));
  }
  .fill {
    fill: none;
    stroke: var(--state);
    stroke-width: 3.4;
    stroke-linecap: round;
    transition: stroke-dasharray 0.6s;
  }
  .core {
    fill: var(--text);
  }
  .cross {
    stroke: var(--danger);
    stroke-width: 2;
    stroke-linecap: round;
  }
  .pulse {
    fill: var(--state);
    opacity: 0.35;
    transform-origin: center;
    transform-box: fill-box;
    animation: pulse 2.8s ease-out infinite;
  }
  @keyframes pulse {
    to {
      opacity: 0;
      transform: scale(2.2);
    }
  }
  .chord {
    fill: none;
    stroke: var(--accent);
    stroke-width: 1.4;
    opacity: 0.65;
  }
  .chord.dead {
    stroke: var(--danger);
    stroke-dasharray: 3 4;
  }
  .feed {
    fill: none;
    stroke: var(--good);
    stroke-dasharray: 5 5;
    animation: flow 0.7s linear infinite;
  }
  .feed.cache {
    stroke-dasharray: 2 3;
  }
  @keyframes flow {
    to {
      stroke-dashoffset: 10;
    }
  }
  .bucket {
    fill: none;
    stroke: var(--wave);
    stroke-width: 6;
  }
  .bucket.last {
    stroke: var(--accent);
  }
  marker {
    fill: var(--muted);
  }
  .hop {
    fill: none;
    stroke: var(--wave);
    stroke-width: 0.9;
    animation: appear 0.4s backwards;
  }
  .hop.referred {
    stroke: var(--accent);
    stroke-width: 1.6;
  }
  .hop.failed {
    stroke: var(--danger);
    stroke-dasharray: 3 4;
  }
  @keyframes appear {
    from {
      opacity: 0;
    }
  }
  .aside {
    opacity: 0.4;
  }
  .song path {
    fill: var(--accent);
    stroke: var(--ground);
    stroke-width: 2;
  }
  text {
    fill: var(--text);
    font: 560 8.5px var(--body);
  }
  .narrow text:not(.count) {
    font-size: 12px;
  }
  .own {
    font-weight: 800;
  }
  .count,
  .caption {
    stroke: var(--ground);
    stroke-width: 4;
    paint-order: stroke;
  }
  .faded {
    fill: var(--danger);
  }
  .count {
    font: 700 44px var(--display);
    letter-spacing: -0.03em;
  }
  .caption {
    fill: var(--muted);
    font-size: 10px;
  }
</style>
