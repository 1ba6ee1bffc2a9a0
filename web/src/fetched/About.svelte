<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  An artist's fetched biography, and the credits for it and for the picture. Draws nothing if there is neither. -->
<script lang="ts">
  import type { FetchedInfo } from '../api/fetched';
  import { t } from '../i18n/index.svelte';
  import Section from '../ui/Section.svelte';
  import Attribution from './Attribution.svelte';
  import type { Lookup } from './lookup.svelte';

  let { info }: { info: Lookup<FetchedInfo> } = $props();

  /** Six lines. A longer text is collapsed to four. */
  const shortMaxPx = 140;
  const id = $props.id();
  const biography = $derived(info.found?.biography);
  let height = $state(0);
  let expanded = $state(false);
  const long = $derived(height > shortMaxPx);
</script>

<div class="about" style:--attribution-gap={biography ? '12px' : '32px'}>
  {#if biography}
    <Section title={t('fetched.about')}>
      <div {id} class={{ collapsed: long && !expanded }}>
        <div lang={biography.language} bind:clientHeight={height}>
          {#each biography.text.split(/\n+/) as paragraph, index (index)}<p>{paragraph}</p>{/each}
        </div>
      </div>
      {#if long}
        <button aria-expanded={expanded} aria-controls={id} onclick={() => (expanded = !expanded)}>
          {t(expanded ? 'fetched.less' : 'fetched.more')}
        </button>
      {/if}
    </Section>
  {/if}
  <Attribution
    lookup={info}
    subject="artist"
    sources={[
      ['biography', biography?.source],
      ['picture', info.found?.picture?.source],
    ]}
  />
</div>

<style>
  .about {
    max-width: 76ch;
    overflow-wrap: anywhere;
  }
  .collapsed {
    max-height: 6em;
    overflow: hidden;
    mask-image: linear-gradient(#000 4em, transparent);
  }
  p + p {
    margin-top: 0.75em;
  }
  button {
    min-height: 36px;
    font-weight: 600;
  }
</style>
