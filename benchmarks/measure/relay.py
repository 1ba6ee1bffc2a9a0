# SPDX-License-Identifier: AGPL-3.0-or-later
"""A song read from a node behind NAT with an uplink of 50 Mbit/s: directly, and through a relay."""
import contextlib
import tempfile
import time
from collections.abc import Iterator

from hosts import HostNode, Hosts, why_unavailable
from kadenza import wait_until
from machines import wait_connected
from measure.table import Row
from routers import Internet, found, join, song_only_on, wait_path

LINK = 50e6  # bits per second
SONG_BYTES = 30_000_000
RUNS = 3
TARGET = 0.8


def megabits(listener: HostNode, song: dict[str, str]) -> float:
    listener.finds(song, song["title"])
    began = time.monotonic()
    size = len(listener.audio(song["id"]).content)
    return size * 8 / 1e6 / (time.monotonic() - began)


def wait_handed_over(holder: HostNode, own_songs: int) -> None:
    """Uploads that belong to other nodes leave in the background, and would share the measured uplink."""
    wait_until(lambda: len(holder.blobs()) == own_songs, f"{holder.name} stores only its own songs", 300)


def limited_row() -> Row:
    with tempfile.TemporaryDirectory() as scratch, contextlib.closing(Hosts(scratch, [])) as hosts:
        internet = Internet(hosts)
        relay = found(internet.host(), "--replicas", 1, "--relay-rate", "1MB")
        holder, friend = join(relay, internet.router().host(), internet.router().host())
        wait_connected([relay, holder, friend])
        song = song_only_on(holder, 5_000_000)[0]
        wait_handed_over(holder, 1)
        rate = megabits(friend, song)
    return Row("song through a relay limited to 8 Mbit/s", "Mbit/s", [rate], target="≤ 8.4", reached=rate <= 8.4)


def rows(_bench: object) -> Iterator[Row]:
    if reason := why_unavailable():
        yield Row("relay", "", [], note=f"not measured: no network namespaces ({reason})")
        return
    with tempfile.TemporaryDirectory() as scratch, contextlib.closing(Hosts(scratch, [])) as hosts:
        internet = Internet(hosts)
        relay = found(internet.host(), "--replicas", 1)
        holder, friend = join(relay, internet.router().host(), internet.router().host())
        wait_connected([relay, holder, friend])
        wait_path(relay, holder, "direct")
        wait_path(friend, holder, "relayed")
        # A song for each read, because a node caches what it has played.
        songs = [song_only_on(holder, SONG_BYTES, first=100 * number)[0] for number in range(2 * RUNS)]
        wait_handed_over(holder, len(songs))
        for node in (holder, relay):
            node.host.limit_uplink(LINK, queue_ms=50)
        direct = [megabits(relay, song) for song in songs[:RUNS]]
        relayed = [megabits(friend, song) for song in songs[RUNS:]]
    ratio = sum(relayed) / sum(direct)
    yield Row(f"song over {LINK / 1e6:g} Mbit/s, direct", "Mbit/s", direct)
    yield Row(f"song over {LINK / 1e6:g} Mbit/s, relayed", "Mbit/s", relayed, peer=f"{ratio:.2f} × direct",
              target=f"≥ {TARGET} ×", reached=ratio >= TARGET)
    yield limited_row()
