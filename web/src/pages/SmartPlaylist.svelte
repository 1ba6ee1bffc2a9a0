<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { playlist } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import SmartEditor from '../playlists/SmartEditor.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import States from '../ui/States.svelte';

  /** Without an id it creates one. */
  let { id }: { id?: string } = $props();

  const answer = new Answer(async () => (id ? playlist(id, 1) : null));
</script>

<PageTitle title={t(id ? 'smart.edit' : 'smart.new')} />
{#if !id}
  <SmartEditor />
{:else if answer.value?.rules && answer.value.owned}
  <SmartEditor playlist={answer.value} />
{:else}
  <States loading={!answer.value} error={answer.error} retry={answer.load} empty nothing={t('smart.not_yours')} />
{/if}
