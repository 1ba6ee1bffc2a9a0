<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Replaces a song's audio with another file. -->
<script lang="ts">
  import { revertAudio } from '../api/corrections';
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { middleware } from '../middleware.svelte';
  import { reloadPage } from '../router.svelte';
  import { attempt } from '../ui/attempt';
  import Dialog from '../ui/Dialog.svelte';
  import { closeDialog } from '../ui/dialogs.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { audioExtensions } from '../upload/names';
  import { send } from '../upload/send';
  import { refreshQueued } from './refresh';

  let { song }: { song: Song } = $props();

  const controller = new AbortController();
  let files = $state<FileList>();
  let share = $state<number | null>(null);
  $effect(() => () => controller.abort());

  function changed(edited: Song, text: string) {
    toast(text);
    void refreshQueued([edited]);
    reloadPage();
  }
  async function run() {
    const [edited, file] = [song, files![0]];
    const query = new URLSearchParams({ replace: edited.id });
    await send(
      await middleware.liveNode(),
      file,
      query,
      controller.signal,
      (bytes) => (share = bytes / file.size),
    ).finally(() => (share = null));
    changed(edited, t('edit.replaced'));
  }
  async function revert() {
    changed(await revertAudio(song.id), t('edit.reverted'));
    closeDialog();
  }
</script>

<Dialog title={t('edit.replace')} action={t('edit.replace.button')} {run}>
  <p>{t('edit.replace.about', { title: song.title })}</p>
  <label class="field">
    {t('edit.replace.file')}<input type="file" accept="audio/*,{audioExtensions.join(',')}" required bind:files />
  </label>
  {#if share !== null}<progress max="1" value={share} aria-label={t('upload.outcome.sending')}></progress>{/if}
  {#if song.generation}<button type="button" class="button" onclick={() => attempt(revert)}>
      {t('edit.revert')}
    </button>{/if}
</Dialog>

<style>
  progress {
    width: 100%;
    accent-color: var(--accent);
  }
</style>
