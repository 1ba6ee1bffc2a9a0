<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { albumVersion } from '../api/client';
  import type { AlbumDetail, AlbumVersion } from '../api/types';
  import { joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { attempt } from '../ui/attempt';
  import Dialog from '../ui/Dialog.svelte';
  import { closeDialog, currentDialog } from '../ui/dialogs.svelte';
  import { versionLabel, versionName } from './versions';

  interface Props {
    title: string;
    versions: AlbumVersion[];
    allows: (version: AlbumVersion) => boolean;
    use: (version: AlbumDetail, name: string) => unknown;
  }
  let { title, versions, allows, use }: Props = $props();

  let chosen = $state(-1);

  async function run() {
    const [version, action, dialog] = [versions[chosen], use, currentDialog()];
    const detail = await albumVersion(version.id);
    if (currentDialog() !== dialog) return;
    // The dialog's own close event would come later, and close the dialog that the action opens.
    closeDialog();
    void attempt(async () => action(detail, versionName(version)));
    return 'open';
  }
</script>

<Dialog {title} action={t('queue.continue')} {run}>
  <p>{t('versions.choose')}</p>
  {#each versions as version, index (version.id)}
    <label class="check">
      <input type="radio" name="version" required disabled={!allows(version)} value={index} bind:group={chosen} />
      <span>
        {versionLabel(version)}<br />
        <span class="muted">{joined(version.title, songCount(version.song_count))}</span>
      </span>
    </label>
  {/each}
</Dialog>
