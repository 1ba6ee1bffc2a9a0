// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { trashGroups } from '../../src/admin/trash_groups';
import { acceptChanges, type FolderCard } from '../../src/api/safety';
import type { TrashEntry } from '../../src/api/trash';
import { speak } from '../../src/i18n/index.svelte';
import { alerts, refreshAlerts, setAlerts } from '../../src/safety/alerts.svelte';
import { backupShare, folderRemarks, folderStatus, nodeStatus, timeLeft } from '../../src/safety/wording';

beforeAll(async () => {
  vi.stubGlobal('document', { documentElement: {} });
  await speak('en');
});
afterEach(() => void vi.unstubAllGlobals());

const respond = (json: object, status = 200) => new Response(JSON.stringify(json), { status });

describe('the cards', () => {
  const folder = (more: Partial<FolderCard>): FolderCard => ({
    ...{ id: 'f', path: '/music', node: 'desk', owner: 'ana', local: true, online: true },
    ...{ verdict: 'in_progress', bytes: 1000, bytes_left: 1000 },
    ...more,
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
    [404, 0],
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
