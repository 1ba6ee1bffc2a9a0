<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A song's loudness over time, to seek in. Without values it is a plain line. -->
<script lang="ts">
  import { clock } from '../format';
  import { t } from '../i18n/index.svelte';
  import { bars } from './waveform';

  interface Props {
    values: number[];
    timeS: number;
    durationS: number;
    bufferedS?: number;
    height?: number;
    onseek: (seconds: number) => void;
  }
  let { values, timeS, durationS, bufferedS = 0, height = 44, onseek }: Props = $props();

  const barWidth = 2;
  const step = 4;
  const keyS = 5;
  const pageS = 30;

  let width = $state(0);
  let hover = $state<number | null>(null);
  let dragged = $state<number | null>(null);

  const count = $derived(Math.max(1, Math.floor(width / step)));
  const path = $derived(
    values.length === 0 ? `M2 ${height / 2}H${Math.max(2, width - 2)}` : bars(values, count)
      .map((level, index) => {
        const half = Math.max(1, (level * (height - 2)) / 2);
        return `M${index * step + barWidth / 2} ${height / 2 - half}v${2 * half}`;
      })
      .join(''),
  );
  const share = (seconds: number) => (durationS > 0 ? Math.min(1, Math.max(0, seconds / durationS)) : 0);
  const shown = $derived(dragged ?? timeS);

  function at(event: PointerEvent): number {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    return Math.min(1, Math.max(0, (event.clientX - box.left) / box.width)) * durationS;
  }
  function press(event: PointerEvent) {
    if (event.button !== 0 || durationS <= 0) return;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
    dragged = at(event);
  }
  function drag(event: PointerEvent) {
    hover = event.pointerType === 'mouse' ? at(event) : null;
    if (dragged !== null) dragged = at(event);
  }
  function release(event: PointerEvent) {
    if (dragged === null) return;
    onseek(at(event));
    dragged = null;
  }
  function key(event: KeyboardEvent) {
    const targets: Record<string, number> = {
      ArrowRight: timeS + keyS, ArrowUp: timeS + keyS, ArrowLeft: timeS - keyS, ArrowDown: timeS - keyS,
      PageUp: timeS + pageS, PageDown: timeS - pageS, Home: 0, End: durationS,
    };
    if (!(event.key in targets)) return;
    event.preventDefault();
    event.stopPropagation();
    onseek(targets[event.key]);
  }
</script>

<div
  class={['wave', { plain: values.length === 0 }]}
  role="slider"
  tabindex="0"
  aria-label={t('player.seek')}
  aria-valuemin="0"
  aria-valuemax={Math.round(durationS)}
  aria-valuenow={Math.round(shown)}
  aria-valuetext={t('player.position', { at: clock(shown), of: clock(durationS) })}
  bind:clientWidth={width}
  style:height="{height}px"
  style:--played="{share(shown) * 100}%"
  style:--buffered="{share(Math.max(bufferedS, shown)) * 100}%"
  onpointerdown={press}
  onpointermove={drag}
  onpointerup={release}
  onpointercancel={() => (dragged = null)}
  onpointerleave={() => (hover = null)}
  onkeydown={key}
>
  {#each ['rest', 'buffered', 'played'] as layer (layer)}
    <svg class={layer} {width} {height} aria-hidden="true"><path d={path} /></svg>
  {/each}
  {#if (dragged ?? hover) !== null}
    <span class="hint figures" style:left="{share(dragged ?? hover ?? 0) * 100}%">{clock(dragged ?? hover ?? 0)}</span>
  {/if}
</div>

<style>
  .wave {
    position: relative;
    flex: 1;
    min-width: 0;
    cursor: pointer;
    touch-action: none;
  }
  svg {
    position: absolute;
    inset: 0;
  }
  path {
    stroke-width: 2;
    stroke-linecap: round;
  }
  .plain path {
    stroke-width: 4;
  }
  .rest {
    stroke: var(--wave);
    opacity: 0.55;
  }
  .buffered {
    stroke: var(--wave);
    clip-path: inset(0 calc(100% - var(--buffered)) 0 0);
  }
  .played {
    stroke: var(--accent);
    clip-path: inset(0 calc(100% - var(--played)) 0 0);
  }
  .hint {
    position: absolute;
    bottom: 100%;
    transform: translateX(-50%);
    padding: 2px 8px;
    border-radius: 6px;
    background: var(--text);
    color: var(--ground);
    font-size: 12px;
    pointer-events: none;
  }
</style>
