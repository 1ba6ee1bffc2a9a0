// SPDX-License-Identifier: AGPL-3.0-or-later
// The rules of .ndignore and .kadenzaignore. src/rules/ingest/ignore_rules.hpp has the same ones.

export const isIgnoreFile = (name: string): boolean => name === '.ndignore' || name === '.kadenzaignore';

interface Pattern {
  expression: RegExp;
  negated: boolean;
  foldersOnly: boolean;
}

/** Text as Windows, macOS and old editors save it. */
export function decodeText(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

export const comparable = (path: string): string => path.normalize('NFKC').toLowerCase();

const escaped = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');

function nameExpression(glob: string): string {
  if (glob === '**') return '(?:[^/]+/)*';
  const source = glob.replace(/\\.|\[[^\]\\]+\]|./gsu, (token) => {
    if (token === '*') return '[^/]*';
    if (token === '?') return '[^/]';
    if (!/^\[.+\]$/s.test(token)) return escaped(token.replace(/^\\(?=.)/s, ''));
    // People write "Live [FLAC]" and mean the brackets.
    const characters = token.replace(/^\[!/, '[^');
    try {
      return `(?:${escaped(token)}|${new RegExp(characters, 'u').source})`;
    } catch {
      return escaped(token);
    }
  });
  return `${source}/`;
}

function patternOf(line: string, negated: boolean): Pattern[] {
  const names = comparable(line)
    .split('/')
    .filter((name) => name && name !== '.');
  if (names.length === 0) return [];
  if (names.at(-1) === '**') names.push('*');
  if (!line.slice(0, -1).includes('/')) names.unshift('**');
  const expression = new RegExp(`^${names.map(nameExpression).join('')}$`, 'u');
  return [{ expression, negated, foldersOnly: line.endsWith('/') }];
}

/** A backslash is an escape, or the separator of Windows; both readings apply. */
function patternsOf(text: string): Pattern[] {
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  return lines
    .filter((line) => line && !line.startsWith('#'))
    .flatMap((line) => {
      const negated = line.startsWith('!');
      const given = line.slice(negated ? 1 : 0);
      const unquoted = given.replace(/^"(.+)"$/, '$1');
      const slashed = unquoted.startsWith('\\*') ? unquoted : unquoted.replaceAll('\\', '/');
      return [...new Set([given, unquoted, slashed])].flatMap((reading) => patternOf(reading, negated));
    });
}

export class IgnoreRules {
  readonly #patterns = new Map<string, Pattern[]>();
  readonly #wholeFolders = new Set<string>();

  /** An ignore file in these folders. One without patterns excludes its folder. */
  add(folders: string[], text: string): void {
    const [folder, patterns] = [folders.join('/'), patternsOf(text)];
    if (patterns.length === 0) this.#wholeFolders.add(folder);
    this.#patterns.set(folder, [...(this.#patterns.get(folder) ?? []), ...patterns]);
  }

  /** The path of the outermost excluded folder that leads to this file, or of the file; null if there is none. */
  excluding(names: string[]): string | null {
    for (let depth = 1; depth <= names.length; depth += 1) {
      const isFolder = depth < names.length;
      const path = names.slice(0, depth);
      if ((isFolder && this.#wholeFolders.has(path.join('/'))) || this.#ignores(path, isFolder)) return path.join('/');
    }
    return null;
  }

  /** The last pattern that matches decides, and an inner file before an outer one. */
  #ignores(names: string[], isFolder: boolean): boolean {
    for (let depth = names.length - 1; depth >= 0; depth -= 1) {
      const patterns = this.#patterns.get(names.slice(0, depth).join('/'));
      if (!patterns) continue;
      const below = `${comparable(names.slice(depth).join('/'))}/`;
      const last = patterns.filter((one) => (isFolder || !one.foldersOnly) && one.expression.test(below)).at(-1);
      if (last) return !last.negated;
    }
    return false;
  }
}
