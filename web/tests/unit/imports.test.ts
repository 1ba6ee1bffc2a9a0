// SPDX-License-Identifier: AGPL-3.0-or-later
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

import ts from 'typescript';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../src', import.meta.url));
const isFile = (path: string) => existsSync(path) && statSync(path).isFile();

const filesIn = (folder: string): string[] =>
  readdirSync(folder).flatMap((name) =>
    isFile(join(folder, name)) ? join(folder, name) : filesIn(join(folder, name)),
  );

/** Imports of types and dynamic imports count too. */
function importsOf(file: string): string[] {
  const source = readFileSync(file, 'utf8');
  const script = file.endsWith('.svelte') ? source.replace(/<\/?script.*>|<!--[^]*?-->/g, ';') : source;
  return ts
    .preProcessFile(script)
    .importedFiles.filter(({ fileName }) => fileName.startsWith('.'))
    .flatMap(
      ({ fileName }) => ['.ts', '', '/index.ts'].map((end) => join(dirname(file), fileName + end)).find(isFile) ?? [],
    );
}

it('has no import cycle through player/ or together/', () => {
  const graph = new Map(filesIn(root).map((file) => [file, importsOf(file)]));
  const own = ['player', 'together'].flatMap((folder) => filesIn(join(root, folder)));
  expect(graph.get(join(root, 'together/SoundBar.svelte'))).toContain(join(root, 'together/status.ts'));
  const cycles = own.flatMap((start) => {
    const paths = new Map([[start, [start]]]);
    for (const [file, path] of paths)
      for (const next of graph.get(file) ?? []) {
        if (next === start) return path.map((one) => relative(root, one)).join(' → ');
        if (!paths.has(next)) paths.set(next, [...path, next]);
      }
    return [];
  });
  expect(cycles).toEqual([]);
});
