<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The settings that are stored with the account. -->
<script lang="ts">
  import { Answer } from '../api/pager.svelte';
  import { changeProfile, profile, type ProfileChanges } from '../api/people';
  import { listIn } from '../edit/fields';
  import { t } from '../i18n/index.svelte';
  import { current } from '../router.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import { openDialog } from '../ui/dialogs.svelte';
  import Panel from '../ui/Panel.svelte';
  import Switch from '../ui/Switch.svelte';
  import { toast } from '../ui/toasts.svelte';
  import { refreshPeople } from './names.svelte';

  const answer = new Answer(profile);
  /** What was typed and not saved yet. */
  const drafts = $state<Partial<Record<keyof ProfileChanges, string>>>({});
  const name = $derived(drafts.name ?? answer.value?.name ?? '');
  const genres = $derived(drafts.skipped_genres ?? answer.value?.skipped_genres.join('; ') ?? '');
  let nameInput = $state<HTMLElement>();
  $effect(() => {
    if (current().query.get('focus') !== 'name') return;
    nameInput?.focus();
    nameInput?.scrollIntoView({ block: 'center' });
  });

  const save = <Field extends keyof ProfileChanges>(field: Field, value: ProfileChanges[Field]) =>
    attempt(async () => {
      answer.value = await changeProfile({ [field]: value });
      drafts[field] = undefined;
      toast(t('edit.saved'));
    });
  function saveName(event: SubmitEvent) {
    event.preventDefault();
    void save('name', name.trim()).then(refreshPeople);
  }
</script>

{#if answer.value}
  <Panel title={t('profile.title')} about={t('profile.name.why')}>
    <form onsubmit={saveName}>
      <label class="field">
        {t('profile.name')}
        <input
          bind:this={nameInput}
          class="input"
          dir="auto"
          maxlength="64"
          placeholder={session.current?.user}
          bind:value={() => name, (text) => (drafts.name = text)}
        />
      </label>
      <button class="button">{t('action.save')}</button>
    </form>
  </Panel>
  <Panel title={t('shown.title')} about={t('shown.why')}>
    <div class="toolbar">
      <button class="button" onclick={() => openDialog(import('./WhoseMusicDialog.svelte'), {})}>
        {t('shown.choose')}
      </button>
    </div>
  </Panel>
  <Panel title={t('profile.skipped')} about={t('profile.skipped.why')}>
    <label class="field">
      {t('tag.genres')}
      <textarea
        class="input"
        dir="auto"
        rows="3"
        maxlength="500"
        bind:value={() => genres, (text) => (drafts.skipped_genres = text)}></textarea>
    </label>
    <div class="toolbar">
      <button class="button" onclick={() => save('skipped_genres', listIn(genres))}>{t('action.save')}</button>
      <button class="button" onclick={() => save('skipped_genres', null)}>{t('profile.skipped.reset')}</button>
    </div>
  </Panel>
  <Panel title={t('profile.apps')}>
    <Switch
      label={t('profile.grouped')}
      about={t('profile.grouped.why')}
      checked={answer.value.grouped}
      onchange={(on) => save('grouped', on)}
    />
  </Panel>
{/if}

<style>
  form {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: end;
    gap: 8px;
  }
  textarea {
    padding-block: 10px;
    resize: vertical;
  }
</style>
