# SPDX-License-Identifier: AGPL-3.0-or-later
"""How long clients wait while nodes fail. The system tests inject the same faults and check the bytes, not the time."""
import contextlib
import re
import time
from collections.abc import Callable, Iterator
from typing import Any

from cluster import PIECE, Cluster, Listener, Stopped
from faults import Cut, Rotten, Slow
from fixtures import mp3
from measure.cluster import Measured
from measure.table import Row
from proxy import Proxy

STALL_MS = 500
LISTENERS = 50
Songs = list[tuple[dict[str, Any], bytes]]


def bounded(name: str, seconds: list[float], limit_ms: int) -> Row:
    samples = [1000 * one for one in seconds]
    return Row(f"failover: {name}", "ms", samples, peer=f"worst {max(samples):.0f}", target=f"worst ≤ {limit_ms} ms",
               reached=max(samples) <= limit_ms)


def timed(function: Callable[..., object], *arguments: object) -> float:
    started = time.perf_counter()
    function(*arguments)
    return time.perf_counter() - started


@contextlib.contextmanager
def five_nodes(bench: Any, name: str, count: int, megabytes: int, **options: bool) -> Iterator[tuple[Cluster, Songs]]:
    """A new cluster with `count` songs, so that no cache hides the fault."""
    measured = Measured(bench, f"failover-{name}")
    try:
        nodes = measured.cluster.grow(5, **options)
        tunes = [mp3.tune(seed, 25 * megabytes, 320, title=f"Failover {seed}", artist="Bench") for seed in range(count)]
        songs = measured.cluster.upload(nodes[0], tunes)
        for song, _ in songs:
            measured.cluster.wait_placed(song)
        yield measured.cluster, songs
    finally:
        measured.end()


def killed_rows(bench: Any) -> Iterator[Row]:
    with five_nodes(bench, "killed", 10, 6) as (cluster, songs):
        played = (songs * LISTENERS)[:LISTENERS]
        listeners = [Listener(cluster.nodes[-1], song, 600_000, piece=PIECE) for song, _ in played]
        for listener in listeners:
            listener.start()
        for node in cluster.nodes[:2]:
            time.sleep(2)
            node.kill()
        for listener, (_, audio) in zip(listeners, played):
            listener.join()
            listener.check(audio)
        yield bounded(f"stall of {LISTENERS} listeners, two nodes killed", [one.longest_wait for one in listeners],
                      STALL_MS)


def bad_replica_rows(bench: Any) -> Iterator[Row]:
    for name, fault in (("unreachable", Cut), ("slow", Slow), ("corrupt", Rotten)):
        with five_nodes(bench, name, 10, 2, through_a_way=True) as (cluster, songs), fault(cluster.nodes[0]):
            waits = []
            for song, audio in songs:
                for node in cluster.others(cluster.nodes[0], *cluster.holders(song)):
                    listener = Listener(node, song)
                    listener.run()
                    listener.check(audio)
                    waits.append(max(listener.first_byte, listener.longest_wait))
            yield bounded(f"longest wait in a song, one replica {name}", waits, STALL_MS)


def hung_node_rows(bench: Any) -> Iterator[Row]:
    with five_nodes(bench, "hung", 10, 2) as (cluster, songs), Stopped(cluster.nodes[0]):
        entry = cluster.nodes[-1]

        def seek(song: dict[str, Any], audio: bytes) -> None:
            assert entry.audio(song["id"], Range="bytes=1500000-1599999").content == audio[1_500_000:1_600_000]

        yield bounded("seek, one node hung", [timed(seek, *pair) for pair in songs], 2 * STALL_MS)
        lookups = [timed(entry.json, f"/network/lookup/{song['id']}") for song, _ in songs]
        yield bounded("lookup, one node hung", lookups, 5000)
        uploads, searches = [], []
        for seed in range(100, 110):
            tune = mp3.tune(seed, 60, title=f"Meanwhile {seed}", artist="Bench")
            started = time.perf_counter()
            song = entry.stored(tune)
            uploads.append(time.perf_counter() - started)
            searches.append(timed(entry.finds, song, song["title"]))
        yield bounded("upload, one node hung", uploads, 10_000)
        yield bounded("from that upload until a search finds it", searches, 1000)


def proxy_rows(bench: Any) -> Iterator[Row]:
    # 80 MB, because the socket buffers would bridge the failure of a shorter song.
    with five_nodes(bench, "proxy", 1, 80) as (cluster, [(song, audio)]):
        nodes = {node.url: node for node in cluster.nodes}
        proxy = Proxy(bench.scratch, list(nodes), "--log-level", "debug")
        try:
            response = proxy.play(proxy.app(cluster.nodes), song)
            nodes[re.findall(r"(?:from|at) (http://[\d.:]+)", proxy.log())[-1]].kill()
            waits = [timed(response.read, PIECE) for _ in range(0, len(audio), PIECE)]
            assert response.length == 0 and "resuming at byte" in proxy.log(), proxy.log()
        finally:
            proxy.stop()
        yield bounded("read through the proxy, its node killed", waits, STALL_MS)


def rows(bench: Any) -> Iterator[Row]:
    for group in (killed_rows, bad_replica_rows, hung_node_rows, proxy_rows):
        yield from group(bench)
