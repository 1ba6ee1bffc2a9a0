// SPDX-License-Identifier: AGPL-3.0-or-later
import { File } from 'node:buffer';
import { readFileSync } from 'node:fs';

import { expect, it, vi } from 'vitest';

import { chosenFiles, droppedFiles, type Scan } from '../../src/upload/files';
import { fileKind, isHiddenFolder } from '../../src/upload/names';

vi.stubGlobal('File', File);

const listed = (scan: Scan) => Object.fromEntries(scan.found.map(({ path, kind }) => [path, kind]));

it('classifies names like the command line', () => {
  const table = readFileSync(new URL('../../../tests/unit/interface/upload_names.json', import.meta.url), 'utf8');
  const { hidden_folders, visible_folders, ...files } = JSON.parse(table) as Record<string, string[]>;
  for (const [kind, names] of Object.entries(files)) for (const name of names) expect(fileKind(name), name).toBe(kind);
  expect(hidden_folders.filter(isHiddenFolder)).toEqual(hidden_folders);
  expect(visible_folders.filter(isHiddenFolder)).toEqual([]);
});

it('counts each hidden folder below a chosen folder once', () => {
  const paths = [
    '.m/...A/1.wv',
    '.m/.Trash/1.mp3',
    '.m/.Trash/.b/2.mp3',
    '.m/.3x.tta',
    '.m/.x.mp3',
    '.m/._1.mp3',
    '.m/c.jpg',
  ];
  const scan = chosenFiles(
    paths.map((path) => ({ name: path.split('/').at(-1), webkitRelativePath: path }) as globalThis.File),
  );
  expect(listed(scan)).toEqual({ '...A/1.wv': 'audio', '.3x.tta': 'unsupported', '.x.mp3': 'hidden' });
  expect([[...scan.hiddenFolders], scan.others.length]).toEqual([['.m/.Trash'], 1]);
});

it('skips recycle bins in a drop and continues after an unreadable file', async () => {
  type Callback = (value?: unknown) => void;
  const file = (name: string) => ({ name, isFile: true, file: (resolve: Callback) => resolve({ name }) });
  const locked = { name: 'locked.mp3', isFile: true, file: (_: Callback, reject: Callback) => reject() };
  const folder = (name: string, ...entries: object[]) => ({
    name,
    createReader: () => ({ readEntries: (resolve: Callback) => resolve(entries.splice(0, 2)) }),
  });
  const entries = [
    folder('Music', locked, folder('$RECYCLE.BIN', file('old.mp3')), folder('A', file('1.mp3'))),
    file('.given.mp3'),
  ];
  const scan = await droppedFiles({
    items: entries.map((entry) => ({ webkitGetAsEntry: () => entry })),
  } as unknown as DataTransfer);
  expect(listed(scan)).toEqual({ 'locked.mp3': 'unreadable', 'A/1.mp3': 'audio', '.given.mp3': 'audio' });
  expect([...scan.hiddenFolders]).toEqual(['Music/$RECYCLE.BIN']);
});
