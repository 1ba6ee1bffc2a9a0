<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Dialog from './Dialog.svelte';

  let { title, text, action, run }: { title: string; text: string; action: string; run: () => Promise<unknown> } =
    $props();
</script>

<Dialog {title} {action} {run}><p>{text}</p></Dialog>
