<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A modal form. It closes when its action succeeds and shows the error otherwise. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { t } from '../i18n/index.svelte';
  import { closeOnBack } from '../router.svelte';
  import { errorText } from './attempt';
  import { closeDialog } from './dialogs.svelte';

  interface Props {
    title: string;
    /** Label of the submit button. Without it the dialog only has Close. */
    action?: string;
    /** Resolving to 'open' keeps the dialog open. */
    run?: () => Promise<unknown>;
    children: Snippet;
  }
  let { title, action, run, children }: Props = $props();

  let dialog: HTMLDialogElement;
  let busy = $state(false);
  let problem = $state('');

  $effect(() => dialog.showModal());
  $effect(() => closeOnBack(() => dialog.close()));
  // On a small screen the error would appear behind the buttons.
  $effect(() => {
    if (problem) dialog.scrollTop = dialog.scrollHeight;
  });

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    if (busy) return;
    [busy, problem] = [true, ''];
    try {
      if ((await run?.()) !== 'open') dialog?.close();
    } catch (error) {
      problem = errorText(error);
    } finally {
      busy = false;
    }
  }
</script>

<dialog bind:this={dialog} class="form" aria-label={title} onclose={closeDialog}>
  <form onsubmit={submit} aria-busy={busy}>
    <h2 class="clamp">{title}</h2>
    {@render children()}
    {#if problem}<p class="problem" role="alert">{problem}</p>{/if}
    <div class="toolbar">
      <button type="button" class="button" onclick={() => dialog.close()}>
        {t(action ? 'action.cancel' : 'action.close')}
      </button>
      {#if action}<button class="button primary" disabled={busy}>{action}</button>{/if}
    </div>
  </form>
</dialog>

<style>
  dialog {
    width: min(480px, 100vw - 20px);
    max-width: none;
    max-height: calc(100dvh - 20px);
    padding: 0;
    border: 1px solid var(--line);
    border-radius: 18px;
    background: var(--surface);
    color: var(--text);
    box-shadow: var(--shadow);
  }
  dialog::backdrop {
    background: #0009;
  }
  form {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 14px;
    padding: 20px 20px 0;
    overflow-wrap: anywhere;
  }
  h2 {
    line-height: 1.2;
  }
  .toolbar {
    position: sticky;
    bottom: 0;
    justify-content: flex-end;
    padding: 8px 0 16px;
    background: var(--surface);
  }
</style>
