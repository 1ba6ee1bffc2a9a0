# SPDX-License-Identifier: AGPL-3.0-or-later
"""Which files must be kept and which must be freed, by the test's own steps. Nothing here talks to a node."""
import collections
import dataclasses
import math

from retention.pool import File

RETENTION_DAYS = 30


@dataclasses.dataclass
class Claim:
    """One reason why a file must be kept: it was acknowledged for a song, or reported as backed up at a path.

    Its recording can outlast its bytes: any file with that audio then satisfies the claim."""

    file: File
    step: int
    song: str = ""
    folder: str = ""  # the name of its node
    path: str = ""
    follows_folder: bool = False  # no upload: the song may have come from a folder's file with these bytes
    until: float = math.inf  # the first day on which these bytes may be gone
    audio_until: float = 0  # the same for the recording; only a command ends that

    @property
    def end(self):
        return max(self.until, self.audio_until)

    def __repr__(self):
        reason = f"backed up as {self.folder}:{self.path}" if self.folder else f"acknowledged for {self.song[:4]}"
        return f"{self.file}, {reason} in step {self.step}, bytes until day {self.until}, audio until day {self.end}"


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
    scanned_on: dict = dataclasses.field(default_factory=dict)  # file: the day of the last scan that saw it come or go
    ever: set = dataclasses.field(default_factory=set)  # each (path, file) that it has had
    suspect: dict = dataclasses.field(default_factory=dict)  # path of a damaged file: the good one
    doubtful: set = dataclasses.field(default_factory=set)  # overwritten paths, which the node may find suspect or not
    flagged: set = dataclasses.field(default_factory=set)  # those of them that it does
    ever_flagged: set = dataclasses.field(default_factory=set)  # each (path, file) that has been among those
    undone: set = dataclasses.field(default_factory=set)  # each (path, file) that a repair has brought back
    backup: dict = dataclasses.field(default_factory=dict)  # path: (claim, modification time) that a restore must give
    snapshots: list = dataclasses.field(default_factory=list)

    def kept(self):
        return {*self.present.items(), *self.suspect.items()}

    def gone(self):
        return {file for _, file in self.history} - {file for _, file in self.kept()}

    def versions(self, *paths):
        return {file for path, file in self.history if path in paths}

    def retags(self, file):
        return {other for _, other in self.ever if other != file and other.sounds_like(file)}

    def was_retagged(self, file):
        return bool(self.retags(file))

    def follow_moves(self):
        """A file that left one path and is at another may have taken its earlier versions along."""
        for source, left in sorted(self.history):
            if source in self.present and self.present[source].is_version_of(left) and left not in self.unscanned:
                continue
            for target, file in self.present.items():
                if file.is_version_of(left) and self.present.get(source) != left:
                    self.history |= {(target, one) for one in self.versions(source) if one != self.present.get(source)}
        self.ever |= self.history

    def albums(self):
        """The directories with music, whose companions are backed up."""
        return {path.split("/")[0] for path, file in self.present.items() if file.track}


