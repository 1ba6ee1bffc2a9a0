<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A song's credits. Names and works lead to a search. -->
<script lang="ts">
  import type { Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { tagsWhere } from '../tag_fields';
  import Dialog from '../ui/Dialog.svelte';
  import { closeDialog } from '../ui/dialogs.svelte';
  import { nameIn, sharedCredits } from './credits';

  let { song }: { song: Song } = $props();

  const searchable = tagsWhere(({ linked }) => linked);
</script>

<Dialog title={song.title}>
  <dl>
    {#each sharedCredits([song]) as { field, values } (field)}
      <dt class="muted">{t(`credits.${field}`, { n: values.length })}</dt>
      {#each values as value, index (index)}
        <dd dir="auto">
          {#if searchable.includes(field)}
            <a href="search?q={encodeURIComponent(nameIn(value))}" onclick={closeDialog}>{value}</a>
          {:else}{value}{/if}
        </dd>
      {/each}
    {/each}
  </dl>
</Dialog>

<style>
  dl,
  dd {
    margin: 0;
  }
  dd + dt {
    margin-top: 12px;
  }
  dt {
    font-size: 14px;
  }
</style>
