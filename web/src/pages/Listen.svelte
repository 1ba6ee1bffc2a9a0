<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Where the link to a listening session leads. -->
<script lang="ts">
  import Headphones from '@lucide/svelte/icons/headphones';
  import ListPlus from '@lucide/svelte/icons/list-plus';
  import { untrack } from 'svelte';
  import { Answer } from '../api/pager.svelte';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { go } from '../router.svelte';
  import { lookUpSongs, readSession } from '../together/api';
  import { current } from '../together/current.svelte';
  import { nameOf } from '../together/names.svelte';
  import { attempt, explaining } from '../ui/attempt';
  import Hero from '../ui/Hero.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import States from '../ui/States.svelte';

  let { host }: { host: string } = $props();

  const answer = new Answer(async () => {
    const session = await readSession(host);
    const entry = session.entries.at(session.current.index);
    const songs = entry ? await lookUpSongs([entry.song_id]).catch(() => []) : [];
    return { session, song: songs.at(0) };
  });
  const together = $derived(current());
  const title = $derived(t('together.invitation', { host: nameOf(host) }));
  const refusals = $derived<Record<number, string>>({ 403: t('together.removed'), 404: t('together.ended') });
  const refusal = $derived(refusals[answer.error?.status ?? (answer.value?.session.open === false ? 404 : 0)]);

  // The session may open or end while this page is shown.
  const listed = $derived(together?.presence.events?.open_sessions.some((one) => one.host === host));
  $effect(() => {
    if (listed !== undefined) untrack(() => listed === !!refusal && void answer.load());
  });

  async function join(listens: boolean): Promise<void> {
    if (await attempt(() => explaining(together!.join(host, listens), refusals))) go('/', { replace: true });
  }
</script>

{#if answer.value && !refusal}
  {const { session, song } = $derived(answer.value)}
  <Hero song={song?.cover_hash ? song.id : null} version={song?.cover_hash} seed={song?.album_id ?? host}>
    <span class="muted">{t('together.people', { n: session.participants.length })}</span>
    <PageTitle {title} inline />
    {#if song}<p class="clamp">{joined(song.title, song.artist)}</p>{/if}
    <div class="toolbar">
      <button class="button primary" disabled={!together} onclick={() => join(true)}>
        <Headphones size={18} />{t('together.listen')}
      </button>
      <button class="button" disabled={!together} onclick={() => join(false)}>
        <ListPlus size={18} />{t('together.only_add')}
      </button>
    </div>
  </Hero>
  <p class="muted">{t('together.invitation.about')}</p>
{:else}
  <PageTitle {title} />
  {#if refusal}<States empty nothing={refusal} />{:else}<States loading error={answer.error} retry={answer.load} />{/if}
{/if}

<style>
  .toolbar {
    margin-top: 12px;
  }
</style>
