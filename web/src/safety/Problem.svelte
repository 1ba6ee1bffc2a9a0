<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  One problem: what happened, to which albums, and the one thing to do. The full finding is folded away. -->
<script lang="ts">
  import type { Finding, FolderCard } from '../api/safety';
  import { joined } from '../format';
  import { t } from '../i18n/index.svelte';
  import { serverText } from '../i18n/server';
  import Command from '../ui/Command.svelte';
  import Fold from '../ui/Fold.svelte';
  import ShowFiles from './ShowFiles.svelte';
  import { checkName, dateTime, filesOf } from './wording';

  let { finding, node, folders, minor }: { finding: Finding; node: string; folders: FolderCard[]; minor: boolean } =
    $props();

  const {
    severity,
    title,
    risk,
    since,
    alert,
    command,
    remedy,
    files,
    albums = [],
    albums_partial,
  } = $derived(finding);
  const listed = $derived(filesOf(finding, folders));
</script>

<li class={['panel', severity, { minor }]}>
  <div>
    <header>
      <h3>{title ? serverText(title) : checkName(finding)}</h3>
      <p class="muted">
        {joined(
          minor ? t('safety.minor') : t(severity === 'error' ? 'doctor.error' : 'doctor.warning'),
          !!files && t('folders.files', { n: files }),
          since && t('safety.since', { time: dateTime(since) }),
          title && !alert && t('safety.watched'),
        )}
      </p>
    </header>
    {#if albums.length > 0}
      <p class="albums">
        {#each albums as album (album)}<bdi>{album}</bdi>{/each}
        {#if albums_partial}<span class="muted">{t('safety.more_albums')}</span>{/if}
      </p>
    {/if}
    <p>{serverText(remedy ?? finding)}</p>
    {#if listed && !command}<ShowFiles {...listed} />{/if}
  </div>
  {#if command}<Command label={t('safety.run', { node })} {command} />{/if}
  {#if risk}
    <footer>
      <Fold title={t('folders.details')}>
        {#if remedy}<p>{serverText(finding)}</p>{/if}
        <p><strong>{t('safety.risk')}</strong> {serverText(risk)}</p>
      </Fold>
    </footer>
  {/if}
</li>

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: 12px 32px;
    padding: 16px 16px 16px 20px;
    box-shadow:
      inset 4px 0 var(--tone, var(--warn)),
      inset 0 0 0 1px var(--line);
    overflow-wrap: anywhere;
  }
  li > :global(*) {
    flex: 2 1 300px;
    min-width: 0;
  }
  li > footer {
    flex-basis: 100%;
    margin-block: -12px;
    font-size: 14px;
  }
  .albums {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 6px;
    font-size: 14px;
  }
  bdi {
    padding: 2px 8px;
    border-radius: var(--radius-small);
    background: var(--ground);
    box-shadow: inset 0 0 0 1px var(--line);
  }
  li > div {
    display: grid;
    flex: 3 1 380px;
    gap: 8px;
  }
  .error {
    --tone: var(--danger);
  }
  .minor {
    --tone: transparent;
    font-size: 14px;
  }
  h3 {
    font-size: 1.2em;
    line-height: 1.25;
  }
  p {
    max-width: 80ch;
  }
  .muted {
    font-size: 13px;
  }
</style>
