# SPDX-License-Identifier: AGPL-3.0-or-later
"""A user who runs any command but an explicit purge on any node, with --yes. Unlike the rest of the model, this knows
nothing of what the commands mean. It only notes which versions have reached the friend's disk."""
import collections
import contextlib
import shutil

from kadenza import wait_until
from retention.pool import companions, damaged, degraded, digest, every_format, pool, retags, tunes
from retention.world import TIMEOUT, Refused, call, control, items, tree, wait_for_none

DAYS = 300


class Careless:
    """The first node has the folder, and the second is the friend."""

    def __init__(self, world, random):
        self.world, self.random = world, random
        self.owner, self.friend = world.nodes[:2]
        self.disk = self.owner.disk
        self.reached = {}  # (path, file): the folder's id and a time at which it had that version, unless suspect
        self.succeeded = collections.Counter()
        self.is_read = False  # the owner's node is known to read the folder

    def files(self):
        return {path: pool()[digest(content)] for path, content in sorted(tree(self.disk.root).items())}

    def run(self, node, *arguments):
        result = node.cli(*arguments, env={"KADENZA_DATA": str(node.data)}, timeout=TIMEOUT)
        print(f"day {self.world.day}: {node.name}:", *arguments, "->", result.returncode, result.stderr[:200])
        assert result.returncode in (0, 1, 3), result.stderr
        self.succeeded[arguments[1]] += result.returncode == 0
        return result.returncode == 0

    def back_up(self):
        """The owner adds her folder again if she has lost it."""
        if not self.is_read:
            if not self.disk.id or not self.run(self.owner, "folder", "add", self.disk.root, "--id", self.disk.id,
                                                "--yes", "--no-wait"):
                self.disk.id = None
            self.is_read = True
        with contextlib.suppress(Refused):
            if problem := self.disk.scan(full=True):
                return print("not scanned:", problem)
            moment, status = self.world.moment(), self.disk.status()
            listed = {path: file for path, file in self.files().items() if path in status and file.content}
            with contextlib.suppress(TimeoutError):
                wait_until(lambda: {file.hash for file in listed.values()} <= set(self.friend.blobs()), "a backup", 10)
            at = int(moment * 1000)
            current = {one["hash"] for one in control(self.owner, "folder.backup", folder=self.disk.id, at=at)["files"]}
            for path, file in listed.items():
                if file.hash in self.friend.blobs() and not self.reached.get((path, file)):
                    is_current = file.hash in current and not status[path].get("suspect")
                    self.reached[path, file] = (self.disk.id, moment) if is_current else None

    # ---- what happens to the folder

    def add(self):
        album = f"Album {self.random.randrange(3)}"
        for file in self.random.sample(tunes() + every_format(), 2) + [self.random.choice(companions())]:
            self.disk.write(f"{album}/{self.random.randrange(3)}.{file.extension}", file.content)

    def change(self, path, file):
        if versions := self.random.choice([retags, retags, degraded, damaged])(file):
            self.disk.write(path, self.random.choice(versions).content)

    def rename(self, path, file):
        (self.disk.root / path).replace((self.disk.root / path).with_stem(f"moved {self.random.randrange(3)}"))

    def delete(self, path, file):
        (self.disk.root / path).unlink()

    def edit(self):
        files = self.files()
        for path in self.random.sample(list(files), min(3, len(files))):
            self.random.choice([self.change, self.change, self.rename, self.delete])(path, files[path])
        self.add()
        self.back_up()

    # ---- commands

    def give_up(self, node):
        for arguments in self.random.sample([("prune", self.disk.id, "--all"), ("accept", self.disk.root),
                                             ("drop-old-tags", self.disk.id)], 2):
            self.run(self.random.choice([node, self.owner]), "folder", *arguments, "--yes")

    def empty_trash(self, node):
        self.run(node, "trash", "empty", "--yes")

    def remove_songs(self, node):
        for song in items(node, "/songs", limit=500):
            with contextlib.suppress(Refused):
                call(node, "DELETE", f"/songs/{song['id']}")

    def forget(self, node):
        self.run(node, "folder", "remove", self.disk.id, "--forget", "--yes", *["--songs"] * self.random.randrange(2))
        self.is_read = False

    def stop_reading(self, node):
        self.run(self.owner, "folder", "remove", self.disk.id, "--yes")
        self.is_read = False

    def take_over(self, node):
        """With a copy of the files, on which the node then relies, and which is then lost."""
        copy = node.home / f"copy {self.random.random()}"
        shutil.copytree(self.disk.root, copy)
        self.run(node, "folder", "add", copy, "--id", self.disk.id, "--release-copies", "--yes")
        shutil.rmtree(min(copy.iterdir()))
        self.run(node, "folder", "prune", copy, "--all", "--yes")
        self.run(node, "folder", "remove", copy, "--yes", *["--forget"] * self.random.randrange(2))
        shutil.rmtree(copy)
        self.is_read = False

    def keep_one_copy(self, node):
        self.run(node, "cluster", "replication", "--replicas", 1, "--write-quorum", 1, "--yes")

    def blunder(self):
        mistakes = [self.give_up] * 3 + [self.empty_trash] * 3 + [self.remove_songs, self.forget, self.take_over,
                                                                  self.keep_one_copy, self.stop_reading]
        self.random.choice(mistakes)(self.random.choice(self.world.nodes))

    def given_up(self):
        stored = self.world.stored()
        return {file for _, file in self.reached if file.hash not in stored}

    def give_everything_up(self):
        """Forgetting may be refused, or hand the folder back to a former node, so this has to be repeated."""
        for node in self.world.nodes:
            self.run(node, "folder", "remove", self.disk.id, "--yes")
            self.run(node, "folder", "remove", self.disk.id, "--forget", "--yes")
            self.remove_songs(node)
            self.empty_trash(node)
        return self.given_up()

    def lose_everything(self):
        shutil.rmtree(self.disk.root)
        for _ in range(2):
            self.give_everything_up()
            self.world.pass_days(31)
        wait_for_none(lambda: not self.give_everything_up(), "the user has done harm")
        self.world.pass_days(DAYS - 62)

    # ---- checks

    def check(self):
        assert self.given_up() and self.succeeded["empty"], "the user has done no harm, so this run shows nothing"
        assert 2 * sum(map(bool, self.reached.values())) > len(self.reached), "too few versions have a date"
        target = self.world.folder / "rescued"
        self.friend.cli("rescue", self.friend.data, "--to", target, "--all-versions")
        rescued = {digest(content) for content in tree(target).values()} if target.exists() else set()
        lost = [version for version in self.reached if version[1].hash not in rescued | self.world.stored()]
        assert not lost, f"the friend's disk has lost {lost}"
        for folder, moment in sorted(set(self.reached.values()) - {None}):
            def lacking():
                found = self.world.restored(self.owner, "folder", "restore", folder, "--at", f"@{moment:.3f}")
                return [(path, file) for (path, file), when in self.reached.items()
                        if when == (folder, moment) and found.get(path) != file.content]

            wait_for_none(lacking, f"the versions of {moment} are restored")


def run_careless(world, random, *options, nodes=2):
    for _ in range(nodes):
        world.join(*options)
    user = Careless(world, random)
    for _ in range(6):
        user.edit()
        for _ in range(3):
            user.blunder()
    user.lose_everything()
    user.check()
