# SPDX-License-Identifier: AGPL-3.0-or-later
"""Real taggers raise no alarm, and what was really lost survives all advice."""
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess

import pytest
from fixtures import mp3
from inbox import Inbox
from PIL import Image
from retention.world import command, control, tree, wait_for_none
from test_folder_backup import said, status, wait_backed_up
from test_notifications import OFTEN, banner, pass_hours, wait_noticed

pytestmark = pytest.mark.timeout(900)
LOST, GAINED, UPGRADED = 7, 3, (10, 11, 12, 13)


def run(*words, **options):
    return subprocess.run(list(map(str, words)), check=True, capture_output=True, stdin=subprocess.DEVNULL, **options)


class Collector:
    """300 songs in 30 albums, one of which has nine."""

    def __init__(self, root, home):
        self.root, self.home = root, home
        home.mkdir()
        (home / "config.yaml").write_text(json.dumps({
            "directory": str(root), "library": str(home / "beets.db"), "plugins": [],
            "import": {"move": True, "write": True, "autotag": False, "quiet": True, "resume": False}}))
        for album in range(30):
            (directory := root / "incoming" / str(album)).mkdir(parents=True)
            for track in range(1, {LOST: 9, 0: 11}.get(album, 10) + 1):
                (directory / f"{track}.mp3").write_bytes(mp3.tune(
                    20 * album + track, 1, title=f"Song {album}-{track}", artist=f"Artist {album // 3}",
                    album=f"Album {album:02}", track=track))

    def beet(self, *words):
        run("beet", *words, env=os.environ | {"BEETSDIR": str(self.home), "HOME": str(self.home)})

    def directory(self, album):
        (found,) = self.root.glob(f"*/Album {album:02}")
        return found

    def upgrade(self, album):
        songs = sorted(self.directory(album).glob("*.mp3"))
        run("ffmpeg", "-y", *(word for song in songs for word in ("-i", song)),
            *(word for index in range(len(songs)) for word in ("-map", index, self.home / f"{index}.wav")))
        for index, song in enumerate(songs):
            tags = {"TITLE": song.stem[3:], "ARTIST": song.parts[-3], "ALBUM": song.parts[-2], "TRACKNUMBER": index + 1}
            run("flac", *(f"--tag={name}={value}" for name, value in tags.items()), "-o", song.with_suffix(".flac"),
                self.home / f"{index}.wav")
            song.unlink()

    def embed_covers(self, colour):
        """The padding takes the picture, so sizes stay too."""
        Image.new("RGB", (64, 64), colour).save(cover := self.home / "cover.png")
        for action in (("--remove", "--block-type=PICTURE"), (f"--import-picture-from={cover}",)):
            run("metaflac", "--preserve-modtime", *action, *self.root.rglob("*.flac"))


def follow_advice(node, text):
    followed = set()
    while left := sorted(set(re.findall(r"“kadenza ([^”]+)”", text)) - followed, key=lambda one: "restore" in one):
        followed.add(left[0])
        words = [str(node.disk.root) if word in ("PATH", "FILE") else word for word in shlex.split(left[0])]
        if words[0] == "folder" and words[1] != "restore":
            text += said(node, *words)
    node.cli("trash", "empty", "--yes")
    return followed


@pytest.mark.parametrize("loses_an_album", [False, True])
def test_a_collectors_habits(world, tmp_path, loses_an_album):
    with contextlib.closing(Inbox()) as inbox:
        ana, bob = world.join(*OFTEN, "--notify", inbox.url), world.join()
        collector, lost = Collector(ana.disk.root, tmp_path / "beets"), {}
        wait_for_none(ana.disk.scan, "the first scan")
        wait_backed_up(ana)

        collector.beet("import", ana.disk.root / "incoming")
        if loses_an_album:
            wait_backed_up(ana)
            place = collector.directory(LOST)
            lost = tree(place)
            collector.beet("remove", "--delete", "--force", f"album:Album {LOST:02}")
        collector.beet("modify", "--yes", "--album", "genre=Folk")
        for number in (5, 6, 7):
            collector.beet("modify", "--yes", f"artist:Artist {number}", f"artist=Band {number}",
                           f"albumartist=Band {number}")
        collector.beet("move")
        wait_for_none(ana.disk.scan, "a scan")
        run("mp3gain", "-g", "2", "-c", "-p", *collector.directory(GAINED).glob("*.mp3"))
        for album in UPGRADED:
            collector.upgrade(album)
        for colour in ("red", "blue"):
            collector.embed_covers(colour)
            wait_backed_up(ana)

        expected = ["audio_changed", *["files_vanished"] * loses_an_album]
        control(ana, "doctor")
        wait_noticed(ana, *expected)
        pass_hours(world, 5)
        wait_for_none(lambda: banner(ana) != expected and [banner(ana)], "the alerts")
        told = inbox.next()[1]
        assert "Audio has changed" in told and "damaged" not in told and not inbox.unread()
    assert (f"Album {LOST:02}" in told) == loses_an_album
    assert status(ana)["replaced"] == 10 * len(UPGRADED)
    followed = follow_advice(ana, told + said(ana, "folder", "status"))
    assert "folder accept PATH" in followed and not any("prune" in one for one in followed)

    if loses_an_album:
        (advice,) = {one for one in followed if one.startswith(("folder restore /", "folder restore '"))}
        assert shlex.split(advice)[2:] == [str(place)]
        command(ana, *shlex.split(advice))
        assert len(lost) == 9 and tree(place) == lost
        wait_backed_up(ana)
    assert len(ana.json("/songs?limit=500")["items"]) == 300
    assert command(ana, "folder", "prune", "--dry-run")["removed"] == 0
    world.stop(ana)
    assert command(bob, "folder", "restore", ana.disk.id, "--to", tmp_path / "copy")["replaced"] == 10 * len(UPGRADED)
    run("diff", "-r", ana.disk.root, tmp_path / "copy")
    shutil.rmtree(tmp_path / "copy")
