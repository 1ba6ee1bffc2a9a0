# SPDX-License-Identifier: AGPL-3.0-or-later
"""A cluster on test hosts, and album uploads over a limited uplink; shared by tests and benchmarks."""
from collections.abc import Sequence
from pathlib import Path

from cluster import id_of, invite, usable_members
from fixtures import mp3
from hosts import HTTP_PORT, RPC_PORT, HostNode, Hosts, Lan
from kadenza import BINARY, wait_until

KBPS = 320


def add_node(hosts: Hosts, lan: Lan, issuer: HostNode | None, binary: Path = BINARY) -> HostNode:
    """On a new host. Without an issuer it founds a cluster."""
    host = hosts.host(lan)
    join = ["--join", invite(issuer)] if issuer else []
    node = host.node("--rpc", f"{host.addresses[0]}:{RPC_PORT}", "--name", host.name,
                     "--http", f"127.0.0.1:{HTTP_PORT}", *join, binary=binary)
    node.start()
    return node


def start_cluster(hosts: Hosts, lan: Lan, binaries: Sequence[Path] = (BINARY,) * 3) -> list[HostNode]:
    nodes: list[HostNode] = []
    for binary in binaries:
        nodes.append(add_node(hosts, lan, nodes[0] if nodes else None, binary))
    ids = {id_of(node) for node in nodes}
    wait_until(lambda: all(ids <= usable_members(node) for node in nodes), "the nodes know each other", 60)
    return nodes


def write_album(folder: Path, songs: int, song_bytes: int) -> dict[str, bytes]:
    """The files' contents by title."""
    folder.mkdir()
    album = {}
    for track in range(1, songs + 1):
        title = f"Track {track}"
        album[title] = mp3.tune(track, song_bytes * 8 / (KBPS * 1000), KBPS, title=title, artist="Slow Link",
                                album=folder.name)
        (folder / f"{track}.mp3").write_bytes(album[title])
    return album


def upload_album(node: HostNode, folder: Path) -> None:
    """`kadenza upload` with its defaults, on the node's host."""
    result = node.cli("upload", folder, timeout=3600)
    assert result.returncode == 0, result.stdout + result.stderr


def wait_for_replicas(nodes: Sequence[HostNode], songs: int) -> None:
    wait_until(lambda: all(len(node.blobs()) >= songs for node in nodes), "every node has every song", 120)
