# SPDX-License-Identifier: AGPL-3.0-or-later
"""The stored data of two friends who back up each other's folders, and who both own one album.

Ana's folder is browsable, and its backup has an original. Bob's music disk has died, and its restore is unfinished.
"""
import shutil
import time

import compatibility
from fixtures import collection, mp3
from kadenza import size_of, wait_until
from machines import wait_connected
from released_member import MOUNT
from released_pair import digests, music_of, set_times, started_pair, wait_analysed, write_archive
from test_folder_backup import add, status, wait_backed_up
from test_folders import folder, write_album
from test_restoring import interrupted_restore

MUSIC = f"{MOUNT}/Music"
OVERWRITTEN = "Ana/Tides/01.mp3"


def write_shared_albums(ana, bob):
    """Of "Debut", Bob has the same bytes, other tags and another format. "Post" has two spellings of its artist."""
    for node, spelling, seed in ((ana, "Björk", 20), (bob, "Bjork", 30)):
        debut = write_album(music_of(node), "Debut", 10, tracks=3, artist="The Friends")
        write_album(music_of(node), "Post", seed, tracks=3, artist=spelling)
    collection.retag(debut[1], genre="Hip-Hop")
    collection.convert(debut[2], debut[2].with_suffix(".flac"), "-sample_fmt", "s16")
    debut[2].unlink()


def observe(ana, bob):
    def directories(node, found):
        for directory in found:
            yield (path := f"/directories/{directory['id']}")
            yield from directories(node, [one["directory"] for one in node.json(path)["items"] if one.get("directory")])

    def served(node):
        roots = wait_until(lambda: node.json("/directories")["items"], "the folder is browsable")
        paths = ["/songs?order=title", "/albums?order=title", "/artists", "/directories", *directories(node, roots)]
        paths += [f"/songs/{one['id']}/{part}" for one in node.json("/songs")["items"]
                  for part in ("audio", "alternates")]
        return {path: compatibility.content(node, path) for path in paths}

    wait_connected([ana, bob])
    for node in (ana, bob):
        wait_until(lambda: node.cli("folder", "scan", "--data", node.data).returncode == 0, "it has caught up")
    wait_backed_up(ana)
    return {"ana": served(ana), "bob": served(bob), "changed": status(ana)["changed"],
            "owners": [status(node)["owner"] for node in (ana, bob)], "deleted": status(bob)["scan"]["deleted"]}


def record(hosts, binary, archive_path):
    """Writes the archive; returns the section of the record."""
    ana, bob = nodes = started_pair(hosts, binary, "--friend", "bob")
    write_shared_albums(ana, bob)
    write_album(music_of(ana), "Tides", 40)
    rest = write_album(music_of(bob), "Long", 50, tracks=12, artist="Bob", seconds=10)
    for node, options in ((ana, ["--browsable", "--label", "Ana's shelves"]), (bob, [])):
        set_times(music_of(node).rglob("*"), 1_700_000_000)
        add(node, MUSIC, *options)
        wait_backed_up(node)
    section = {"original": digests(music_of(ana))[OVERWRITTEN]}

    assert ana.stop() == 0
    (music_of(ana) / OVERWRITTEN).write_bytes(mp3.tune(49, title="Tides 1", artist="Ana", album="Tides", track=1))
    set_times([music_of(ana) / OVERWRITTEN], 1_710_000_000)
    ana.start()
    wait_until(lambda: status(ana)["changed"]["count"], "the change is found")
    wait_backed_up(ana)
    wait_analysed(nodes)
    section |= {"ana": digests(music_of(ana)), "bob": digests(music_of(bob))}

    ana.host.limit_uplink(size_of(rest) * 8 / 20)
    shutil.rmtree(music_of(bob))
    with interrupted_restore(bob, music_of(bob), status(bob)["id"], "--to", MUSIC):
        pass
    ana.host.limit_uplink(1e9)
    assert section["bob"].keys() - digests(music_of(bob)).keys()
    assert "restore" in folder(bob, "prune", "--all", expect=1)["error"]["detail"]
    section |= {"served": observe(ana, bob), "time": int(time.time())}
    write_archive(nodes, archive_path)
    return section
