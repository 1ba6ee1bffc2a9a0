# SPDX-License-Identifier: AGPL-3.0-or-later
"""The benchmark pages of the manual: an introduction written by hand, then one generated section per group."""
import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from measure import table

HEADING = re.compile(r"^## `\./bench --only ([\w-]+)`\n", re.MULTILINE)


def update(page: Path, groups: Sequence[str], measured: Mapping[str, list[table.Row]]) -> None:
    """Replaces the sections of the measured groups and keeps the others."""
    introduction, *parts = HEADING.split(page.read_text())
    sections = dict(zip(parts[::2], parts[1::2]))
    sections |= {name: table.markdown(rows, targets=False) for name, rows in measured.items()}
    kept = [f"## `./bench --only {name}`\n\n{sections[name].strip()}" for name in groups if name in sections]
    page.write_text("\n\n".join([introduction.strip(), *kept]) + "\n")
