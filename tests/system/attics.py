# SPDX-License-Identifier: AGPL-3.0-or-later
"""Ana's folder, backed up by Bob, for the tests of journals and attics."""
import functools
import os
import shutil

from kadenza import of_existing, wait_until
from retention.pool import digest, flac
from retention.world import command, control, tree, wait_for_none


@functools.cache
def song(number, **tags):
    return flac(900 + number, track=number, title=f"Song {number}", artist="Ana", album="Tides", **tags)


def attic(node):
    """{hash: its directory}"""
    return {name: os.path.basename(folder) for folder, _, names in os.walk(node.data / "blobs/attic")
            for name in names if len(name) == 52}


def journal(node):
    return b"".join(of_existing(lambda file: file.read_bytes(), node.data.glob("blobs/journals/*.txt")).values())


class Friends:
    def __init__(self, world, *options, others=1, audio=None, prefix=()):
        self.world, self.ana = world, world.join(*options)
        self.bob, *_ = [world.join(*["--audio", audio] * bool(audio), prefix=prefix) for _ in range(others)]
        self.write({"Tides/1.flac": song(1), "Tides/2.flac": song(2), "Tides/notes.txt": b"notes",
                    "Kept/3.flac": song(3)})

    def write(self, files):
        """Waits until they are backed up and in the journals."""
        for path, content in files.items():
            self.ana.disk.write(path, content)
        wait_for_none(self.ana.disk.scan, "the folder is scanned")
        wait_for_none(lambda: {"pending", "unknown"} & {one["coverage"] for one in self.ana.disk.status().values()},
                      "it is backed up")
        for node in self.world.others(self.ana):
            wait_until(lambda: all(digest(one).encode() in journal(node) for one in files.values()), "a journal", 90)

    def empty_trash(self, hashes, node=None):
        """Waits until these files have left the stores, and the attics have decided about them."""
        def stored():
            (node or self.ana).cli("trash", "empty", "--yes")
            return [hashes & set(one.blobs()) for one in self.world.running if hashes & set(one.blobs())]

        wait_for_none(stored, "the trash is emptied")
        for one in self.world.running:
            control(one, "attic")

    def prune(self, path, also=()):
        """Deletes, prunes and empties a file or directory. Returns the hashes that it had."""
        place = self.ana.disk.root / path
        gone = set(map(digest, tree(place).values() if place.is_dir() else [place.read_bytes()]))
        shutil.rmtree(place) if place.is_dir() else place.unlink()
        wait_for_none(self.ana.disk.scan, "the folder is scanned")
        command(self.ana, "folder", "prune", "--all", "--yes")
        self.empty_trash(gone | set(map(digest, also)))
        return gone
