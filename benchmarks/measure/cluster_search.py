# SPDX-License-Identifier: AGPL-3.0-or-later
"""Searches that need other nodes: with partial indexes, and after a node has lost its index."""
import json
import shutil
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from cluster import REPLICAS, Cluster
from kadenza import Node, wait_until
from measure import datasets
from measure.cluster import Measured
from measure.load import latency_row, load
from measure.search import path_file, queries
from measure.table import Row, number

MILLION = 1_000_000
NODES = 5
SONGS = 100_000
PARTIAL = ("--search-index", "0")
GIVE_UP_SECONDS = 20


def sample_queries(node: Node) -> dict[str, list[str]]:
    return dict(queries(node.json("/songs", order="random", seed=1, limit=500)["items"]))


def results(node: Node, text: str) -> list[list[str]] | None:
    """None if they are partial."""
    found = node.search(text)
    return None if found["partial"] else [[hit["id"] for hit in found[kind]] for kind in ("songs", "albums", "artists")]


def seconds_without_index(node: Node, texts: Sequence[str]) -> float:
    """From the launch without an index until the results are those from before. Leaves the node stopped."""
    expected = [wait_until(lambda: results(node, text), "complete results") for text in texts]  # noqa: B023
    node.stop()
    index = node.data / datasets.INDEX
    kept = index.rename(node.data.with_name(f"{node.data.name}-index"))
    try:
        started = time.perf_counter()
        node.launch()
        while time.perf_counter() < started + GIVE_UP_SECONDS:
            if node.is_ready() and all(results(node, text) == hits for text, hits in zip(texts, expected)):
                break
            time.sleep(0.02)
        took = time.perf_counter() - started
        node.stop()
    finally:
        node.destroy()
        shutil.rmtree(index, ignore_errors=True)
        kept.rename(index)
    return took


def lost_index_row(nodes: Sequence[Node]) -> Row:
    texts, songs = sample_queries(nodes[0])["two words"][:5], nodes[0].json("/totals")["songs"]
    times = []
    for node in nodes[-3:]:
        times.append(seconds_without_index(node, texts))
        datasets.wait_indexed(node.start())
    return Row(
        f"cluster of {len(nodes)}, {songs:,} songs: from a start without an index to complete results",
        "s",
        times,
        peer=f"worst {number(max(times))}",
        target="≤ 2",
        reached=max(times) <= 2,
        note=f"a sample was cut off after {GIVE_UP_SECONDS} s" if max(times) >= GIVE_UP_SECONDS else "",
    )


def lost_index_rows(bench: Any) -> Iterator[Row]:
    yield lost_index_row(datasets.replicated(bench, "lost-index", datasets.catalogue(bench, SONGS), 3))


def form_cluster(bench: Any, folder: Path) -> None:
    """Enrols empty nodes and gives each a copy of the catalogue, which gossip would take far longer to do."""
    rows = datasets.catalogue(bench, MILLION)
    cluster = Measured(bench, "million-empty").cluster
    for index in range(NODES):
        cluster.add(*PARTIAL, data=folder / f"node{index}")
    cluster.wait_complete()
    for node in cluster.nodes:
        node.stop()
        shutil.rmtree(node.data / datasets.INDEX)
        for file in node.data.glob("library.db*"):
            file.unlink()
        datasets.copy_database(rows, node.data)
    (folder / "addresses.json").write_text(json.dumps({node.name: node.rpc for node in cluster.nodes}))


def has_its_shards(node: Node) -> bool:
    state = node.json("/network")["search"]
    return bool(not state["building"] and 0 < state["assigned"] == state["indexed"] < state["shards"])


def start_million(bench: Any) -> list[Node]:
    """The nodes run in the cache, so their indexes are built once, and an interrupted build continues."""
    folder = datasets.cached(bench.cache / f"cluster-{MILLION}", lambda new: form_cluster(bench, new))
    measured, nodes = Measured(bench, "million"), []
    for name, rpc in json.loads((folder / "addresses.json").read_text()).items():
        options = ("--rpc", rpc, "--name", name, *PARTIAL)
        nodes.append(measured.new_node(*options, start=False, data=folder / name).launch())
        nodes[-1].name, nodes[-1].rpc = name, rpc
    wait_until(lambda: all(node.is_ready() for node in nodes), "the nodes are ready", 1800)
    Cluster(None).wait_complete(nodes)
    while not all(map(has_its_shards, nodes)):
        time.sleep(2)
    for node in nodes:
        datasets.wait_indexed(node)
    return nodes


def share_rows(nodes: Sequence[Node], full_index: Path) -> Iterator[Row]:
    states = [node.json("/network")["search"] for node in nodes]
    full_bytes = sum(file.stat().st_size for file in full_index.rglob("*"))
    for what, unit, sizes, full in (
        ("songs in a node's index", "", [state["songs"] for state in states], nodes[0].json("/totals")["songs"]),
        ("size of a node's index", "MB", [state["bytes"] / 1e6 for state in states], full_bytes / 1e6),
    ):
        share = full * REPLICAS / NODES
        ratios = ", ".join(f"{size / share:.2f}" for size in sorted(sizes))
        yield Row(
            what,
            unit,
            sizes,
            peer=f"{REPLICAS}/{NODES} of a full index {number(share)}; ratios {ratios}",
            target="each ≤ 1.2 × its share",
            reached=max(sizes) <= 1.2 * share,
        )


def search_rows(bench: Any, nodes: Sequence[Node]) -> Iterator[Row]:
    classes, songs = sample_queries(nodes[0]), nodes[0].json("/totals")["songs"]
    everything = [text for texts in classes.values() for text in texts]

    def run(node: Node, file: Path, seconds: float) -> Any:
        return load(node.url, file, seconds=seconds, headers=[f"Authorization: Bearer {node.token}"])

    def counters(name: str) -> int:
        return sum(node.json("/network")["search"][name] for node in nodes)

    for node in nodes:  # opens the connections and warms the page cache
        run(node, path_file(bench, "million", everything), 1)
    for name, texts in {"all classes": everything, **classes}.items():
        file, before = path_file(bench, f"million {name}", texts), (counters("requests"), counters("partial"))
        reports = [run(node, file, 2 if texts is everything else 0.5) for node in nodes]
        row = latency_row(f"search of {songs:,} songs on {NODES} nodes, {name}", reports)
        requests, partial = counters("requests") - before[0], counters("partial") - before[1]
        row.peer = f"{requests / row.n:.2f} RPCs per search; {partial} partial"
        if texts is everything:
            row.target, row.reached = "p50 ≤ 3, p99 ≤ 25", row.median <= 3 and row.p99 <= 25 and not partial
        yield row


def million_rows(bench: Any) -> Iterator[Row]:
    nodes = start_million(bench)
    yield from search_rows(bench, nodes)
    yield from share_rows(nodes, datasets.catalogue(bench, MILLION) / datasets.INDEX)
    yield lost_index_row(nodes)
    for node in nodes:
        node.stop()
