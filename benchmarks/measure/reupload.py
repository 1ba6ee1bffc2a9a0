# SPDX-License-Identifier: AGPL-3.0-or-later
"""A first and a repeated upload of 20,000 small files in album folders."""
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from fixtures import mp3
from kadenza import Node
from measure.table import Row

SONGS = 20_000
TRACKS = 10


def write_albums(root: Path) -> None:
    for number in range(SONGS):
        album, track = divmod(number, TRACKS)
        path = root / f"Artist {album // 4}" / f"Album {album}" / f"{track + 1:02}.mp3"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(
            mp3.tune(
                number,
                title=f"Song {number}",
                artist=f"Artist {album // 4}",
                album=f"Album {album}",
                track=track + 1,
                year=1990,
            )
        )


def upload_seconds(node: Node, folder: Path, expected: str) -> float:
    started = time.perf_counter()
    result = node.cli("upload", folder, timeout=1800)
    assert result.stdout.startswith(expected), result.stdout + result.stderr
    return time.perf_counter() - started


def rows(bench: Any) -> Iterator[Row]:
    folder = bench.scratch / "reupload-music"
    write_albums(folder)
    node = Node(bench.scratch / "reupload-node", standalone=True).start()
    try:
        first = upload_seconds(node, folder, f"{SONGS} added")
        again = [upload_seconds(node, folder, f"0 added, {SONGS} already there") for _ in range(5)]
    finally:
        node.destroy()
    yield Row("first upload of 20,000 small files", "s", [first], p99=first)
    yield Row(
        "repeated upload of 20,000 unchanged files",
        "s",
        again,
        p99=max(again),
        target="≤ 1",
        reached=sorted(again)[len(again) // 2] <= 1,
    )
