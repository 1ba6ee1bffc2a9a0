# SPDX-License-Identifier: AGPL-3.0-or-later
"""A good copy is given up only for one that a node has read, and a corrupt one is reported as such."""
import json
import os
import shutil
import subprocess

import pytest
from cluster import Cluster, at_node
from faults import flip_a_bit
from fixtures import collection, mp3
from kadenza import wait_until
from test_folder_backup import add, said, wait_backed_up
from test_folders import folder, wait_song, write_album
from test_users import new_user

pytestmark = pytest.mark.timeout(300)


@pytest.fixture
def pair(new_node):
    return Cluster(new_node).grow(2)


def upload_to_both(pair, tunes):
    songs = [pair[0].stored(tune) for tune in tunes]
    wait_until(lambda: all(node.holds(song) for node in pair for song in songs), "both nodes have the songs")
    return songs


def stored_bytes(node, song):
    path = node.blobs().get(song["audio_hash"])
    try:
        return path and path.read_bytes()
    except FileNotFoundError:
        return None


def test_a_handoff_does_not_rely_on_a_copy_that_was_only_written(new_node, next_tune):
    cluster = Cluster(new_node)
    ana, _ = pair = cluster.grow(2)
    tune = next_tune()
    song = ana.stored(tune, **cluster.tags_placed_on(ana))
    wait_until(lambda: all(node.holds(song) for node in pair), "both nodes have the song")
    flip_a_bit(ana.blobs()[song["audio_hash"]], 100)
    assert at_node(ana, "cluster", "replication", "--replicas", 1, "--write-quorum", 1, "--yes").returncode == 0
    wait_until(lambda: stored_bytes(ana, song) == tune, "the remaining replica is repaired from the surplus copy", 120)


def test_a_song_that_is_corrupt_everywhere_does_not_block_a_change_of_replicas(new_node, next_tune):
    cluster = Cluster(new_node)
    ana = cluster.add()
    song = ana.stored(next_tune())
    flip_a_bit(ana.blobs()[song["audio_hash"]], 100)
    cluster.add()
    assert at_node(ana, "cluster", "replication", "--replicas", 2, "--yes").returncode == 0
    progress = ("cluster", "replication", "--json")
    wait_until(lambda: not json.loads(at_node(ana, *progress).stdout)["changing"], "the change ends", 90)


def test_a_drain_does_not_rely_on_a_copy_that_was_only_written(pair, next_tune):
    ana, ben = pair
    (song,) = upload_to_both(pair, [tune := next_tune()])
    flip_a_bit(ana.blobs()[song["audio_hash"]], 100)
    assert "no longer needed" in at_node(ben, "node", "drain", timeout=180).stdout
    assert stored_bytes(ana, song) == tune


