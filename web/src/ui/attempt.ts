// SPDX-License-Identifier: AGPL-3.0-or-later
import { ApiError } from '../api/client';
import { t } from '../i18n/index.svelte';
import { problemText } from '../i18n/problem';
import { toast } from './toasts.svelte';

/** A failure whose message is already in the listener's language. */
export class Explained extends Error {}

export function errorText(error: unknown): string {
  if (error instanceof Explained) return error.message;
  if (!(error instanceof ApiError)) return t('state.error');
  // Only the server's detail says which field, limit or other song it is about.
  return [400, 409, 413].includes(error.status) && error.detail
    ? t('problem.refused', { detail: error.detail })
    : problemText(error);
}

/** Runs an action and shows its failure as a toast. Resolves to whether it succeeded. */
export async function attempt(action: () => Promise<unknown>): Promise<boolean> {
  try {
    await action();
    return true;
  } catch (error) {
    toast(errorText(error));
    return false;
  }
}

/** Rejects with a specific message where the server answers with one of these statuses. */
export function explaining<T>(promise: Promise<T>, texts: Record<number, string>): Promise<T> {
  return promise.catch((error: unknown) => {
    throw error instanceof ApiError && texts[error.status] ? new Explained(texts[error.status]) : error;
  });
}
