# SPDX-License-Identifier: AGPL-3.0-or-later
"""Each library file missing, empty, stale and corrupt: the songs come back, and no audio is deleted."""
import contextlib
import json
import shutil
import sqlite3
import tarfile
from pathlib import Path

import pytest
from cluster import Cluster, at_node
from fixtures import formats
from kadenza import free_port, wait_until

# Written by release 0a10bda and ended by kill -9. "Tagged" and "Renamed" (title overridden at upload) are in
# library.db; "Covered" and "Untagged" (all names given at upload) only in its WAL. songs.json has the API's answers.
RELEASED = Path(__file__).parents[1] / "fixtures" / "library-schema5.tar.gz"
DATABASE = ("library.db", "library.db-wal", "library.db-shm")


def remove(folder, *names):
    for path in (folder / name for name in names):
        shutil.rmtree(path) if path.is_dir() else path.unlink(missing_ok=True)


def flip(path, *offsets):
    content = bytearray(path.read_bytes())
    for offset in offsets:
        content[offset] ^= 1
    path.write_bytes(content)


def damage(folder, name, how, backup):
    path = folder / name
    assert path.exists()
    if how in ("missing", "stale"):
        remove(folder, name)
    if how == "stale":
        (shutil.copytree if (backup / name).is_dir() else shutil.copy2)(backup / name, path)
    for file in filter(Path.is_file, [path, *path.rglob("*")]):
        if how == "empty":
            file.write_bytes(b"")
        elif how == "corrupt":
            flip(file, *range(3, file.stat().st_size, 97))


def sql(node, statement):
    with contextlib.closing(sqlite3.connect(node.data / "library.db", timeout=30)) as database, database:
        return database.execute(statement).fetchall()


def document(node, method, **request):
    body = json.dumps({"name": "playlist/mine", **request})
    result = at_node(node, "rpc", "solo", f"Documents.{method}", body, "--json")
    return result.returncode == 0 and json.loads(result.stdout)


def assert_whole(node, songs):
    assert node.json("/totals")["songs"] == len(songs)
    for song, audio in songs:
        assert song.items() <= node.json(f"/songs/{song['id']}").items()
        assert node.audio(song["id"]).content == audio
        if song["title"] == "Covered":
            assert node.get(f"/songs/{song['id']}/cover").status_code == 200
        wait_until(lambda: song["id"] in node.get("/search", params={"q": song["title"]}).text, "it is found", 30)


class Library:
    """A lone node with copies of its folder at an earlier and a later time, each killed and stopped."""

    def __init__(self, node, next_tune):
        self.node, self.songs = node, []
        for age, titles in (("old", ["First", "Second"]), ("new", ["Third", "Covered"])):
            node.start()
            for title in titles:
                audio = next_tune(cover=formats.cover_jpeg() if title == "Covered" else None)
                self.songs.append((node.stored(audio, title=title), audio))
            wait_until(lambda: document(node, "Edit", steps=[{"addMember": age}]), "the document is written")
            self.document = document(node, "Get")["document"]
            self.order = node.json("/songs")["items"]
            assert_whole(node, self.songs)
            node.kill()
            self.save(f"{age}-killed")
            node.start().stop()
            self.save(f"{age}-stopped")

    def save(self, name):
        shutil.copytree(self.node.data, self.node.home / name,
                        ignore=lambda folder, names: [name for name in names if Path(folder, name).is_socket()])

    def reset(self, ended="stopped"):
        if self.node.process.poll() is None:
            self.node.kill()
        shutil.rmtree(self.node.data)
        shutil.copytree(self.node.home / f"new-{ended}", self.node.data)
        self.node.log_file.write_text("")
        return self.node

    def assert_whole(self):
        assert_whole(self.node, self.songs)
        assert self.node.json("/songs")["items"] == self.order
        assert wait_until(lambda: document(self.node, "Get"), "the document is read")["document"] == self.document


@pytest.fixture(scope="module")
def library(new_module_node, next_tune):
    node = new_module_node("--rpc", f"127.0.0.1:{free_port()}", "--name", "solo", start=False)
    return Library(node, next_tune)


@pytest.mark.parametrize("how", ["missing", "empty", "stale", "corrupt"])
@pytest.mark.parametrize("name, ended", [
    ("library.db", "stopped"), ("library.db", "killed"), ("library.db-wal", "killed"), ("library.db-shm", "killed"),
    ("library.db.clean", "stopped"), ("search", "stopped"), ("blobs/records", "killed"), ("documents", "killed")])
def test_one_damaged_file_loses_nothing(library, name, ended, how):
    node = library.reset(ended)
    sidecars = {path: path.read_bytes() for path in node.data.rglob("*.pb") if path.stem != "presence"}
    assert len(sidecars) == len(library.songs) + 1
    damage(node.data, name, how, node.home / f"old-{ended}")
    node.start()
    library.assert_whole()
    wait_until(lambda: all(path.exists() and path.read_bytes() == content for path, content in sidecars.items()),
               "the sidecars are whole")


@pytest.mark.parametrize("how", ["missing", "empty", "stale", "corrupt"])
def test_damaged_audio_keeps_its_song_until_it_is_uploaded_again(library, how):
    node = library.reset()
    damage(node.data, "blobs/objects", how, node.home / "old-stopped")
    remove(node.data, *DATABASE)
    node.start()
    for song, audio in library.songs:
        assert node.json(f"/songs/{song['id']}") == song
        node.stored(audio, title=song["title"])
    for song, audio in library.songs:
        assert node.audio(song["id"]).content == audio


