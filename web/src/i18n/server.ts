// SPDX-License-Identifier: AGPL-3.0-or-later
import type { ServerMessage } from '../api/types';

let patterns = new Map<string, string>();

/** Loads the translations if they are not there yet. Never rejects. */
export const serverTexts = { load: async (): Promise<void> => {} };

export function setServerTexts(byMessageId: Record<string, string>): void {
  patterns = new Map(Object.entries(byMessageId));
}

/** A message of the server in the current language; its English text if the id is unknown. */
export function serverText(message: ServerMessage | string): string {
  if (typeof message === 'string') return message;
  const parts = patterns.get(message.message_id ?? '')?.split('{}');
  const values = message.message_args ?? [];
  if (parts?.length !== values.length + 1) return message.detail;
  return parts.reduce((text, part, index) => text + serverText(values[index - 1]) + part);
}
