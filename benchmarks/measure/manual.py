# SPDX-License-Identifier: AGPL-3.0-or-later
"""The benchmark page of the manual: an introduction written by hand, then one generated section per group."""
import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from measure import table

HEADING = re.compile(r"^## `\./bench --only ([\w-]+)`\n", re.MULTILINE)
# The page has one figure for each quantity. Other groups measure these too, so ./bench only prints them.
OMITTED_GROUPS = {"release", "upload"}
OMITTED_ROW_PREFIXES = (
    "import of 20,304 files",
    "cluster of 5: upload of 2,000 small files",
    "folder of 20,000 small files",
    "scan of 20,000 unchanged files",
    "first transcoded byte, 44.9 MB FLAC to opus",
)


def update(page: Path, groups: Sequence[str], measured: Mapping[str, list[table.Row]]) -> None:
    """Replaces the sections of the measured groups and keeps the others."""
    introduction, *parts = HEADING.split(page.read_text())
    sections = dict(zip(parts[::2], parts[1::2]))
    for name in measured.keys() - OMITTED_GROUPS:
        rows = [row for row in measured[name] if not row.name.startswith(OMITTED_ROW_PREFIXES)]
        sections[name] = table.markdown(rows, targets=False)
    kept = [f"## `./bench --only {name}`\n\n{sections[name].strip()}" for name in groups if name in sections]
    page.write_text("\n\n".join([introduction.strip(), *kept]) + "\n")
