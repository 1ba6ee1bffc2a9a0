# SPDX-License-Identifier: AGPL-3.0-or-later
"""One seed's cluster, model and log, and the checks that compare them."""
import collections
import contextlib
import functools
import time

from kadenza import BINARY, wait_until
from retention.model import Model
from retention.pool import digest, pool
from retention.world import Refused, call, items, keeps_originals, trash, tree, wait_for_none

RECOVERED = "Kadenza recovered/"  # where a restore puts the files that no entry of the list names
# The share of steps that may be refused: of those on a healthy cluster, and of all.
REFUSED_WHILE_HEALTHY, REFUSED_IN_ALL = 1 / 5, 1 / 3


def files_of(hashes):
    return {pool()[name] for name in hashes if name in pool()}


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
        self.model.has_holds = not self.old_nodes() or world.has_holds()
        self.unlisted_folders = []  # their nodes died before another learnt of them
        self.covered = set()  # until there are holds: the hashes that an upgraded node has stored
        # The folders that do not leave originals in the trash, where 0.6.0 put them.
        self.upgraded = {node.name for node in world.others(*self.old_nodes())}
        self.performed, self.refused = collections.Counter(), collections.Counter()  # by whether the cluster was whole

    def note(self, text):
        self.log.append(f"{time.monotonic() - self.began:6.1f} s  day {self.model.day:3}  {self.model.step:2}. {text}")

    def perform(self, step, *arguments):
        self.model.step += 1
        whole = self.world.is_whole
        self.performed[whole] += 1
        try:
            step(self, *arguments)
        except Refused as refusal:
            self.refused[whole] += 1
            self.note(f"  refused: {refusal}")
        self.check_bytes()

    def old_nodes(self):
        return [node for node in self.world.nodes if node.binary != BINARY]

    def is_healthy(self):
        return self.world.is_whole and not self.world.full and self.world.has_holds()

    def allow_for_old_nodes(self):
        """Call it when time or a person may have expired a part of the trash."""
        if self.old_nodes():
            self.model.expire_without_proof()

    def look(self, node):
        self.world.wait_same_catalogue(node)
        if self.world.is_whole:
            self.model.synchronized()
        songs = listing(node)
        suspects = [file for file, *_ in songs.values() if file.damage and file not in self.model.written]
        assert not suspects, f"damage has replaced a good file: {suspects}"
        return songs

    # ---- folders

    def read_status(self, node):
        """Tells the model what is reported as backed up; returns what is wrong with the other files."""
        status, rest, folder = node.disk.status(), {}, self.model.folders[node.name]
        copied = set().union(*(friend.blobs() for friend in self.world.others(node)))
        folder.flagged = {path for path in folder.doubtful & set(folder.present) if status.get(path, {}).get("suspect")}
        folder.ever_flagged |= {(path, folder.present[path]) for path in folder.flagged}
        for path, file in folder.present.items():
            entry = status.get(path, {})
            suspect = entry.get("suspect", False)
            exact = not suspect and (entry.get("coverage"), entry.get("size")) == ("exact", len(file.content))
            if suspect != (path in folder.suspect or path in folder.flagged):
                rest[path] = "suspect" if suspect else "not suspect"
                continue
            if exact:
                self.model.backed_up(node.name, path, (node.disk.root / path).stat().st_mtime_ns)
                if node not in self.old_nodes():
                    self.model.retags_proved(node.name, path)
            if not file.audio and path.split("/")[0] not in folder.albums():
                continue
            if not exact and not suspect:
                rest[path] = entry.get("coverage")
            elif file.content and file.hash not in copied:
                rest[path] = "on no other node"
        return rest

    def scan(self, node, wait=True):
        """While a friend is online with space, every file must get backed up. Earlier releases do not promise that."""
        present = self.model.folders[node.name].present.values()
        if node not in self.world.running or not any(file.track or (file.audio and node.disk.id) for file in present):
            return
        is_old = node in self.old_nodes()
        if self.world.is_whole and not is_old:
            wait_for_none(node.disk.scan, f"{node.name} scans its folder")
        elif problem := node.disk.scan():
            self.note(f"  the scan is incomplete: {problem}")
            return
        self.model.scanned(node.name)
        wait = wait and set(self.world.friends(node)) & set(self.world.group(node)) - set(self.world.full)
        if wait and self.is_healthy() and not is_old:
            wait_for_none(lambda: self.read_status(node), f"the folder of {node.name} is backed up")
            self.model.take_snapshot(node.name, self.world.moment())
            return
        if wait:
            with contextlib.suppress(TimeoutError):  # its file list may be out of reach
                wait_until(lambda: not {"pending", "unknown"} & set(self.read_status(node).values()), "backed up", 4)
        if rest := self.read_status(node):
            self.note(f"  not backed up on {node.name}: {rest}")

    def catch_up(self, first=None):
        self.world.connect()
        if not self.model.has_holds and self.world.is_whole and not self.old_nodes():
            self.model.claims = self.claims()
            self.model.has_holds = True
            self.world.backed_up_before_holds = set(self.world.backups)
            for node in self.world.nodes:
                node.disk.must_add = True  # for the companions
                self.model.folders[node.name].backup.clear()
        for node in sorted(self.world.nodes, key=lambda node: node is not first) if self.world.is_whole else ():
            self.scan(node)

    # ---- checks

    def claims(self):
        if self.model.has_holds:
            return self.model.protected()
        self.covered.update(*(node.blobs() for node in self.world.others(*self.old_nodes()) if node.stores))
        return [claim for claim in self.model.protected() if claim.file.hash in self.covered]

    def check_bytes(self):
        """Needs no running node and no command, so it follows every step, on any release."""
        in_folders = {file for folder in self.model.folders.values() for file in folder.present.values()}
        lost = self.model.unsatisfied(self.claims(), files_of(self.world.stored()) | in_folders)
        assert not lost, f"no disk has these files any more: {lost}"

    def check_most_steps_succeeded(self):
        assert self.refused[True] <= REFUSED_WHILE_HEALTHY * self.performed[True], "a healthy cluster refuses too much"
        assert self.refused.total() <= REFUSED_IN_ALL * self.performed.total(), "too many steps were refused"

    def fetch_backup(self, node, source, is_wanted):
        """Yields the folder's originals and its last versions, as long as one of its files is wanted."""
        folder = self.model.folders[source.name]
        reader = node if keeps_originals(node.binary) else None
        if source.disk.id and reader and any(map(is_wanted, folder.gone() - set(folder.latest.values()))):
            yield from self.world.restored(reader, "folder", "restore", source.disk.id, "--originals").values()
            reader = None
        if source.disk.id and any(is_wanted(file) for _, file in folder.history):
            options = ["--replaced"] * (node.binary == BINARY)
            yield from self.world.restored(node, "folder", "restore", source.disk.id, *options).values()
        if source.disk.id and reader and any(is_wanted(file) for _, file in folder.history):
            yield from self.world.restored(reader, "folder", "restore", source.disk.id, "--originals").values()

    def fetch(self, node, is_wanted):
        """Yields what the product's commands return for the files that are still wanted."""
        songs = listing(node)
        for song, (file, *_) in songs.items():
            if is_wanted(file):
                yield node.audio(song).content
        if entries := [entry["id"] for entry in trash(node) if is_wanted(pool()[entry["hash"]])]:
            yield from self.world.restored(node, "trash", "restore", *entries).values()
        for source in self.world.nodes:
            yield from self.fetch_backup(node, source, is_wanted)
        for song, (_, *alternates) in songs.items():
            for file in filter(is_wanted, alternates):
                self.note(f"  {node.name} chooses {file} for {song[:4]} to fetch it")
                call(node, "POST", f"/songs/{song}/alternates/{file.hash}/choose")
                yield node.audio(song).content

    def wait_fetched(self, claims, fetch, what):
        def unfetched():
            self.check_bytes()
            for content in fetch(lambda file: any(self.model.satisfies(file, claim) for claim in claims)):
                claims[:] = self.model.unsatisfied(claims, files_of([digest(content)]))
            return claims

        if claims:
            wait_for_none(unfetched, what)

    def check_originals(self, node):
        """An overwritten recording is part of its folder's backup. Release 0.6.0 put it in the trash."""
        for source in self.world.others(*self.old_nodes()):
            claims = [claim for claim in self.claims() if claim.folder == source.name and self.model.is_original(claim)]
            self.wait_fetched(claims, functools.partial(self.fetch_backup, node, source),
                              f"the backup of {source.name} has its originals")
            self.upgraded.add(source.name)

    def check_fetchable(self, node):
        self.note(f"  {node.name} must return {len({claim.file for claim in self.claims()})} files")
        self.wait_fetched(self.claims(), functools.partial(self.fetch, node),
                          f"a command on {node.name} returns each protected file")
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
        files = {file for file in files if file.extension != "jpg"}
        return [(node.name, file) for node in self.world.nodes for file in files & files_of(node.blobs())]

    def check_trash(self):
        """A file that nothing keeps any more is in every node's trash, where its days are counted."""
        def hidden():
            listed = {file for files in self.look(self.world.nodes[0]).values() for file in files}
            entries = trash(self.world.nodes[0])
            self.model.start_countdowns(listed | {pool()[one["hash"]] for one in entries if one["cause"] == "unlisted"})
            new = {file for file, days in self.model.unwanted.items() if days == 0 and self.model.protects(file)}
            return self.copies(new - {pool()[entry["hash"]] for entry in entries})

        wait_for_none(hidden, "the trash lists the released files")

    def kept_by_outdated_replicas(self):
        """A file that a replica had in place of an expired song's later one begins another 30 days as `unlisted`.
        If the replica is two retags behind when the old tags expire, they become an alternate. And if a song's
        file was lost before its backup, the replicas keep its earlier one."""
        node = self.world.nodes[0]
        songs, stored = listing(node).values(), files_of(self.world.stored())
        alternates = {file for _, *others in songs for file in others}
        lost = {file for file, *_ in songs} - stored
        return ({pool()[one["hash"]] for one in trash(node) if one["cause"] == "unlisted"} |
                {file for file in stored if any(map(file.is_version_of, lost))} |
                {file for file in alternates for folder in self.model.folders.values() if len(folder.retags(file)) > 1})

    def check_freed(self, files, or_outdated=False):
        def left():
            return self.copies({*files} - (self.kept_by_outdated_replicas() if or_outdated and files else set()))

        self.note(f"  {len(files)} files must be freed")
        wait_for_none(left, "the space is freed")

    def state(self):
        lines = []
        for node in self.world.nodes:
            lines += [f"{node.name} stores {sorted(files_of(node.blobs()))}",
                      f"  folder {self.model.folders[node.name].present}"]
            if node in self.world.running and node.process.poll() is None:
                lines += [f"  song {song[:4]} {files}" for song, files in listing(node).items()]
                lines += [f"  trash {pool()[one['hash']]} {one['cause']} {one.get('path', '')}" for one in trash(node)]
                with contextlib.suppress(Refused):
                    lines += [f"  status {entry}" for entry in (node.disk.status() if node.disk.id else {}).values()]
        return lines
