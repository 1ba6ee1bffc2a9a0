<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Edits the tags and cover of a song or an album, and a song's lyrics. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { getFromNode } from '../api/client';
  import { editTags, setCover, setLyrics } from '../api/corrections';
  import type { AlbumDetail, Lyrics, Song } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { current, go, reloadPage } from '../router.svelte';
  import { explaining } from '../ui/attempt';
  import Dialog from '../ui/Dialog.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { albumFields, changesOf, formOf, numbers, songFields } from './fields';
  import { refreshQueued } from './refresh';

  const props: { item: Song | AlbumDetail; name: string } = $props();

  const item = untrack(() => props.item);
  const song = 'songs' in item ? null : item;
  const songs = 'songs' in item ? item.songs : [item];
  const subject = song ? 'songs' : 'albums';
  const fields = song ? songFields : albumFields;
  const before = formOf(item, fields);
  const form = $state({ ...before });
  let { id } = item;
  let compilation = $state(item.compilation ?? false);
  let covers = $state<FileList>();
  let dropCover = $state(false);
  /** Null until the stored lyrics are loaded. */
  let storedLyrics = $state<string | null>(song?.lyrics_hash ? null : '');
  let text = $state('');
  // Not from a download, whose older text would overwrite a friend's correction.
  if (song?.lyrics_hash)
    getFromNode<Lyrics>(`/songs/${id}/lyrics`).then(
      (found) => (storedLyrics = text = found.text),
      () => {},
    );

  async function run() {
    // The cover goes first: if it is refused, the album still has its id.
    const image = covers?.[0] ?? null;
    const texts = Object.fromEntries([400, 413, 415, 422].map((status) => [status, t('edit.bad_cover')]));
    if (image || dropCover) await explaining(setCover(subject, id, image), texts);
    if (storedLyrics !== null && text !== storedLyrics) await setLyrics(id, text.trim());
    const changes = changesOf(before, form);
    if (compilation !== (item.compilation ?? false)) changes.compilation = compilation;
    if (Object.keys(changes).length > 0) ({ id } = await editTags(subject, id, changes));
    toast(t('edit.saved'));
    void refreshQueued(songs);
    if (id !== item.id && current().path.startsWith('/album/')) go(`/album/${id}`, { replace: true });
    reloadPage();
  }
</script>

<Dialog title={t(song ? 'edit.song' : 'edit.album')} action={t('action.save')} {run}>
  {#if props.name !== item.title}<p class="muted">{t('versions.only', { name: props.name })}</p>{/if}
  <div class="fields">
    {#each fields as field (field)}
      <label class={['field', { short: song && numbers.includes(field) }]}>
        {t(`tag.${field}`)}
        <input
          class="input"
          dir="auto"
          required={field === 'title' || field === 'artist'}
          inputmode={numbers.includes(field) ? 'numeric' : undefined}
          pattern={numbers.includes(field) ? '[0-9]*' : undefined}
          bind:value={form[field]}
        />
      </label>
    {/each}
  </div>
  {#if !song}<label class="check">
      <input type="checkbox" bind:checked={compilation} />
      {t('tag.compilation')}
    </label>{/if}
  <label class="field">{t('tag.cover')}<input type="file" accept="image/*" bind:files={covers} /></label>
  {#if songs.some(({ cover_hash }) => cover_hash)}<label class="check">
      <input type="checkbox" bind:checked={dropCover} />
      {t('edit.drop_cover')}
    </label>{/if}
  {#if song}
    <label class="field">
      {t('edit.lyrics')}<textarea class="input" dir="auto" rows="4" disabled={storedLyrics === null} bind:value={text}
      ></textarea>
    </label>
  {/if}
</Dialog>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(3, minmax(0, 1fr));
    gap: 12px;
  }
  .fields > :not(.short) {
    grid-column: 1 / -1;
  }
  textarea {
    padding-block: 10px;
    resize: vertical;
  }
</style>
