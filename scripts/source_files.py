#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Lists the project's files in one language. It does not use git, so it also works in a source archive."""
import argparse
import os
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
RELEASED = ROOT / "tests/lint/released_files.txt"
GENERATED_TYPES = ROOT / "web/src/api/schema.d.ts"
SUFFIXES = {"c++": {".cpp", ".hpp"}, "python": {".py"}, "shell": {".sh"}, "web": {".ts", ".js", ".mjs", ".svelte"}}
INTERPRETERS = {b"python3": "python", b"bash": "shell", b"sh": "shell"}


def is_ignored(folder: Path) -> bool:
    hidden = folder.name.startswith(".") and folder.name != ".ci"
    generated = folder in (ROOT / "build", ROOT / "web/dist") or (folder / "CMakeCache.txt").exists()
    return hidden or generated or folder.name == "node_modules"


def is_in(language: str, file: Path) -> bool:
    if file.suffix or not file.is_file():
        return file.suffix in SUFFIXES[language]
    with file.open("rb") as content:
        line = content.readline(200)
    return line.startswith(b"#!") and language in map(INTERPRETERS.get, line.replace(b"/", b" ").split())


def walk() -> Iterator[Path]:
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [name for name in folders if not is_ignored(Path(folder, name))]
        yield from {Path(folder, name) for name in names} - {GENERATED_TYPES}


def source_files(language: str, only_new: bool) -> list[Path]:
    released = {ROOT / name for name in RELEASED.read_text().splitlines()} if only_new else set()
    return sorted(file for file in walk() if file not in released and is_in(language, file))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("language", choices=SUFFIXES)
    parser.add_argument("--new", action="store_true", help=f"leave out the files in {RELEASED.relative_to(ROOT)}")
    arguments = parser.parse_args()
    for found in source_files(arguments.language, arguments.new):
        print(found.relative_to(ROOT))
