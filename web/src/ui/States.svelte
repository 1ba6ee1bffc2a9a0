<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  What stands where a list would: it is being read, could not be read, is empty, or may lack something. -->
<script lang="ts">
  import CloudOff from '@lucide/svelte/icons/cloud-off';
  import Disc from '@lucide/svelte/icons/disc-3';
  import TriangleAlert from '@lucide/svelte/icons/triangle-alert';
  import type { Snippet } from 'svelte';
  import { access, type ApiError } from '../api/client';
  import type { SearchResults } from '../api/types';
  import { t } from '../i18n/index.svelte';
  import { problemText } from '../i18n/problem';
  import { unreachableAdvice } from '../library/connection.svelte';

  interface Props {
    loading?: boolean;
    error?: ApiError | null;
    empty?: boolean;
    partial?: boolean;
    /** Why a search is partial. */
    reason?: SearchResults['partial_reason'];
    retry?: () => void;
    /** What to show while the first answer is awaited. */
    skeleton?: Snippet;
    /** What is empty, in words. */
    nothing?: string;
    /** What could be done about it. */
    remedy?: Snippet;
  }
  let { loading = false, error = null, empty = false, partial = false, reason, retry, skeleton, nothing, remedy }: Props = $props();
</script>

{#if partial}
  <p class="partial" role="status"><TriangleAlert size={18} /> {t(reason ? `state.partial.${reason}` : 'state.partial')}</p>
{/if}
{#if error}
  <div class="state" role="alert">
    {#if error.unreachable}<CloudOff size={40} strokeWidth={1.4} />{:else}<TriangleAlert size={40} strokeWidth={1.4} />{/if}
    <h2>{error.unreachable ? t('state.unreachable') : error.status === 404 ? t('state.not_found') : t('state.error')}</h2>
    <p class="muted">{error.unreachable ? unreachableAdvice() : problemText(error)}</p>
    <div class="actions">
      {#if retry && error.status !== 404}<button type="button" class="button" onclick={retry}>{t('state.retry')}</button>{/if}
      {#if error.unreachable && !access.share}<a class="button" href="kept">{t('nav.kept')}</a>{/if}
    </div>
  </div>
{:else if loading}
  <div role="status"><span class="hidden">{t('state.loading')}</span>{@render skeleton?.()}</div>
{:else if empty}
  <div class="state">
    <Disc size={40} strokeWidth={1.4} />
    <p>{nothing ?? t('state.empty')}</p>
    {@render remedy?.()}
  </div>
{/if}

<style>
  .state {
    display: grid;
    justify-items: center;
    gap: 12px;
    padding: min(56px, 8vh) 16px;
    text-align: center;
    color: var(--muted);
  }
  .state h2 {
    color: var(--text);
  }
  .state p {
    max-width: 46ch;
  }
  .actions {
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 10px;
    margin-top: 6px;
  }
  .partial {
    display: flex;
    align-items: center;
    gap: 8px;
    width: fit-content;
    margin-bottom: 18px;
    padding: 8px 14px;
    border-radius: 99px;
    background: var(--surface);
    color: var(--warn);
    font-size: 14px;
  }
</style>
