# SPDX-License-Identifier: AGPL-3.0-or-later
"""A stored file goes bad while its node has the only copy. What can be saved must still reach a friend."""
import pytest
from cluster import Cluster
from faults import flip_a_bit
from fixtures import mp3
from kadenza import wait_until
from test_folder_backup import add, said, wait_backed_up
from test_folders import write_album
from test_playlist_covers import picture

COVER = picture("red")


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def upload_with_cover_file(node, music):
    (path,) = write_album(music, "Tides", 900, tracks=1)
    (path.parent / "cover.jpg").write_bytes(COVER)
    assert node.cli("upload", music).returncode == 0
    (song,) = node.json("/songs")["items"]
    return path, song


def corrupt_while_stopped(node, file):
    node.stop()
    flip_a_bit(node.blobs()[file], 100)
    node.start()


def corrupt_and_invite(cluster, file):
    (owner,) = cluster.nodes
    corrupt_while_stopped(owner, file)
    return cluster.add()


def test_a_corrupt_copy_is_repaired_from_the_library_folder(cluster, tmp_path):
    owner = cluster.add()
    (path,) = write_album(tmp_path / "music", "Tides", 900, tracks=1)
    song = owner.stored(path)
    add(owner, tmp_path / "music")
    friend = corrupt_and_invite(cluster, song["audio_hash"])
    wait_backed_up(owner)
    wait_until(lambda: friend.holds(song), "the friend has the song", 90)
    assert friend.audio(song["id"]).content == owner.audio(song["id"]).content == path.read_bytes()


def test_a_corrupt_cover_is_taken_from_the_tags_again(cluster):
    owner = cluster.add()
    song = owner.stored(mp3.tune(1, cover=COVER, title="Embedded", artist="Ana", album="Tides"))
    friend = corrupt_and_invite(cluster, song["cover_hash"])
    wait_until(lambda: friend.holds(song), "the friend has the song", 90)
    assert friend.blobs()[song["cover_hash"]].read_bytes() == COVER


def test_a_new_replica_gets_the_cover_from_any_node_that_has_it(cluster, tmp_path):
    first = cluster.add("--replicas", 4)
    others = [first, *cluster.grow(3)[1:]]
    _, song = upload_with_cover_file(first, tmp_path / "music")
    wait_until(lambda: all(node.holds(song) for node in others), "the song is replicated", 90)
    for node in others[:2]:
        flip_a_bit(node.blobs()[song["cover_hash"]], 100)
    late = cluster.add()
    wait_until(lambda: late.holds(song), "the new node has the song", 90)
    assert late.blobs()[song["cover_hash"]].read_bytes() == COVER


def test_a_lost_cover_does_not_keep_its_song_from_being_copied(cluster, tmp_path):
    owner = cluster.add()
    path, song = upload_with_cover_file(owner, tmp_path / "music")
    friend = corrupt_and_invite(cluster, song["cover_hash"])
    wait_until(lambda: friend.holds(song), "the friend has the song", 90)
    owner.kill()
    wait_until(lambda: friend.audio(song["id"]).content == path.read_bytes(), "the friend plays it")


def test_a_song_repaired_by_an_upload_keeps_the_cover_that_its_node_has(cluster, tmp_path):
    owner = cluster.add()
    path, song = upload_with_cover_file(owner, tmp_path / "music")
    corrupt_while_stopped(owner, song["audio_hash"])
    assert owner.cli("get", song["id"], "-o", tmp_path / "corrupt.mp3").returncode != 0
    wait_until(lambda: owner.json("/network")["repair"]["rotten"] == 1, "the node notices the corruption")
    assert owner.cli("upload", "--verify", tmp_path / "music").returncode == 0
    wait_until(lambda: owner.json("/network")["repair"]["healed"] == 1, "the song counts as repaired", 90)
    assert owner.audio(song["id"]).content == path.read_bytes()
    assert owner.blobs()[song["cover_hash"]].read_bytes() == COVER


def test_the_advice_for_a_lost_song_brings_it_back(new_node, tmp_path):
    """Without --verify, the command skips a file that it remembers having uploaded."""
    owner = new_node("--scrub-every", "1s", standalone=True)
    (path,) = write_album(tmp_path / "music", "Tides", 900, tracks=1)
    assert owner.cli("upload", path).returncode == 0
    (song,) = owner.json("/songs")["items"]
    flip_a_bit(owner.blobs()[song["audio_hash"]], 100)
    wait_until(lambda: "Lost songs" in said(owner, "health"), "the song counts as lost")
    assert "“kadenza upload --verify FILE”" in " ".join(said(owner, "health").split())
    assert owner.cli("upload", "--verify", path).returncode == 0
    wait_until(lambda: "Lost songs" not in said(owner, "health"), "the song is back")
    assert owner.audio(song["id"]).content == path.read_bytes()


def test_the_advice_for_a_lost_song_without_tags_brings_it_back(new_node, tmp_path):
    """Its names were guessed from its place in the folder, so a guess from another path would add a second song."""
    owner = new_node()
    path, spare = tmp_path / "music/Ana/Tides/01 Ebb.mp3", tmp_path / "usb/track.mp3"
    for file in (path, spare):
        file.parent.mkdir(parents=True)
        file.write_bytes(mp3.melody(1))
    add(owner, tmp_path / "music")
    (song,) = owner.json("/songs")["items"]
    write_album(tmp_path / "music", "Dunes", 900, tracks=1)  # an empty folder would count as offline
    path.unlink()
    said(owner, "folder", "scan")
    wait_until(lambda: "Lost songs" in said(owner, "health"), "the song counts as lost")

    advice = owner.cli("upload", "--verify", spare).stderr
    assert "--title, --artist and --album" in advice and "--guess" not in advice
    names = ["--title", song["title"], "--artist", song["artist"], "--album", song["album"]]
    assert owner.cli("upload", "--verify", spare, *names).returncode == 0
    wait_until(lambda: "Lost songs" not in said(owner, "health"), "the song is back")
    assert owner.audio(song["id"]).content == spare.read_bytes()
    assert owner.json("/totals")["songs"] == 2


def test_a_restore_that_wrote_nothing_does_not_advise_reading_its_target(cluster, tmp_path):
    owner, friend = cluster.grow(2)
    write_album(tmp_path / "music", "Tides", 900, tracks=1)
    folder = add(owner, tmp_path / "music")
    wait_backed_up(owner)
    (song,) = owner.json("/songs")["items"]
    (tmp_path / "music").rename(tmp_path / "unmounted")
    corrupt_while_stopped(friend, song["audio_hash"])
    result = owner.cli("folder", "restore", folder, "--to", tmp_path / "restored", "--data", owner.data)
    assert result.returncode != 0 and "0 restored" in result.stdout
    assert "To read it" not in result.stdout
