# SPDX-License-Identifier: AGPL-3.0-or-later
"""No node leaves with the last readable copy of a file unless somebody confirms it."""
import contextlib
import http.client
import os

import pytest
from cluster import Cluster, at_node
from disks import health, problems
from fixtures import mp3
from kadenza import wait_until
from test_folders import add_folder, coverage, files, folder, write_album


def unplug(node, music):
    music.rename(music.with_name("unplugged"))
    folder(node, "scan", expect=1)


def refusal(node, *command):
    result = at_node(node, *command)
    assert result.returncode != 0, result.stdout
    return result.stderr


@pytest.fixture
def not_backed_up(new_node, tmp_path):
    """A full home server, and a laptop whose folder has two songs and a second file of one of them."""
    cluster, music = Cluster(new_node), tmp_path / "Music"
    home, laptop = cluster.add("--capacity", "1kB"), cluster.add("--no-replicas")
    first, _ = write_album(music, "One", 0)
    first.with_name("01 copy.mp3").write_bytes(mp3.tune(1, track=1, album="One", artist="Ana", title="One 1"))
    add_folder(laptop, music)

    def counted():
        report = health(home)
        return (report["songs"], report["nodes"][1].get("files_only_here")) == (2, 1)

    wait_until(counted, "the home server knows of the songs and the file")
    return home, laptop, music


def test_the_backup_of_a_dead_music_disk_is_not_removed(new_node, tmp_path):
    (ana, ben), music = Cluster(new_node).grow(2), tmp_path / "Music"
    write_album(music, "One", 0)
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2} and health(ana)["nodes"][1].get("songs") == 2, "it is backed up")
    music.rename(tmp_path / "unplugged")  # no scan has noticed yet
    asked = refusal(ana, "cluster", "remove", ben.name)
    assert "2 (“One 1”, “One 2”)" in asked and "Alternates" not in asked


def test_a_sleeping_laptop_is_not_removed_and_its_songs_are_not_lost(not_backed_up):
    home, laptop, _ = not_backed_up
    laptop.stop()
    found = set(problems(home))
    assert {"songs_unavailable", "held_files_unavailable"} <= found and not {"songs_lost", "held_files_lost"} & found
    asked = refusal(home, "cluster", "remove", laptop.name)
    assert "2 (“One 1”, “One 2”)" in asked and "no other online node can read: 1" in asked

    assert at_node(home, "cluster", "remove", laptop.name, "--yes").returncode == 0
    assert {"songs_lost", "held_files_lost"} <= set(problems(home))
    (lost,) = health(home)["lost_files"]["files"]
    assert f"{lost['hash']}  in library folder {lost['folder']}" in at_node(home, "health").stdout
    folder(home, "remove", lost["folder"], "--forget")
    assert "held_files_lost" not in problems(home)


def test_a_drain_does_not_wait_for_files_that_nobody_can_read(not_backed_up):
    _, laptop, music = not_backed_up
    unplug(laptop, music)
    assert "(3); reconnect its library folders" in refusal(laptop, "node", "drain")


def test_the_last_copy_of_replaced_audio_counts_until_the_trash_is_emptied(new_node, next_tune, tmp_path):
    cluster = Cluster(new_node)
    first, second = cluster.add("--replicas", "1", "--write-quorum", "1"), cluster.add()
    cluster.wait_complete()
    song = second.stored(next_tune(), **cluster.tags_placed_on(second))
    (tmp_path / "new.mp3").write_bytes(next_tune())
    second.cli_json("song", "replace", song["id"], tmp_path / "new.mp3")
    wait_until(lambda: first.json("/trash")["items"], "the old audio is in the trash")
    assert "in the trash that no other online node can read: 1" in refusal(first, "cluster", "remove", second.name)
    first.cli_json("trash", "empty", "--yes")
    assert "in the trash" not in refusal(first, "cluster", "remove", second.name)


def test_no_upload_limit_admits_a_file_that_replicas_would_refuse(new_node, tmp_path):
    node = new_node("--upload-limit", "10GB")
    (path,) = write_album(tmp_path / "Music", "One", 0, 1)
    tune = path.read_bytes()
    os.truncate(path, 5 << 30)
    with path.open("ab") as file:
        file.write(tune)  # or the tag reader searches megabytes of zeros for the last frame
    folder(node, "add", tmp_path / "Music")
    assert "4 GiB" in files(node)["Ana/One/01.mp3"]["reason"]["detail"]
    with contextlib.closing(http.client.HTTPConnection(node.url.removeprefix("http://"))) as connection:
        headers = {"Authorization": f"Bearer {node.token}", "Content-Length": 5 << 30}
        connection.request("POST", "/api/v1/songs", headers=headers)
        assert connection.getresponse().status == 413