def test_a_drain_does_not_rely_on_a_folder_file_that_was_only_scanned(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    (path,) = write_album(music, "Tides", 900, tracks=1, seconds=8)
    os.link(path, outside := tmp_path / "link.mp3")
    add(ana, music)
    wait_backed_up(ana)
    good = path.read_bytes()
    os.truncate(outside, 1000)  # no watch on the folder sees this
    assert "no longer needed" in at_node(ben, "node", "drain", timeout=180).stdout
    assert [blob.read_bytes() for blob in ana.blobs().values()] == [good]


def test_a_drain_that_makes_no_progress_says_so(pair, next_tune):
    ben = pair[1]
    (song,) = upload_to_both(pair, [next_tune()])
    for node in pair:
        flip_a_bit(node.blobs()[song["audio_hash"]], 100)
    command = [ben.binary, "node", "drain", "--data", ben.data]
    with subprocess.Popen(command, env=ben.environment(), text=True, stderr=subprocess.PIPE) as drain:
        first_line = drain.stderr.readline()
        drain.terminate()
    assert "Still waiting" in first_line


def retagged_while_the_friend_is_off(pair, music):
    """Returns the trash's entry of the version that the friend has."""
    ana, ben = pair
    (path,) = write_album(music, "Tides", 900, tracks=1)
    add(ana, music)
    wait_backed_up(ana)
    ben.stop()
    collection.retag(path, genre="Folk")
    folder(ana, "scan")
    (entry,) = wait_until(lambda: ana.json("/trash")["items"], "the old version is in the trash")
    return entry


def loss_of(node, entry):
    (album,) = node.cli_json("trash", "empty", entry["id"], "--dry-run")["preview"]["albums"]
    return album["loss"]


def test_the_trash_calls_an_old_version_the_last_copy_while_the_new_one_is_unreadable(pair, tmp_path):
    (ana, _), music = pair, tmp_path / "Music"
    entry = retagged_while_the_friend_is_off(pair, music)
    assert loss_of(ana, entry) == "kept_elsewhere"
    (path,) = music.rglob("*.mp3")
    path.parent.rename(tmp_path / "lost")
    music.rename(tmp_path / "unplugged")
    assert loss_of(ana, entry) == "last_copy"


def backed_up_twice(pair, music):
    """A file whose version from before a retag is intact at the friend's, and whose current one is corrupt."""
    ana, ben = pair
    (path,) = write_album(music, "Tides", 900, tracks=1)
    folder_id, earlier = add(ana, music), path.read_bytes()
    wait_backed_up(ana)
    collection.retag(path, genre="Folk")
    wait_backed_up(ana)
    (current,) = (blob for blob in ben.blobs().values() if blob.read_bytes() == path.read_bytes())
    music.rename(music.with_name("unplugged"))
    flip_a_bit(current, 100)
    return folder_id, earlier


def test_the_trash_calls_an_old_version_the_last_copy_if_the_new_one_is_corrupt(pair, tmp_path):
    backed_up_twice(pair, tmp_path / "Music")
    (entry,) = pair[0].json("/trash")["items"]
    assert loss_of(pair[0], entry) == "last_copy"
    wait_until(lambda: "Skipped" in pair[1].cli("trash", "empty", entry["id"], "--dry-run").stdout, "it is skipped")


def test_the_trash_does_not_take_a_damaged_flac_for_the_same_audio(new_node, tmp_path):
    node = new_node()
    collection.wav(tmp_path / "a.wav", 20)
    collection.convert(tmp_path / "a.wav", good := tmp_path / "a.flac")
    collection.retag(good, title="Pier", artist="Ana", album="Tides")
    damaged = collection.retag(shutil.copy(good, tmp_path / "b.flac"), album="Best of")
    flip_a_bit(damaged, damaged.stat().st_size // 2)
    song = node.stored(good.read_bytes())
    assert node.stored(damaged.read_bytes())["id"] != song["id"]
    assert node.request("DELETE", f"/songs/{song['id']}").ok
    assert loss_of(node, song) == "last_copy"


def test_a_rescue_of_a_corrupt_file_leads_to_its_earlier_version(pair, tmp_path):
    _, earlier = backed_up_twice(pair, tmp_path / "Music")
    for node in pair:
        node.stop()
    rescue = ("rescue", pair[1].data, "--to", tmp_path / "rescued")
    assert "--all-versions" in pair[1].cli(*rescue).stderr
    again = pair[1].cli(*rescue, "--all-versions")
    (version,) = (tmp_path / "rescued").rglob("*.mp3")
    assert version.read_bytes() == earlier and str(version.relative_to(tmp_path / "rescued")) in again.stderr


def test_a_restore_of_a_corrupt_file_leads_to_its_earlier_version(pair, tmp_path):
    folder_id, earlier = backed_up_twice(pair, tmp_path / "Music")
    restore = ("folder", "restore", folder_id, "--to", tmp_path / "restored")
    # The friend may find the corruption by itself before the restore reads the file.
    advice = said(pair[0], *restore)
    assert "kadenza trash list" in advice or "--other-rips" in advice
    (entry,) = pair[0].cli_json("trash", "list")["items"]
    said(pair[0], "trash", "restore", entry["id"], "--to", tmp_path / "trash")
    assert [path.read_bytes() for path in (tmp_path / "trash").rglob("*.mp3")] == [earlier]

    wait_until(lambda: "--other-rips" in said(pair[0], *restore), "the corruption is known")
    said(pair[0], *restore, "--other-rips")
    assert [path.read_bytes() for path in (tmp_path / "restored").rglob("*.mp3")] == [earlier]


def test_a_lost_song_leads_to_its_version_before_a_retag(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    path, _ = write_album(music, "Tides", 900, tracks=2)
    earlier = path.read_bytes()
    add(ana, music)
    wait_backed_up(ana)
    collection.retag(path, genre="Folk")
    wait_backed_up(ana)
    (current,) = (blob for blob in ben.blobs().values() if blob.read_bytes() == path.read_bytes())
    current.unlink()
    path.unlink()
    folder(ana, "scan")
    wait_until(lambda: "Lost songs" in said(ana, "health"), "the song counts as lost")
    for report in ("health", "doctor"):
        assert "kadenza folder restore PATH --other-rips" in " ".join(said(ana, report).split())
    said(ana, "folder", "restore", path.parent, "--other-rips")
    assert path.read_bytes() == earlier
    wait_until(lambda: "Lost songs" not in said(ana, "health"), "the song is back")


def test_a_damaged_file_is_repaired_from_its_version_before_a_retag_and_rename(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    path, _ = write_album(music, "Tides", 900, tracks=2, seconds=30)
    earlier = path.read_bytes()
    add(ana, music)
    wait_backed_up(ana)
    song = wait_song(ana, "Tides 1")
    ben.stop()
    path = collection.retag(path, genre="Folk").rename(path.with_name("Renamed.mp3"))
    wait_until(lambda: ana.json("/trash")["items"], "the old version is in the trash")
    os.truncate(path, len(earlier) // 3)
    wait_until(lambda: "seem damaged: 1" in said(ana, "folder", "status"), "the damage is found")
    ben.start()
    wait_until(lambda: ana.audio(song["id"]).content == earlier, "the song returns to its earlier version", 120)
    folder(ana, "scan")
    assert "1 repaired" in said(ana, "folder", "repair", path)
    assert path.read_bytes() == earlier


def release(node):
    return folder(node, "scan", "--release-copies")["folders"][0]["scan"]


def test_a_stored_copy_is_released_only_while_another_node_has_an_intact_one(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    (path,) = write_album(music, "Tides", 900, tracks=1, seconds=30)
    (song,) = upload_to_both(pair, [path.read_bytes()])
    add(ana, music)
    wait_backed_up(ana)
    ben.stop()
    assert "Stored copies that were kept: 1" in said(ana, "folder", "scan", "--release-copies")
    assert ana.holds(song)

    ben.start()
    wait_backed_up(ana)
    flip_a_bit(ben.blobs()[song["audio_hash"]], song["size"] - 1)  # beyond the chunk that a probe reads

    def released():
        is_released = release(ana)["released_bytes"] > 0
        assert not is_released or stored_bytes(ben, song) == path.read_bytes()
        return is_released

    wait_until(released, "the friend's copy is repaired, and this one released", 120)


def test_a_lone_node_keeps_the_stored_copy_of_another_users_upload(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    (path,) = write_album(music, "Tides", 900, tracks=1)
    song = node.stored(path.read_bytes())
    new_user(node, "bob", "uploader")
    add(node, music, "--owner", "bob")
    assert release(node)["copies_kept"] == 1
    shutil.rmtree(path.parent)
    assert node.audio(song["id"]).status_code == 200


def test_an_erasure_spares_the_last_intact_backup_of_another_file(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    (erased,) = write_album(music, "Tides", 900, tracks=1, seconds=30)
    kept = collection.retag(shutil.copy(erased, music / "copy.mp3"), genre="Folk")
    add(ana, music)
    wait_backed_up(ana)
    (backup,) = (blob for blob in ben.blobs().values() if blob.read_bytes() == kept.read_bytes())
    flip_a_bit(backup, 100_000)
    held = folder(ana, "erase", erased, "--yes")["still_held"]
    assert "folder_erase_last_backup" in [one["message_id"] for one in held]


def test_a_repeated_erasure_deletes_what_the_first_one_spared(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    (erased,) = write_album(music, "Tides", 900, tracks=1, seconds=30)
    twin = collection.retag(shutil.copy(erased, tmp_path / "copy.mp3"), genre="Folk")
    add(ana, music)
    wait_backed_up(ana)
    ben.stop()
    shutil.move(twin, music)
    wait_until(lambda: "copy.mp3" in said(ana, "folder", "status", "--files"), "the twin is listed")
    assert "stays in the trash" in said(ana, "folder", "erase", erased, "--yes")
    ben.start()
    wait_backed_up(ana)
    assert "erased from the backup: 1" in said(ana, "folder", "erase", erased, "--yes")
    assert not ana.json("/trash")["items"]


def test_a_full_node_replaces_a_copy_that_was_deleted_from_its_disk(new_node, next_tune):
    cluster, tune = Cluster(new_node), next_tune()
    _, full = pair = [cluster.add(), cluster.add("--capacity", len(tune) * 3 // 2, "--scrub-every", "1s")]
    cluster.wait_complete()
    (song,) = upload_to_both(pair, [tune])
    full.blobs()[song["audio_hash"]].unlink()
    wait_until(lambda: stored_bytes(full, song) == tune, "the copy is back")


def test_a_repeated_erasure_does_not_call_a_file_on_disk_lost(pair, tmp_path):
    (ana, ben), music = pair, tmp_path / "Music"
    path, _ = write_album(music, "Tides", 900)
    add(ana, music)
    wait_backed_up(ana)
    ben.stop()
    folder(ana, "erase", path, "--yes", expect=1)
    assert folder(ana, "erase", path, "--dry-run")["preview"]["files"]["kept_elsewhere"] == 1
    path.unlink()
    assert folder(ana, "erase", path, "--dry-run")["preview"]["files"]["last_copy"] == 1


@pytest.mark.parametrize("at", [100, 700_000])
@pytest.mark.parametrize("nodes", [1, 2])
def test_a_download_says_that_every_copy_is_corrupt(new_node, tmp_path, nodes, at):
    nodes = Cluster(new_node).grow(nodes)
    (song,) = upload_to_both(nodes, [mp3.tune(1, 120, title="Long", artist="Ana")])
    assert song["size"] > at and not nodes[0].json(f"/songs/{song['id']}/sources").get("corrupt")
    for node in nodes:
        node.stop()
        flip_a_bit(node.blobs()[song["audio_hash"]], at)
    for node in nodes:
        node.start()
    wait_until(lambda: sum(one["healthy"] for one in nodes[0].json("/network")["nodes"]) == len(nodes), "all are back")
    result = nodes[0].cli("get", song["id"], "-o", tmp_path / "song.mp3", "--json")
    assert "upload --verify" in json.dumps(json.loads(result.stdout or result.stderr))
    assert nodes[0].json(f"/songs/{song['id']}/sources")["corrupt"]
