<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The list of `kadenza trash list` by album, with buttons that restore and delete. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { emptyTrash, listTrash, restoreFromTrash, type Trash, type TrashEntry } from '../api/trash';
  import { bytes, date, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import { attempt } from '../ui/attempt';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import Entry from '../ui/Entry.svelte';
  import Fold from '../ui/Fold.svelte';
  import Limited from '../ui/Limited.svelte';
  import Panel from '../ui/Panel.svelte';
  import SkeletonRows from '../ui/SkeletonRows.svelte';
  import States from '../ui/States.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { trashGroups, type TrashGroup } from './trash_groups';

  const unfoldedMax = 20;
  let trash = $state.raw<Trash>();
  let skipReasons = $state.raw<string[]>([]);
  const answer = new Answer(async () => (trash = await listTrash()).items);
  const entries = $derived(answer.value ?? []);
  const deletable = $derived(
    entries.filter((entry) => !entry.foreign && !entry.forgotten_by_other && entry.cause !== 'unlisted'),
  );
  const hasAlbum = $derived(entries.filter(({ cause, song }) => cause === 'removed' && song?.album).length > 1);

  const name = ({ path, song, hash }: TrashEntry) => path?.split('/').at(-1) ?? song?.title ?? hash;
  /** A song and the holds of its file are entries of their own, but one file. */
  function totals(some: TrashEntry[]) {
    const sizes = new Map(some.map(({ hash, size }) => [hash, size]));
    return { n: sizes.size, size: bytes([...sizes.values()].reduce((sum, size) => sum + size, 0)) };
  }

  function detail(entry: TrashEntry, group: TrashGroup): string {
    const { path, song, cause, released_by, released_on, size, expires, foreign } = entry;
    const who = released_on ? `${released_by}@${released_on}` : released_by;
    const why = t(`trash.cause.${cause}`);
    return joined(
      !group.artist && song?.artist,
      song?.album && path?.includes('/') && path,
      who ? t('trash.by', { why, who }) : why,
      bytes(size),
      expires ? t('trash.until', { date: date(expires) }) : t('trash.no_limit'),
      foreign && t('trash.foreign'),
      entry.forgotten_by_other && t('trash.forgotten_by_other'),
    );
  }

  async function restore(entry: TrashEntry) {
    if (entry.folder) {
      return openDialog(import('../ui/CopyDialog.svelte'), {
        title: t('removed.restore'),
        text: t('trash.from_folder', { folder: entry.folder }),
        label: t('trash.command'),
        value: `kadenza trash restore ${entry.id.slice(0, 16)} --to restored`,
      });
    }
    await attempt(async () => {
      const song = await restoreFromTrash(entry.id);
      if (song.audio_hash === entry.hash) return toast(t('removed.restored', { title: song.title }));
      toast(t('trash.alternate', { title: song.title }));
      openDialog(import('../edit/AlternatesDialog.svelte'), { song });
    });
    await answer.load();
  }

  /** Deletes only `some`, whatever enters the trash while the dialog is open. */
  function askToDelete(title: string, some: TrashEntry[]) {
    const others = totals(entries).n - totals(some).n;
    const text = t('trash.confirm', totals(some)) + (others > 0 ? ` ${t('trash.others', { n: others })}` : '');
    confirmAction(title, text, t('action.delete'), async () => {
      const emptied = await emptyTrash(some).finally(answer.load);
      skipReasons = emptied.skipped.map(serverText);
      const skipped = new Set(emptied.skipped.map(({ id }) => id));
      toast(t('trash.deleted', { n: totals(some.filter(({ id }) => !skipped.has(id))).n, size: bytes(emptied.bytes) }));
    });
  }
</script>

{#snippet skeleton()}<SkeletonRows count={2} />{/snippet}
{#snippet album(group: TrashGroup)}
  {const { n, size } = $derived(totals(group.entries))}
  <Fold
    title={group.title || t('trash.no_album')}
    detail={joined(group.artist, t('folders.files', { n }), size)}
    open={entries.length <= unfoldedMax}
  >
    <Limited items={group.entries} first={unfoldedMax} key={(entry) => entry.id} list>
      {#snippet item(entry)}
        <Entry name={name(entry)} detail={detail(entry, group)} plain>
          <div class="toolbar">
            <button class="chip" aria-label="{t('removed.restore')} {name(entry)}" onclick={() => restore(entry)}>
              {t('removed.restore')}
            </button>
            {#if entry.cause === 'unlisted' && !trash?.paused}
              {const label = $derived(t('action.delete_named', { name: name(entry) }))}
              <button class="chip" aria-label={label} onclick={() => askToDelete(label, [entry])}>
                {t('action.delete')}
              </button>
            {/if}
          </div>
        </Entry>
      {/snippet}
    </Limited>
  </Fold>
{/snippet}

<Panel title={t('trash.title')} about={t('trash.about')}>
  {#if trash?.paused}<p class="problem">{serverText(trash.paused)}</p>{/if}
  {#if answer.error || !answer.value}
    <States loading error={answer.error} retry={answer.load} {skeleton} />
  {:else if entries.length === 0}
    <p class="muted">{t('trash.none')}</p>
  {:else}
    <Limited items={trashGroups(entries)} first={20} key={(group) => group.key} item={album} />
  {/if}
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
      {#if hasAlbum}<a class="button" href="removed">{t('trash.albums')}</a>{/if}
      <button
        class="button"
        disabled={deletable.length === 0 || !!trash?.paused}
        onclick={() => askToDelete(t('trash.empty'), deletable)}
      >
        {t('trash.empty')}
      </button>
    </div>
  {/if}
</Panel>
