# SPDX-License-Identifier: AGPL-3.0-or-later
"""Peak memory of a node and its media workers under many expensive requests at once."""
import contextlib
import random
import struct
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Protocol

from fixtures import mp3
from kadenza import Node
from measure.table import Row

CLIENTS = 120
COVERS = 24
COVER_PIXELS = 2364  # 24-bit BMP, just under the limit of 16 MiB
STALLED_CLIENTS = 900
STALL_SECONDS = 10
TARGET_MB = 200


class Workspace(Protocol):
    scratch: Path


def large_cover(seed: int) -> bytes:
    pixels = random.Random(seed).randbytes(3 * COVER_PIXELS**2)
    return struct.pack("<2sI4xIIiiHH24x", b"BM", 54 + len(pixels), 54, 40, COVER_PIXELS, COVER_PIXELS, 1, 24) + pixels


def fetch_all(node: Node, paths: list[str]) -> str:
    def fetch(path: str) -> bool:
        with node.connect() as connection, connection.makefile("rb") as response:
            connection.sendall(node.head("GET", path, "Connection: close"))
            return bool(response.read().startswith(b"HTTP/1.1 200"))

    with ThreadPoolExecutor(len(paths)) as pool:
        return f"{sum(pool.map(fetch, paths))} of {len(paths)} succeeded"


def stall(node: Node, messages: list[bytes]) -> str:
    """Sends each message on its own connection and reads nothing."""
    with contextlib.ExitStack() as stack:
        for message in messages:
            stack.enter_context(node.connect(receive_buffer=4096)).sendall(message)
        time.sleep(STALL_SECONDS)
    return ""


def peak_row(node: Node, name: str, load: Callable[[], str]) -> Row:
    node.kill()
    node.start()
    peak = 0.0
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(load)
        while not running.done():
            peak = max(peak, node.memory("Pss"))
            time.sleep(0.01)
    return Row(f"peak memory, {name}", "MB", [peak], target=f"< {TARGET_MB} MB", reached=peak < TARGET_MB,
               note=running.result())


def rows(bench: Workspace) -> Iterator[Row]:
    node = Node(bench.scratch / "overload", "--log-level", "warning", standalone=True)

    def unread(paths: list[str]) -> str:
        return stall(node, [node.head("GET", path) for path in paths])

    try:
        node.start()
        songs = [node.stored(mp3.tune(n, title=f"Song {n}", artist="A", cover=large_cover(n) if n < COVERS else None))
                 for n in range(500)]
        covers = [f"/songs/{songs[n % COVERS]['id']}/cover" for n in range(CLIENTS)]
        thumbnails = [f"{cover}?size=256" for cover in covers]
        login = node.head("POST", "/session", "Content-Length: 65536") + b" " * 60_000
        loads = {
            f"{CLIENTS} thumbnails of one 16 MiB cover": partial(fetch_all, node, thumbnails[:1] * CLIENTS),
            f"{CLIENTS} thumbnails of {COVERS} such covers": partial(fetch_all, node, thumbnails),
            f"{CLIENTS} unread originals of {COVERS} such covers": partial(unread, covers),
            f"{STALLED_CLIENTS} unread pages of 500 songs": partial(unread, ["/songs?limit=500"] * STALLED_CLIENTS),
            f"{STALLED_CLIENTS} unfinished 64 KiB logins": partial(stall, node, [login] * STALLED_CLIENTS),
        }
        for name, load in loads.items():
            yield peak_row(node, name, load)
    finally:
        node.destroy()
