# SPDX-License-Identifier: AGPL-3.0-or-later
"""One seed's cluster, model and log, and the checks that compare them."""
import contextlib
import time

from kadenza import BINARY, wait_until
from retention.model import Model
from retention.pool import digest, pool
from retention.world import Refused, call, items, trash, tree, wait_for_none

RECOVERED = "Kadenza recovered/"  # where a restore puts the files that no entry of the list names


def listing(node):
    """What a person sees before they act: {song id: [the file that it plays, its alternates...]}"""
    songs = {}
    for song in items(node, "/songs", limit=500):
        alternates = sorted(pool()[one["hash"]] for one in items(node, f"/songs/{song['id']}/alternates"))
        songs[song["id"]] = [pool()[song["audio_hash"]], *alternates]
    return dict(sorted(songs.items()))


class Run:
    def __init__(self, world):
        self.world, self.model = world, Model()
        self.log, self.began = [], time.monotonic()
        self.upgrading = bool(self.old_nodes())
        self.covered = set()  # while upgrading: the hashes that an upgraded node has stored

    def note(self, text):
        self.log.append(f"{time.monotonic() - self.began:6.1f} s  day {self.model.day:3}  {self.model.step:2}. {text}")

    def perform(self, step, *arguments):
        self.model.step += 1
        try:
            step(self, *arguments)
        except Refused as refusal:
            self.note(f"  refused: {refusal}")
        self.check_bytes()

    def old_nodes(self):
        return [node for node in self.world.nodes if node.binary != BINARY]

    def is_healthy(self):
        return self.world.is_whole and self.world.has_holds()

    def look(self, node):
        self.world.settle(node)
        if self.world.is_whole:
            self.model.synchronized()
        songs = listing(node)
        suspects = [file for file, *_ in songs.values() if file.damage and file not in self.model.written]
        assert not suspects, f"damage has replaced a good file: {suspects}"
        return songs

    # ---- folders

    def read_status(self, node):
        """Tells the model what is reported as backed up; returns the coverage of the other files."""
        status, rest, folder = node.disk.status(), {}, self.model.folders[node.name]
        for path, file in folder.present.items():
            entry = status.get(path, {})
            if entry.get("suspect", False) != (path in folder.suspect):
                rest[path] = "suspect" if entry.get("suspect") else "not suspect"
            elif path in folder.suspect:
                continue
            elif (entry.get("coverage"), entry.get("size")) == ("exact", len(file.content)):
                self.model.backed_up(node.name, path, (node.disk.root / path).stat().st_mtime_ns)
            elif path.split("/")[0] in folder.albums():
                rest[path] = entry.get("coverage")
        return rest

    def scan_and_accept(self, node):
        """Overwriting a song with a shorter one looks like damage, so its owner says that it was meant."""
        folder, problem = self.model.folders[node.name], node.disk.scan()
        if problem or not folder.meant or node in self.old_nodes():
            return problem
        for path in sorted(folder.meant & set(folder.present)):
            node.disk.accept(path)
        folder.meant.clear()
        return node.disk.scan()

    def scan(self, node, wait=True):
        if node not in self.world.running or not self.model.folders[node.name].albums():
            return
        if self.world.is_whole:
            wait_for_none(lambda: self.scan_and_accept(node), f"{node.name} scans its folder")
        elif problem := self.scan_and_accept(node):
            self.note(f"  the scan is incomplete: {problem}")
            return
        self.model.scanned(node.name)
        wait = wait and any(other.stores and other is not node for other in self.world.group(node))
        if wait and self.is_healthy():
            wait_for_none(lambda: self.read_status(node), f"the folder of {node.name} is backed up")
            self.model.take_snapshot(node.name, self.world.now())
        elif wait:
            with contextlib.suppress(TimeoutError):  # nothing promises a backup now
                wait_until(lambda: not {"pending", "unknown"} & set(self.read_status(node).values()), "backed up", 4)
        if rest := self.read_status(node):
            self.note(f"  not backed up on {node.name}: {rest}")

    def catch_up(self):
        self.world.connect()
        if self.upgrading and self.world.is_whole and not self.old_nodes():
            wait_for_none(lambda: not self.world.has_holds(), "the feature level rises")
            self.model.claims = self.claims()
            self.upgrading = False
            for node in self.world.nodes:
                node.disk.must_add = True  # for the companions
                self.model.folders[node.name].backup.clear()
        for node in self.world.nodes if self.world.is_whole else ():
            self.scan(node)

    # ---- checks

    def claims(self):
        if not self.upgrading:
            return self.model.protected()
        self.covered.update(*(node.blobs() for node in self.world.others(*self.old_nodes()) if node.stores))
        return [claim for claim in self.model.protected() if claim.file.hash in self.covered]

    def check_bytes(self):
        """Needs no running node and no command, so it follows every step, on any release."""
        in_folders = {file.hash for folder in self.model.folders.values() for file in folder.present.values()}
        claims, existing = self.claims(), self.world.stored() | in_folders
        lost = [claim for claim in claims if claim.file.hash not in existing]
        assert not lost, f"no disk has these files any more: {lost}"

    def fetch(self, node, wanted):
        """Yields what the product's commands return for the hashes that are still `wanted`."""
        songs = listing(node)
        for song, (file, *_) in songs.items():
            if file.hash in wanted:
                yield node.audio(song).content
        if entries := [entry["id"] for entry in trash(node) if entry["hash"] in wanted]:
            yield from self.world.restored(node, "trash", "restore", *entries).values()
        for source in self.world.nodes:
            if source.disk.id and any(file.hash in wanted for _, file in self.model.folders[source.name].history):
                yield from self.world.restored(node, "folder", "restore", source.disk.id).values()
        for song, (_, *alternates) in songs.items():
            for file in (file for file in alternates if file.hash in wanted):
                self.note(f"  {node.name} chooses {file} for {song[:4]} to fetch it")
                call(node, "POST", f"/songs/{song}/alternates/{file.hash}/choose")
                yield node.audio(song).content

    def check_fetchable(self, node):
        wanted = {claim.file.hash for claim in self.claims()}
        self.note(f"  {node.name} must return {len(wanted)} files")

        def unfetched():
            self.check_bytes()
            for content in self.fetch(node, wanted):
                wanted.discard(digest(content))
            return [claim for claim in self.claims() if claim.file.hash in wanted]

        wait_for_none(unfetched, f"a command on {node.name} returns each protected file")
        for source in self.world.nodes:
            self.check_restore(node, source)

    def check_restore(self, node, source, snapshot=None):
        """The folder comes back with its paths, bytes and times, as it was last or at a snapshot."""
        folder = self.model.folders[source.name]
        options = ["--at", f"@{snapshot.time:.3f}"] if snapshot else []
        wanted = {(path, claim.file, modified) for path, (claim, modified) in (snapshot or folder).backup.items()
                  if self.model.day < claim.until}

        def differences():
            with self.world.restoring(node, "folder", "restore", source.disk.id, *options) as target:
                found = {(path, pool()[digest(content)], (target / path).stat().st_mtime_ns)
                         for path, content in tree(target).items() if not path.startswith(RECOVERED)}
            extra = {(path, file) for path, file, _ in found
                     if (path, file) not in folder.ever or (snapshot and path not in snapshot.paths)}
            return (wanted - found or extra) and f"lacks {wanted - found}, should not have {extra}, has {found}"

        if wanted:
            wait_for_none(differences, f"{node.name} restores the folder of {source.name}")

    def copies(self, files):
        """Without covers, which the library keeps for 30 days after their last use."""
        files = [file for file in files if file.extension != "jpg"]
        return [(node.name, file) for node in self.world.nodes for file in files if file.hash in node.blobs()]

    def check_trash(self):
        """A file that nothing keeps any more is in every node's trash, where its days are counted."""
        def hidden():
            listed = {file for files in self.look(self.world.nodes[0]).values() for file in files}
            entries = trash(self.world.nodes[0])
            self.model.start_countdowns(listed | {pool()[one["hash"]] for one in entries if one["cause"] == "unlisted"})
            new = {file for file, days in self.model.unwanted.items() if days == 0 and self.model.protects(file)}
            return self.copies(new - {pool()[entry["hash"]] for entry in entries})

        wait_for_none(hidden, "the trash lists the released files")

    def check_freed(self, files):
        self.note(f"  {len(files)} files must be freed")
        wait_for_none(lambda: self.copies(files), "the space is freed")

    def state(self):
        lines = []
        for node in self.world.nodes:
            lines += [f"{node.name} stores {sorted(file for file in pool().values() if file.hash in node.blobs())}",
                      f"  folder {self.model.folders[node.name].present}"]
            if node in self.world.running and node.process.poll() is None:
                lines += [f"  song {song[:4]} {files}" for song, files in listing(node).items()]
                lines += [f"  trash {pool()[one['hash']]} {one['cause']} {one.get('path', '')}" for one in trash(node)]
        return lines