def test_a_blob_folder_that_was_not_mounted_comes_back(library):
    node = library.reset()
    (node.data / "blobs").rename(node.data / "away")
    node.start().stop()
    assert "lists 4 songs whose audio is not in blobs/" in node.log()
    remove(node.data, "blobs")
    (node.data / "away").rename(node.data / "blobs")
    node.start()
    wait_until(lambda: "restored 4 songs" in node.log(), "the records are back")
    library.assert_whole()


def test_a_corrupt_page_after_a_clean_shutdown_sets_the_database_aside(library):
    node = library.reset()
    (page,), = sql(node, "SELECT rootpage FROM sqlite_master WHERE name = 'records'")
    node.start().stop()
    flip(node.data / "library.db", (page - 1) * 4096)
    corrupt = (node.data / "library.db").read_bytes()
    node.start()
    library.assert_whole()
    assert (node.data / "library.db.corrupt-1").read_bytes() == corrupt
    assert "library.db.corrupt-1" in node.log()


@pytest.mark.parametrize("statement, rebuilt", [
    ("UPDATE songs SET song = x'00'", False), ("UPDATE records SET song = x'00'", False),
    ("UPDATE records SET chunks = zeroblob(32)", False), ("UPDATE records SET audio = zeroblob(32)", False),
    ("UPDATE documents SET state = x'00'", False), ("DELETE FROM songs", True), ("DROP TABLE song_lists", True),
    ("PRAGMA user_version = 0", True)])
def test_damaged_rows(library, statement, rebuilt):
    node = library.reset()
    sql(node, statement)
    node.start()
    library.assert_whole()
    assert (node.data / "library.db.corrupt-1").exists() == rebuilt


def test_rows_are_repaired_while_the_node_runs(library):
    node = library.reset().start()
    with contextlib.closing(sqlite3.connect(node.data / "library.db", timeout=30)) as database, database:
        for table in ("songs", "records"):
            database.execute(f"UPDATE {table} SET song = x'00'")
    wait_until(lambda: node.get("/songs").status_code == 200 and "restored 4 songs" in node.log(), "it is repaired")
    library.assert_whole()


@pytest.fixture(params=["standalone", "cluster of one"])
def released(request, new_node):
    """A node that has not started yet on the released folder, and {title: (song, audio)}."""
    alone = request.param == "standalone"
    node = new_node(start=False, standalone=alone)
    if not alone:
        node.start().stop()
        remove(node.data, *DATABASE)
    with tarfile.open(RELEASED) as archive:
        archive.extractall(node.data)
    songs = json.loads((node.data / "songs.json").read_text())
    return node, {song["title"]: (song, node.blobs()[song["audio_hash"]].read_bytes()) for song in songs}


def test_a_released_folder_is_migrated_and_gets_sidecars(released):
    node, songs = released
    assert_whole(node.start(), songs.values())
    assert "corrupt" not in node.log() and "adopted" not in node.log()
    node.stop()
    remove(node.data, *DATABASE)
    assert_whole(node.start(), songs.values())


@pytest.mark.parametrize("name, offset", [("library.db", 3), ("library.db-wal", 100)])
def test_rows_are_salvaged_from_a_corrupt_released_database(released, name, offset):
    node, songs = released
    flip(node.data / name, offset)
    node.start()
    wait_until(lambda: all(node.audio(song["id"]).ok for song, _ in songs.values()), "the files are adopted")
    assert_whole(node, songs.values())


def test_a_released_folder_without_a_database_is_read_again(released):
    node, songs = released
    remove(node.data, *DATABASE)
    stray = node.data / "blobs" / "objects" / "aa" / ("a" * 52)
    stray.parent.mkdir(exist_ok=True)
    stray.write_bytes(b"not what its name says")
    node.start()
    wait_until(lambda: "adopted 3 audio files" in node.log(), "the files are adopted")
    listed = {song["title"]: song for song in node.json("/songs")["items"]}
    assert_whole(node, [(listed["Tagged"], songs["Tagged"][1]), (listed["Covered"], songs["Covered"][1]),
                        (listed["Original"], songs["Renamed"][1])])
    for title in ("Tagged", "Covered"):
        assert listed[title]["id"] == songs[title][0]["id"]
    assert {path.suffix: path.read_bytes() for path in (node.data / "blobs" / "quarantine").iterdir()} == {
        ".mp3": songs["Untagged"][1], ".corrupt": b"not what its name says"}
    node.stop()
    node.start()
    wait_until(lambda: "belong to no song" in node.log(), "the quarantine is reported")


def test_a_member_reuses_its_files(new_node, next_tune):
    cluster = Cluster(new_node)
    first, member = cluster.grow(2)
    songs = [(first.stored(audio := next_tune(), title=f"Renamed {n}"), audio) for n in range(4)]
    for lost in (DATABASE, (*DATABASE, "blobs/records")):
        member.stop()
        remove(member.data, *lost)
        member.start()
        wait_until(lambda: member.json("/network")["repair"]["songs"] == len(songs), "it holds its songs", 60)
        wait_until(lambda: all(member.get(f"/songs/{song['id']}").json() == song for song, _ in songs),
                   "they have their original stamps", 60)
        assert_whole(member, songs)
        assert member.json("/network")["repair"]["bytes_copied"] == 0
