# SPDX-License-Identifier: AGPL-3.0-or-later
"""Several nodes that are one library, the ways between them, and people who listen."""
import asyncio
import base64
import contextlib
import functools
import glob
import hashlib
import http.client
import itertools
import os
import pathlib
import signal
import socket
import threading
import time

import requests
from kadenza import BINARY, free_port, run_cli, wait_until

REPLICAS = 3
QUORUM = 2
PIECE = 64 << 10  # what a player asks for that does so piece by piece


class Cluster:
    """Nodes of one cluster on this machine; the first one began it. Each has a HOST:PORT `rpc` at which it listens for
    the others; `way`, if it was asked for, is what their packets to it pass."""

    def __init__(self, new_node):
        self.new_node = new_node
        self.nodes = []

    def add(self, *options, start=True, token=None, through_a_way=False, data=None):
        port = free_port()
        way = Way(port, self.nodes) if through_a_way else None
        name = f"node{len(self.nodes)}"
        options = ["--rpc", f"127.0.0.1:{port}", "--name", name, *options]
        if way:
            options += ["--advertise", f"127.0.0.1:{way.port}"]
        if self.nodes:
            options += ["--join", token or invite(self.nodes[0])]
        node = self.new_node(*options, start=False, data=data)
        node.rpc, node.rpc_port, node.way, node.name = f"127.0.0.1:{port}", port, way, name
        self.nodes.append(node)
        return node.start() if start else node

    def grow(self, count, **options):
        """Adds nodes until there are `count`, and waits until each knows all others."""
        while len(self.nodes) < count:
            self.add(**options)
        self.wait_complete()
        return self.nodes

    def wait_complete(self, nodes=None):
        nodes = nodes or self.nodes
        ids = {id_of(node) for node in nodes}
        for node in nodes:
            try:
                wait_until(lambda: ids - {id_of(node)} <= live_contacts(node) and ids <= usable_members(node),  # noqa: B023
                           f"{node.name} knows all others", 90)  # a contact that timed out is probed after 60 s
            except TimeoutError:
                print(f"{[(other.name, id_of(other), other.rpc) for other in nodes]}\n{node.name} knows", node.json("/network"))
                raise

    def settle(self):
        """Settles the running nodes, none of which may be Stopped. Twice, because one node's work can give another more."""
        for node in 2 * [node for node in self.nodes if node.process and node.process.poll() is None]:
            node.settle()

    def upgrade(self):
        """All nodes at once."""
        for node in self.nodes:
            assert node.stop() == 0
        for node in self.nodes:
            node.binary = BINARY
            node.start()
        self.wait_complete()

    def others(self, *those):
        return [node for node in self.nodes if node not in those]

    def holders(self, song):
        """The nodes that have the song's audio on disk, whether they live or not."""
        return [node for node in self.nodes if node.holds(song)]

    def members(self):
        return {raw_id(id_of(node)): node for node in self.nodes}

    def tags_placed_on(self, node, album="placed"):
        """Title, artist and album of a song of which this node is the first holder; by docs/reference/song-id.md."""
        members = self.members()
        for number in itertools.count():
            tags = {"title": f"tune {number}", "artist": "system test", "album": album}
            song = hashlib.sha256(b"".join(len(text).to_bytes(4, "big") + text.encode() for text in tags.values()))
            if order(song.digest(), members)[0] is node:
                return tags

    def wait_placed(self, song):
        """Until those who are to hold the song do, and nobody else: the node through which it was uploaded keeps a copy
        until they all have theirs. Where each node has the same capacity class and runs."""
        wanted = order(raw_id(song["id"]), self.members())[:REPLICAS]
        wait_until(lambda: set(self.holders(song)) == set(wanted), f"{song['title']!r} is where it belongs", 240)
        return wanted

    def wait_replicated(self, songs, copies=REPLICAS):
        for song in songs:
            wait_until(lambda: len(self.holders(song)) >= copies, f"{copies} copies of {song['title']!r}", 60)  # noqa: B023

    def upload(self, node, tunes):
        """Uploads MP3 through the node; [(song, its bytes)] once all copies are there."""
        songs = [(node.stored(tune), tune) for tune in tunes]
        self.wait_replicated([song for song, _ in songs])
        return songs

    def close(self):
        for node in self.nodes:
            if node.way:
                node.way.close()


