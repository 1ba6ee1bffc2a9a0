<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The daily mixes on Home. Unlike a shelf of albums, the row scrolls on a desktop too, so that it hides none. -->
<script lang="ts">
  import type { Mix } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import Section from '../ui/Section.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import MixCard from './MixCard.svelte';

  /** Undefined while they load. */
  let { mixes }: { mixes?: Mix[] } = $props();

  // One of each kind first, since a phone shows only two.
  const ordered = $derived(
    new Set([...(mixes ?? []).filter((mix, at, all) => mix.kind !== all[at - 1]?.kind), ...(mixes ?? [])]),
  );
</script>

{#if mixes?.length !== 0}
  <Section title={t('mix.all')}>
    {#if mixes}
      <ul>
        {#each ordered as mix (mix.id)}<MixCard {mix} />{/each}
      </ul>
    {:else}
      <SkeletonGrid count={6} row />
    {/if}
  </Section>
{/if}

<style>
  ul {
    display: grid;
    grid-auto-flow: column;
    grid-auto-columns: min(38vw, 40vh, 186px);
    gap: clamp(14px, 3vw, 20px);
    margin-inline: calc(-1 * var(--gutter));
    padding: 4px var(--gutter);
    overflow-x: auto;
    scrollbar-width: thin;
  }
</style>
