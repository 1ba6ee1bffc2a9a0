# SPDX-License-Identifier: AGPL-3.0-or-later
"""The benchmark page of the manual: the main figures, a written part, and then one generated section per group."""
import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from measure import table

Cells = dict[str, str]  # a row by its columns' headings, with its "group" and "note"

COLUMNS = table.HEADINGS[:-2]
MAIN_HEADING, WRITTEN_HEADING, GROUP_HEADING = "## Main figures\n", "## Method\n", "## `./bench --only "
# The groups of the page, in the order in which they are measured and shown.
GROUPS = ("import", "audio", "search", "lyrics", "peers", "idle", "listeners", "web", "transcode", "history",
          "smart-playlists", "folders", "radio", "cluster", "failover", "slow-links", "streaming", "subsonic", "backup",
          "backup-restore", "backup-traffic", "together")
# These rows open the page, and are left out of their groups' sections. Patterns match the start of a row's name.
MAIN_ROWS = (
    ("peers", "first scan"),
    ("peers", "scan with nothing new"),
    ("peers", r"search3, one word$"),
    ("peers", "getAlbumList2, 50 newest"),
    ("peers", "memory after"),
    ("audio", "audio 10 MB, 1 connection, TLS"),
    ("web", "player: click on a song"),
    ("streaming", ".*(500 kbit/s.*(rate|start)|10 listeners.*stall)"),
    ("failover", "failover: stall"),
    ("slow-links", ".* over 5 Mbit/s, time"),
    ("backup-traffic", "first backup.*time|retag and rename.*(time|sent)"),
    ("backup-restore", "restore of"),
)
# The page has one figure for each quantity that a user notices, and few of its variants. ./bench prints them all.
OMITTED_ROWS = {
    "import": "import of",
    "audio": "64 KiB ranges|.*64 connections, TLS",
    "search": ".*(word|prefix|typo|no hit)",
    "peers": "search3, (two words|3-letter|no hit)|getAlbumList2, 500",
    "web": "player: (opened again|longest silence|.*playlist)",
    "transcode": ".* to (opus|aac|flac)",
    "smart-playlists": ".*(title and years|starred or rated)",
    "folders": "folder of 20,000 small|scan of 20,000 unchanged",
    "cluster": ".*(upload of 2,000 small|replica stopped|CPU time|local song)",
    "failover": ".*(replica (corrupt|slow)|lookup|from that upload)",
    "slow-links": ".*(over 2 Mbit/s|over 5 Mbit/s, sent)",
    "subsonic": "Subsonic: (search3|getArtists|getAlbumList2|the last|first transcoded|idle)",
    "backup-traffic": ".*growth",
    "together": ".*(move in a queue of 10,|skip in a queue of 1,000)",
}


def render(rows: Sequence[Cells], columns: Sequence[str]) -> str:
    used = [column for column in columns if any(row.get(column) for row in rows)]
    lines = ["| " + " | ".join(cells) + " |" for cells in (used, *([row.get(key, "") for key in used] for row in rows))]
    lines.insert(1, "|" + "---|" * len(used))
    notes = [f"- {row['what']}: {row['note']}" for row in rows if row["note"]]
    return "\n".join(lines + ([""] + notes if notes else []))


def is_published(row: Cells) -> bool:
    omitted = OMITTED_ROWS.get(row["group"])
    return not (omitted and re.match(omitted, row["what"]))


def write(page: Path, measured: Mapping[str, list[table.Row]], machine: Mapping[str, str]) -> None:
    """Replaces all figures, so that the page never mixes two runs."""
    title, rest = page.read_text().split(MAIN_HEADING)
    written = rest.split(WRITTEN_HEADING)[1].split(GROUP_HEADING)[0]
    rows = [dict(zip(COLUMNS, table.cells(row)), group=name, note=row.note)
            for name in GROUPS for row in measured[name]]
    rows = list(filter(is_published, rows))
    main = [row for name, pattern in MAIN_ROWS for row in rows
            if row["group"] == name and re.match(pattern, row["what"])]
    source = "Measured with {program} on {processor} with {memory}, {system}.".format_map(machine)
    sections = [title + MAIN_HEADING, source, render(main, (*COLUMNS, "group")), WRITTEN_HEADING + written]
    for name in GROUPS:
        if own := [row for row in rows if row["group"] == name and row not in main]:
            sections += [f"{GROUP_HEADING}{name}`", render(own, COLUMNS)]
    page.write_text("\n\n".join(section.strip() for section in sections) + "\n")
