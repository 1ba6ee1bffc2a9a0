# SPDX-License-Identifier: AGPL-3.0-or-later
"""What idle nodes cost in clusters of several sizes, each node in a network namespace of its own."""
import contextlib
import os
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple
from unittest import mock

from cluster import at_node, invite
from fixtures import mp3
from hosts import HTTP_PORT, RPC_PORT, HostNode, Hosts, why_unavailable
from kadenza import of_existing, wait_until
from measure.table import Row

SIZES: tuple[int, ...] = (5, 50)
SETTLING_SECONDS = 450  # joins are followed by lookups, repair rounds and, within seven minutes, a health check
MEASURED_SECONDS = 3600  # the period of the bucket refreshes
DAY_SECONDS = 86_400
BYTES_TARGET = 1000
CONNECTIONS_TARGET = 24
CPU_TARGET = 0.3
SEARCHABLE_TARGET = 2


class Counters(NamedTuple):
    at: float
    sent_bytes: int
    cpu_seconds: float
    files: dict[Path, int]


def counters(node: HostNode) -> Counters:
    stat = Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    files = of_existing(lambda path: path.stat().st_mtime_ns, node.data_files())
    cpu_seconds = (int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK")
    return Counters(time.monotonic(), node.host.sent_bytes(), cpu_seconds, files)


def connections(node: HostNode) -> int:
    """Established TCP connections with other nodes, in either direction."""
    tables = (Path(f"/proc/{node.process.pid}/net/{name}").read_text().splitlines()[1:] for name in ("tcp", "tcp6"))
    sockets = [line.split() for table in tables for line in table]
    port = f":{RPC_PORT:04X}"
    return sum(state == "01" and port in (local[-5:], remote[-5:]) for _, local, remote, state, *_ in sockets)


def counters_after_period(node: HostNode, first: Counters) -> Counters:
    time.sleep(max(0, first.at + MEASURED_SECONDS - time.monotonic()))
    return counters(node)


def health_check_bytes(nodes: Sequence[HostNode]) -> int:
    """What all nodes send for one node's check. Each checks daily, so it is also the daily cost of a node."""
    before = sum(node.host.sent_bytes() for node in nodes)
    at_node(nodes[-1], "health").check_returncode()
    return int(sum(node.host.sent_bytes() for node in nodes) - before)


def idle_rows(nodes: Sequence[HostNode], before: Sequence[Counters]) -> Iterator[Row]:
    pairs = [(first, counters_after_period(node, first)) for first, node in zip(before, nodes)]
    daily = health_check_bytes(nodes) / DAY_SECONDS
    sent = [daily + (last.sent_bytes - first.sent_bytes) / (last.at - first.at) for first, last in pairs]
    cpu = [100 * (last.cpu_seconds - first.cpu_seconds) / (last.at - first.at) for first, last in pairs]
    written = [len(last.files.items() - first.files.items()) for first, last in pairs]
    figures: list[tuple[str, str, Sequence[float], float]] = [
        ("sent", "B/s", sent, BYTES_TARGET), ("TCP connections", "", list(map(connections, nodes)), CONNECTIONS_TARGET),
        ("CPU", "% of a core", cpu, CPU_TARGET), ("files written", "", written, 0)]
    for what, unit, samples, target in figures:
        mean = sum(samples) / len(samples)
        yield Row(f"idle cluster of {len(nodes)}: {what} per node", unit, list(samples), peer=f"mean {mean:.2f}",
                  target=f"mean ≤ {target}", reached=mean <= target)


def searchable_row(nodes: Sequence[HostNode]) -> Row:
    """From the upload's answer until the last node finds the song; includes asking them one after the other."""
    for node in nodes:
        node.search("log in first")
    song = nodes[-1].stored(mp3.tune(1, title="Everywhere", artist="Idle", album="Bench"))
    began = time.monotonic()
    for node in nodes:
        wait_until(lambda: node.finds(song, "Everywhere"), f"{node.name} finds the song")  # noqa: B023
    seconds = time.monotonic() - began
    return Row(f"cluster of {len(nodes)}: a new song is searchable everywhere", "s", [seconds],
               target=f"≤ {SEARCHABLE_TARGET}", reached=seconds <= SEARCHABLE_TARGET)


def start_cluster(hosts: Hosts, size: int) -> list[HostNode]:
    lan = hosts.lan()
    nodes: list[HostNode] = []
    while len(nodes) < size:
        host = hosts.host(lan)
        join = ["--join", invite(nodes[0])] if nodes else []
        nodes.append(host.node("--rpc", f"{host.addresses[0]}:{RPC_PORT}", "--name", host.name,
                               "--http", f"127.0.0.1:{HTTP_PORT}", *join).start())
    return nodes


def rows(_bench: object) -> Iterator[Row]:
    if reason := why_unavailable():
        yield Row("idle cluster", "", [], note=f"not measured: no network namespaces ({reason})")
        return
    with tempfile.TemporaryDirectory() as scratch, contextlib.closing(Hosts(scratch, [])) as hosts:
        # The nodes' local time is noon, far from the daily maintenance.
        with mock.patch.dict(os.environ, TZ=f"NOON{time.gmtime().tm_hour - 12:+d}"):
            # The largest first: it needs the most time to settle.
            clusters = [start_cluster(hosts, size) for size in reversed(SIZES)][::-1]
        time.sleep(SETTLING_SECONDS)
        before = [[counters(node) for node in nodes] for nodes in clusters]
        for nodes, first in zip(clusters, before):
            yield from idle_rows(nodes, first)
        yield searchable_row(clusters[-1])