def at_node(node, *arguments, **options):
    """A command of the person who runs the node."""
    return run_cli(*arguments, "--data", node.data, env=node.environment(), binary=node.binary, **options)


def invite(node, *options):
    result = at_node(node, "cluster", "invite", *options)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout.strip()


def id_of(node):
    if not hasattr(node, "id"):
        node.id = node.json("/network")["self"]
    return node.id


def live_contacts(node):
    return {contact["id"] for bucket in node.json("/network")["buckets"] for contact in bucket["contacts"]
            if contact["state"] == "live"}


def usable_members(node):
    """Whom the node would ask to store or read. It looks again only when it is asked for something."""
    node.get(f"/songs/{'a' * 51}q")
    return {member["id"] for member in node.json("/network")["nodes"] if member["healthy"]}


def base32(digest):
    return base64.b32encode(digest).decode().rstrip("=").lower()


def raw_id(text):
    return base64.b32decode(text.upper() + "=" * (-len(text) % 8))


def order(song, members):
    """The members, {id: member}, in the order in which they are to hold the song: `placement/order.hpp` once more, for
    equal weights and fewer members than candidates."""
    partition = song[:2] + bytes(30)

    def mix(word):
        word = (word ^ word >> 33) * 0xff51afd7ed558ccd & 0xffffffffffffffff
        word = (word ^ word >> 33) * 0xc4ceb9fe1a85ec53 & 0xffffffffffffffff
        return word ^ word >> 33

    def willingness(member):
        state = 0
        for word in (slice(at, at + 8) for at in range(0, 32, 8)):
            state = mix(state ^ int.from_bytes(member[word], "big"))
            state = mix(state + int.from_bytes(partition[word], "big") & 0xffffffffffffffff)
        return state

    return [members[member] for member in sorted(members, key=willingness, reverse=True)]


def wait_held(node, song, seconds=30):
    """Waits until the node knows the song, by its own catalogue or another's."""
    wait_until(lambda: node.get(f"/songs/{song['id']}").status_code == 200, f"{node.name} knows {song['title']!r}",
               seconds)


def is_stopped(pid):
    """None of its threads runs any more: on busy processors that takes a while after the signal."""
    with contextlib.suppress(OSError):
        threads = [(thread / "stat").read_text() for thread in pathlib.Path(f"/proc/{pid}/task").iterdir()]
        return all(stat.rpartition(")")[2].split()[0] == "T" for stat in threads)
    return False


class Stopped:
    """A node that neither runs nor ends: SIGSTOP to all of its processes."""

    def __init__(self, node):
        self.node = node

    def __enter__(self):
        wait_until(self.stop, f"the node at {self.node.url} has stopped")

    def stop(self):
        """Asked until it is true: a process that was begun meanwhile has not had the signal."""
        running = [pid for pid in self.node.processes() if not is_stopped(pid)]
        for pid in running:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGSTOP)
        return not running

    def __exit__(self, *_):
        for pid in self.node.processes():
            with contextlib.suppress(ProcessLookupError):  # a resumed parent may have ended it
                os.kill(pid, signal.SIGCONT)


class Partition:
    """Two groups of nodes, each with a way, between which nothing passes."""

    def __init__(self, ones, others):
        self.groups = [(ones, others), (others, ones)]

    def __enter__(self):
        for group, other in self.groups:
            for node in group:
                node.way.cut_from = {far.rpc_port for far in other}

    def __exit__(self, *_):
        for group, _ in self.groups:
            for node in group:
                node.way.cut_from = set()


