# SPDX-License-Identifier: AGPL-3.0-or-later
"""Audio, search, the Subsonic API and a folder scan, each in turn with the last release as it shipped."""
import contextlib
import itertools
import sqlite3
import statistics
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from kadenza import REPOSITORY, Node
from measure import datasets, folders
from measure.load import in_turn, load, median_ratio
from measure.search import path_file, queries
from measure.subsonic_api import PAGE, Client
from measure.table import Row, number
from subsonic import new_app

SLOWER_AT_MOST = 1.05
SCANNED_SONGS = 2000
COMMIT = (REPOSITORY / "tests/system/released/commits").read_text().split()[-1][:7]


def program() -> str:
    return subprocess.check_output([REPOSITORY / "scripts/build_released"], text=True).strip()


def library_of_release(bench: Any, binary: str) -> Path:
    """Both programs start from this one, so that they search the same files."""

    def make(folder: Path) -> None:
        node = datasets.standalone(bench, "release-upload", binary=binary)
        datasets.upload_library(bench, node)
        node.stop()
        # Loudness and waveforms take minutes, and nothing here reads them.
        with contextlib.closing(sqlite3.connect(node.data / "library.db")) as database, database:
            database.execute("DELETE FROM unanalysed")
        datasets.copy_library(node.data, folder)

    return datasets.cached(bench.cache / f"imported-{COMMIT}", make)


def compared(name: str, unit: str, nodes: list[Node], time_of: Callable[[Node], float], rounds: int) -> Row:
    ours, theirs = in_turn(lambda: time_of(nodes[0]), lambda: time_of(nodes[1]), rounds)
    ratio = median_ratio(ours, theirs)
    return Row(
        name,
        unit,
        ours,
        peer=f"release {COMMIT} {number(statistics.median(theirs))}; ratio {ratio:.2f}",
        target=f"≤ {SLOWER_AT_MOST} × the release",
        reached=ratio <= SLOWER_AT_MOST,
    )


def request_rows(bench: Any, nodes: list[Node]) -> Iterator[Row]:
    def row(name: str, paths_of: Callable[[Node], Any], *headers: str) -> Row:
        def p50_ms(node: Node) -> float:
            login = [] if name.startswith("Subsonic") else [f"Authorization: Bearer {node.token}"]
            report = load(node.url, paths_of(node), seconds=0.25, headers=[*login, *headers])
            return float(report["latency_us"]["p50"]) / 1000

        return compared(name, "ms", nodes, p50_ms, 2 * bench.rounds)

    song = [node.stored(bench.library / "large" / "large 1.mp3") for node in nodes][0]
    audio = f"/api/v1/songs/{song['id']}/audio"
    yield row("audio 10 MB", lambda _: audio)
    yield row("audio, 64 KiB range", lambda _: audio, f"Range: bytes={5 << 20}-{(5 << 20) + 65535}")

    classes = queries()
    everything = [text for texts in classes.values() for text in texts]
    for name, texts in {"all classes": everything, **classes}.items():
        file = path_file(bench, name, texts)
        yield row(f"search, {name}", lambda _: file)

    apps = {node: Client(node, new_app(node, "listener").parameters()) for node in nodes}
    yield row("Subsonic: search3", lambda node: [apps[node].path("search3", query=text) for text in everything[::5]])
    yield row("Subsonic: getArtists", lambda node: apps[node].path("getArtists"))
    albums = {"type": "alphabeticalByName", "size": PAGE}
    yield row(f"Subsonic: getAlbumList2 of {PAGE}", lambda node: apps[node].path("getAlbumList2", **albums))
    yield row("Subsonic: 50 newest albums", lambda node: apps[node].path("getAlbumList2", type="newest", size=50))
    yield compared("memory after these requests (PSS)", "MB", nodes, Node.memory, 1)


def scan_rows(bench: Any, nodes: list[Node]) -> Iterator[Row]:
    music, names = bench.scratch / "release-music", (f"release-scan-{count}" for count in itertools.count())
    folders.write_songs(music, SCANNED_SONGS)

    def first_scan(like: Node) -> float:
        node = datasets.standalone(bench, next(names), binary=like.binary)
        seconds = folders.seconds_until_searchable(node, music, SCANNED_SONGS, f"Song {SCANNED_SONGS - 1}")
        node.kill()
        return seconds

    yield compared(f"scan of {SCANNED_SONGS:,} new files until searchable", "s", nodes, first_scan, bench.rounds)

    def rescan(node: Node) -> float:
        return folders.folder_seconds(node, "scan")[0]

    scanned = [datasets.standalone(bench, next(names), binary=node.binary) for node in nodes]
    for node in scanned:
        folders.folder_seconds(node, "add", music)
    for node in scanned:
        datasets.wait_analysed(node)
    yield compared(f"scan of {SCANNED_SONGS:,} unchanged files", "s", scanned, rescan, 4 * bench.rounds)


def rows(bench: Any) -> Iterator[Row]:
    binary = program()
    library = library_of_release(bench, binary)
    nodes = [
        datasets.standalone(bench, "current", library),
        datasets.standalone(bench, "release", library, binary=binary),
    ]
    yield from request_rows(bench, nodes)
    yield from scan_rows(bench, nodes)
