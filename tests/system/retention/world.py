# SPDX-License-Identifier: AGPL-3.0-or-later
"""Real nodes with music disks, a network that splits, and a calendar."""
import base64
import contextlib
import functools
import json
import os
import shutil
import socket
import sqlite3
import subprocess
import tempfile
import time
from pathlib import Path

from cluster import Cluster, Partition, base32, id_of, live_contacts, usable_members
from hosts import faketime
from kadenza import BINARY, Refused, control, size_of, wait_until

HOLDS_LEVEL = 8
DAY_MS = 86_400_000
QUIET_SECONDS = 0.3
TIMEOUT = 180
SHORT_GRACE = ["--grace", "5s"]  # lets absences outlast it, and makes repair frequent


def command(node, *arguments):
    """Retries on exit code 3: after a partition, a node may need a minute to reach every replica again."""
    result = None

    def unavailable():
        nonlocal result
        result = node.cli(*arguments, "--data", node.data, "--json", timeout=TIMEOUT)
        if result.returncode == 3:
            print("retrying", result)
        return result.returncode == 3 and result

    wait_for_none(unavailable, "the command reaches the other nodes")
    assert result.returncode in (0, 1), result
    if result.returncode:
        raise Refused(result.stdout + result.stderr)
    return json.loads(result.stdout)


@functools.cache
def keeps_originals(binary):
    """Whether the release has `folder restore --originals`."""
    return b"--originals" in subprocess.check_output([binary, "folder", "restore", "--help"])


def call(node, method, path, **options):
    response = node.request(method, path, timeout=TIMEOUT, **options)
    assert response.status_code != 500, response.text
    if not response.ok:
        raise Refused(f"{response.status_code} {response.json()['detail']}")
    return response.json() if response.content else None


def items(node, path, **params):
    """Waits while the node catches up. Empty if the route is newer than the node, or if it was cut off before it had
    caught up, which no waiting ends."""
    response = None

    def refusal():
        return response.json().get("message_id") if response.status_code == 503 else None

    def has_answered():
        nonlocal response
        response = node.get(path, params=params)
        return refusal() != "node_catching_up"

    wait_until(has_answered, "the node catches up", TIMEOUT)
    if refusal() == "node_not_caught_up":
        return []
    assert response.status_code in (200, 404), f"{path}: {response.text}"
    return response.json().get("items", [])


def trash(node):
    return items(node, "/trash", limit=500)


def wait_for_none(problems, what):
    """Waits until `problems` returns nothing and is not refused. A failure shows its last answer."""
    last = None

    def solved():
        nonlocal last
        try:
            last = problems()
        except Refused as refusal:
            last = refusal
        if last and time.monotonic() > began + 3:
            time.sleep(1)  # some checks start processes
        return not last

    began = time.monotonic()
    with contextlib.suppress(TimeoutError):
        wait_until(solved, what, TIMEOUT)
    assert not last, f"not within {TIMEOUT} s: {what}: {last}"


def is_listening(node):
    """Far cheaper to poll than a request."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", node.port)) == 0


def uptime_ms(node, add=0):
    with contextlib.closing(sqlite3.connect(node.data / "library.db", timeout=TIMEOUT)) as database, database:
        if add:
            database.execute("UPDATE totals SET value = value + ? WHERE name = 'uptime_ms'", (add,))
        # The first release has no such row.
        return database.execute("SELECT coalesce(max(value), 0) FROM totals WHERE name = 'uptime_ms'").fetchone()[0]


def catalogue_digests(node):
    request = {"shards": base64.b64encode(b"\xff" * 32).decode()}
    return control(node, "rpc", node=node.name, method="Catalogue.Digests", request=request).get("digests")


def tree(root):
    """{relative path: content}, also where the whole path would be too long to open."""
    files = {}
    for directory, _, names, descriptor in os.fwalk(root):
        for name in names:
            with open(os.open(name, os.O_RDONLY, dir_fd=descriptor), "rb") as file:
                files[str(Path(directory, name).relative_to(root))] = file.read()
    return files


class MusicDisk:
    """A node's library folder."""

    def __init__(self, node):
        self.node, self.root = node, node.home / "Music"
        self.id = None  # while the folder is not added
        self.must_add = False  # although it has an id: the node has lost it, or has it from 0.5.0
        self.root.mkdir()

    @property
    def is_dead(self):
        return not self.root.exists()

    def write(self, path, content, keep_time=False):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        partial = self.root.with_name("partial")
        partial.write_bytes(content)
        if keep_time:
            shutil.copystat(self.root / path, partial)
        partial.replace(self.root / path)

    def die(self):
        shutil.rmtree(self.root.rename(self.root.with_name("dead")))

    def scan(self, full=False):
        """Adds the folder if necessary. Returns why it was not read completely, if so."""
        if self.must_add or not self.id:
            self.id = control(self.node, "folder.add", path=str(self.root), id=self.id or "")["id"]
            self.must_add = False
        ticket = control(self.node, "folder.scan", folder=self.id, full=full)["folders"][0]["requested"]

        def ended():
            (folder,) = control(self.node, "folder.progress", folder=self.id, scan=ticket)["folders"]
            return folder["completed"] >= ticket and folder

        folder = wait_until(ended, f"{self.node.name} ends its scan", TIMEOUT)
        if (folder.get("problem") or {}).get("message_id") == "folder_only_strays" and not full:
            return self.scan(full=True)  # as that message advises
        failures = [warning for warning in folder["warnings"]
                    if "inotify" not in warning["detail"] and warning.get("message_id") != "folder_owner_disabled"]
        return folder.get("problem") or failures

    def accept(self, path):
        control(self.node, "folder.accept", folder=self.id, path_base32=base32(path.encode()))

    def status(self):
        return {file["path"]: file for file in control(self.node, "folder.files", folder=self.id)["files"]}


