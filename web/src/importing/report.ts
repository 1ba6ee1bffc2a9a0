// SPDX-License-Identifier: AGPL-3.0-or-later
// What an import adds, and what it leaves out.
import type { ImportReport } from '../api/personal';
import { t } from '../i18n/index.svelte';
import { serverText } from '../i18n/server';

const counted = [
  'playlists',
  'smart_playlists',
  'stars',
  'ratings',
  'play_counts',
  'plays',
  'dates_added',
  'bookmarks',
  'radio_stations',
] as const;

export function additions(report: ImportReport): string[] {
  return counted.flatMap((name) => (report[name] ? [t(`import.count.${name}`, { n: report[name] })] : []));
}

/** Of two imports of one file: what both added, and what the later one left out. */
export function combined(earlier: ImportReport, later: ImportReport): ImportReport {
  const report = { ...later };
  for (const name of counted) report[name] = (earlier[name] ?? 0) + (later[name] ?? 0);
  // Both may have added to the same playlists.
  report.playlists = Math.max(earlier.playlists ?? 0, later.playlists ?? 0);
  return report;
}

export interface Omitted {
  kind: 'unmatched' | 'ambiguous' | 'skipped';
  title: string;
  items: { name: string; details: string[] }[];
}

export function omissions(report: ImportReport): Omitted[] {
  const { unmatched = [], ambiguous = [], skipped = [] } = report;
  const totals = { unmatched: report.unmatched_count, ambiguous: report.ambiguous_count, skipped: skipped.length };
  const groups = {
    unmatched: unmatched.map((name) => ({ name, details: [] })),
    ambiguous: ambiguous.map(({ name, candidates }) => ({ name, details: candidates })),
    skipped: skipped.map((one) => ({
      name: serverText({ detail: one.name, message_id: one.name_id }),
      details: [serverText({ ...one, detail: one.reason })],
    })),
  };
  return (['unmatched', 'ambiguous', 'skipped'] as const)
    .filter((name) => groups[name].length > 0)
    .map((name) => ({
      kind: name,
      title: t(`import.${name}`, { n: totals[name] ?? groups[name].length }),
      items: groups[name],
    }));
}

export function omissionsText(groups: Omitted[]): string {
  const lines = ({ name, details }: Omitted['items'][number]) => [name, ...details.map((detail) => `    ${detail}`)];
  return groups.map(({ title, items }) => [title, '', ...items.flatMap(lines), ''].join('\n')).join('\n');
}
