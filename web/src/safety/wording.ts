// SPDX-License-Identifier: AGPL-3.0-or-later
// Turns the report's codes and numbers into words. Pure but for the language.
import type { Finding, FolderCard, NodeCard } from '../api/safety';
import { span } from '../format';
import type { Messages } from '../i18n/en';
import { language, t } from '../i18n/index.svelte';

export type Tone = 'good' | 'neutral' | 'warning' | 'error';
export interface Status {
  text: string;
  tone: Tone;
}

const dayS = 86_400;

/** Undefined for a code that only a newer node knows. */
function known(key: string): string | undefined {
  const text = t(key as keyof Messages);
  return text === key ? undefined : text;
}

export const dateTime = (time: string): string =>
  new Date(time).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' });

export const timeLeft = (seconds: number): string =>
  seconds < 2 * dayS ? span(seconds * 1000) : t('sharing.days', { n: Math.round(seconds / dayS) });

export const checkName = ({ check }: Finding): string => known(`doctor.${check}`) ?? check;

export function nodeStatus({ online, stores, disk }: NodeCard): Status {
  if (!online)
    return stores ? { text: t('copies.offline'), tone: 'warning' } : { text: t('nodes.asleep'), tone: 'neutral' };
  if (!disk || disk === 'working') return { text: t('copies.online'), tone: 'good' };
  return { text: known(`copies.${disk}`) ?? disk, tone: disk === 'full' ? 'warning' : 'error' };
}

function backupStatus({ verdict, causes = [] }: FolderCard): Status {
  if (!verdict) return { text: t('folders.no_summary'), tone: 'neutral' };
  if (verdict !== 'stuck') return { text: t(`folders.${verdict}`), tone: verdict === 'backed_up' ? 'good' : 'neutral' };
  const obstacles = causes.filter((kind) => kind !== 'damaged' && kind !== 'restore_test');
  const onlyOffline = obstacles.length === 1 && obstacles[0] === 'nodes_offline';
  const state = obstacles.includes('no_other_node') ? 'no_backup' : onlyOffline ? 'waiting_for_node' : 'stuck';
  return { text: t(`folders.${state}`), tone: 'warning' };
}

export function folderStatus(folder: FolderCard): Status {
  const status = backupStatus(folder);
  if (folder.online || !folder.verdict) return status;
  return {
    text: t('folders.last_status', { status: status.text }),
    tone: status.tone === 'good' ? 'neutral' : status.tone,
  };
}

/** Damage, changes and the restore test have no text here, since the card has rows for them. */
export function folderRemarks({ causes = [], notices = [] }: FolderCard): string[] {
  return [...new Set([...causes, ...notices])].flatMap((kind) => known(`folders.remark.${kind}`) ?? []);
}

/** The share that is backed up, or null if `bytes_left` says nothing about it. */
export function backupShare({ verdict, causes = [], bytes, bytes_left }: FolderCard): number | null {
  if (verdict === 'backed_up') return 1;
  const uncounted = causes.some((kind) => ['nodes_offline', 'no_other_node', 'unknown'].includes(kind));
  if (uncounted || !bytes || bytes_left === undefined) return null;
  // Rounded down, so that 100 % means done.
  return Math.max(0, Math.floor(100 * (1 - bytes_left / bytes)) / 100);
}
