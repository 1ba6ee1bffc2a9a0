// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { trashGroups } from '../../src/admin/trash_groups';
import { acceptChanges, type Finding, type FolderCard, type FolderStatus } from '../../src/api/safety';
import type { TrashEntry } from '../../src/api/trash';
import { speak } from '../../src/i18n/index.svelte';
import { alerts, refreshAlerts, setAlerts } from '../../src/safety/alerts.svelte';
import { Dismissed } from '../../src/safety/dismissed.svelte';
import {
  backupShare,
  deletedState,
  folderRemarks,
  folderStatus,
  nodeStatus,
  restoreAtOptions,
  timeLeft,
} from '../../src/safety/wording';

beforeAll(async () => {
  vi.stubGlobal('document', { documentElement: {} });
  await speak('en');
});
afterEach(() => void vi.unstubAllGlobals().unstubAllEnvs());

const respond = (json: object, status = 200) => new Response(JSON.stringify(json), { status });

it('hides a dismissed alert from that user until it is new or worse', () => {
  const stored = new Map<string, string>([['kadenza.dismissed.bob', '[null]']]);
  vi.stubGlobal('localStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
  const alert: Finding = {
    check: 'folder',
    severity: 'warning',
    detail: '',
    id: 'a',
    since: '1',
    files: 8,
    albums: ['Tides'],
  };
  new Dismissed('ana').set([alert]);
  const hides = (change: Partial<Finding>) => new Dismissed('ana').hides({ ...alert, ...change });
  expect(hides({ detail: 'for 31 minutes', files: 7 })).toBe(true);
  const news: Partial<Finding>[] = [
    { id: 'b' },
    { since: '2' },
    { severity: 'error' },
    { files: 9 },
    { albums: ['Dunes'] },
  ];
  expect(news.filter(hides)).toEqual([]);
  expect(new Dismissed('bob').hides(alert)).toBe(false);
});

it.each([
  ['America/New_York', '-04:00'],
  ['Asia/Kolkata', '+05:30'],
])('suggests a time to restore that the backup reaches, in %s', (zone, offset) => {
  vi.stubEnv('TZ', zone);
  const now = new Date(2026, 2, 14, 18, 30).getTime();
  expect(restoreAtOptions('2025-06-01T00:00:00Z', now)).toBe(
    `--at "2026-03-13T18:30:00${offset}" --to restored-2026-03-13`,
  );
  expect(restoreAtOptions(new Date(2026, 2, 14, 9, 5, 30).toISOString(), now)).toContain(
    `"2026-03-14T09:06:00${offset}"`,
  );
});

describe('the cards', () => {
  const folder = (more: Partial<FolderCard>): FolderCard => ({
    ...{ id: 'f', path: '/music', node: 'desk', owner: 'ana', local: true, online: true },
    ...{ verdict: 'in_progress', bytes: 1000, bytes_left: 1000 },
    ...more,
  });

  it('tell a removed folder from a new one, and a paused backup from a stuck one', () => {
    expect(folderStatus(folder({ verdict: undefined, removed: true })).text).toBe('No longer read');
    expect(folderStatus(folder({ verdict: 'stuck', causes: ['paused'] })).text).toBe('Backup paused');
  });

  it('promise deleted files only if all have a known copy', () => {
    const state = (deleted: number, unknown: number, missing: number, replaced = 0) => {
      const coverage = { deleted: { files: deleted }, unknown: { files: unknown }, missing: { files: missing } };
      return deletedState(folder({ deleted: 8 }), { coverage, replaced } as FolderStatus);
    };
    expect(state(1, 20, 0)).toContain('while a node is offline');
    expect(state(8, 20, 0, 7)).toContain('while a node is offline');
    expect([state(8, 20, 0), state(7, 0, 1), state(0, 0, 8)]).toEqual([
      'in the backup',
      'some have no copy',
      'no copy',
    ]);
  });

  it('show 100 % only when the backup is complete, and nothing when it cannot be counted', () => {
    expect(backupShare(folder({ bytes_left: 1 }))).toBe(0.99);
    expect(backupShare(folder({ verdict: 'backed_up', bytes: 0 }))).toBe(1);
    expect(backupShare(folder({ verdict: 'stuck', causes: ['no_space'] }))).toBe(0);
    expect(backupShare(folder({ verdict: 'stuck', causes: ['nodes_offline'] }))).toBeNull();
    expect(backupShare(folder({ verdict: undefined, bytes: undefined }))).toBeNull();
  });
  it('tell a stuck backup from one that waits, and an old status from a current one', () => {
    const stuck = (...causes: string[]) => folderStatus(folder({ verdict: 'stuck', causes })).text;
    expect(stuck('nodes_offline', 'damaged')).toBe('Waiting for a node');
    expect(stuck('nodes_offline', 'unreadable')).toBe('Backup stuck');
    expect(folderStatus(folder({ verdict: 'backed_up', causes: ['damaged'] })).tone).toBe('good');
    expect(folderStatus(folder({ verdict: 'backed_up', online: false }))).toEqual({
      text: 'Backed up (last known)',
      tone: 'neutral',
    });
  });
  it('name each remark once, and skip those of a newer node', () => {
    expect(folderRemarks(folder({ causes: ['paused', 'novel'], notices: ['paused'] }))).toEqual(['Copying is paused.']);
  });
  it('count a long wait in days', () => {
    expect([5400, 7 * 86_400].map(timeLeft)).toEqual(['1 h 30 min', '7 days']);
  });
  it('see no fault in an absent node that stores nothing', () => {
    const tones = [false, true].map((stores) => nodeStatus({ name: 'a', self: false, online: false, stores }).tone);
    expect(tones).toEqual(['neutral', 'warning']);
  });
});

describe('the banner', () => {
  const problem = { check: 'folder', severity: 'error', detail: 'Damaged.', alert: true } as const;

  it.each([
    [503, 1],
    [403, 0],
  ])('after status %i has %i problems', async (status, count) => {
    setAlerts([problem, { ...problem, alert: false }]);
    vi.stubGlobal('fetch', async () => respond({}, status));
    await refreshAlerts();
    expect(alerts()).toHaveLength(count);
  });
  it('ignores a response that the safety page has overtaken', async () => {
    vi.stubGlobal('fetch', async () => respond({ findings: [problem] }));
    const refreshed = refreshAlerts();
    setAlerts([]);
    await refreshed;
    expect(alerts()).toEqual([]);
  });
});

it('accepts a large album in several requests', async () => {
  const sent: string[][] = [];
  vi.stubGlobal('fetch', async (_url: string, { body }: { body: string }) => {
    sent.push((JSON.parse(body) as { paths_base32: string[] }).paths_base32);
    return respond({ accepted: sent.at(-1)!.length });
  });
  const files = Array.from({ length: 250 }, (_, index) => ({ name: '', path_base32: String(index) }));
  expect(await acceptChanges('f', files)).toBe(250);
  expect(sent.length).toBeGreaterThan(1);
  expect(sent.flat()).toEqual(files.map((file) => file.path_base32));
});

it('groups the trash by album, and other files by directory', () => {
  const song = (album: string, artist: string) => ({ song: { id: '', title: '', album, artist } });
  const entries = [
    song('Hits', 'Ana'),
    song('Hits', 'Bo'),
    { ...song('Hits', 'Ana'), folder: 'f', path: 'Ana/1.flac' },
    ...['Ana', 'Bo', 'Cy'].map((artist) => song('Sampler', artist)),
    ...['f', 'f', 'g'].map((folder) => ({ folder, path: 'Ana/Scans/1.jpg' })),
    { folder: 'f', path: 'notes.txt' },
    song('', 'Ana'),
  ] as TrashEntry[];
  expect(trashGroups(entries).map((group) => [group.title, group.artist, group.entries.length])).toEqual([
    ['Hits', 'Ana', 2],
    ['Hits', 'Bo', 1],
    ['Sampler', '', 3],
    ['Ana/Scans', '', 2],
    ['Ana/Scans', '', 1],
    ['', '', 2],
  ]);
});