class World(Cluster):
    """Each node has a `disk`, and `stores` unless it runs with --no-replicas."""

    def __init__(self, new_node, folder):
        super().__init__(new_node)
        self.folder = folder
        self.day = 0
        self.running = []
        self.away = None  # the node that is cut off from the others
        self.full = []  # the nodes that have no space left
        self.common_options = [*SHORT_GRACE, "--threads", "1"]
        self.backups = {}  # node: its archive, the id that its folder had, and those of the other nodes
        self.backed_up_before_holds = set()  # the nodes whose archived folder has no companions yet
        self._partition = contextlib.ExitStack()

    def _new_machine(self, options, binary):
        node = self.add(*self.common_options, *options, start=False, through_a_way=True, token="later")
        node.member_options = [option for option in node.options if option not in ("--join", "later")]
        node.binary, node.stores, node.disk = binary, "--no-replicas" not in options, MusicDisk(node)
        return node

    def _enrol(self, node, token=None):
        node.options = list(node.member_options)
        if self.running:
            token = token or control(self.running[0], "invite", name="", expires_seconds=3600)["token"]
            node.options += ["--join", token]
        self.start(node)
        id_of(node)
        self.connect()

    def join(self, *options, binary=BINARY, prefix=()):
        node = self._new_machine(options, binary)
        node.own_prefix = prefix
        self._enrol(node)
        return node

    def start_apart(self, *options, standalone):
        """The world of a friend who begins alone. `options` apply once merge() has made the node a member."""
        node, apart = self._new_machine(options, BINARY), World(self.new_node, self.folder)
        apart.nodes.append(self.nodes.pop())
        node.standalone = standalone
        node.options = [] if standalone else [option for option in node.member_options if option != "--no-replicas"]
        apart.start(node)
        return apart

    def merge(self, apart):
        apart.stop(node := apart.nodes.pop())
        node.standalone = False
        self.nodes.append(node)
        self._enrol(node)

    def start(self, *nodes):
        for node in nodes:
            shutil.rmtree(node.data / "cache", ignore_errors=True)  # it would hide a loss
            # A day ahead of the files' times, so that a scan does not wait for them to settle.
            node.command_prefix = [*getattr(node, "own_prefix", ()), *faketime(self.folder.parent),
                                   f"FAKETIME=+{self.day + 1}d"]
            node.launch()
        for node in nodes:
            wait_until(lambda: is_listening(node) or node.process.poll() is not None, f"{node.name} listens", TIMEOUT)
            wait_until(node.is_ready, f"{node.name} is ready", TIMEOUT)
        self.running = [node for node in self.nodes if node in nodes or node in self.running]

    def stop(self, node, kill=False):
        self.running.remove(node)
        if kill:
            node.kill()
        else:
            assert node.stop() == 0

    def upgrade(self, *nodes, binary=BINARY):
        """These nodes at once; all by default. Those that were off start too."""
        nodes = nodes or self.nodes
        for node in nodes:
            if node in self.running:
                self.stop(node)
            node.binary = binary
        self.start(*nodes)
        self.connect()

    def replace_data(self, node, as_successor=False):
        """The node's data disk dies. It is removed, and joins as a new member."""
        if node in self.running:
            self.stop(node, kill=True)
        shutil.rmtree(node.data)
        self.backups.pop(node, None)
        removal = ("invite", "--replace") if as_successor else ("remove",)
        token = command(self.running[0], "cluster", *removal, node.name, "--yes").get("token")
        del node.id
        if "--write-quorum" in node.member_options:  # only the founder may give it
            at = node.member_options.index("--write-quorum")
            del node.member_options[at:at + 2]
        node.disk.must_add = not as_successor
        self._enrol(node, token)

    def back_up(self, node):
        """As docs/operations/nodes.md says. tar exits with 1 if a running node changes a file."""
        archive = node.home / "backup.tar"
        self.backed_up_before_holds.discard(node)
        left_out = ["library.db*", "search", "cache", "transcodes", "invitations", "account-invitations", "ballast"]
        result = subprocess.run(["tar", "--create", "--file", archive, "--directory", node.data,
                                 *(f"--exclude=./{name}" for name in left_out), "."], capture_output=True)
        assert result.returncode in (0, 1), result.stderr
        self.backups[node] = archive, None if node.disk.must_add else node.disk.id, set(map(id_of, self.others(node)))

    def restore_backup(self, node):
        """Then its owner sets the library folder up again as it was last."""
        archive, folder, known = self.backups[node]
        self.stop(node, kill=True)
        shutil.rmtree(node.data)
        node.data.mkdir(0o700)
        subprocess.run(["tar", "--extract", "--file", archive, "--directory", node.data], check=True)
        if known and not known & set(map(id_of, self.others(node))):
            self.copy_cluster_document(node)
        self.start(node)
        self.connect()
        if folder not in (None, node.disk.id):
            wait_for_none(lambda: not control(node, "folder.remove", folder=folder, forget=True), "it is forgotten")
        node.disk.must_add = folder != node.disk.id or node in self.backed_up_before_holds

    def copy_cluster_document(self, node):
        """As its log advises a stopped node that knows only members that have been replaced since."""
        shutil.copy(self.others(node)[0].data / "cluster-document", node.data)

    def shorten_grace(self):
        """Until their next start, for nodes whose default of 15 minutes is too long to wait for."""
        for node in [node for node in self.running if "--grace" not in node.options]:
            self.stop(node)
            options, node.options = node.options, node.options + SHORT_GRACE
            self.start(node)
            node.options = options
        self.connect()

    def fill(self, nodes):
        """Their capacity becomes what they store."""
        for node in nodes:
            self.stop(node)
            node.options += ["--capacity", str(1 + size_of(node.blobs().values()))]
        self.full = nodes
        self.start(*nodes)
        self.connect()

    def make_space(self):
        nodes, self.full = self.full, []
        for node in nodes:
            self.stop(node)
            del node.options[-2:]
        self.start(*nodes)

    def cut_off(self, node):
        self.away = node
        self._partition.enter_context(Partition([node], self.others(node)))

    def heal(self):
        self.away = None
        self._partition.close()

    @property
    def is_whole(self):
        return not self.away and self.running == self.nodes

    def friends(self, node):
        """The nodes that can back up this one's folder."""
        return [other for other in self.others(node) if other.stores]

    def group(self, node):
        """The running nodes on this one's side of the partition."""
        return [other for other in self.running if (other is self.away) == (node is self.away)]

    @property
    def is_standalone(self):
        return self.nodes[0].standalone

    def moment(self):
        """A time between the last scan and the next. The nodes count whole milliseconds."""
        now = time.time_ns() // 1_000_000
        wait_until(lambda: time.time_ns() // 1_000_000 > now, "the millisecond has ended")
        return (now + (self.day + 1) * DAY_MS) / 1000

    def connect(self):
        """Waits until each node reaches those of its group that store; the others are in no routing table."""
        def unreached(node):
            wanted = {id_of(other) for other in self.group(node) if other.stores and other is not node}
            return wanted and (wanted - usable_members(node) or wanted - live_contacts(node))

        for node in self.running:
            wait_for_none(functools.partial(unreached, node), f"{node.name} reaches the other nodes")

    def has_holds(self):
        """False on 0.5.0, and on a cluster of 0.6.0 that has only just formed."""
        if self.is_standalone:
            return True
        return all(control(node, "members")["feature_level"] >= HOLDS_LEVEL for node in self.running)

    def wait_same_catalogue(self, node):
        """Waits until the node's group has one catalogue that has stopped changing."""
        def differing():
            before = catalogue_digests(node)
            time.sleep(QUIET_SECONDS)
            return [other.name for other in self.group(node) if catalogue_digests(other) != before]

        if not self.is_standalone:
            wait_for_none(differing, f"the catalogues agree with that of {node.name}")

    def pass_days(self, days):
        """Nodes that are off gain no running time. The others restart, which brings their next expiry pass forward."""
        nodes = list(self.running)
        for node in nodes:
            self.stop(node)
        uptimes = {node: uptime_ms(node, add=days * DAY_MS) for node in nodes}
        for clock in (node.data / "blobs/attic/running-seconds" for node in nodes):
            if clock.exists():
                clock.write_text(str(int(clock.read_text()) + days * DAY_MS // 1000))
        self.day += days
        self.start(*nodes)
        self.connect()
        for node in nodes:
            # A pass adds to the running time, but only on a node that stores something which could expire.
            with contextlib.suppress(TimeoutError):
                wait_until(lambda: uptime_ms(node) > uptimes[node], "an expiry pass", 8 if trash(node) else 0)

    def stored(self):
        """The hashes in all blob stores."""
        return {name for node in self.nodes for name in node.blobs()}

    @contextlib.contextmanager
    def restoring(self, node, *arguments):
        """Runs `folder restore` or `trash restore` into a temporary directory."""
        with tempfile.TemporaryDirectory(dir=self.folder) as target:
            result = node.cli(*arguments, "--to", target, "--data", node.data, timeout=TIMEOUT)
            assert result.returncode in (0, 1), result.stderr
            yield Path(target)

    def restored(self, node, *arguments):
        with self.restoring(node, *arguments) as target:
            return tree(target)
