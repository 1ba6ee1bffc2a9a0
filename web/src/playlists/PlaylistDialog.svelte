<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Creates a playlist or edits its details. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { changePlaylist, createPlaylist, type PlaylistInfo, type Visibility } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { go, reloadPage } from '../router.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import { refreshPlaylists } from './listed.svelte';

  let { playlist }: { playlist?: PlaylistInfo } = $props();

  const visibilities: Visibility[] = ['private', 'shared', 'collaborative'];
  const { name = '', comment = '', visibility = 'private' } = untrack(() => playlist) ?? {};
  const details = $state({ name, comment, visibility });

  async function run() {
    if (playlist) await changePlaylist(playlist.id, details).then(reloadPage);
    else go(`/playlist/${(await createPlaylist(details)).id}`);
    refreshPlaylists();
  }
</script>

<Dialog
  title={t(playlist ? 'playlist.edit' : 'playlist.new')}
  action={t(playlist ? 'action.save' : 'action.create')}
  {run}
>
  <label class="field">
    {t('playlist.name')}<input class="input" dir="auto" required maxlength="200" bind:value={details.name} />
  </label>
  <label class="field">
    {t('playlist.comment')}<input class="input" dir="auto" maxlength="1000" bind:value={details.comment} />
  </label>
  <label class="field">
    {t('playlist.visibility')}
    <select class="input" bind:value={details.visibility}>
      {#each visibilities as one (one)}<option value={one}>{t(`playlist.${one}`)}</option>{/each}
    </select>
  </label>
  <p class="muted">{t(`playlist.${details.visibility}.about`)}</p>
</Dialog>
