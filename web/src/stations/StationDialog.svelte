<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { request } from '../api/client';
  import { t } from '../i18n/index.svelte';
  import Dialog from '../ui/Dialog.svelte';

  let { onsaved }: { onsaved: () => Promise<void> } = $props();

  const wanted = $state({ name: '', stream_url: '' });
</script>

<Dialog
  title={t('station.add')}
  action={t('action.add')}
  run={() => request('POST', '/radio-stations', wanted).then(onsaved)}
>
  <label class="field">
    {t('playlist.name')}
    <input class="input" dir="auto" required maxlength="200" bind:value={wanted.name} />
  </label>
  <label class="field">
    {t('station.url')}
    <input class="input" type="url" required maxlength="2000" bind:value={wanted.stream_url} />
  </label>
</Dialog>
