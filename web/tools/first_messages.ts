// SPDX-License-Identifier: AGPL-3.0-or-later
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { transformWithOxc, type Plugin } from 'vite';

const suffix = '?first';
const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** The source of `entry` and of all that it imports statically. */
function firstBundle(entry: string): string {
  const files = new Set([entry]);
  let all = '';
  for (const file of files) {
    const source = readFileSync(file, 'utf8');
    for (const [, name] of source.matchAll(/^\s*(?:import|export) (?!type )[^;]*? from '(\.[^']*)'/gm)) {
      const found = ['.ts', '', '/index.ts'].map((end) => join(dirname(file), name + end)).find(isFile);
      if (found) files.add(found);
    }
    all += source;
  }
  return all;
}

/** Whether the first bundle names a key, whole or by its start in a template such as `nav.${place}`. */
export function namedInFirstBundle(entry: string): (key: string) => boolean {
  const source = firstBundle(entry);
  const starts = [...source.matchAll(/`([\w.]+\.)\$\{/g)].map(([, start]) => start);
  return (key) => source.includes(`'${key}'`) || starts.some((start) => key.startsWith(start));
}

/** In a build, importing a language with "?first" gives only the messages of the first bundle. */
export function firstMessages(entry: string): Plugin {
  let root = '';
  return {
    name: 'kadenza-first-messages',
    apply: 'build',
    configResolved: (config) => void (root = config.root),
    async load(id) {
      if (!id.endsWith(suffix)) return null;
      const path = id.slice(0, -suffix.length);
      const { code } = await transformWithOxc(readFileSync(path, 'utf8'), path);
      const { messages } = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as { messages: object };
      const isNamed = namedInFirstBundle(join(root, entry));
      const first = Object.entries(messages).filter(([key]) => isNamed(key));
      return `export const messages = ${JSON.stringify(Object.fromEntries(first))};`;
    },
  };
}
