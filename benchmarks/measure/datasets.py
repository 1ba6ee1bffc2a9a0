# SPDX-License-Identifier: AGPL-3.0-or-later
"""Data folders that take minutes to make. They are cached, and each node starts from a copy."""
import functools
import json
import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from kadenza import REPOSITORY, Node, wait_until
from measure import memory
from measure.cluster import Measured

SEARCH_BENCH = REPOSITORY / "build/release/bin/search_bench"
QUIET = ("--log-level", "warning")
INDEX = "search"


def cached(folder: Path, make: Callable[[Path], object]) -> Path:
    """Runs `make` unless an earlier run completed the folder."""
    complete = folder.with_name(f".{folder.name}-complete")
    if not (complete.exists() and folder.exists()):
        complete.unlink(missing_ok=True)
        shutil.rmtree(folder, ignore_errors=True)
        folder.parent.mkdir(parents=True, exist_ok=True)
        make(folder)
        complete.touch()
    return folder


def link_or_copy(source: str, target: str) -> None:
    try:
        os.link(source, target)
    except OSError:
        shutil.copy2(source, target)


def copy_database(source: Path, target: Path) -> None:
    for name in ("library.db", "library.db-wal"):
        if (source / name).exists():
            shutil.copy2(source / name, target)


def copy_library(source: Path, target: Path) -> Path:
    """Copies the songs of a stopped node, without its keys and accounts. Blobs never change, so they are linked."""
    target.mkdir(mode=0o700, parents=True, exist_ok=True)
    copy_database(source, target)
    shutil.copytree(source / INDEX, target / INDEX)
    if (source / "blobs").exists():
        unshared = shutil.ignore_patterns("lock")
        shutil.copytree(source / "blobs", target / "blobs", ignore=unshared, copy_function=link_or_copy)
    return target


def wait_indexed(node: Node) -> Node:
    """A cached folder may need a migration or a new index."""
    wait_until(lambda: not node.search("a")["partial"], "the search index is complete", 3600)
    memory.settle(node, 3600)
    return node


def wait_analysed(node: Node) -> None:
    memory.settle(node, 3600)
    wait_until(lambda: memory.analysed(node), "all songs are analysed", 3600)


def standalone(bench: Any, name: str, source: Path | None = None, **options: Any) -> Node:
    """A lone node, empty or with a copy of `source`, which ends with the group."""
    node = Node(bench.scratch / name, *QUIET, standalone=True, **options)
    bench.exit.callback(node.destroy)
    if not source:
        return node.start()
    copy_library(source, node.data)
    return wait_indexed(node.start())


def replicated(bench: Any, name: str, source: Path, count: int) -> list[Node]:
    """A cluster in which every node has a copy of `source`, which ends with the group."""
    cluster = Measured(bench, name).cluster
    for number in range(count):
        cluster.add(data=copy_library(source, bench.scratch / f"{name}-data-{number}"))
    cluster.wait_complete()
    return [wait_indexed(node) for node in cluster.nodes]


def upload_library(bench: Any, node: Node) -> int:
    result = node.cli("upload", bench.library, "--json", timeout=3600)
    assert result.returncode == 0, result.stdout[-2000:] + result.stderr
    return int(json.loads(result.stdout)["added"])


def imported(bench: Any, uploaded: Node | None = None) -> Path:
    """The measured library after its upload and analysis. `uploaded` is a node that has got that far."""

    def make(folder: Path) -> None:
        node = uploaded or standalone(bench, "imported")
        if not uploaded:
            upload_library(bench, node)
            wait_analysed(node)
        node.stop()
        copy_library(node.data, folder)

    return cached(bench.cache / "imported", make)


@functools.cache
def catalogue(bench: Any, songs: int) -> Path:
    """Synthetic catalogue rows and their full search index, without audio."""
    folder = cached(
        bench.cache / f"catalogue-{songs}",
        lambda new: subprocess.run([SEARCH_BENCH, str(songs), new], stdout=subprocess.DEVNULL, check=True),
    )
    # Migrates a folder of an older program once, instead of in each copy.
    node = Node(bench.scratch / folder.name, *QUIET, data=folder, standalone=True)
    bench.exit.callback(node.destroy)
    wait_until(node.launch().is_ready, "the catalogue is migrated", 1800)
    wait_indexed(node).stop()
    return folder


def all_songs(node: Node) -> list[dict[str, Any]]:
    page = node.json("/songs", limit=500)
    songs = list(page["items"])
    while page["next"]:
        page = node.json("/songs", limit=500, cursor=page["next"])
        songs += page["items"]
    return songs
