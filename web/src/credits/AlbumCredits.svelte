<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Below an album's songs: the credits that they share, and who added it. -->
<script lang="ts">
  import type { AlbumDetail } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { nameOf, pageOf } from '../people/names.svelte';
  import { sharedCredits } from './credits';

  let { album }: { album: AlbumDetail } = $props();
</script>

<div class="muted">
  {#each sharedCredits(album.songs) as { field, values } (field)}
    <p>{t(`credits.${field}`, { n: values.length })}: <bdi>{values.join(', ')}</bdi></p>
  {/each}
  {#if album.added_by}
    <p>
      <a href={pageOf(album.added_by)}>{t('credits.added_by', { name: nameOf(album.added_by) })}</a>
    </p>
  {/if}
</div>

<style>
  div {
    display: grid;
    justify-items: start;
    gap: 4px;
    margin: 20px 10px 0;
    font-size: 14px;
    overflow-wrap: anywhere;
  }
  a {
    display: inline-block;
    padding-block: 12px;
    text-decoration: underline;
  }
</style>
