# SPDX-License-Identifier: AGPL-3.0-or-later
"""Listeners whose nodes read a song from replicas behind slow uplinks; shared by tests and benchmarks."""
import http.client
import random
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from cluster import REPLICAS, Cluster, id_of, invite, usable_members, wait_held
from delayed_lan import DelayedLan
from hosts import HTTP_PORT, RPC_PORT
from kadenza import wait_until

SONG_RATE = 1e6 / 8  # bytes per second
BUFFERED_SECONDS = 1  # before a player starts


def write_flac(path, seconds, seed, **tags):
    """Noise of about 1,000 kbit/s."""
    metadata = [word for name, value in tags.items() for word in ("-metadata", f"{name}={value}")]
    subprocess.run(["ffmpeg", "-loglevel", "error", "-f", "s16le", "-ar", "62500", "-i", "-", *metadata, "-y", path],
                   input=random.Random(seed).randbytes(int(seconds * SONG_RATE)), check=True)
    return path.read_bytes()


@dataclass
class Playback:
    """When how many bytes from the song's start were there, and what a player would have made of that."""

    began: float = field(default_factory=time.monotonic)
    arrivals: list = field(default_factory=list)
    audio: bytes = b""

    def note(self, size):
        self.arrivals.append((time.monotonic() - self.began, size))

    @property
    def start(self):
        return next(at for at, size in self.arrivals if size >= BUFFERED_SECONDS * SONG_RATE)

    @property
    def stalled(self):
        """Seconds of silence after the start."""
        late = [at - (self.start + had / SONG_RATE) for (_, had), (at, _) in zip(self.arrivals, self.arrivals[1:])]
        return max(0, *late)

    @property
    def kbps(self):
        at, size = self.arrivals[-1]
        return size * 8 / at / 1000


def play(node, path, on_progress=lambda size: None):
    """Reads as fast as the node sends, on the node's host."""
    def read():
        connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=120)
        playback, audio = Playback(), bytearray()
        connection.request("GET", path, headers={"Authorization": f"Bearer {node.token}"} if "/api/" in path else {})
        response = connection.getresponse()
        assert response.status == 200, response.read()
        while piece := response.read1(1 << 18):
            audio += piece
            playback.note(len(audio))
            on_progress(len(audio))
        connection.close()
        playback.audio = bytes(audio)
        return playback

    return node.host.call(read)


def play_at_once(nodes, path):
    with ThreadPoolExecutor(len(nodes)) as threads:
        return list(threads.map(lambda node: play(node, path), nodes))


class Club:
    """Storing nodes on their own hosts, with unlimited uplinks at first. close() it before the hosts."""

    def __init__(self, hosts, count, round_trip=0):
        self.hosts, self.cluster, self.songs = hosts, Cluster(None), 0
        self.nodes = self.cluster.nodes
        self.lan = DelayedLan(round_trip) if round_trip else hosts.lan()
        for _ in range(count):
            host = self.lan.connect(hosts.host()) if round_trip else hosts.host(self.lan)
            join = ["--join", invite(self.nodes[0])] if self.nodes else []
            node = host.node("--rpc", f"{host.addresses[0]}:{RPC_PORT}", "--name", host.name, "--http",
                             f"127.0.0.1:{HTTP_PORT}", *join)
            self.nodes.append(node.start())
        ids = {id_of(node) for node in self.nodes}
        for node in self.nodes:
            wait_until(lambda: ids <= usable_members(node), "the nodes know each other", 120)  # noqa: B023

    def add_song(self, seconds):
        """A song of which the first node is a replica. Returns it, its bytes, its replicas and the other nodes."""
        self.songs += 1
        first = self.nodes[0]
        tags = self.cluster.tags_placed_on(first, album=f"album {self.songs}")
        audio = write_flac(self.hosts.folder / "song.flac", seconds, self.songs, **tags)
        song = first.stored(audio)
        replicas = self.cluster.wait_placed(song)
        assert len(replicas) == REPLICAS
        for node in self.nodes:
            wait_held(node, song)
        return song, audio, replicas, self.cluster.others(*replicas)

    def sent_bytes(self, nodes=None):
        return sum(node.host.sent_bytes() for node in nodes or self.nodes)

    def close(self):
        if isinstance(self.lan, DelayedLan):
            self.lan.close()


def audio_path(song):
    return f"/api/v1/songs/{song['id']}/audio"