class Model:
    """Steps record a release before they request it, since a request that fails may still take effect."""

    def __init__(self):
        self.day = self.step = 0
        self.claims = []
        self.has_holds = True  # 0.5.0 promises nothing about a recording beyond its file
        self.folders = collections.defaultdict(Folder)
        self.offered = set()  # files that a node may have seen
        self.written = set()  # files that any folder has ever had, other than as suspects
        self.in_flight = {}  # file: `until` of a release that some node may not know yet
        self.in_flight_from_folders = {}  # the same for the releases of folders, which spare uploads
        self.released = set()  # files whose last mention was a release
        self.unwanted = {}  # file: the days that every node has run since all reasons to keep it ended

    def protected(self):
        return [claim for claim in self.claims if self.day < claim.end and claim.file.content]

    def protects(self, file):
        """Its very bytes."""
        return any(claim.file == file and self.day < claim.until for claim in self.protected())

    def satisfies(self, file, claim):
        return file == claim.file or (self.day >= claim.until and file.sounds_like(claim.file))

    def unsatisfied(self, claims, files):
        return [claim for claim in claims if not any(self.satisfies(file, claim) for file in files)]

    def is_original(self, claim):
        """Whether other audio has overwritten the only file with this recording, so that its folder must hold it."""
        if not claim.folder or not claim.until < claim.audio_until == math.inf:
            return False
        folder = self.folders[claim.folder]
        return claim.file not in folder.present.values() and not folder.was_retagged(claim.file)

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

    def _end_audio(self, file, days, applies):
        for claim in self.claims:
            if claim.file.sounds_like(file) and applies(claim):
                claim.audio_until = min(claim.audio_until, self.day + days)

    def join(self, other):
        """What one side has released before says nothing about the other side's files."""
        assert self.day == other.day
        self.claims += other.claims
        self.folders.update(other.folders)
        self.offered |= other.offered
        self.written |= other.written
        self.released |= other.released
        self.unwanted.clear()

    def data_lost(self, claims):
        """These were only in one data folder. The next one starts to count the days of the trash anew."""
        for claim in claims:
            claim.until = claim.audio_until = self.day
            if claim.folder:  # its earlier tags may now be the recording's last backup, which does not expire
                folder = self.folders[claim.folder]
                folder.history |= folder.ever & {(claim.path, one) for one in folder.retags(claim.file)}
        self.unwanted.clear()

    def expire_without_proof(self):
        """A node of 0.6.0 deletes whatever is due in the trash."""
        for claim in self.protected():
            if claim.folder and claim.until <= self.day:
                claim.audio_until = self.day

    # ---- songs

    def offer(self, file):
        """A node may store the file from now on."""
        self.offered.add(file)
        self.released.discard(file)
        self.unwanted.pop(file, None)

    def acknowledge(self, file, song, known_to_all, uploaded=False):
        """A concurrent removal of the same bytes may win. No folder can release an upload."""
        self.offer(file)
        releases = [self.in_flight] if uploaded else [self.in_flight, self.in_flight_from_folders]
        self.claims.append(Claim(file, self.step, song=song, until=min(one.get(file, math.inf) for one in releases),
                                 follows_folder=not uploaded and (file in self.written or not known_to_all)))

    def may_follow_retag(self, file):
        """A song keeps the old tags' file only for as long as the folder's owner may not change it."""
        if any(folder.was_retagged(file) and file not in folder.present.values() for folder in self.folders.values()):
            self._end(file, 0, lambda claim: claim.follows_folder and claim.step == self.step)

    def acknowledge_recording(self, file, song):
        """The song may keep a file with other tags in place of the upload."""
        ends = [until for other, until in self.in_flight.items() if other.sounds_like(file)]
        if self.has_holds:
            self.claims.append(Claim(file, self.step, song=song, until=0, audio_until=min(ends, default=math.inf)))

    def release(self, file, other_songs=()):
        """A conflict can move a file to another id, so this spares only the songs that were seen to have it."""
        def applies(claim):
            return claim.song and claim.song not in other_songs

        self._release(file, applies, self.in_flight)
        self._end_audio(file, RETENTION_DAYS, applies)

    def _release(self, file, applies, in_flight):
        self._end(file, RETENTION_DAYS, applies)
        in_flight.setdefault(file, self.day + RETENTION_DAYS)
        self.released.add(file)
        self.unwanted.pop(file, None)

    def release_all(self):
        for claim in self.claims:
            claim.until = min(claim.until, self.day + RETENTION_DAYS)
            claim.audio_until = min(claim.audio_until, self.day + RETENTION_DAYS)

    def empty(self, file, from_folder, named):
        """Emptying the trash shortens only what was released. It gives up a recording only by naming its file."""
        self._end(file, 0, lambda claim: claim.until != math.inf and (claim.song or from_folder))
        self._end_audio(file, 0, lambda claim: claim.audio_until != math.inf and (claim.song or from_folder))
        if named and from_folder:
            self._end_audio(file, 0, lambda claim: claim.folder and claim.until != math.inf)
        self.in_flight[file] = self.day

    # ---- folders

    def write(self, name, path, file):
        """Releases the bytes that were there, but not their recording."""
        folder = self.folders[name]
        replaced = folder.versions(path) if path in folder.doubtful else {folder.latest.get(path, file)}
        is_retag = path in folder.backup and path in folder.present and file.sounds_like(folder.present[path])
        folder.suspect.pop(path, None)
        folder.backup.pop(path, None)
        was_doubtful = any(at in folder.doubtful for at, one in folder.history if one == file)
        if file.damage or was_doubtful or (folder.versions(path) and not is_retag):
            folder.doubtful.add(path)
        folder.ever.add((path, file))
        folder.present[path] = folder.latest[path] = file
        folder.history.add((path, file))
        self.written.add(file)
        self.offer(file)
        for old in replaced - {file}:
            self.release_from_folder(name, old)
        self._changed(name, file)

    def delete(self, name, path):
        folder = self.folders[name]
        folder.backup.pop(path, None)
        self._changed(name, folder.suspect.pop(path, folder.present.pop(path)))

    def renamed(self, name, path):
        """One scan has seen the file of `path` move, so pruning that path gives nothing up."""
        folder = self.folders[name]
        folder.history = {(at, file) for at, file in folder.history if at != path}

    def damage(self, name, path, file):
        """Releases nothing."""
        folder = self.folders[name]
        folder.suspect[path], folder.present[path] = folder.present[path], file
        folder.history.add((path, file))
        folder.ever.add((path, file))
        self.offer(file)

    def repaired(self, name, path):
        folder = self.folders[name]
        folder.present[path] = folder.suspect.pop(path)

    def doubt(self, name, path):
        """The damaged file may take the place of the good one from now on."""
        if path in self.folders[name].suspect:
            self.write(name, path, self.folders[name].present[path])

    def give_up(self, name, files):
        """A command ends the recordings of these files, except at the paths that still have them."""
        folder = self.folders[name]
        kept = {(path, file.audio) for path, file in folder.kept()}
        for file in files:
            self.release_from_folder(name, file)
            # The only copy of a retagged file may have spent its 30 days in the trash already.
            self._end_audio(file, 0 if folder.was_retagged(file) else RETENTION_DAYS,
                            lambda claim: claim.folder == name and (claim.path, claim.file.audio) not in kept)

    def drop_old_tags(self, name):
        """Ends the released bytes of retagged files, and no recording."""
        folder = self.folders[name]
        for file in {file for _, file in folder.ever if folder.was_retagged(file)}:
            self._end(file, 0, lambda claim: claim.until != math.inf and (claim.follows_folder or claim.folder == name))
            self.in_flight_from_folders[file] = self.day

    def accept(self, name, path):
        folder = self.folders[name]
        self.doubt(name, path)
        current = folder.latest.get(path)
        self.give_up(name, {file for file in folder.versions(path) if file != current})

    def accepted(self, name, path):
        """The node knows of it, and the present version is backed up."""
        folder = self.folders[name]
        folder.history = {(at, file) for at, file in folder.history if at != path or file == folder.present[path]}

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
            self._end_audio(file, 0, lambda claim: (
                claim.audio_until != math.inf if claim.song else claim.folder == name and claim.until != math.inf))

    def _changed(self, name, file):
        """A deletion releases nothing, unless scans see a retag at another path within a day: that is a move."""
        folder = self.folders[name]
        folder.unscanned.add(file)
        folder.follow_moves()
        recent = folder.unscanned | {one for one, day in folder.scanned_on.items() if self.day - day <= 1}
        gone = recent & folder.gone()
        for old in gone:
            if old.track and any(map(old.is_version_of, recent - gone)):
                self.release_from_folder(name, old)

    def disk_died(self, name):
        folder = self.folders[name]
        folder.unscanned.update(file for _, file in folder.kept())
        folder.present.clear()
        folder.suspect.clear()

    def scanned(self, name):
        folder = self.folders[name]
        folder.scanned_on |= dict.fromkeys(folder.unscanned, self.day)
        folder.unscanned.clear()

    def release_from_folder(self, name, file):
        kept = self.folders[name].kept()
        self._release(file, lambda one: one.follows_folder or (one.folder == name and (one.path, file) not in kept),
                      self.in_flight_from_folders)

    def backed_up(self, name, path, modified):
        folder = self.folders[name]
        file = folder.present[path]
        folder.latest = {at: one for at, one in folder.latest.items() if one != file or at in folder.present}
        folder.doubtful.discard(path)
        active = {(claim.folder, claim.path, claim.file): claim for claim in self.claims if claim.until == math.inf}
        if not (claim := active.get((name, path, file))):
            self.claims.append(claim := Claim(file, self.step, folder=name, path=path))
        folder.backup[path] = claim, modified
        if file.audio and self.has_holds:
            claim.audio_until = math.inf
            self._end_audio(file, 0, lambda earlier: earlier.folder == name and earlier.until != math.inf)
            for earlier in self.claims:
                if earlier.folder == name and earlier.until != math.inf and file.completes(earlier.file):
                    earlier.audio_until = min(earlier.audio_until, self.day)

    def retags_proved(self, name, path):
        """Nothing keeps the versions with the audio of the backed-up one, or a companion's, beyond their 30 days.
        The audio of a suspect file is not hashed, so there is no proof for it."""
        folder = self.folders[name]
        if not (file := folder.present[path]).damage:
            folder.history -= {(path, one) for one in folder.versions(path) - {file}
                               if one.audio == file.audio and not one.damage} - folder.ever_flagged

    def take_snapshot(self, name, time):
        folder = self.folders[name]
        # A companion whose album has moved away is no longer covered, and may be listed as deleted.
        backup = {path: entry for path, entry in folder.backup.items()
                  if entry[0].file.audio or path.split("/")[0] in folder.albums()}
        folder.snapshots.append(Snapshot(self.day, time, backup, set(folder.present)))

    def prune(self, name):
        """Gives up the deleted paths, which for the node include those that it has not seen come back."""
        folder = self.folders[name]
        seen = {path for path, file in folder.present.items() if file not in folder.unscanned}
        # To the node, a companion that has moved away from all music is deleted.
        strays = {file for path, file in folder.present.items()
                  if not file.audio and path.split("/")[0] not in folder.albums()}
        for file in folder.gone() | strays:
            self.release_from_folder(name, file)
        self.give_up(name, {file for path, file in folder.history if path not in seen} & folder.gone())

    def pruned(self, name):
        """The file list has no deleted files any more."""
        folder = self.folders[name]
        folder.latest = folder.present | folder.suspect
        folder.history = {(path, file) for path, file in folder.history if path in folder.present}

    def forget(self, name):
        """The songs of its present files stay."""
        folder = self.folders[name]
        for path in list(folder.suspect):
            self.doubt(name, path)
        folder.backup.clear()
        folder.snapshots.clear()
        self.give_up(name, folder.gone())
        for claim in (claim for claim in self.claims if claim.folder == name):
            claim.until = min(claim.until, self.day + RETENTION_DAYS)
            if claim.audio_until == math.inf:
                claim.audio_until = claim.until

    def forgotten(self, name):
        self.pruned(name)
        self.folders[name].history = self.folders[name].kept()
