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
    follows_folder: bool = False  # no upload: the song may have come from a folder's file with these bytes
    until: float = math.inf  # the first day on which it may be gone

    def __repr__(self):
        reason = f"backed up as {self.folder}:{self.path}" if self.folder else f"acknowledged for {self.song[:4]}"
        end = "never released" if self.until == math.inf else f"kept until day {self.until}"
        return f"{self.file}, {reason} in step {self.step}, {end}"


@dataclasses.dataclass
class Snapshot:
    """A folder at a moment when all of it was backed up."""

    day: int
    time: float
    backup: dict  # as Folder.backup
    paths: set


@dataclasses.dataclass
class Folder:
    present: dict = dataclasses.field(default_factory=dict)  # path: file
    latest: dict = dataclasses.field(default_factory=dict)  # the same, with deleted files, and good ones for suspects
    history: set = dataclasses.field(default_factory=set)  # each (path, file) that the file list may still have
    unscanned: set = dataclasses.field(default_factory=set)  # files written or deleted since the last complete scan
    ever: set = dataclasses.field(default_factory=set)  # each (path, file) that it has had
    suspect: dict = dataclasses.field(default_factory=dict)  # path of a damaged file: the good one
    meant: set = dataclasses.field(default_factory=set)  # paths that their owner has overwritten and will accept
    backup: dict = dataclasses.field(default_factory=dict)  # path: (claim, modification time) that a restore must give
    snapshots: list = dataclasses.field(default_factory=list)

    def kept(self):
        return {*self.present.items(), *self.suspect.items()}

    def gone(self):
        return {file for _, file in self.history} - {file for _, file in self.kept()}

    def albums(self):
        """The directories with music, whose companions are backed up."""
        return {path.split("/")[0] for path, file in self.present.items() if file.track}