def node_of_connection(nodes, port, to_port):
    """The node that has the TCP connection between these ports of this machine; None for others' connections."""
    for _ in range(3):  # the kernel's list may skip a connection while others open and close
        table = pathlib.Path("/proc/net/tcp").read_text()
        if row := table.partition(f":{port:04X} 0100007F:{to_port:04X} ")[2].partition("\n")[0]:
            wanted = f"socket:[{row.split()[6]}]"
            break
    else:
        return None
    for node in nodes:
        for file in glob.glob(f"/proc/{node.process.pid}/fd/*") if node.process else []:
            with contextlib.suppress(OSError):
                if os.readlink(file) == wanted:
                    return node
    return None


class Way:
    """What the packets to a node pass: open, cut, or slow. Relays TCP and UDP from `port` to the node's own port."""

    def __init__(self, target, nodes):
        self.target = target
        self.nodes = nodes
        self.port = free_port()
        self.is_cut = False
        self.cut_from = set()  # RPC ports of nodes whose packets do not pass, either way
        self.bytes_per_second = None  # of what the node sends over TCP, all connections together
        self.throttled_bytes = 0
        self.relayed_bytes = 0  # over TCP, in both directions
        self.loop = asyncio.new_event_loop()
        self._opened = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()
        self._opened.wait()

    def close(self):
        self.loop.call_soon_threadsafe(self.loop.stop)
        self._thread.join()

    def _run(self):
        asyncio.set_event_loop(self.loop)
        self.loop.run_until_complete(self._open())
        self._opened.set()
        self.loop.run_forever()
        for task in asyncio.all_tasks(self.loop):
            task.cancel()
        self.loop.run_until_complete(asyncio.sleep(0.01))

    async def _open(self):
        self._next_send = self.loop.time()
        await asyncio.start_server(self._connected, "127.0.0.1", self.port, limit=65536)
        await self.loop.create_datagram_endpoint(lambda: DatagramWay(self), ("127.0.0.1", self.port))

    async def _connected(self, reader, writer):
        # Looked up only once a partition needs it: searching /proc for every connection made handshakes time out.
        sender = functools.cache(lambda: self._sender(writer.get_extra_info("peername")[1]))
        await self._while_cut(sender)
        try:
            there, to_node = await asyncio.open_connection("127.0.0.1", self.target, limit=65536)
        except OSError:
            writer.transport.abort()
            return
        async with asyncio.TaskGroup() as directions:
            directions.create_task(self._copy(reader, to_node, sender, slow=False))
            directions.create_task(self._copy(there, writer, sender, slow=True))

    async def _copy(self, reader, writer, sender, slow):
        with contextlib.suppress(OSError):
            while piece := await reader.read(2048 if slow and self.bytes_per_second else 65536):
                await self._while_cut(sender)
                if slow and self.bytes_per_second:
                    self.throttled_bytes += len(piece)
                    self._next_send = max(self._next_send, self.loop.time()) + len(piece) / self.bytes_per_second
                    await asyncio.sleep(self._next_send - self.loop.time())
                self.relayed_bytes += len(piece)
                writer.write(piece)
                await writer.drain()
        writer.transport.abort() if reader.exception() else writer.close()

    def _sender(self, port):
        """The RPC port of the node that has the connection."""
        node = node_of_connection(self.nodes, port, self.port)
        return node and node.rpc_port

    def cuts_off(self, sender):
        return self.is_cut or sender in self.cut_from or bool(self.cut_from and sender is None)

    async def _while_cut(self, sender):
        pause = 0.02
        while self.cuts_off(sender() if self.cut_from else None):
            await asyncio.sleep(pause)
            pause = min(1.5 * pause, 1)  # abandoned connections pile up during a cut


class DatagramWay(asyncio.DatagramProtocol):
    """Each sender gets a socket of its own towards the node, as behind a home router."""

    def __init__(self, way):
        self.way = way
        self.towards = {}

    def connection_made(self, transport):
        self.outside = transport

    def datagram_received(self, data, sender):
        if self.way.cuts_off(sender[1]):
            return
        if sender not in self.towards:
            inside = socket.socket(type=socket.SOCK_DGRAM)
            inside.setblocking(False)
            inside.connect(("127.0.0.1", self.way.target))
            self.towards[sender] = inside
            self.way.loop.add_reader(inside, self._answered, inside, sender)
        with contextlib.suppress(OSError):
            self.towards[sender].send(data)

    def _answered(self, inside, sender):
        with contextlib.suppress(OSError):
            data = inside.recv(65536)
            if not self.way.cuts_off(sender[1]):
                self.outside.sendto(data, sender)


