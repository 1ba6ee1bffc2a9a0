<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Creates a smart playlist or edits one, beside a preview of its songs. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Answer } from '../api/pager.svelte';
  import { changePlaylist, createPlaylist, type Playlist } from '../api/personal';
  import { t } from '../i18n/index.svelte';
  import { go } from '../router.svelte';
  import { errorText } from '../ui/attempt';
  import { readPlaylists, refreshPlaylists } from './listed.svelte';
  import RuleGroup from './RuleGroup.svelte';
  import { fromDraft, newCondition, templates, toDraft, type Template } from './smart_rules';
  import SmartOrder from './SmartOrder.svelte';
  import SmartPreview from './SmartPreview.svelte';

  let { playlist }: { playlist?: Playlist } = $props();

  const stored = untrack(() => playlist);
  const { name = '', comment = '', visibility = 'private' } = stored ?? {};
  const details = $state({ name, comment, visibility });
  const first = toDraft(stored?.rules ?? {});
  if (!stored) first.root.rules.push(newCondition('genre'));
  let draft = $state(first);
  const rules = $derived(fromDraft(draft));
  const listed = new Answer(readPlaylists);
  const playlists = $derived(listed.value?.filter(({ id }) => id !== stored?.id) ?? []);
  let suggestedName = '';
  let busy = $state(false);
  let problem = $state('');
  let summary = $state('');

  function startFrom(template: Template) {
    draft = toDraft(templates[template]);
    if (details.name === suggestedName || !details.name) details.name = suggestedName = t(`smart.template.${template}`);
  }
  async function save(event: SubmitEvent) {
    event.preventDefault();
    if (busy) return;
    [busy, problem] = [true, ''];
    try {
      const changes = { ...details, rules };
      const { id } = await (stored ? changePlaylist(stored.id, changes) : createPlaylist(changes));
      refreshPlaylists();
      go(`/playlist/${id}`, { replace: true });
    } catch (error) {
      problem = errorText(error);
    } finally {
      busy = false;
    }
  }
</script>

<div class="editor">
  <form onsubmit={save} aria-busy={busy}>
    {#if !stored}
      <div class="toolbar" role="group" aria-label={t('smart.templates')}>
        {#each Object.keys(templates) as Template[] as template (template)}
          <button type="button" class="chip" onclick={() => startFrom(template)}>
            {t(`smart.template.${template}`)}
          </button>
        {/each}
      </div>
    {/if}
    <label class="field">
      {t('playlist.name')}<input class="input" dir="auto" required maxlength="200" bind:value={details.name} />
    </label>
    <!-- On a narrow screen the preview itself is far below the rules. -->
    <p class="summary cut" aria-hidden="true">{t('smart.preview')}: {summary}</p>
    <h2>{t('smart.rules')}</h2>
    <RuleGroup bind:group={draft.root} {playlists} />
    <h2>{t('smart.order')}</h2>
    <SmartOrder bind:draft />
    <label class="field">
      {t('playlist.comment')}<input class="input" dir="auto" maxlength="1000" bind:value={details.comment} />
    </label>
    <label class="field">
      {t('playlist.visibility')}
      <select class="input" bind:value={details.visibility}>
        <option value="private">{t('playlist.private')}</option>
        <option value="shared">{t('playlist.shared')}</option>
      </select>
    </label>
    <p class="muted">{t(details.visibility === 'private' ? 'playlist.private.about' : 'smart.shared.about')}</p>
    {#if problem}<p class="problem" role="alert">{problem}</p>{/if}
    <div class="toolbar">
      <button class="button primary" disabled={busy}>{t(stored ? 'action.save' : 'action.create')}</button>
      <a class="button" href={stored ? `playlist/${stored.id}` : 'playlists'}>{t('action.cancel')}</a>
    </div>
  </form>
  <SmartPreview {rules} bind:summary />
</div>

<style>
  .editor,
  form {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    align-items: start;
    gap: 14px;
  }
  .editor {
    gap: 24px;
  }
  .summary {
    position: sticky;
    z-index: 7;
    top: var(--top-bar);
    padding: 8px 12px;
    border-radius: var(--radius);
    border: 1px solid var(--accent);
    background: var(--surface);
    font-size: 14px;
    font-weight: 600;
  }
  form :global(:is(input, select, button)) {
    scroll-margin-top: calc(var(--top-bar) + 48px);
  }
  @media (min-width: 1100px) {
    .summary {
      display: none;
    }
    .editor {
      grid-template-columns: minmax(0, 2fr) minmax(0, 1fr);
    }
  }
</style>
