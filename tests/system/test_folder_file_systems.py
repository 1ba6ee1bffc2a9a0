# SPDX-License-Identifier: AGPL-3.0-or-later
"""Library folders on other file systems, on mounts that fail, and of other users."""
import contextlib
import glob
import os
import shutil
import subprocess

import pytest
import requests
from cluster import Cluster
from disks import run_or_skip
from fixtures import collection, mp3
from fuse_mirror import FuseMirror
from kadenza import wait_until
from test_folders import coverage, folder, tree, wait_song, write_album


@pytest.fixture
def nas(tmp_path):
    mirror = FuseMirror(tmp_path / "server", tmp_path / "Music" / "nas")
    mirror.mount()
    yield mirror
    mirror.close()


def listed(node):
    return folder(node, "list")["folders"][0]


def has_open_files(node, root):
    return any(os.path.realpath(link).startswith(f"{root}/") for link in glob.glob(f"/proc/{node.process.pid}/fd/*"))


def warnings(scanned):
    return [warning["message_id"] for warning in scanned["warnings"]]


def test_directories_with_one_inode_number_are_all_read_but_a_loop_is_not(new_node, nas):
    write_album(nas.source, "One", 0, 1)
    write_album(nas.source, "Two", 10, 1)
    (nas.source / "Ana" / "loop").symlink_to(nas.source)  # the mount shows it as a directory
    scan = folder(new_node(), "add", nas.path)["scan"]
    assert (scan["files"], scan["added"]) == (2, 2)


@pytest.mark.parametrize("through_link", [False, True])
def test_directories_with_one_inode_number_are_not_mistaken_for_the_folder(new_node, nas, tmp_path, through_link):
    for number, directory in enumerate(("Own/Sub", "Own", "Other")):
        (nas.source / directory).mkdir(parents=True, exist_ok=True)
        (nas.source / directory / "01.mp3").write_bytes(mp3.tune(number, title=directory, artist="Ana"))
        os.utime(nas.source / directory, (1e9 + number,) * 2)
    (tmp_path / "link").symlink_to(nas.path)
    node, top = new_node(), tmp_path / "link" if through_link else nas.path
    folder(node, "add", nas.path / "Own")
    folder(node, "erase", top / "Own/Sub/01.mp3", "--yes")
    assert list(collection.songs(node)) == ["Own"]
    assert folder(node, "erase", top / "Other/01.mp3", "--yes", expect=1)["error"]["code"] == "not_found"
    assert list(collection.songs(node)) == ["Own"]


def test_a_nested_fuse_mount_is_not_watched_and_a_stray_file_in_its_place_deletes_nothing(new_node, nas):
    node, music = new_node(), nas.path.parent
    write_album(music, "One", 0, 1)
    write_album(nas.source, "Two", 10, 1)
    assert not folder(node, "add", music)["watching"]
    nas.unmount()
    (nas.path / "download.mp3").write_bytes(mp3.tune(20, title="Stray", artist="Ana"))
    assert warnings(folder(node, "scan")["folders"][0]) == ["folder_mount_empty"]
    assert folder(node, "prune")["removed"] == 0


def test_a_failed_read_finds_a_retag_that_kept_size_and_times(new_node, nas):
    node, path = new_node(), nas.source / "a.mp3"
    path.write_bytes(mp3.tune(1, title="Before", artist="Ana"))
    folder(node, "add", nas.path)
    song, status = wait_song(node, "Before"), path.stat()
    path.write_bytes(mp3.tune(1, title="Behind", artist="Ana"))
    os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
    with contextlib.suppress(requests.RequestException):
        node.audio(song["id"])
    assert wait_song(node, "Behind")["id"] == song["id"]


def test_a_restore_needs_neither_hard_links_nor_rename_flags(new_node, nas, tmp_path):
    owner, friend = Cluster(new_node).grow(2)
    write_album(tmp_path / "Own", "One", 0)
    added = folder(owner, "add", tmp_path / "Own")
    wait_until(lambda: coverage(owner) == {"exact": 2}, "the folder is backed up")
    folder(friend, "restore", added["id"], "--to", nas.path)
    assert tree(nas.source) == tree(tmp_path / "Own")