class Model:
    """Steps record a release before they request it, since a request that fails may still take effect."""

    def __init__(self):
        self.day = self.step = 0
        self.claims = []
        self.folders = collections.defaultdict(Folder)
        self.written = set()  # files that any folder has ever had, other than as suspects
        self.in_flight = {}  # file: `until` of a release that some node may not know yet
        self.in_flight_from_folders = {}  # the same for the releases of folders, which spare uploads
        self.released = set()  # files whose last mention was a release
        self.unwanted = {}  # file: the days that every node has run since all reasons to keep it ended

    def protected(self):
        return [claim for claim in self.claims if self.day < claim.until and claim.file.content]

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
        self.in_flight_from_folders.clear()

    def start_countdowns(self, listed):
        """A released file can still be `listed` for another song, since scans and conflicts create songs."""
        held = {file for folder in self.folders.values() for _, file in folder.history}
        self.unwanted = {file: self.unwanted.get(file, 0) for file in self.released - held - listed}

    def _end(self, file, days, applies):
        for claim in self.claims:
            if claim.file == file and applies(claim):
                claim.until = min(claim.until, self.day + days)

    def join(self, other):
        """What one side has released before says nothing about the other side's files."""
        assert self.day == other.day
        self.claims += other.claims
        self.folders.update(other.folders)
        self.written |= other.written
        self.released |= other.released
        self.unwanted.clear()

    def data_lost(self, claims):
        """These were only in one data folder. The next one starts to count the days of the trash anew."""
        for claim in claims:
            claim.until = self.day
        self.unwanted.clear()

    # ---- songs

    def offer(self, file):
        """A node may store the file from now on."""
        self.released.discard(file)
        self.unwanted.pop(file, None)

    def acknowledge(self, file, song, known_to_all, uploaded=False):
        """A concurrent removal of the same bytes may win. No folder can release an upload."""
        self.offer(file)
        releases = [self.in_flight] if uploaded else [self.in_flight, self.in_flight_from_folders]
        self.claims.append(Claim(file, self.step, song=song, until=min(one.get(file, math.inf) for one in releases),
                                 follows_folder=not uploaded and (file in self.written or not known_to_all)))

    def release(self, file, other_songs=()):
        """A conflict can move a file to another id, so this spares only the songs that were seen to have it."""
        self._release(file, lambda claim: claim.song and claim.song not in other_songs, self.in_flight)

    def _release(self, file, applies, in_flight):
        self._end(file, RETENTION_DAYS, applies)
        in_flight.setdefault(file, self.day + RETENTION_DAYS)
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
        folder.suspect.pop(path, None)
        folder.backup.pop(path, None)
        if file.damage or any(at == path for at, _ in folder.ever):
            folder.meant.add(path)
        folder.ever.add((path, file))
        folder.present[path] = folder.latest[path] = file
        folder.history.add((path, file))
        self.written.add(file)
        self.offer(file)
        if old != file:
            self.release_from_folder(name, old)
        self._changed(name, file)

    def delete(self, name, path):
        folder = self.folders[name]
        folder.backup.pop(path, None)
        self._changed(name, folder.suspect.pop(path, folder.present.pop(path)))

    def damage(self, name, path, file):
        """Releases nothing."""
        folder = self.folders[name]
        folder.suspect[path], folder.present[path] = folder.present[path], file
        folder.history.add((path, file))
        folder.ever.add((path, file))
        folder.meant.discard(path)
        self.offer(file)

    def repaired(self, name, path):
        folder = self.folders[name]
        folder.present[path] = folder.suspect.pop(path)

    def accept(self, name, path):
        self.write(name, path, self.folders[name].present[path])

    def erase(self, name, path):
        """Ends every version of the path at once, also under earlier names. Other encodings are not versions."""
        folder = self.folders[name]
        versions = {file for at, file in folder.ever if at == path}
        tunes = {file for file in versions if file.track}
        self.delete(name, path)
        elsewhere = {(at, file) for at, file in folder.latest.items() if at != path}
        for file in {file for _, file in folder.ever if file in versions or any(map(file.is_version_of, tunes))}:
            self._end(file, 0, lambda claim: (
                claim.follows_folder or (claim.song and claim.until != math.inf and claim.file in versions)
                or (claim.folder == name and (claim.path, claim.file) not in elsewhere)))

    def _changed(self, name, file):
        """A deletion releases nothing, unless one scan sees it together with a retag at another path."""
        folder = self.folders[name]
        folder.unscanned.add(file)
        gone = folder.unscanned & folder.gone()
        for old in gone:
            if old.track and any(map(old.is_version_of, folder.unscanned - gone)):
                self.release_from_folder(name, old)

    def disk_died(self, name):
        folder = self.folders[name]
        folder.unscanned.update(file for _, file in folder.kept())
        folder.present.clear()
        folder.suspect.clear()

    def scanned(self, name):
        self.folders[name].unscanned.clear()

    def release_from_folder(self, name, file):
        kept = self.folders[name].kept()
        self._release(file, lambda one: one.follows_folder or (one.folder == name and (one.path, file) not in kept),
                      self.in_flight_from_folders)

    def backed_up(self, name, path, modified):
        folder = self.folders[name]
        file = folder.present[path]
        folder.latest = {at: one for at, one in folder.latest.items() if one != file or at in folder.present}
        folder.history = {(at, one) for at, one in folder.history if at != path or not one.is_retag_of(file)}
        active = {(claim.folder, claim.path, claim.file): claim for claim in self.claims if claim.until == math.inf}
        if not (claim := active.get((name, path, file))):
            self.claims.append(claim := Claim(file, self.step, folder=name, path=path))
        folder.backup[path] = claim, modified

    def take_snapshot(self, name, time):
        folder = self.folders[name]
        folder.snapshots.append(Snapshot(self.day, time, dict(folder.backup), set(folder.present)))

    def prune(self, name):
        for file in self.folders[name].gone():
            self.release_from_folder(name, file)

    def forget(self, name):
        """The songs of its present files stay."""
        for path in list(self.folders[name].suspect):
            self.accept(name, path)
        self.folders[name].backup.clear()
        self.folders[name].snapshots.clear()
        self.prune(name)
        for file in self.folders[name].present.values():
            self._end(file, RETENTION_DAYS, lambda claim: claim.folder == name)

    def pruned(self, name):
        """The file list has no deleted files any more."""
        folder = self.folders[name]
        folder.latest, folder.history = folder.present | folder.suspect, folder.kept()
