<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The report of `kadenza health`: songs by number of copies, the nodes, and the songs without a copy. -->
<script lang="ts">
  import { libraryHealth, type LibraryHealth, type NodeHealth, type SongSet } from '../api/safety';
  import { Answer } from '../api/pager.svelte';
  import { bytes, joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import Records from '../ui/Records.svelte';

  interface Row {
    name: string;
    detail: string;
    label?: string;
    bad?: boolean;
  }
  const namesMax = 100;

  function countRows({ copies, replicas }: LibraryHealth): Row[] {
    return copies
      .filter((row) => row.songs > 0)
      .map((row) => ({
        name: t('copies.count', { n: row.copies }),
        detail: songCount(row.songs),
        label: row.copies < replicas ? t(row.copies === 0 ? 'copies.none' : 'copies.few') : undefined,
        bad: row.copies < replicas,
      }));
  }
  function nodeRow({ name, status, disk, songs, only_here, free_bytes }: NodeHealth): Row {
    const state = disk && disk !== 'working' ? disk : status;
    const detail = only_here
      ? joined(
          songCount(songs ?? 0),
          t('copies.only', { n: only_here.count }),
          t('copies.free', { size: bytes(free_bytes ?? 0) }),
        )
      : '';
    return { name, detail, label: t(`copies.${state}`), bad: state !== 'online' };
  }
  function songRows({ count, songs }: SongSet, label: string): Row[] {
    const rows = songs
      .slice(0, namesMax)
      .map((song) => ({ name: song.title, detail: joined(song.artist, song.album), label, bad: true }));
    return count > rows.length
      ? [...rows, { name: t('copies.more', { n: count - rows.length }), detail: 'kadenza health', label, bad: true }]
      : rows;
  }

  const report = new Answer(async () => {
    const health = await libraryHealth();
    return [
      ...countRows(health),
      ...health.nodes.map(nodeRow),
      ...songRows(health.lost, t('copies.lost')),
      ...songRows(health.unavailable, t('copies.unavailable')),
    ];
  });
  function countAgain() {
    report.value = null;
    void report.load();
  }
</script>

<Records answer={report} name={(row) => row.name} detail={(row) => row.detail}>
  {#snippet actions({ label, bad })}<span class={{ bad }}>{label}</span>{/snippet}
</Records>
<div><button class="button small" onclick={countAgain}>{t('copies.again')}</button></div>

<style>
  .bad {
    color: var(--danger);
  }
</style>
