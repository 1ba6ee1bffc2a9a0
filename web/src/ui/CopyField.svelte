<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A link, password or command to copy, optionally with its QR code. -->
<script lang="ts">
  import { isLocalLink } from '../api/link_scope';
  import { t } from '../i18n/index.svelte';
  import { copySelected } from './clipboard';
  import QrCode from './QrCode.svelte';

  let {
    label,
    value,
    qr = false,
    scopeIsInLabel = false,
  }: { label: string; value: string; qr?: boolean; scopeIsInLabel?: boolean } = $props();

  let input: HTMLTextAreaElement;

  function copy() {
    input.select();
    void copySelected(value);
  }
</script>

{#if qr}<QrCode {label} {value} />{/if}
<div>
  <label class="field">
    {label}<textarea
      bind:this={input}
      class="input"
      rows={value.length > 24 ? 2 : 1}
      readonly
      {value}
      onfocus={() => input.select()}></textarea>
  </label>
  <button type="button" class="button" onclick={copy}>{t('action.copy')}</button>
</div>
{#if !scopeIsInLabel && isLocalLink(value)}<p class="muted">{t('link.local')}</p>{/if}

<style>
  textarea {
    max-height: 7em;
    padding-block: 9px;
    resize: none;
    word-break: break-all;
    field-sizing: content;
  }
  div {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: end;
    gap: 8px;
    width: 100%;
  }
</style>
