<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Plus from '@lucide/svelte/icons/plus';
  import { Answer } from '../api/pager.svelte';
  import { deletedPlaylists, importNsp, importPlaylist, type ImportedPlaylist } from '../api/personal';
  import { date, joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import { readPlaylists } from '../playlists/listed.svelte';
  import PlaylistCard from '../playlists/PlaylistCard.svelte';
  import { undoDeletion } from '../playlists/restore';
  import { attempt } from '../ui/attempt';
  import { openDialog } from '../ui/dialogs.svelte';
  import Grid from '../ui/Grid.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Panel from '../ui/Panel.svelte';
  import Records from '../ui/Records.svelte';
  import Section from '../ui/Section.svelte';
  import SkeletonGrid from '../ui/SkeletonGrid.svelte';
  import States from '../ui/States.svelte';

  const answer = new Answer(readPlaylists);
  const deleted = new Answer(deletedPlaylists);
  let input: HTMLInputElement;
  let imported = $state.raw<ImportedPlaylist[]>([]);

  const importFile = (file: File) =>
    /\.nsp$/i.test(file.name) ? importNsp(file) : importPlaylist(file.name.replace(/\.m3u8?$/i, ''), file);
  async function importChosen() {
    const files = [...(input.files ?? [])];
    input.value = '';
    for (const file of files) await attempt(async () => (imported = [...imported, await importFile(file)]));
    await answer.load();
  }
</script>

<PageTitle title={t('nav.playlists')}>
  <div class="toolbar">
    <button class="button primary" onclick={() => openDialog(import('../playlists/PlaylistDialog.svelte'), {})}>
      <Plus size={18} />
      {t('playlist.new')}
    </button>
    <a class="button" href="playlist/new-smart">{t('smart.new')}</a>
    <button class="button" onclick={() => input.click()}>{t('playlist.import')}</button>
    <input
      bind:this={input}
      type="file"
      accept=".m3u,.m3u8,.nsp"
      multiple
      hidden
      aria-label={t('playlist.import')}
      onchange={importChosen}
    />
  </div>
</PageTitle>
<div role="status">
  {#each imported as { playlist, matched, unmatched } (playlist)}
    <Panel title={playlist.name} about={t('playlist.imported', { n: matched })}>
      {#if unmatched.length > 0}
        <details>
          <summary>{t('playlist.unmatched', { n: unmatched.length })}</summary>
          <ul>
            {#each unmatched as { line, text } (line)}<li class="muted">{line}: {text}</li>{/each}
          </ul>
        </details>
      {/if}
    </Panel>
  {/each}
</div>
{#snippet skeleton()}<SkeletonGrid count={6} />{/snippet}
<Grid>
  {#each answer.value ?? [] as playlist (playlist.id)}<PlaylistCard {playlist} />{/each}
</Grid>
<States
  loading={!answer.value}
  error={answer.error}
  retry={answer.load}
  empty={answer.value?.length === 0}
  nothing={t('playlist.none')}
  {skeleton}
/>
{#if deleted.value?.length}
  <Section title={t('playlist.recently_deleted')}>
    <div class="panel">
      <Records
        answer={deleted}
        name={({ name }) => name}
        detail={({ smart, song_count, changed }) =>
          joined(smart ? t('smart.badge') : songCount(song_count), date(changed))}
      >
        {#snippet actions({ id })}
          <button class="chip" onclick={() => undoDeletion(id)}>{t('removed.restore')}</button>
        {/snippet}
      </Records>
    </div>
  </Section>
{/if}

<style>
  li {
    overflow-wrap: anywhere;
  }
</style>
