<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Heart from '@lucide/svelte/icons/heart';
  import type { Kind } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { annotations } from './annotations.svelte';

  /** `item`: a menu item instead of an icon. */
  let { kind, id, item = false }: { kind: Kind; id: string; item?: boolean } = $props();

  const on = $derived(annotations.of(kind, id).starred !== null);
  const label = $derived(t(on ? 'favorites.remove' : 'favorites.add'));
</script>

<button
  class={{ icon: !item, on }}
  role={item ? 'menuitem' : undefined}
  aria-label={label}
  title={item ? undefined : label}
  onclick={() => annotations.toggleStar(kind, id)}
>
  <Heart size={item ? 18 : 21} fill={on ? 'currentColor' : 'none'} />{item ? label : ''}
</button>