@pytest.mark.parametrize("failure", ["die", "hang"])
def test_a_node_starts_and_stops_beside_a_failed_mount_which_comes_back_by_itself(new_node, nas, failure, monkeypatch):
    monkeypatch.setenv("LSAN_OPTIONS", "detect_leaks=0")  # at exit, the leak check would wait for a hung thread
    (path,) = write_album(nas.source, "One", 0, 1)
    getattr(nas, failure)()
    node = new_node("--folder", nas.path)
    for restart in (False, True):
        if restart:
            # No process can exit while the kernel waits for a hung FUSE server to close its file.
            wait_until(lambda: not has_open_files(node, nas.path), "the song's file is closed")
            getattr(nas, failure)()
            for _ in range(2):
                assert node.stop() == 0
                node.start()
        wait_until(lambda: listed(node)["state"] == "offline", "the folder is offline")
        nas.unmount()
        nas.mount()
        wait_until(lambda: listed(node)["state"] == "idle", "the folder is back")
        song = wait_song(node, "One 1")
        wait_until(lambda: node.audio(song["id"]).content == path.read_bytes(), "its song plays")  # noqa: B023


def test_a_nested_mount_that_hangs_leaves_the_rest_of_the_folder_working(new_node, nas):
    node, music = new_node(), nas.path.parent
    write_album(nas.source, "One", 0, 1)
    write_album(music, "Two", 10, 1)
    folder(node, "add", music)
    # A read that hangs would make the whole folder offline.
    wait_until(lambda: node.get(f"/songs/{wait_song(node, 'One 1')['id']}/waveform").ok, "the song has been analysed")
    nas.hang()
    write_album(music, "Three", 20, 1, artist="zoe")
    assert warnings(folder(node, "scan")["folders"][0]) == ["folder_not_responding"]
    assert not any(wait_song(node, title).get("missing") for title in ("One 1", "Three 1"))
    folder(node, "remove", music)


def test_a_folder_that_is_replaced_is_followed_by_its_path(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    folder(node, "add", music)
    shutil.copytree(music.rename(tmp_path / "Old"), music)
    for seed, album in ((10, "Two"), (20, "Three")):
        write_album(music, album, seed, 1)
        wait_song(node, f"{album} 1")


def test_a_link_that_the_node_cannot_follow_is_named_with_its_target(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    (music / "more").symlink_to(tmp_path / "Outside")
    added = node.cli("folder", "add", music, "--data", node.data)
    assert f"is a link to {tmp_path / 'Outside'}" in added.stdout + added.stderr


@pytest.mark.parametrize("leases", [True, False])
def test_a_touched_file_is_read_at_once_and_a_stalled_download_is_not(new_node, tmp_path, leases):
    music = tmp_path / "Music"
    (path,) = write_album(music, "One", 0, 1)
    run_or_skip("chown", "nobody", path)
    node = new_node(command_prefix=[] if leases else ["setpriv", "--bounding-set=-lease", "--inh-caps=-lease"])
    folder(node, "add", music)
    tune = mp3.tune(7, 20, title="Slow", artist="Ana")
    with open(music / "slow.mp3", "wb", buffering=0) as writer:
        shutil.chown(writer.name, "nobody")
        writer.write(tune[: len(tune) // 2])
        subprocess.run(["touch", "-c", "-m", path], check=True)
        assert folder(node, "scan")["folders"][0]["scan"]["unsettled"] == 1
        assert list(collection.songs(node)) == ["One 1"]


def test_without_inotify_the_warning_names_the_limit_of_instances(new_node, tmp_path):
    # The limit is that of a new user namespace.
    limited = ["unshare", "--map-root-user", "sh", "-c",
               'echo 0 >/proc/sys/user/max_inotify_instances && exec "$@"', "-"]
    run_or_skip(*limited, "true")
    write_album(tmp_path / "Music", "One", 0, 1)
    (warning,) = folder(new_node(command_prefix=limited), "add", tmp_path / "Music")["warnings"]
    assert "max_user_instances" in warning["detail"]
