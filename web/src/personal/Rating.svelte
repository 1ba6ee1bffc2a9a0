<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One to five stars in a menu. Choosing the current rating clears it. -->
<script lang="ts">
  import Star from '@lucide/svelte/icons/star';
  import type { Kind } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { annotations } from './annotations.svelte';

  let { kind, id }: { kind: Kind; id: string } = $props();

  const rating = $derived(annotations.of(kind, id).rating);
</script>

<div role="group" aria-label={t('rating.label')}>
  {#each [1, 2, 3, 4, 5] as n (n)}
    <button
      role="menuitemradio"
      class={{ lit: n <= rating }}
      aria-checked={n === rating}
      aria-label={t('rating.stars', { n })}
      onclick={() => annotations.rate(kind, id, n === rating ? 0 : n)}
    >
      <Star size={18} fill={n <= rating ? 'currentColor' : 'none'} />
    </button>
  {/each}
</div>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(5, 42px);
  }
  .lit {
    color: var(--accent-text);
  }
</style>
