// SPDX-License-Identifier: AGPL-3.0-or-later
import type { ApiError } from '../api/client';
import type { Messages } from './en';
import { t } from './index.svelte';

const waitS = 10;
/** The server's translated message says more than the code. */
const specific = ['sharing_disabled', 'song_node_offline', 'node_catching_up', 'node_not_caught_up', 'directory_not_found', 'directories_loading'];

/**
 * What went wrong, in the person's language: the words for the problem's code. The node's own words (`detail`) are in
 * English, for whoever writes a program.
 */
export function problemText(error: ApiError): string {
  if (specific.includes(error.problem.message_id ?? '')) return error.detail;
  const key = `problem.${error.code}`;
  const text = t(key as keyof Messages, { n: error.retryAfterS ?? waitS });
  return text === key ? t('problem.other', { status: error.status }) : text;
}
