// SPDX-License-Identifier: AGPL-3.0-or-later
// Files out of what was dropped or chosen.
import { decodeText, IgnoreRules, isIgnoreFile } from './ignore';
import { fileKind, isHiddenFolder } from './names';

export interface Located {
  file: File;
  /** The folders that lead to the file, starting with the one that was given. */
  folders: string[];
}

export const fullPath = ({ file, folders }: Located): string => [...folders, file.name].join('/');

export interface Found extends Located {
  /** The last parts of the path below the given folder, from which the node may guess tags. */
  path: string;
  kind: 'audio' | 'unsupported' | 'hidden' | 'unreadable';
}

/** Artist, album, disc and file. */
const guessedParts = 4;
const ignoreFileBytesMax = 256 << 10;

/** The contents of a drop or a choice. What was given directly is never hidden. */
export class Scan {
  found: Found[] = [];
  readonly hiddenFolders = new Set<string>();
  /** Files that are not audio. Some are covers, lyrics or CUE sheets. */
  others: Located[] = [];
  readonly #ignoreFiles: Located[] = [];

  /** `folders` lead to the file, starting with the one that was given. */
  add(file: File, folders: string[]): void {
    if (this.skips(folders)) return;
    if (isIgnoreFile(file.name)) this.#ignoreFiles.push({ file, folders });
    const kind = fileKind(file.name);
    if (kind === 'other') this.others.push({ file, folders });
    if (kind === 'other' || kind === 'metadata') return;
    const path = [...folders.slice(1), file.name].slice(-guessedParts).join('/');
    this.found.push({ file, folders, path, kind: kind === 'hidden' && folders.length === 0 ? 'audio' : kind });
  }

  /** Drops what the ignore files exclude, and returns its paths. One that cannot be read excludes its folder. */
  async applyIgnoreFiles(): Promise<string[]> {
    if (this.#ignoreFiles.length === 0) return [];
    const rules = new IgnoreRules();
    for (const { file, folders } of this.#ignoreFiles) {
      const bytes = file.size > ignoreFileBytesMax ? null : await file.arrayBuffer().catch(() => null);
      rules.add(folders, bytes ? decodeText(new Uint8Array(bytes)) : '');
    }
    const excluded = new Set<string>();
    const stays = ({ file, folders }: Located) => {
      const path = rules.excluding([...folders, file.name]);
      if (path !== null) excluded.add(path);
      return path === null;
    };
    this.found = this.found.filter(stays);
    this.others = this.others.filter(stays);
    return [...excluded];
  }

  /** Whether one of the folders is hidden; records the outermost. */
  skips(folders: string[]): boolean {
    const hidden = folders.findIndex((name, depth) => depth > 0 && isHiddenFolder(name));
    if (hidden > 0) this.hiddenFolders.add(folders.slice(0, hidden + 1).join('/'));
    return hidden > 0;
  }
}

async function entriesOf(folder: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> {
  const reader = folder.createReader();
  const all: FileSystemEntry[] = [];
  // A reader gives some at a time, and none when there are no more.
  for (;;) {
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    if (some.length === 0) return all;
    all.push(...some);
  }
}

async function visit(entry: FileSystemEntry, folders: string[], scan: Scan): Promise<void> {
  const path = [...folders, entry.name];
  try {
    if (entry.isFile) {
      scan.add(
        await new Promise<File>((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject)),
        folders,
      );
    } else if (!scan.skips(path)) {
      await Promise.all((await entriesOf(entry as FileSystemDirectoryEntry)).map((child) => visit(child, path, scan)));
    }
  } catch {
    if (isIgnoreFile(entry.name)) return scan.add(new File([], entry.name), folders);
    scan.found.push({ file: new File([], entry.name), folders, path: entry.name, kind: 'unreadable' });
  }
}

/** The files of a file or folder chooser. */
export function chosenFiles(files: Iterable<File>): Scan {
  const scan = new Scan();
  for (const file of files) scan.add(file, file.webkitRelativePath.split('/').slice(0, -1));
  return scan;
}

/** All files of a drop, those in folders too. */
export async function droppedFiles(transfer: DataTransfer): Promise<Scan> {
  const entries = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (entries.length === 0) return chosenFiles(transfer.files);
  const scan = new Scan();
  await Promise.all(entries.map((entry) => visit(entry, [], scan)));
  scan.found.sort((a, b) => a.path.localeCompare(b.path));
  return scan;
}
