<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Pause from '@lucide/svelte/icons/pause';
  import Play from '@lucide/svelte/icons/play';
  import Trash from '@lucide/svelte/icons/trash';
  import { items, request } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import { station, type Station } from '../stations/station.svelte';
  import { confirmAction, openDialog } from '../ui/dialogs.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Records from '../ui/Records.svelte';
  import Shelf from '../ui/Shelf.svelte';

  const answer = new Answer(() => items<Station>('/radio-stations'));

  const hostOf = ({ stream_url }: Station) => (URL.canParse(stream_url) ? new URL(stream_url).host : '');
  const remove = ({ id, name }: Station) =>
    confirmAction(t('action.delete_named', { name }), t('station.delete.why'), t('action.delete'), () =>
      request('DELETE', `/radio-stations/${id}`).then(answer.load),
    );
</script>

<Shelf />
<PageTitle title={t('nav.stations')}>
  {#if session.isAdmin}
    <button
      class="button"
      onclick={() => openDialog(import('../stations/StationDialog.svelte'), { onsaved: answer.load })}
    >
      {t('station.add')}
    </button>
  {/if}
</PageTitle>
<div class="panel">
  <Records {answer} nothing={t('station.none')} name={({ name }) => name} detail={hostOf}>
    {#snippet actions(one)}
      {const on = $derived(station.current?.id === one.id && station.playing)}
      <button
        class="icon"
        aria-label={t('album.play', { title: one.name })}
        aria-pressed={on}
        onclick={() => (on ? station.pause() : station.play(one))}
      >
        {#if on}<Pause size={20} fill="currentColor" />{:else}<Play size={20} fill="currentColor" />{/if}
      </button>
      {#if session.isAdmin}
        <button class="icon" aria-label={t('action.delete_named', { name: one.name })} onclick={() => remove(one)}>
          <Trash size={18} />
        </button>
      {/if}
    {/snippet}
  </Records>
</div>

<style>
  div {
    max-width: 720px;
  }
</style>
