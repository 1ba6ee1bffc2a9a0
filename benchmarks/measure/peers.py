# SPDX-License-Identifier: AGPL-3.0-or-later
"""Scans, searches, lists and memory beside supysonic and MPD, all with the measured library."""
import contextlib
import itertools
import sqlite3
import statistics
import time
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any

import requests
from kadenza import wait_until
from measure import datasets, memory
from measure.folders import folder_seconds
from measure.load import latency_row, load, p50_ms
from measure.peer_servers import Mpd, Supysonic
from measure.search import queries
from measure.subsonic_api import Client
from measure.table import Row, number
from subsonic import new_app

ROUNDS = 3
SEARCHES = ("one word", "two words", "3-letter prefix", "no hit")
# Subsonic endpoint, its parameters, and the nearest MPD command
LISTS: dict[str, tuple[str, dict[str, object], str | None]] = {
    "50 newest albums": ("getAlbumList2", {"type": "newest", "size": 50}, None),
    "500 albums by name": ("getAlbumList2", {"type": "alphabeticalByName", "size": 500}, None),
    "all artists": ("getArtists", {}, "list albumartist"),
}


def seconds(action: Callable[[], object]) -> float:
    started = time.perf_counter()
    action()
    return time.perf_counter() - started


def comparison(supysonic: float, mpd: float | None = None) -> str:
    return f"supysonic {number(supysonic)}" + ("" if mpd is None else f"; MPD {number(mpd)}")


def scan_rows(bench: Any, supysonic: Supysonic, mpd: Mpd) -> Iterator[Row]:
    files = [path for path in bench.library.rglob("[!.]*") if path.is_file()]
    for path in files:
        path.read_bytes()  # so that the first server does not pay for the disk
    node = datasets.standalone(bench, "peers-folder")

    def add_folder() -> None:
        folder_seconds(node, "add", bench.library)
        wait_until(lambda: not node.search("a")["partial"], "the folder is searchable", 600)

    first = [seconds(scan) for scan in (supysonic.scan, mpd.scan)]
    again = [seconds(supysonic.scan), statistics.median(seconds(mpd.scan) for _ in range(ROUNDS))]
    ours = seconds(add_folder)
    ours_again = [folder_seconds(node, "scan")[0] for _ in range(ROUNDS)]
    assert node.json("/totals")["songs"] == len(files)
    node.destroy()
    assert f"\nsongs: {len(files)}\n".encode() in mpd.call("stats")
    with contextlib.closing(sqlite3.connect(supysonic.home / "supysonic.db")) as database:
        assert database.execute("SELECT count(*) FROM track").fetchone() == (len(files),)
    yield Row(
        f"first scan of {len(files):,} files",
        "files/s",
        [len(files) / ours],
        peer=comparison(*(len(files) / took for took in first)),
        note="Kadenza also hashes each file and waits for its search index; the others read only tags",
    )
    yield Row(
        "scan with nothing new",
        "s",
        ours_again,
        peer=comparison(*again),
        note="right after the first scan, while Kadenza analyses loudness",
    )


def mpd_ms(mpd: Mpd, commands: Sequence[str]) -> float:
    sample = itertools.islice(itertools.cycle(commands), 40)
    return statistics.median(seconds(partial(mpd.call, command)) for command in sample) * 1000


def completed(url: str, paths: Sequence[str], connections: int = 1) -> Any:
    """Runs for long enough to complete a slow request."""
    reports = (load(url, paths, connections=connections, seconds=limit) for limit in (1, 4, 16))
    return next(report for report in reports if report["requests"] >= connections)


def request_rows(bench: Any, supysonic: Supysonic, mpd: Mpd) -> Iterator[Row]:
    client = Client(bench.node, new_app(bench.node, "listener").parameters())
    supysonic.start()

    def in_turn(endpoint: str, parameters: Sequence[dict[str, object]], connections: int = 1) -> list[Any]:
        """The reports of Kadenza and those of supysonic."""
        targets = [
            (url, [path(endpoint, **each) for each in parameters])
            for url, path in ((bench.node.url, client.path), (supysonic.url, supysonic.path))
        ]
        for url, paths in targets:  # Subsonic's errors have the status 200
            with requests.Session() as session:
                session.trust_env = False
                reply = session.get(url + paths[0], timeout=60).json()["subsonic-response"]
            assert reply["status"] == "ok", reply
        return list(zip(*([completed(*target, connections) for target in targets] for _ in range(ROUNDS))))

    def row(name: str, reports: list[Any], commands: Sequence[str]) -> Row:
        ours, theirs = reports
        peer = comparison(statistics.median(p50_ms(theirs)), mpd_ms(mpd, commands) if commands else None)
        return latency_row(name, ours, peer=peer)

    texts = queries()
    for name in SEARCHES:
        filters = (" ".join(f'any "{word}"' for word in text.split()) for text in texts[name])
        reports = in_turn("search3", [{"query": text} for text in texts[name]])
        yield row(f"search3, {name}", reports, [f"search {each} window 0:20" for each in filters])
    reports = in_turn("search3", [{"query": text} for text in texts["one word"]], connections=32)
    ours, theirs = ([report["requests_per_s"] for report in each] for each in reports)
    yield Row("search3, one word, 32 clients", "1/s", ours, p99=min(ours), peer=comparison(statistics.median(theirs)))
    for name, (endpoint, parameters, command) in LISTS.items():
        yield row(f"{endpoint}, {name}", in_turn(endpoint, [parameters]), [command] if command else [])


def rows(bench: Any) -> Iterator[Row]:
    supysonic, mpd = Supysonic(bench.scratch / "supysonic", bench.library), Mpd(bench.scratch / "mpd")
    bench.exit.callback(supysonic.destroy)
    bench.exit.callback(mpd.destroy)
    mpd.open(bench.library)
    yield from scan_rows(bench, supysonic, mpd)
    bench.restart()  # its memory must not depend on earlier groups
    memory.settle(bench.node)
    yield from request_rows(bench, supysonic, mpd)
    theirs = comparison(supysonic.memory(), mpd.memory())
    yield Row("memory after these requests (PSS)", "MB", [bench.node.memory()], peer=theirs)
