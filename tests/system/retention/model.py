# SPDX-License-Identifier: AGPL-3.0-or-later
"""Which files must be kept and which must be freed, by the test's own steps. Nothing here talks to a node."""
import collections
import dataclasses
import math

from retention.pool import File

RETENTION_DAYS = 30


@dataclasses.dataclass
class Claim:
    """One reason why a file must be kept: it was acknowledged for a song, or reported as backed up at a path."""

    file: File
    step: int
    song: str = ""
    folder: str = ""  # the name of its node
    path: str = ""
    follows_folder: bool = False  # the song may have come from a folder's file with these bytes
    until: float = math.inf  # the first day on which it may be gone

    def __repr__(self):
        reason = f"backed up as {self.folder}:{self.path}" if self.folder else f"acknowledged for {self.song[:4]}"
        end = "never released" if self.until == math.inf else f"kept until day {self.until}"
        return f"{self.file}, {reason} in step {self.step}, {end}"


@dataclasses.dataclass
class Folder:
    present: dict = dataclasses.field(default_factory=dict)  # path: file
    latest: dict = dataclasses.field(default_factory=dict)  # the same, with deleted files
    history: set = dataclasses.field(default_factory=set)  # each (path, file) that the file list may still have
    unscanned: set = dataclasses.field(default_factory=set)  # files written or deleted since the last complete scan

    def gone(self):
        return {file for _, file in self.history} - set(self.present.values())


class Model:
    """Steps record a release before they request it, since a request that fails may still take effect."""

    def __init__(self):
        self.day = self.step = 0
        self.claims = []
        self.folders = collections.defaultdict(Folder)
        self.written = set()  # files that any folder has ever had
        self.in_flight = {}  # file: `until` of a release that some node may not know yet
        self.released = set()  # files whose last mention was a release
        self.unwanted = {}  # file: the days that every node has run since all reasons to keep it ended

    def protected(self):
        return [claim for claim in self.claims if self.day < claim.until]

    def protects(self, file):
        return any(claim.file == file for claim in self.protected())

    def overdue(self):
        return {file for file, days in self.unwanted.items() if days > RETENTION_DAYS}

    def pass_days(self, days, on_every_node):
        self.day += days
        if on_every_node:
            self.unwanted = {file: age + days for file, age in self.unwanted.items()}

    def synchronized(self):
        """Every node knows of every step."""
        self.in_flight.clear()

    def start_countdowns(self, listed):
        """A released file can still be `listed` for another song, since scans and conflicts create songs."""
        held = {file for folder in self.folders.values() for _, file in folder.history}
        self.unwanted = {file: self.unwanted.get(file, 0) for file in self.released - held - listed}

    def _end(self, file, days, applies):
        for claim in self.claims:
            if claim.file == file and applies(claim):
                claim.until = min(claim.until, self.day + days)

    # ---- songs

    def offer(self, file):
        """A node may store the file from now on."""
        self.released.discard(file)
        self.unwanted.pop(file, None)

    def acknowledge(self, file, song, known_to_all):
        """A concurrent release or scan of the same bytes may win."""
        self.offer(file)
        self.claims.append(Claim(file, self.step, song=song, follows_folder=file in self.written or not known_to_all,
                                 until=self.in_flight.get(file, math.inf)))

    def release(self, file, other_songs=()):
        """A conflict can move a file to another id, so this spares only the songs that were seen to have it."""
        self._release(file, lambda claim: claim.song and claim.song not in other_songs)

    def _release(self, file, applies):
        self._end(file, RETENTION_DAYS, applies)
        self.in_flight.setdefault(file, self.day + RETENTION_DAYS)
        self.released.add(file)
        self.unwanted.pop(file, None)

    def release_all(self):
        for claim in self.claims:
            claim.until = min(claim.until, self.day + RETENTION_DAYS)

    def empty(self, file, from_folder):
        """Emptying the trash shortens only what was released."""
        self._end(file, 0, lambda claim: claim.until != math.inf and (claim.song or from_folder))
        self.in_flight[file] = self.day

    # ---- folders

    def write(self, name, path, file):
        folder = self.folders[name]
        old = folder.latest.get(path, file)
        folder.present[path] = folder.latest[path] = file
        folder.history.add((path, file))
        self.written.add(file)
        self.offer(file)
        if old != file:
            self.release_from_folder(name, old)
        self._changed(name, file)

    def delete(self, name, path):
        self._changed(name, self.folders[name].present.pop(path))

    def _changed(self, name, file):
        """A deletion releases nothing, unless one scan sees it together with a retag at another path."""
        folder = self.folders[name]
        folder.unscanned.add(file)
        gone = folder.unscanned & folder.gone()
        for old in gone:
            if any(map(old.is_retag_of, folder.unscanned - gone)):
                self.release_from_folder(name, old)

    def disk_died(self, name):
        folder = self.folders[name]
        folder.unscanned.update(folder.present.values())
        folder.present.clear()

    def scanned(self, name):
        self.folders[name].unscanned.clear()

    def release_from_folder(self, name, file):
        present = self.folders[name].present
        self._release(file, lambda one: one.follows_folder or (one.folder == name and present.get(one.path) != file))

    def backed_up(self, name, path):
        folder = self.folders[name]
        file = folder.present[path]
        folder.latest = {at: one for at, one in folder.latest.items() if one != file or at in folder.present}
        folder.history = {(at, one) for at, one in folder.history if at != path or not one.is_retag_of(file)}
        active = {(claim.folder, claim.path, claim.file) for claim in self.claims if claim.until == math.inf}
        if (name, path, file) not in active:
            self.claims.append(Claim(file, self.step, folder=name, path=path))

    def prune(self, name):
        for file in self.folders[name].gone():
            self.release_from_folder(name, file)

    def forget(self, name):
        """The songs of its present files stay."""
        self.prune(name)
        for file in self.folders[name].present.values():
            self._end(file, RETENTION_DAYS, lambda claim: claim.folder == name)

    def pruned(self, name):
        """The file list has no deleted files any more."""
        folder = self.folders[name]
        folder.latest, folder.history = dict(folder.present), set(folder.present.items())
