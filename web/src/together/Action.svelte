<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A button that waits for a node. In a dialog, the focus stays there when the button goes away. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { attempt } from '../ui/attempt';

  let {
    text,
    label,
    primary = false,
    run,
  }: { text: string; label?: string; primary?: boolean; run: () => unknown } = $props();
  let busy = $state(false);

  async function click(button: HTMLElement): Promise<void> {
    if (busy) return;
    const dialog = button.closest('dialog');
    busy = true;
    await attempt(async () => run());
    busy = false;
    await tick();
    if (!button.isConnected) dialog?.querySelector<HTMLElement>('[tabindex="-1"]')?.focus({ preventScroll: true });
  }
</script>

<button
  type="button"
  class={['button small', { primary }]}
  aria-label={label}
  aria-busy={busy}
  onclick={(event) => click(event.currentTarget)}
>
  {text}
</button>

<style>
  [aria-busy='true'] {
    cursor: progress;
    opacity: 0.6;
  }
</style>
