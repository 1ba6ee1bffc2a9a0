<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import CopyField from './CopyField.svelte';
  import Dialog from './Dialog.svelte';

  let {
    title,
    text,
    label,
    value,
    qr = false,
  }: { title: string; text: string; label: string; value: string; qr?: boolean } = $props();
</script>

<Dialog {title}>
  <p>{text}</p>
  <CopyField {label} {value} {qr} />
</Dialog>
