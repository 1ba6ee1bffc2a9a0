<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A button that leads to a folder's FilesOfKind on the same page. -->
<script lang="ts">
  import type { FileKind } from '../api/safety';
  import { t } from '../i18n/index.svelte';

  let { folder, kind }: { folder: string; kind: FileKind } = $props();

  function show() {
    const first = document.getElementById(`${kind}-${folder}`)?.querySelector('summary');
    first?.focus({ preventScroll: true });
    first?.scrollIntoView({ block: 'center' });
  }
</script>

<div><button class="button small" onclick={show}>{t('files.show')}</button></div>
