# SPDX-License-Identifier: AGPL-3.0-or-later
"""The Subsonic API of three nodes with the measured library, for a user with 5,000 stars."""
import http.client
import json
import random
import statistics
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from kadenza import Node, wait_until
from measure import datasets, memory
from measure.load import latency_row, load, p50_ms
from measure.search import queries
from measure.table import Row, number
from subsonic import new_app, wait_signed_in

NODES = 3
STARS = 5000
PAGE = 500


class Client:
    """Builds requests as apps send them, and times single ones over one connection."""

    def __init__(self, node: Node, credentials: dict[str, str]) -> None:
        self.node, self.credentials = node, credentials

    def path(self, endpoint: str, **parameters: object) -> str:
        return f"/rest/{endpoint}.view?" + urllib.parse.urlencode({**self.credentials, "f": "json", **parameters})

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=120)

    def sync(self, kind: str) -> tuple[list[str], list[float]]:
        """The ids of all artists, albums or songs, and the milliseconds of each page without the client's parsing."""
        connection = self.connect()
        ids: list[str] = []
        times: list[float] = []
        while len(ids) == PAGE * len(times):
            window = {
                "artistCount": 0,
                "albumCount": 0,
                "songCount": 0,
                f"{kind}Count": PAGE,
                f"{kind}Offset": len(ids),
            }
            started = time.perf_counter()
            connection.request("GET", self.path("search3", query='""', **window))
            body = connection.getresponse().read()
            times.append((time.perf_counter() - started) * 1000)
            ids += [item["id"] for item in json.loads(body)["subsonic-response"]["searchResult3"][kind]]
        connection.close()
        return ids, times


def request_row(bench: Any, client: Client, name: str, paths: Any, target_ms: float) -> Row:
    reports = [load(client.node.url, paths, seconds=1) for _ in range(bench.rounds)]
    reached = statistics.median(p50_ms(reports)) <= target_ms
    return latency_row(f"Subsonic: {name}", reports, target=f"p50 ≤ {target_ms} ms", reached=reached)


def request_rows(bench: Any, client: Client) -> Iterator[Row]:
    searches = bench.scratch / "search3.paths"
    searches.write_text(
        "".join(client.path("search3", query=text) + "\n" for texts in queries().values() for text in texts)
    )
    yield request_row(bench, client, "search3", searches, 1)
    rates = [load(client.node.url, searches, seconds=2, connections=32)["requests_per_s"] for _ in range(bench.rounds)]
    yield Row(
        "Subsonic: search3 with 32 clients",
        "1/s",
        rates,
        target="≥ 2,500",
        reached=statistics.median(rates) >= 2500,
    )
    yield request_row(bench, client, "getArtists", client.path("getArtists"), 5)
    albums = client.path("getAlbumList2", type="alphabeticalByName", size=PAGE)
    yield request_row(bench, client, f"getAlbumList2 of {PAGE}", albums, 5)


def sync_rows(bench: Any, client: Client) -> Iterator[Row]:
    runs = [{kind: client.sync(kind)[1] for kind in ("artist", "album", "song")} for _ in range(bench.rounds)]
    seconds = [sum(sum(times) for times in run.values()) / 1000 for run in runs]
    yield Row(
        "Subsonic: full sync by empty search3", "s", seconds, target="≤ 1 s", reached=statistics.median(seconds) <= 1
    )
    first = statistics.median(took for run in runs for took in run["song"][:5])
    last = [took for run in runs for took in run["song"][-6:-1]]
    yield Row(
        "Subsonic: the last full pages of that sync",
        "ms",
        last,
        peer=f"the first pages {number(first)}",
        target="flat (≤ 1.5 × the first)",
        reached=statistics.median(last) <= 1.5 * first,
    )


def transcode_row(client: Client, song: str) -> Row:
    """Each request has another bit rate and is abandoned, so none is served from the cache."""
    samples = []
    for kbit in range(100, 120):
        connection = client.connect()
        started = time.perf_counter()
        connection.request("GET", client.path("stream", id=song, format="opus", maxBitRate=kbit))
        answer = connection.getresponse()
        if answer.read(4) != b"OggS":
            raise RuntimeError(f"no transcode: status {answer.status}")
        samples.append((time.perf_counter() - started) * 1000)
        connection.close()
        time.sleep(0.3)
    return Row(
        "Subsonic: first transcoded byte of a 40 MB FLAC",
        "ms",
        samples,
        target="≤ 30 ms",
        reached=statistics.median(samples) <= 30,
    )


def rows(bench: Any) -> Iterator[Row]:
    nodes = datasets.replicated(bench, "subsonic", datasets.imported(bench), NODES)
    app = new_app(nodes[0], "listener")
    wait_signed_in(app, nodes)
    client = Client(nodes[0], app.parameters())
    app.at(app.url, post=True).star(id=random.Random(1).sample(client.sync("song")[0], STARS))
    for node in nodes:
        memory.settle(node)
    yield from request_rows(bench, client)
    yield from sync_rows(bench, client)
    flac = nodes[0].stored(next((bench.library / "large").glob("*.flac")))
    yield transcode_row(client, flac["id"])
    wait_until(lambda: len(nodes[0].processes()) == 1, "the media worker has ended", 600)
    pss = nodes[0].memory()
    yield Row("Subsonic: idle memory after these runs", "MB", [pss], target="≤ 50 MB", reached=pss <= 50)
