#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Checks that Markdown links, and the pages of the manual that any file names, lead to a file and a heading that exist.

Also checks that the manual's index lists every page. Run without arguments, from anywhere.
"""
import functools
import re
import runpy
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
# These name pages as earlier releases had them.
HISTORICAL = {ROOT / "tests/lint/released_files.txt", ROOT / "tests/system/record_release.py"}

FENCED = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
LINK = re.compile(r"\]\((?!\w+:)([^)\s]+)\)")
NAMED_PAGE = re.compile(r"(?<![\w/])docs/[\w/-]+\.(?:md|yaml|json)(?:#[\w-]+)?")


@functools.cache
def anchors(page: Path) -> set[str]:
    """As GitHub derives them from the headings."""
    headings = HEADING.findall(FENCED.sub("", page.read_text()))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def dead_links(file: Path, text: str) -> Iterator[str]:
    links = [(file.parent, match[1], match.start()) for match in LINK.finditer(text)] if file.suffix == ".md" else []
    named = [(ROOT, match[0], match.start()) for match in NAMED_PAGE.finditer(text)] if "docs/" in text else []
    for base, link, offset in links + named:
        path, _, anchor = link.partition("#")
        target = base / path if path else file
        if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
            line = text.count("\n", 0, offset) + 1
            yield f"{file.relative_to(ROOT)}:{line}: dead link to {link}"


def unlisted_pages() -> Iterator[str]:
    index = DOCS / "README.md"
    listed = {DOCS / link for link in LINK.findall(index.read_text())}
    for page in set(DOCS.rglob("*.md")) - listed - {index}:
        yield f"{page.relative_to(ROOT)}: not listed in docs/README.md"


def self_test() -> None:
    page = DOCS / "architecture.md"
    assert not list(dead_links(page, "[a](#glossary) [b](../README.md) [c](https://music.example/)"))
    assert list(dead_links(page, "[a](#no-such-heading)"))
    assert list(dead_links(page, "[a](no-such-page.md)"))
    assert list(dead_links(ROOT / "a.hpp", f"// See {DOCS.name}/no-such-page.md."))


def main() -> int:
    self_test()
    found = set(unlisted_pages())
    for file in runpy.run_path(str(ROOT / "scripts/source_files.py"))["walk"]():
        if file.is_file() and file not in HISTORICAL and b"\0" not in (content := file.read_bytes()):
            found.update(dead_links(file, content.decode(errors="replace")))
    print("\n".join(sorted(found)) if found else "no dead links")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
