// SPDX-License-Identifier: AGPL-3.0-or-later
import { t } from '../i18n/index.svelte';
import { toast } from './toasts.svelte';

/** Copies `text`, which the caller has selected: pages without HTTPS have no clipboard API, and copy the selection. */
export async function copySelected(text: string): Promise<void> {
  const copied = await navigator.clipboard?.writeText(text).then(
    () => true,
    () => false,
  );
  toast(t(copied || document.execCommand('copy') ? 'action.copied' : 'action.copy_failed'));
}
