<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The other audio files that a song keeps, and choosing the one that plays. -->
<script lang="ts">
  import { alternates, chooseAlternate, type Alternate } from '../api/corrections';
  import { Answer } from '../api/pager.svelte';
  import type { Song } from '../api/types';
  import { bytes, clock, joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { nameOf } from '../people/names.svelte';
  import { reloadPage } from '../router.svelte';
  import { errorText } from '../ui/attempt';
  import Dialog from '../ui/Dialog.svelte';
  import Entry from '../ui/Entry.svelte';
  import Records from '../ui/Records.svelte';
  import { refreshQueued } from './refresh';

  let { song }: { song: Song } = $props();

  type Audio = Omit<Alternate, 'hash' | 'owner'>;

  let edited = $state.raw<Song>();
  let busy = $state(false);
  let problem = $state('');
  const others = new Answer(() => alternates(song.id));

  const quality = ({ format, bit_rate, sample_rate, bits_per_sample }: Audio) =>
    joined(
      format?.toUpperCase(),
      !!bit_rate && t('song.kbps', { n: Math.round(bit_rate / 1000) }),
      !!sample_rate && t('song.khz', { n: sample_rate / 1000 }),
      !!bits_per_sample && t('alternates.bits', { n: bits_per_sample }),
    ) || t('edit.replace.file');
  const extent = ({ duration_ms, size }: Audio) => joined(!!duration_ms && clock(duration_ms / 1000), bytes(size));

  async function choose({ hash }: Alternate) {
    [busy, problem] = [true, ''];
    try {
      edited = await chooseAlternate(song.id, hash);
      void refreshQueued([edited]);
      reloadPage();
    } catch (error) {
      problem = errorText(error);
    }
    await others.load();
    busy = false;
  }
</script>

<Dialog title={t('alternates.of', { title: song.title })}>
  <p class="muted">{t('alternates.about')}</p>
  <div>
    <ul aria-live="polite">
      <Entry name={quality(edited ?? song)} detail={extent(edited ?? song)}>
        <span>{t('alternates.current')}</span>
      </Entry>
    </ul>
    <Records
      answer={others}
      nothing={t('alternates.none')}
      name={quality}
      detail={(one) => joined(extent(one), t('alternates.owner', { user: nameOf(one.owner) }))}
    >
      {#snippet actions(one)}
        <button type="button" class="button small" disabled={busy} onclick={() => choose(one)}>
          {t('alternates.choose')}
        </button>
      {/snippet}
    </Records>
  </div>
  {#if problem}<p class="problem" role="alert">{problem}</p>{/if}
</Dialog>

<style>
  span {
    color: var(--good);
    font-weight: 560;
  }
</style>
