# SPDX-License-Identifier: AGPL-3.0-or-later
"""A library folder whose files are added, retagged, moved and deleted while the nodes suffer faults."""
import collections
import json
import threading

import requests
from fixtures import mp3
from kadenza import wait_until
from machines import operate

ARTIST = "Folder"
BACKED_UP = 8  # files that have replicas before the faults


class FolderWorkload:
    """A file is known by its number, which is its track number and the seed of its audio."""

    def __init__(self, node, root):
        self.node, self.root, self.lock = node, root, threading.Lock()
        self.paths, self.titles, self.ids = {}, {}, {}
        self.versions = collections.defaultdict(list)  # the bytes that each file has had
        self.changes = collections.Counter()

    def command(self, node, *arguments):
        return json.loads(operate(node, "folder", *arguments, "--json").stdout)

    def write(self, number):
        self.titles[number] = f"File {number} take {len(self.versions[number])}"
        tune = mp3.tune(100_000 + number, title=self.titles[number], artist=ARTIST, album="In place", track=number)
        self.versions[number].append(tune)
        path = self.paths.setdefault(number, self.root / "first" / f"{number}.mp3")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(tune)

    def is_backed_up(self):
        (status,) = self.command(self.node, "status")["folders"]
        return status["state"] == "idle" and status["coverage"]["exact"]["files"] == len(self.paths)

    def set_up(self):
        for number in range(1, BACKED_UP + 1):
            self.write(number)
        self.command(self.node, "add", self.root)
        wait_until(self.is_backed_up, "the folder is backed up", 120)
        songs = self.node.json("/songs", limit=500)["items"]
        self.ids = {song["track"]: song["id"] for song in songs if song["artist"] == ARTIST}

    def change(self, random):
        with self.lock:
            if not self.root.exists():
                return
            kind, number = random.choice(("add", "retag", "move", "delete")), random.choice(sorted(self.paths))
            # Odd files are deleted and even ones retagged: a version that was never backed up may be lost.
            if kind == "add":
                self.write(max(self.versions) + 1)
            elif kind == "retag" and number % 2 == 0:
                self.write(number)
            elif kind == "delete" and number % 2 == 1 and number <= BACKED_UP:
                self.paths.pop(number).unlink()
            else:
                kind, target = "move", self.root / f"shelf {random.randrange(3)}" / f"{number}.mp3"
                target.parent.mkdir(exist_ok=True)
                self.paths[number] = self.paths[number].rename(target)
            self.changes[kind] += 1

    def play(self, workload, node, random):
        number = random.choice(sorted(self.ids))
        try:
            response = workload.request(node, "GET", f"/songs/{self.ids[number]}/audio")
        except requests.RequestException:
            return
        if response.ok and response.content not in self.versions[number]:
            workload.wrong_answers.append(f"{node.name} played bytes that file {number} never had")

    def violations(self, workload, node):
        listed = [song for song in workload.read(node, "/songs?limit=500").json()["items"] if song["artist"] == ARTIST]
        if sorted(song["title"] for song in listed) != sorted(self.titles.values()):
            yield f"{node.name} lists {sorted(song['title'] for song in listed)} for {self.titles}"
        for song in listed:
            if song["id"] != self.ids.get(song["track"], song["id"]):
                yield f"{song['title']} has changed its id on {node.name}"
            if workload.read(node, f"/songs/{song['id']}/audio").content != self.versions[song["track"]][-1]:
                yield f"{node.name} does not play the last version of {song['title']}"

    def check_restore(self, node, target):
        self.command(self.node, "scan")
        wait_until(self.is_backed_up, "the folder is backed up again", 180)
        self.command(node, "restore", self.root, "--to", target, "--skip-deleted")
        assert {path.relative_to(target): path.read_bytes() for path in target.rglob("*.mp3")} == {
            path.relative_to(self.root): path.read_bytes() for path in self.paths.values()
        }
