// SPDX-License-Identifier: AGPL-3.0-or-later
import { expect, test } from 'vitest';

import { chosenFiles, fullPath, type Located } from '../../src/upload/files';
import { groupByFolder } from '../../src/upload/plan';
import { resolvedLines } from '../../src/upload/playlists';

function located(path: string, text = ''): Located {
  const folders = path.split('/');
  const file = new File([text], folders.pop()!);
  Object.defineProperty(file, 'webkitRelativePath', { value: path });
  return { file, folders };
}

test('ignore files keep folders and files out', async () => {
  const kept = ['m/a.mp3', 'm/rough/final.mp3', 'm/x/top/a.mp3'];
  const others = ['m/diary/deep/a.mp3', 'm/diary/list.m3u', 'm/rough/take.mp3', 'm/Live [FLAC]/a.mp3', 'm/top/a.mp3'];
  const rules = [
    located('m/diary/.ndignore'),
    located('m/.kadenzaignore', '\uFEFFrough\\*\r\n!final.mp3\r\nlive [flac]/\r\n/top\r\n[z-a]'),
  ];
  const scan = chosenFiles([...[...kept, ...others].map((path) => located(path)), ...rules].map(({ file }) => file));
  expect(await scan.applyIgnoreFiles()).toEqual(['m/diary', 'm/rough/take.mp3', 'm/Live [FLAC]', 'm/top']);
  expect([...scan.found, ...scan.others].map(fullPath)).toEqual(kept);
});

test('numbered folders are planned together, with the pictures above them, and lossless ones first', () => {
  const audio = ['A/Box/Vol. 1/1.mp3', 'A/Box/Part Two/1.mp3', 'A/Zed/1.flac'].map((path) => located(path));
  const others = ['A/artist.jpg', 'A/Box/cover.jpg', 'A/Zed/1.txt', 'A/Zed/log.txt'].map((path) => located(path));
  expect(groupByFolder(audio, others).map((one) => [...one.audio, ...one.sidecars].map(fullPath))).toEqual([
    ['A/Zed/1.flac', 'A/Zed/1.txt', 'A/artist.jpg'],
    ['A/Box/Vol. 1/1.mp3', 'A/Box/Part Two/1.mp3', 'A/Box/cover.jpg', 'A/artist.jpg'],
  ]);
});

test('the paths of a playlist name the songs of their files', () => {
  const songs = new Map([['music/a/x y.mp3', 'ID']]);
  const text = '#EXTM3U\r\n..\\A\\x y.mp3\r\nx y.mp3\r\nfile:///home/ana/Music/A/x%20y.mp3\r\n';
  expect(resolvedLines(text, ['Music', 'Lists'], songs)).toBe('\n#KADENZA-LINE:2,ID\n#KADENZA-LINE:4,ID\n');
});
