<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What the owner of a local folder can do with it. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { changeFolder, folderControls, verifyFolder, type FolderCard, type FolderControls } from '../api/safety';
  import { roots } from '../folders/roots.svelte';
  import { t } from '../i18n/index.svelte';
  import { nameOf } from '../people/names.svelte';
  import { attempt, explaining } from '../ui/attempt';
  import Switch from '../ui/Switch.svelte';
  import { poll } from './poll.svelte';
  import { testOutcome } from './wording';

  let { folder, onchanged }: { folder: FolderCard; onchanged: () => void } = $props();

  const testPollMs = 1000;
  let controls = $state.raw<FolderControls | null>(null);
  /** Of a test that ended while this was shown. An earlier one may have been overtaken by the weekly test. */
  let outcome = $state.raw<FolderControls['test']>();
  let revision = 0;

  function show(next: FolderControls) {
    const tested = controls?.testing && !next.testing;
    if (tested || next.testing) outcome = next.test;
    revision += 1;
    controls = next;
    if (tested) onchanged();
  }
  async function load(id: string) {
    const before = revision;
    const next = await folderControls(id).catch(() => null);
    if (next && revision === before) show(next);
  }
  /** After a failover the request reaches a node that does not read the folder. */
  const act = (request: Promise<FolderControls>) =>
    attempt(async () => show(await explaining(request, { 404: t('folders.unreachable', { node: folder.node }) })));

  async function setPaused(paused: boolean) {
    if (await act(changeFolder(folder.id, { paused }))) onchanged();
  }
  async function setBrowsable(browsable: boolean) {
    if (await act(changeFolder(folder.id, { browsable }))) void roots().catch(() => {});
  }

  // With each report, since the folders of a node share its pause.
  $effect(() => {
    const { id } = folder;
    void untrack(() => load(id));
  });
  poll(
    () => load(folder.id),
    testPollMs,
    () => !!controls?.testing,
  );
</script>

{#if controls?.can_change}
  {const { testing, paused, browsable } = $derived(controls)}
  {const hasBackup = $derived(paused !== undefined && !folder.causes?.includes('no_other_node'))}
  {#if hasBackup}
    <div>
      <button class="button small" disabled={testing} onclick={() => act(verifyFolder(folder.id))}>
        {t('folders.test.run')}
      </button>
      <p role="status" class={{ problem: outcome?.result === 'failed' }}>
        {#if testing}{t('folders.test.running')}{:else if outcome}{testOutcome(outcome)}{/if}
      </p>
    </div>
  {/if}
  {#if hasBackup || paused}
    <Switch
      label={t('folders.pause')}
      about={t('folders.pause.about', { node: folder.node })}
      checked={!!paused}
      onchange={setPaused}
    />
  {/if}
  <Switch
    label={t('folders.browsable')}
    about={t('folders.browsable.about')}
    checked={browsable}
    onchange={setBrowsable}
  />
{:else if controls}
  <p class="muted">{t('folders.owner_only', { user: nameOf(folder.owner) })}</p>
{/if}

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px 12px;
  }
</style>
