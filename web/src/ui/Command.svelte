<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A shell command in full, with a button that copies it. `label` says where to run it. -->
<script lang="ts">
  import Copy from '@lucide/svelte/icons/copy';
  import { t } from '../i18n/index.svelte';
  import { copySelected } from './clipboard';

  let { label, command }: { label: string; command: string } = $props();

  let code: HTMLElement;

  function copy() {
    getSelection()?.selectAllChildren(code);
    void copySelected(command);
  }
</script>

<figure>
  <figcaption class="muted">{label}</figcaption>
  <div>
    <code bind:this={code} dir="ltr" translate="no">{command}</code>
    <button type="button" class="icon" aria-label={t('action.copy')} title={t('action.copy')} onclick={copy}>
      <Copy size={18} />
    </button>
  </div>
</figure>

<style>
  figcaption {
    margin-bottom: 4px;
    font-size: 13px;
    overflow-wrap: anywhere;
  }
  div {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: start;
    border-radius: var(--radius-small);
    background: var(--ground);
    box-shadow: inset 0 0 0 1px var(--line);
  }
  code {
    padding: 10px 0 10px 12px;
    font:
      13px/20px ui-monospace,
      monospace;
    /* Keeps repeated spaces in a path when the selection is copied. */
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
</style>
