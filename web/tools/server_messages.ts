// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Plugin } from 'vite';

/** The entries that tests/lint/translations.py requires for core::message(): a comment, the id, the translation. */
const entry = /^#\. .*\nmsgid "(\w+)"\nmsgstr (".*"(?:\n".*")*)/gm;

/** Importing a .po file gives the translations of the server's messages by id, without the command line's texts. */
export function serverMessages(): Plugin {
  const joined = (lines: string): string =>
    lines
      .split('\n')
      .map((line) => JSON.parse(line) as string)
      .join('');
  return {
    name: 'kadenza-server-messages',
    transform(po, path) {
      if (!path.endsWith('.po')) return null;
      const texts = Object.fromEntries([...po.matchAll(entry)].map(([, id, lines]) => [id, joined(lines)]));
      return { code: `export default ${JSON.stringify(texts)};`, map: null };
    },
  };
}
