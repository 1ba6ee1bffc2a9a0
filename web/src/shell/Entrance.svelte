<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The frame of the pages before signing in. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { language, languages, speak, type Language } from '../i18n/index.svelte';
  import { preferences } from '../preferences.svelte';
  import Brand from './Brand.svelte';

  let { title, children }: { title: string; children: Snippet } = $props();

  function choose(wanted: Language) {
    preferences.language = wanted;
    void speak(wanted);
  }
</script>

<svelte:head><title>{title} · Kadenza</title></svelte:head>
<div class="page">
  <svg class="rings" viewBox="-300 -300 600 600" aria-hidden="true">
    {#each [120, 175, 235, 300, 370, 445] as radius, index (radius)}
      <circle r={radius} /><circle
        class="dot"
        r="5"
        cx={radius * Math.sin(index * 2.4)}
        cy={-radius * Math.cos(index * 2.4)}
      />
    {/each}
  </svg>
  <main>
    <h1><span class="hidden">{title} · Kadenza</span><span aria-hidden="true"><Brand size={56} /></span></h1>
    {@render children()}
    <p class="toolbar">
      {#each Object.entries(languages) as [code, name] (code)}
        <button class="chip" lang={code} aria-pressed={code === language()} onclick={() => choose(code as Language)}>
          {name}
        </button>
      {/each}
    </p>
  </main>
</div>

<style>
  .page {
    position: relative;
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    place-items: center;
    min-height: 100vh;
    padding: 16px;
    overflow: hidden;
    background: radial-gradient(circle at 50% 30%, oklch(var(--tint-l) var(--tint-c) 205), var(--ground) 70%);
  }
  .rings {
    position: absolute;
    width: max(110vmin, 900px);
    overflow: visible;
    opacity: 0.5;
  }
  circle {
    fill: none;
    stroke: var(--line);
    stroke-width: 1.5;
  }
  .dot {
    fill: var(--accent);
    stroke: none;
    opacity: 0.7;
  }
  main {
    position: relative;
    display: grid;
    gap: 16px;
    width: min(400px, 100%);
    padding: clamp(22px, 6vw, 40px);
    border-radius: 24px;
    background: var(--surface);
    box-shadow:
      inset 0 0 0 1px var(--line),
      var(--shadow);
  }
  h1 :global(.brand) {
    font-size: 36px;
  }
  main :global(form) {
    display: grid;
    gap: 14px;
  }
  main :global(.button.primary) {
    margin-top: 6px;
    min-height: 48px;
  }
</style>
