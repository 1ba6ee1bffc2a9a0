<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { dismiss, toasts } from './toasts.svelte';

  let region: HTMLElement;
  // Shown anew for each toast, which puts it above any open dialog.
  $effect(() => {
    void toasts();
    region.togglePopover(false);
    region.togglePopover(true);
  });
</script>

<div bind:this={region} popover="manual" role="status" aria-live="polite">
  {#each toasts() as { id, text, actions } (id)}
    <p>
      {text}{#each actions as action (action)}<button
          onclick={() => {
            dismiss(id);
            action.run();
          }}
        >
          {action.label}
        </button>{/each}
    </p>
  {/each}
</div>

<style>
  div {
    inset: auto 0 calc(var(--tabs) + 108px + var(--sound-bar, 0px));
    display: grid;
    justify-items: center;
    gap: 8px;
    max-width: calc(100vw - 32px);
    padding: 0;
    border: 0;
    overflow: visible;
    background: none;
    pointer-events: none;
  }
  p {
    padding: 10px 18px;
    border-radius: 22px;
    background: var(--text);
    color: var(--ground);
    font-weight: 540;
    overflow-wrap: anywhere;
    box-shadow: var(--shadow);
  }
  button {
    margin-left: 14px;
    font-weight: 700;
    text-decoration: underline;
    pointer-events: auto;
  }
</style>
