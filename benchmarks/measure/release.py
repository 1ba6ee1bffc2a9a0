# SPDX-License-Identifier: AGPL-3.0-or-later
"""Local search in turn with the last release.

Both programs are the -O1 builds that the tests use, which saves a second optimised build. Only the ratios matter.
"""
import contextlib
import os
import sqlite3
import statistics
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kadenza import REPOSITORY, Node
from measure import datasets
from measure.load import in_turn, latency_row, load, median_ratio, p50_ms
from measure.search import path_file, queries
from measure.table import Row, number

NOISE = 1.05


def current_binary() -> Path:
    if given := os.environ.get("KADENZA_TEST_BIN"):
        return Path(given)
    subprocess.run([REPOSITORY / "scripts/build", "test", "--target", "kadenza"], stdout=2, check=True)
    return Path(REPOSITORY / "build/test/bin/kadenza")


def released_node(bench: Any, commit: str) -> Node:
    binary = subprocess.check_output([REPOSITORY / "scripts/build_released"], text=True).strip()

    def make(folder: Path) -> None:
        node = datasets.standalone(bench, "release-upload", binary=binary)
        datasets.upload_library(bench, node)
        node.stop()
        # Loudness and waveforms take minutes, and search does not read them.
        with contextlib.closing(sqlite3.connect(node.data / "library.db")) as database, database:
            database.execute("DELETE FROM unanalysed")
        datasets.copy_library(node.data, folder)

    source = datasets.cached(bench.cache / f"imported-{commit}", make)
    return datasets.standalone(bench, "release", source, binary=binary)


def rows(bench: Any) -> Iterator[Row]:
    commit = (REPOSITORY / "tests/system/released/commits").read_text().split()[-1][:7]
    old = released_node(bench, commit)
    new = datasets.standalone(bench, "current", datasets.imported(bench), binary=current_binary())
    classes = queries()
    for name, texts in {"all classes": [text for texts in classes.values() for text in texts], **classes}.items():
        file = path_file(bench, name, texts)

        def run(node: Node, paths: Path = file) -> Any:
            return load(node.url, paths, seconds=0.25, headers=[f"Authorization: Bearer {node.token}"])

        ours, theirs = in_turn(lambda: run(new), lambda: run(old), 2 * bench.rounds)
        ratio = median_ratio(p50_ms(ours), p50_ms(theirs))
        yield latency_row(
            f"search, -O1 build, {name}",
            ours,
            peer=f"release {commit} {number(statistics.median(p50_ms(theirs)))}; ratio {ratio:.2f}",
            target=f"≤ {NOISE} × the release",
            reached=ratio <= NOISE,
        )