class Listener(threading.Thread):
    """Plays a song through a node at a steady pace; knows afterwards what came, and the longest wait for it. While one
    answer brings the whole song, the system's buffers bridge a part of each stall; who asks for `piece` bytes at a time,
    as some players do, waits for as long as the node takes. The waits are for benchmarks; tests do not assert them.
    With `hold` it pauses half way until release(), so that a fault falls within the song however slow the machine is."""

    def __init__(self, node, song, bytes_per_second=None, piece=None, hold=False):
        super().__init__(daemon=True)
        self.node, self.song, self.pace, self.piece = node, song, bytes_per_second, piece
        self.received = bytearray()
        self.first_byte = self.longest_wait = None
        self.error = None
        self._released = threading.Event()
        if not hold:
            self._released.set()

    def release(self):
        """Reads the rest of the song at full speed."""
        self.pace = None
        self._released.set()

    def _keep_pace(self, began):
        if len(self.received) >= self.song["size"] / 2:
            self._released.wait()
        if pace := self.pace:
            time.sleep(max(0, began + len(self.received) / pace - time.monotonic()))

    def run(self):
        try:
            self._play_in_pieces() if self.piece else self._play()
        except (OSError, http.client.HTTPException) as error:
            self.error = error

    def _play(self):
        with self.node.connect(receive_buffer=65536) as connection:
            asked = time.monotonic()
            connection.sendall(self.node.head("GET", f"/songs/{self.song['id']}/audio", "Connection: close"))
            head, waits, began = b"", [], None
            while True:
                before = time.monotonic()
                piece = connection.recv(16384)
                now = time.monotonic()
                if not piece:
                    break
                if began is None:
                    head += piece
                    before_body, blank, piece = head.partition(b"\r\n\r\n")
                    if not blank or not piece:
                        continue
                    assert head.startswith(b"HTTP/1.1 200"), before_body.decode(errors="replace")
                    began, self.first_byte = now, now - asked
                else:
                    waits.append(now - before)
                self.received += piece
                self._keep_pace(began)
            self.longest_wait = max(waits, default=0)

    def _play_in_pieces(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=60)
        token, waits, whole, began = f"Bearer {self.node.token}", [], None, time.monotonic()
        with contextlib.closing(connection):
            while len(self.received) != whole:
                asked, at = time.monotonic(), len(self.received)
                connection.request("GET", f"/api/v1/songs/{self.song['id']}/audio", headers={
                    "Authorization": token, "Range": f"bytes={at}-{at + self.piece - 1}"})
                answer = connection.getresponse()
                self.received += answer.read()
                waits.append(time.monotonic() - asked)
                assert answer.status == 206, answer.status
                whole = int(answer.headers["Content-Range"].rpartition("/")[2])
                self._keep_pace(began)
        self.first_byte, self.longest_wait = waits[0], max(waits[1:], default=0)

    def check(self, audio):
        assert self.error is None, f"{self.song['title']!r}: {self.error}"
        assert bytes(self.received) == audio, f"{len(self.received)} of {len(audio)} bytes of {self.song['title']!r}"


def play_all(node, songs):
    """Plays one song after the other; each must come unchanged."""
    for song, audio in songs:
        listener = Listener(node, song)
        listener.run()
        listener.check(audio)


def upload_at_once(nodes, bodies):
    """Uploads bodies[n] through nodes[n], all at the same moment; the answers."""
    start, answers = threading.Barrier(len(nodes)), [None] * len(nodes)

    def upload(number):
        session = requests.Session()
        session.headers["Authorization"] = f"Bearer {nodes[number].token}"
        session.trust_env = False
        start.wait()
        answers[number] = session.post(f"{nodes[number].url}/api/v1/songs", data=bodies[number], timeout=60)

    threads = [threading.Thread(target=upload, args=(number,)) for number in range(len(nodes))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return answers
