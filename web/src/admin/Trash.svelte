<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The list of `kadenza trash list`, with buttons that restore and delete. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { emptyTrash, listTrash, restoreFromTrash, type Trash, type TrashEntry } from '../api/trash';
  import { bytes, date, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';
  import { toast } from '../ui/toasts.svelte';

  let trash = $state.raw<Trash>();
  let limit = $state(5);
  let skipReasons = $state.raw<string[]>([]);
  const answer = new Answer(async () => (trash = await listTrash()).items);
  const entries = $derived(answer.value ?? []);
  const deletable = $derived(entries.filter(({ foreign, cause }) => !foreign && cause !== 'unlisted'));
  const hasAlbum = $derived(entries.filter(({ cause, song }) => cause === 'removed' && song?.album).length > 1);

  const name = ({ path, song, hash }: TrashEntry) => path ?? song?.title ?? hash;
  const totals = (some: TrashEntry[]) => ({
    n: some.length,
    size: bytes(some.reduce((sum, { size }) => sum + size, 0)),
  });

  function detail({ path, song, cause, released_by, released_on, size, expires, foreign }: TrashEntry): string {
    const who = released_on ? `${released_by}@${released_on}` : released_by;
    const why = t(`trash.cause.${cause}`);
    return joined(
      !path && joined(song?.artist, song?.album),
      who ? t('trash.by', { why, who }) : why,
      bytes(size),
      expires ? t('trash.until', { date: date(expires) }) : t('trash.no_limit'),
      foreign && t('trash.foreign'),
    );
  }

  async function restore(entry: TrashEntry) {
    const showCommand = (text: string, value: string) =>
      openDialog(import('../ui/CopyDialog.svelte'), {
        title: t('removed.restore'),
        text,
        label: t('nodes.command'),
        value,
      });
    if (entry.folder) {
      return showCommand(
        t('trash.from_folder', { folder: entry.folder }),
        `kadenza trash restore ${entry.id.slice(0, 16)} --to restored`,
      );
    }
    await attempt(async () => {
      const { id, title, audio_hash } = await restoreFromTrash(entry.id);
      if (audio_hash === entry.hash) toast(t('removed.restored', { title }));
      else
        showCommand(
          t('trash.alternate', { title }),
          `kadenza song alternate ${id} ${entry.hash.slice(0, 10)} --choose`,
        );
    });
    await answer.load();
  }

  /** Deletes only `some`, whatever enters the trash while the dialog is open. */
  function askToDelete(title: string, some: TrashEntry[]) {
    const others = entries.length - some.length;
    const text = t('trash.confirm', totals(some)) + (others > 0 ? ` ${t('trash.others', { n: others })}` : '');
    confirmAction(title, text, t('action.delete'), async () => {
      const emptied = await emptyTrash(some).finally(answer.load);
      skipReasons = emptied.skipped.map(serverText);
      toast(t('trash.deleted', { n: emptied.files, size: bytes(emptied.bytes) }));
    });
  }
</script>

<Panel title={t('trash.title')} about={t('trash.about')}>
  {#if trash?.paused}<p class="problem">{serverText(trash.paused)}</p>{/if}
  <Records {answer} {limit} nothing={t('trash.none')} {name} {detail}>
    {#snippet actions(entry)}
      <div class="toolbar">
        <button class="chip" aria-label="{t('removed.restore')} {name(entry)}" onclick={() => restore(entry)}
          >{t('removed.restore')}</button
        >
        {#if entry.cause === 'unlisted' && !trash?.paused}
          {@const label = t('action.delete_named', { name: name(entry) })}
          <button class="chip" aria-label={label} onclick={() => askToDelete(label, [entry])}
            >{t('action.delete')}</button
          >
        {/if}
      </div>
    {/snippet}
  </Records>
  {#if trash?.partial || trash?.next}<p class="muted">
      {t(trash.next ? 'state.partial.row_limit' : 'state.partial')}
    </p>{/if}
  {#each new Set(skipReasons) as reason (reason)}
    <p class="problem" role="alert">
      {t('trash.skipped', { n: skipReasons.filter((one) => one === reason).length, reason })}
    </p>
  {/each}
  {#if entries.length > 0}
    <p class="muted">{t('trash.total', totals(entries))}</p>
    <div class="toolbar">
      {#if entries.length > limit}<button class="button" onclick={() => (limit *= 5)}>{t('trash.more')}</button>{/if}
      {#if hasAlbum}<a class="button" href="removed">{t('trash.albums')}</a>{/if}
      <button
        class="button"
        disabled={deletable.length === 0 || !!trash?.paused}
        onclick={() => askToDelete(t('trash.empty'), deletable)}>{t('trash.empty')}</button
      >
    </div>
  {/if}
</Panel>
