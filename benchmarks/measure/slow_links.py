# SPDX-License-Identifier: AGPL-3.0-or-later
"""An album uploaded through one of three nodes whose uplink is limited: bytes sent and time taken."""
import contextlib
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from hosts import Hosts, why_unavailable
from measure.table import Row
from slow_link import start_cluster, upload_album, wait_for_replicas, write_album

SONGS = 8
CASES = ((5e6, 4_000_000), (2e6, 4_000_000), (0.5e6, 1_000_000))  # bits per second, bytes per song
BYTES_TARGET = 1.2
TIME_TARGET = 1.3


def measure(rate: float, song_bytes: int) -> list[Row]:
    with tempfile.TemporaryDirectory() as scratch, contextlib.closing(Hosts(scratch, [])) as hosts:
        nodes = start_cluster(hosts, hosts.lan())
        entry, folder = nodes[0], Path(scratch) / "album"
        size = sum(map(len, write_album(folder, SONGS, song_bytes).values()))
        entry.host.limit_uplink(rate)
        before, began = entry.host.sent_bytes(), time.monotonic()
        upload_album(entry, folder)
        seconds = time.monotonic() - began
        wait_for_replicas(nodes, SONGS)
        sent = entry.host.sent_bytes() - before
    name = f"cluster of 3: {SONGS} × {song_bytes / 1e6:g} MB over {rate / 1e6:g} Mbit/s"
    bytes_ratio, time_ratio = sent / size, seconds / (size * 8 / rate)
    return [Row(f"{name}, sent", "MB", [sent / 1e6], peer=f"{bytes_ratio:.2f} × the album",
                target=f"≤ {BYTES_TARGET} ×", reached=bytes_ratio <= BYTES_TARGET),
            Row(f"{name}, time", "s", [seconds], peer=f"{time_ratio:.2f} × the link's time",
                target=f"≤ {TIME_TARGET} ×", reached=time_ratio <= TIME_TARGET)]


def rows(_bench: object) -> Iterator[Row]:
    if reason := why_unavailable():
        yield Row("slow links", "", [], note=f"not measured: no network namespaces ({reason})")
        return
    for rate, song_bytes in CASES:
        yield from measure(rate, song_bytes)
