# SPDX-License-Identifier: AGPL-3.0-or-later
"""Personal data at its limits: a scrobble in a full month, an imported history, and smart playlists."""
import datetime
import itertools
import json
import plistlib
import random
import statistics
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from kadenza import Node
from measure import datasets, memory
from measure.table import Row, number

SONGS = 100_000
SCROBBLED_SONGS = 10_000
PLAYS = 15_000
STARS = 5000
SCROBBLES = 50
RULES: dict[str, dict[str, object]] = {
    "not played for a year, random": {"all": [{"notInTheLast": {"lastplayed": 365}}], "sort": "random"},
    "title and years, by year and title": {
        "all": [{"contains": {"title": "a"}}, {"inTheRange": {"year": [1980, 1999]}}],
        "sort": "-year,title",
    },
    "starred or rated, most played": {"any": [{"is": {"loved": True}}, {"gt": {"rating": 3}}], "sort": "-playcount"},
}
Song = dict[str, Any]


def accepted(node: Node, method: str, path: str, body: object) -> Any:
    answer = node.request(method, path, json=body, timeout=600)
    assert answer.ok, answer.text
    return answer


def fill_month(node: Node, songs: Sequence[Song]) -> None:
    now = datetime.datetime.now(datetime.UTC)
    first = now.replace(day=1, hour=0, minute=0, second=0, microsecond=0)
    chance = random.Random(1)
    times = chance.sample(range(int(first.timestamp() * 1000), int(now.timestamp() * 1000)), PLAYS)
    plays = [{"song": chance.choice(songs)["id"], "time": at} for at in sorted(times)]
    # A month continues in a new document after 500 plays. The last request leaves a nearly full one, the worst case.
    last = max(0, PLAYS - 425)
    for start, end in itertools.pairwise([*range(0, last, 5000), last, PLAYS]):
        accepted(node, "POST", "/me/plays", {"plays": plays[start:end]})
    assert node.json("/me/plays", limit=1)["total"] == PLAYS


def scrobble_row(name: str, nodes: Sequence[Node]) -> Row:
    """Includes the work that the nodes defer until after the response."""
    songs = datasets.all_songs(nodes[0])
    fill_month(nodes[0], songs)
    accepted(nodes[0], "POST", "/me/plays", {"plays": [{"song": songs[-1]["id"]}]})  # loads the month
    for node in nodes:
        memory.settle(node)
    before = [memory.busy_seconds(node) for node in nodes]
    for song in songs[:SCROBBLES]:
        accepted(nodes[0], "POST", "/me/plays", {"plays": [{"song": song["id"]}]})
        time.sleep(0.1)
    memory.settle(nodes[0])
    each = [(memory.busy_seconds(node) - first) * 1000 / SCROBBLES for node, first in zip(nodes, before)]
    return Row(
        f"{name}: CPU time of a scrobble in a month with {PLAYS:,} plays",
        "ms",
        [sum(each)],
        n=SCROBBLES,
        peer=f"of which the entry node {number(each[0])}" if len(nodes) > 1 else "",
        target="≤ 20",
        reached=sum(each) <= 20,
    )


def scrobble_rows(bench: Any) -> Iterator[Row]:
    source = datasets.catalogue(bench, SCROBBLED_SONGS)
    yield scrobble_row("lone node", [datasets.standalone(bench, "scrobble", source)])
    yield scrobble_row("cluster of 3", datasets.replicated(bench, "scrobble", source, 3))


def write_itunes_library(file: Path, songs: Sequence[Song]) -> None:
    """Every track has a play count and dates. Its path matches nothing, so it must be found by its names."""
    chance = random.Random(1)
    added = datetime.datetime(2012, 1, 1)
    tracks = {
        str(index): {
            "Track ID": index,
            "Name": song["title"],
            "Artist": song["artist"],
            "Album": song["album"],
            "Total Time": song["duration_ms"],
            "Location": f"file:///Users/ana/Music/{index}.m4a",
            "Date Added": added + datetime.timedelta(hours=index),
            "Play Count": chance.randint(1, 50),
            "Play Date UTC": added + datetime.timedelta(hours=index + 1),
        }
        | ({"Rating": 20 * chance.randint(1, 5)} if index % 5 == 0 else {})
        | ({"Loved": True} if index % 20 == 0 else {})
        for index, song in enumerate(chance.sample(songs, len(songs)), 1)
    }
    file.write_bytes(plistlib.dumps({"Major Version": 1, "Tracks": tracks, "Playlists": []}, sort_keys=False))


def peak_mb(pid: int) -> float:
    """0 once the process has ended."""
    _, found, rest = Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")
    return int(rest.split()[0]) / 1000 if found else 0


def import_file(node: Node, file: Path) -> tuple[Any, float]:
    """The report and the peak memory of `kadenza import`."""
    command = [node.binary, "import", file, "--json"]
    output, peak = file.with_suffix(".json"), 0.0
    with output.open("w") as stdout:
        process = subprocess.Popen(command, env=node.environment(KADENZA_SERVER=node.url), stdout=stdout)
    try:
        while process.poll() is None:
            peak = max(peak, peak_mb(process.pid))
            time.sleep(0.02)
    finally:
        process.kill()
    assert process.returncode == 0, output.read_text()[:2000]
    return json.loads(output.read_text()), peak


def history_rows(bench: Any) -> Iterator[Row]:
    node = datasets.standalone(bench, "history", datasets.catalogue(bench, SONGS))
    songs, file = datasets.all_songs(node), bench.scratch / "Library.xml"
    write_itunes_library(file, songs)
    node.stop()
    node.start()
    started = time.perf_counter()
    report, of_command = import_file(node, file)
    took, of_node = time.perf_counter() - started, peak_mb(node.process.pid)
    yield Row(
        f"import of an iTunes library of {len(songs):,} tracks",
        "s",
        [took],
        peer=f"{report['matched']:,} matched",
        target="≤ 30",
        reached=took <= 30 and report["matched"] >= 0.99 * len(songs),
    )
    yield Row(
        "peak resident memory of the node and the command",
        "MB",
        [of_node + of_command],
        peer=f"node {number(of_node)}; command {number(of_command)}",
        target="≤ 300",
        reached=of_node + of_command <= 300,
    )


def preview_ms(node: Node, rules: object) -> float:
    started = time.perf_counter()
    answer = accepted(node, "POST", "/playlists/preview?limit=100", {"rules": rules})
    took = time.perf_counter() - started
    assert answer.json()["song_count"] > 0, answer.text
    return took * 1000


def smart_playlist_rows(bench: Any) -> Iterator[Row]:
    node = datasets.standalone(bench, "smart", datasets.catalogue(bench, SONGS))
    songs = datasets.all_songs(node)
    fill_month(node, songs)
    starred = [{"id": song["id"], "starred": "2024-01-01T10:00:00.000Z"} for song in songs[:: len(songs) // STARS]]
    backup = {"format": "kadenza-personal-data", "version": 1, "user": "admin", "songs": starred}
    assert accepted(node, "POST", "/me/import", backup).json()["stars"] == len(starred)
    memory.settle(node)
    node.stop()
    memory.settle(node.start())
    for name, rules in RULES.items():
        first, *times = (preview_ms(node, rules | {"limit": 100}) for _ in range(31))
        yield Row(
            f"100 of {len(songs):,} songs, {name}",
            "ms",
            times,
            peer=f"first evaluation {number(first)}",
            target="p50 ≤ 50",
            reached=statistics.median(times) <= 50,
        )
