<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { playlistRemovals } from '../api/personal';
  import { date, joined, songCount } from '../format';
  import { t } from '../i18n/index.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Records from '../ui/Records.svelte';
  import { undoRemoval } from './restore';

  let { id }: { id: string } = $props();

  const answer = new Answer(() => playlistRemovals(id));
</script>

<Dialog title={t('playlist.removals')}>
  <p class="muted">{t('playlist.removals.about')}</p>
  <Records
    {answer}
    nothing={t('removed.none')}
    name={({ songs, song_count }) =>
      songs.map(({ title }) => title).join(', ') + (song_count > songs.length ? '…' : '')}
    detail={({ song_count, user, time }) =>
      joined(songCount(song_count), t('playlist.removed_by', { user }), date(time))}
  >
    {#snippet actions(removal)}
      <button type="button" class="chip" onclick={() => undoRemoval(id, removal.id).then(answer.load)}>
        {t('removed.restore')}
      </button>
    {/snippet}
  </Records>
</Dialog>
