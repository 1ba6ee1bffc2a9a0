# SPDX-License-Identifier: AGPL-3.0-or-later
"""How well radio by sound finds a song's genre, and what radio, grouped lists and hidden music cost."""
import base64
import contextlib
import os
import random
import sqlite3
import statistics
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import mutagen
from kadenza import Node, wait_until
from measure import datasets, memory
from measure.table import Row, number
from subsonic import new_app

NEAREST = 5
RADIO_SONGS = 100_000
GROUPED_LISTS: dict[str, dict[str, str]] = {"/albums": {}, "/artists": {}, "/songs": {}, "/search": {"q": "ka"}}
SHOWN_LISTS: list[tuple[str, dict[str, Any]]] = [
    ("/albums", {"order": "title", "limit": 60}), ("/albums", {"order": "random", "limit": 60}),
    ("/artists", {"limit": 60}), ("/songs", {"order": "title", "limit": 200}),
    ("/songs", {"order": "random", "limit": 100}), ("/genres", {}), ("/search", {"q": "ka"}), ("/me/shuffle", {})]


def milliseconds(node: Node, path: str, **params: Any) -> float:
    started = time.perf_counter()
    node.get(path, params=params).raise_for_status()
    return 1000 * (time.perf_counter() - started)


def quality_rows(bench: Any) -> Iterator[Row]:
    """KADENZA_BENCH_GENRES names a folder with one subfolder of music for each genre."""
    if "KADENZA_BENCH_GENRES" not in os.environ:
        return
    node = datasets.standalone(bench, "radio-quality")
    genres, artists = {}, {}
    for path in sorted(Path(os.environ["KADENZA_BENCH_GENRES"]).glob("*/*")):
        name = f"{path.parent.name} {path.stem}"
        song = node.stored(path, title=name, artist=name)["id"]
        genres[song], artists[song] = path.parent.name, mutagen.File(path, easy=True).get("artist", [name])[0]
    wait_until(lambda: node.get(f"/songs/{song}/waveform").ok, "the songs are analysed", 3600)
    app = new_app(node, "listener")
    pairs = []
    for seed in genres:
        reply = app.raw("getSonicSimilarTracks", id=seed, count=100, f="json").json()["subsonic-response"]
        others = [match["entry"]["id"] for match in reply["sonicMatch"]]
        pairs += [(seed, other) for other in others if artists[other] != artists[seed]][:NEAREST]
    same = 100 * statistics.mean(genres[seed] == genres[other] for seed, other in pairs)
    never = 100 - 100 * len({other for _, other in pairs}) / len(genres)
    yield Row("same genre among the five nearest songs by other artists", "%", [same], n=len(genres),
              target="≥ 52 %", reached=same >= 52)
    yield Row("songs that are among no song's five nearest", "%", [never], n=len(genres),
              target="≤ 5 %", reached=never <= 5)


def speed_rows(bench: Any) -> Iterator[Row]:
    """Synthetic rows with random vectors."""
    node = datasets.standalone(bench, "radio", datasets.catalogue(bench, RADIO_SONGS))
    songs, noise = datasets.all_songs(node), random.Random(1)
    milliseconds(node, "/me/shuffle")  # creates the database of vectors
    with contextlib.closing(sqlite3.connect(node.data / "sound-1.db")) as database, database:
        database.executemany("REPLACE INTO vectors VALUES (NULL, ?, ?)", (
            (int.from_bytes(base64.b32decode(song["audio_hash"][:16], casefold=True)[:8], signed=True),
             noise.randbytes(120)) for song in songs))
    node.stop()
    memory.settle(node.start())
    before = node.memory("Pss_Anon")
    first = milliseconds(node, "/me/shuffle")
    times = [milliseconds(node, f"/songs/{song['id']}/similar", limit=20) for song in noise.sample(songs, 200)]
    added = node.memory("Pss_Anon") - before
    yield Row("first radio after a start, 100,000 songs", "ms", [first], target="≤ 1 s", reached=first <= 1000)
    yield Row("radio of 20 among 100,000 songs", "ms", times, target="≤ 20 ms", reached=statistics.median(times) <= 20)
    yield Row("memory that radio adds, 100,000 songs", "MB", [added], target="≤ 20 MB", reached=added <= 20)


def grouping_rows(bench: Any) -> Iterator[Row]:
    for songs in (20_000, 1_000_000):
        node = datasets.standalone(bench, f"grouping-{songs}", datasets.catalogue(bench, songs))
        for path, params in GROUPED_LISTS.items():
            pairs = [[milliseconds(node, path, grouped=flag, **params) for flag in ("true", "false")]
                     for _ in range(200)]
            ratio = statistics.median(grouped / plain for grouped, plain in pairs)
            yield Row(f"grouped {path}, {songs:,} songs", "ms", [pair[0] for pair in pairs],
                      target="≤ 1.2 × ungrouped",
                      peer=f"ungrouped {number(statistics.median(pair[1] for pair in pairs))}", reached=ratio <= 1.2)


def only_mine_rows(bench: Any) -> Iterator[Row]:
    """Every hundredth album of the synthetic catalogue is the admin's."""
    node = datasets.standalone(bench, "only-mine", datasets.catalogue(bench, RADIO_SONGS))
    flags = {"grouped": "true", "shown": "true"}

    def measure() -> list[list[float]]:
        return [[milliseconds(node, path, **flags, **params) for _ in range(50)] for path, params in SHOWN_LISTS]

    everything = measure()
    before = node.memory("Pss_Anon")
    node.request("PATCH", "/me/hidden", json={"only_mine": True}).raise_for_status()
    yield Row("first list after a start, 1 % of 100,000 songs shown", "ms", [milliseconds(node, "/albums", **flags)])
    yield Row("memory that hiding adds", "MB", [node.memory("Pss_Anon") - before])
    shown = node.json("/totals", **flags)["songs"]
    assert shown <= RADIO_SONGS // 100, f"{shown} songs are shown: delete the cached catalogue, which has no owners"
    for (path, params), times, unfiltered in zip(SHOWN_LISTS, measure(), everything, strict=True):
        yield Row(" ".join([path, *(f"{name}={value}" for name, value in params.items())]), "ms", times,
                  target="≤ 50 ms", peer=f"nothing hidden {number(statistics.median(unfiltered))}",
                  reached=statistics.median(times) <= 50)
