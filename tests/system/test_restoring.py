# SPDX-License-Identifier: AGPL-3.0-or-later
"""A restore moves each file once, survives interruptions, and says so when it is incomplete."""
import contextlib
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from cluster import Cluster, invite
from fixtures import collection
from kadenza import BINARY, size_of, wait_until
from mutagen.id3 import ID3
from retention.world import command, control, items, trash, wait_for_none
from slow_link import add_node, start_cluster
from test_folder_backup import add, causes, said, status, wait_backed_up, write_collection
from test_folders import coverage, folder, tree, write_album
from test_holds import album, back_up, hashes, scan, upload, wait_equal
from test_parting import detach

pytestmark = pytest.mark.timeout(600)


def wait_restored(node):
    wait_backed_up(node)
    wait_until(lambda: '"restores":[]' in (node.data / "folders/restores.json").read_text(), "the restore has ended")


def playlists(node):
    return [playlist["name"] for playlist in items(node, "/playlists")]


@contextlib.contextmanager
def interrupted_restore(node, music, *arguments):
    """Enters when some songs are written, and kills the command at the end."""
    words = [*node.host.prefix(), node.binary, "folder", "restore", *arguments, "--data", node.data]
    with subprocess.Popen(words, env=node.environment(), stdin=subprocess.DEVNULL) as restore:
        try:
            wait_until(lambda: restore.poll() is not None or len(list(music.rglob("*.mp3"))) >= 4, "it writes", 120)
            assert restore.poll() is None
            yield
        finally:
            restore.kill()


def test_a_successor_restores_its_folder_once_and_with_its_options(hosts, tmp_path):
    lan, music = hosts.lan(), tmp_path / "Music"
    bob = add_node(hosts, lan, None)
    ana = add_node(hosts, lan, bob)
    songs = [path for n in range(8) for path in write_album(music, f"Album {n}", 10 * n, 5, seconds=30)]
    (music / "Best.m3u").write_text("Ana/Album 0/01.mp3\n")
    (music / "notes.odt").write_text("backed up by --all-files")
    (music / "passport.pdf").write_text("erased")
    folder_id = add(ana, music, "--all-files", "--exclude", "Demos")
    wait_backed_up(ana)
    wait_for_none(lambda: not command(ana, "folder", "erase", music / "passport.pdf", "--yes"), "it is erased")
    (music / "passport.pdf").unlink()
    for path in songs[:10]:
        collection.retag(path, genre="Folk")
    wait_backed_up(ana)
    before, size = tree(music), size_of(songs)

    ana.kill()
    shutil.rmtree(music)
    shutil.rmtree(ana.data)
    sent = bob.host.sent_bytes()
    ana.options = [*ana.options[:-1], invite(bob, "--replace", ana.name, "--yes")]
    ana.start()
    assert "--yes" in folder(ana, "restore", expect=1)["error"]["detail"] and not music.exists()
    assert "Not restored yet" in said(ana, "folder", "status")
    bob.host.limit_uplink(size * 8 / 30)
    with interrupted_restore(ana, music, "--yes"):
        ana.kill()
    bob.host.limit_uplink(1e9)
    wasted = 4 * size / len(songs)  # the files that were under way
    ana.start()
    assert folder(ana, "scan")["folders"][0]["scan"]["deleted"] == 0
    assert "Restore in progress" in said(ana, "folder", "status")
    wait_for_none(lambda: command(ana, "folder", "restore")["failed"], "the restore ends")
    assert tree(music) == before

    write_album(music, "Demos", 90)
    (music / "passport.pdf").write_text("erased")
    wait_restored(ana)
    # Repair has had its turn once it has copied a song of the friend's.
    (his,) = write_album(tmp_path / "Bob", "His", 100, 1)
    add(bob, tmp_path / "Bob")
    wait_backed_up(bob)
    assert size_of(ana.blobs().values()) == size_of([his])
    assert bob.host.sent_bytes() - sent < 1.1 * size + wasted
    now = status(ana)
    assert (now["id"], now["all_files"], now["exclude"]) == (folder_id, True, ["Demos"])
    assert coverage(ana) == {"exact": len(before)} and playlists(ana) == ["Best"]


def test_a_node_stops_although_its_restore_has_lost_the_friend(hosts, tmp_path):
    (bob, ana), music = start_cluster(hosts, hosts.lan(), [BINARY] * 2), tmp_path / "Music"
    songs = write_album(music, "Album", 0, 12, seconds=120)
    add(ana, music)
    wait_backed_up(ana)
    bob.host.limit_uplink(size_of(songs) * 8 / 20)
    shutil.rmtree(music)
    with interrupted_restore(ana, music, music):
        sent = bob.host.sent_bytes()
        wait_until(lambda: bob.host.sent_bytes() > sent + 500_000, "the next files are being read")
        bob.kill()
    ana.process.terminate()
    assert ana.process.wait(timeout=150) == 0


def test_an_interrupted_restore_to_a_new_disk_loses_no_path(hosts, tmp_path):
    (bob, ana), music = start_cluster(hosts, hosts.lan(), [BINARY] * 2), tmp_path / "Music"
    songs = [path for n in range(4) for path in write_album(music, f"Album {n}", 10 * n, 4, seconds=10)]
    shutil.copytree(songs[0].parent, music / "Twins")
    add(ana, music)
    wait_backed_up(ana)
    before = tree(music)
    bob.host.limit_uplink(size_of(songs) * 8 / 20)
    music.rename(tmp_path / "dead")
    with interrupted_restore(ana, music, music, "--skip-deleted"):
        pass
    bob.host.limit_uplink(1e9)
    write_album(music, "Meanwhile", 90, 1)
    assert folder(ana, "scan", "--full")["folders"][0]["scan"]["deleted"] == 0
    wait_equal(lambda: coverage(ana), {"exact": len(before) + 1}, "new music is backed up meanwhile")
    folder(ana, "status", "--check", expect=1)
    assert "restore" in folder(ana, "prune", "--all", expect=1)["error"]["detail"]
    song = collection.songs(ana)["Album 3 4"]
    assert ana.audio(song["id"]).content == before[songs[-1].relative_to(music)]

    assert folder(ana, "restore", music, "--skip-deleted")["skipped"] == 0
    assert tree(music).items() > before.items()
    wait_restored(ana)


def test_files_that_cannot_be_fetched_keep_the_restore_open(world):
    bob, ana = world.join(), world.join()
    back_up(ana, album("Safe", 0))
    world.stop(bob)
    scan(ana, album("Late", 10))
    ana.disk.die()
    world.start(bob)
    world.connect()
    for _ in range(2):
        assert folder(ana, "restore", "--skip-deleted", expect=1)["failed"] == 3
        assert not ana.disk.scan()
    assert "restoring" in causes(ana)
    folder(ana, "restore", "--cancel")
    wait_equal(lambda: coverage(ana), {"exact": 3, "missing": 3}, "they count as deleted")
    wait_restored(ana)
    assert "no unfinished restore" in folder(ana, "restore", "--cancel", expect=1)["error"]["detail"]


def test_an_open_restore_does_not_delay_the_backup_of_a_friends_equal_files(world):
    bob, ana = world.join(), world.join()
    before, during = album("Before", 0), album("During", 10)
    back_up(ana, before | during | album("Hers", 20))
    back_up(bob, before)
    ana.disk.die()
    world.replace_data(ana, as_successor=True)
    back_up(bob, during)
    assert sorted(ana.blobs()) == hashes(before | during)


def put_an_older_copy(node, keeps_dates=True):
    """As `cp` does from an old disk, with or without -p."""
    node.disk.write("Tides/1.mp3", album("Tides", 0)["Tides/1.mp3"])
    os.utime(node.disk.root / "Tides/1.mp3", (1e9, 1e9))
    if not keeps_dates:
        for path in node.disk.root.rglob("*.mp3"):
            path.touch()


@pytest.mark.parametrize("keeps_dates", [False, True])
def test_an_older_copy_in_the_way_does_not_replace_the_backup(world, keeps_dates):
    _, ana = world.join(), world.join()
    back_up(ana, files := album("Tides", 0, genre="Folk"))
    world.replace_data(ana, as_successor=True)
    put_an_older_copy(ana, keeps_dates)
    assert folder(ana, "restore", "--yes", expect=1)["conflicts"] == 1
    assert not ana.disk.scan() and "restoring" in causes(ana)
    (ana.disk.root / "Tides/1.mp3").unlink()
    folder(ana, "restore")
    assert (ana.disk.root / "Tides/1.mp3").read_bytes() == files["Tides/1.mp3"]


def test_a_repaired_machine_does_not_take_its_folder_back(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    bob, old = cluster.grow(2)
    write_album(music, "One", 0)
    add(old, music)
    wait_backed_up(old)
    old.stop()
    new = cluster.add(token=invite(bob, "--replace", old.name, "--yes"))
    folder(new, "restore", "--yes")
    wait_restored(new)
    old.start()
    wait_until(lambda: "was removed from the cluster" in old.log(), "it hears of its removal")
    said(old, "folder", "scan")
    old.stop()
    old.options[-1] = invite(bob)
    old.start()
    wait_for_none(lambda: "taken this folder over" not in (text := said(old, "folder", "scan")) and text, "it yields")
    folder(old, "prune", "--all", expect=1)


def test_a_configured_folder_that_was_taken_over_is_taken_back_as_advised(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "My music"
    write_album(music, "One", 0)
    ana, bob = cluster.add("--folder", music), cluster.add()
    wait_backed_up(ana)
    [listed] = folder(ana, "list")["folders"]
    folder(bob, "add", shutil.copytree(music, tmp_path / "Copy"), "--id", listed["id"])
    wait_until(lambda: "taken this folder over" in said(ana, "folder", "scan"), "it yields")
    advice = said(ana, "folder", "scan")
    assert "serve.folder" in advice and "folder remove" not in advice
    folder(ana, *shlex.split(re.search("“kadenza folder (add .*?)”", advice)[1]))
    wait_until(lambda: "taken this folder over" in said(bob, "folder", "scan"), "the other node yields")
    folder(ana, "scan")


def test_a_successor_recognises_its_music_without_the_dates(world, tmp_path):
    _, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    world.replace_data(ana, as_successor=True)
    music = ana.disk.root.rename(tmp_path / "Copied")
    for path in music.rglob("*.mp3"):
        os.utime(path, (1e9, 1e9))
    assert ana.disk.id in said(ana, "folder", "add", music)
    wait_restored(ana)


def test_a_restore_without_progress_is_a_problem_after_a_day(world):
    _, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    control(ana, "restore.begin", folder=ana.disk.id, to=str(ana.disk.root))
    assert causes(ana) == []
    world.pass_days(2)
    wait_equal(lambda: causes(ana), ["restoring"], "the restore is stuck")
    assert "--cancel" in said(ana, "doctor")


def test_one_album_or_file_is_restored(world):
    bob, ana = world.join(), world.join()
    wanted, root = album("Tides", 0), ana.disk.root
    kept = album("Other", 10) | {"Best/1.mp3": wanted["Tides/1.mp3"]}
    back_up(ana, wanted | kept | album("Tides Live", 20))
    for name in ("Tides", "Tides Live"):
        shutil.rmtree(root / name)
    scan(ana, {})
    assert folder(ana, "restore", root / "Tides")["restored"] == 3
    assert {str(path): content for path, content in tree(root).items()} == wanted | kept
    wait_equal(lambda: coverage(ana), {"exact": 7, "deleted": 3}, "the album is back in the library")
    for selection in ([root / "Other/2.mp3"], [ana.disk.id, "Other/2.mp3"]):
        assert world.restored(bob, "folder", "restore", *selection) == {"Other/2.mp3": kept["Other/2.mp3"]}
    assert "nothing at" in folder(ana, "restore", root / "Tide", expect=1)["error"]["detail"]


def test_a_deleted_ignore_file_does_not_return_to_exclude_present_files(world):
    bob, ana = world.join(), world.join()
    rules, kept = {".kadenzaignore": b"Tides/\n"}, album("Other", 10)
    back_up(ana, rules | kept)
    (ana.disk.root / ".kadenzaignore").unlink()
    kept |= album("Tides", 0)
    scan(ana, kept)
    wait_backed_up(ana)
    assert world.restored(bob, "folder", "restore", ana.disk.id) == kept | {".kadenzaignore.deleted": b"Tides/\n"}
    assert world.restored(bob, "folder", "restore", ana.disk.id, ".kadenzaignore") == rules


def lose_the_machine(cluster, music):
    """Returns the folder's id and files."""
    bob, ana = cluster.grow(2)
    folder_id = add(ana, music)
    wait_backed_up(ana)
    ana.kill()
    before = tree(music)
    shutil.rmtree(music)
    command(bob, "cluster", "remove", ana.name, "--yes")
    return folder_id, before


def test_the_space_is_checked_first_and_stored_copies_make_way(new_node, new_disk):
    cluster, disk = Cluster(new_node), new_disk(megabytes=100)
    music = disk.path / "Music"
    songs = write_album(music, "Long", 0, 24)
    for path in songs:
        ID3(path).save(padding=lambda _: 2_000_000)
    folder_id, before = lose_the_machine(cluster, music)
    new = cluster.add(data=disk.path / "data")
    wait_until(lambda: len(new.blobs()) == len(songs), "repair has filled the data folder", 180)

    refusal = folder(new, "restore", folder_id, expect=1)["error"]["detail"]
    assert "Nothing was restored" in refusal and "--yes" in refusal and not music.exists()
    folder(new, "restore", folder_id, "--yes")
    wait_restored(new)
    assert tree(music) == before and new.blobs() == {}


def test_the_old_folder_is_found_behind_a_new_one_at_its_path(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    write_collection(music, "Ana")
    folder_id, before = lose_the_machine(cluster, music)
    new = cluster.add()
    write_album(music, "New", 50)
    add(new, music)
    wait_backed_up(new)
    assert f"folder restore {folder_id}" in folder(new, "restore", music, expect=1)["error"]["detail"]
    folder(new, "restore", folder_id, "--yes")
    wait_restored(new)
    assert tree(music).items() > before.items() and coverage(new) == {"exact": len(before) + 2}
    assert status(new)["id"] == folder_id and folder(new, "list")["others"] == [] and playlists(new) == ["Favourites"]


def test_a_restored_folder_is_recognised_without_its_id(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    write_collection(music, "Ana")
    folder_id, _ = lose_the_machine(cluster, music)
    new = cluster.add()
    wait_for_none(lambda: not command(new, "folder", "restore", folder_id, "--to", tmp_path / "Copy"), "it is restored")
    assert folder(new, "list")["folders"] == []
    assert add(new, (tmp_path / "Copy").rename(tmp_path / "Moved")) == folder_id
    assert playlists(new) == ["Favourites"]


def test_a_friends_copy_does_not_take_over_a_removed_nodes_folder(world):
    bob, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    world.stop(ana)
    command(bob, "cluster", "remove", ana.name, "--yes")
    shutil.copytree(ana.disk.root, bob.disk.root, dirs_exist_ok=True)
    assert add(bob, bob.disk.root) != ana.disk.id


@pytest.mark.parametrize("forgotten", [False, True])
def test_a_friend_who_has_left_gives_up_her_songs_in_one_step(world, forgotten):
    ana, bob = world.join(), world.join()
    hers, shared, uploaded = album("Hers", 0), album("Shared", 10), album("Uploaded", 20)
    upload(bob, uploaded)
    back_up(ana, hers | shared | uploaded)
    back_up(bob, shared)
    step = ("remove", ana.disk.id, "--forget", "--songs")
    assert "a member" in folder(bob, *step, expect=1)["error"]["detail"]
    command(ana, "cluster", "remove", bob.name, "--yes")
    detach(world, bob)
    world.stop(ana)
    advising = ("remove", ana.disk.id, "--forget") if forgotten else ("prune", ana.disk.id)
    assert " ".join(step) in said(bob, "folder", *advising)
    assert folder(bob, *step)["removed"] == 3
    assert sorted(collection.songs(bob)) == [f"{name} {n}" for name in ("Shared", "Uploaded") for n in (1, 2, 3)]
    assert set(hashes(hers)) <= {entry["hash"] for entry in trash(bob)}
    world.pass_days(31)
    wait_for_none(lambda: set(hashes(hers)) & set(bob.blobs()), "her music is freed")
    assert set(hashes(uploaded)) <= set(bob.blobs())


def test_a_successors_restore_waits_for_a_node_that_may_have_newer_files(world):
    bob, carl, ana = world.join(), world.join(), world.join()
    back_up(ana, album("Early", 0))
    wait_backed_up(ana)
    wait_until(lambda: len(bob.blobs()) == 3, "Bob has the first album")
    world.stop(bob)
    back_up(ana, album("Late", 10))
    before = tree(ana.disk.root)
    world.stop(carl)
    world.stop(ana, kill=True)
    ana.disk.die()
    shutil.rmtree(ana.data)
    world.start(bob)
    del ana.id
    world._enrol(ana, invite(bob, "--replace", ana.name, "--yes"))
    restores = ana.data / "folders/restores.json"
    wait_until(lambda: restores.exists() and "inherited" in restores.read_text(), "it inherits the folder")
    ana.disk.root.mkdir()
    control(ana, "restore.begin", folder=ana.disk.id, to=str(ana.disk.root), take_over=True)
    for path, content in album("Early", 0).items():  # as the command does, after a minute's wait for Carl
        ana.disk.write(path, content)
    [left] = control(ana, "restore.finish", folder=ana.disk.id, settled=True)["restores"]
    assert f"{carl.name} may have newer files" in left["detail"] and "restoring" in causes(ana)
    world.start(carl)
    world.connect()
    wait_for_none(lambda: said(ana, "folder", "restore") and tree(ana.disk.root) != before, "the rest is restored")
    wait_for_none(lambda: not command(ana, "folder", "restore"), "the restore ends")
    wait_restored(ana)


def test_restoring_one_album_leaves_the_rest_of_a_live_folder_to_its_scans(world):
    _, ana = world.join(), world.join()
    root = ana.disk.root
    back_up(ana, album("Tides", 0) | album("Gone", 10) | album("Kept", 20) | {"Tides/cover.jpg": b"a picture"})
    (root / "Tides/folder.jpg").symlink_to("cover.jpg")
    back_up(ana, {})
    (root / "Tides/1.mp3").unlink()
    control(ana, "restore.begin", folder=ana.disk.id, to=str(root), partial=True)  # before a scan misses the next
    shutil.rmtree(root / "Gone")
    report = folder(ana, "restore", root / "Tides")
    assert (report["restored"], report["failed"]) == (1, 0) and "unfinished" not in report
    retagged = album("Kept", 20, genre="Folk")
    scan(ana, retagged)
    wait_until(lambda: set(hashes(retagged)) <= world.stored(), "a retag is backed up")


def test_restoring_one_album_does_not_settle_another_ones_conflict(world):
    _, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0, genre="Folk") | album("Other", 10))
    world.replace_data(ana, as_successor=True)
    put_an_older_copy(ana)
    assert "not restored yet" in folder(ana, "remove", ana.disk.id, "--forget", expect=1)["error"]["detail"]
    assert folder(ana, "restore", "--yes", expect=1)["conflicts"] == 1
    folder(ana, "restore", ana.disk.root / "Other")
    assert "restoring" in causes(ana)
    for options in ([], ["--forget"]):
        assert "not restored yet" in folder(ana, "remove", ana.disk.id, *options, expect=1)["error"]["detail"]
    folder(ana, "restore", ana.disk.id, "--cancel")
    folder(ana, "remove", ana.disk.id, "--forget")


def test_a_copy_of_a_running_nodes_folder_is_not_offered_for_takeover(world, tmp_path):
    bob, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    printed = said(bob, "folder", "restore", ana.disk.id, "--to", tmp_path / "Copy")
    assert "3 restored" in printed and "folder add" not in printed


@pytest.mark.parametrize("friend, is_hers", [("ana", True), ("carl", False)])
def test_a_removed_nodes_folder_is_recognised_by_its_owner_and_not_by_the_nodes_name(new_node, tmp_path, friend,
                                                                                     is_hers):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    bob = cluster.add()
    ana = cluster.add(token=invite(bob, "--friend", "ana"))
    write_album(music, "One", 0)
    folder_id = add(ana, music)
    wait_backed_up(ana)
    ana.kill()
    command(bob, "cluster", "remove", ana.name, "--yes")
    new = cluster.add(token=invite(bob, "--friend", friend), start=False)
    if not is_hers:
        new.options[new.options.index("--name") + 1] = ana.name
    new.start()
    wait_until(lambda: folder(new, "list")["others"], "it knows the old folder")
    assert (add(new, music.rename(tmp_path / "Moved")) == folder_id) == is_hers


def test_nothing_is_restored_into_an_empty_mount_point(new_node):
    if not os.access("/mnt", os.W_OK) or os.path.ismount("/mnt"):
        pytest.skip("needs root, and /mnt on the system disk")
    node, mount_point = new_node(standalone=True), Path(tempfile.mkdtemp(dir="/mnt"))
    try:
        song = write_album(mount_point / "Music", "One", 0, 1)[0]
        node.stored(song)
        add(node, mount_point / "Music")
        shutil.rmtree(mount_point / "Music")
        assert "no disk is mounted" in folder(node, "restore", expect=1)["error"]["detail"]
        assert not os.listdir(mount_point)
        folder(node, "restore", "--to", mount_point / "Music")
        assert song.exists()
    finally:
        shutil.rmtree(mount_point)


def test_a_node_without_replicas_returns_after_all_others_were_replaced(world):
    ana, ben, laptop = world.join(), world.join(), world.join("--no-replicas")
    back_up(laptop, album("Tides", 0))
    world.stop(laptop)
    for node in (ana, ben):
        world.replace_data(node, as_successor=True)
    world.start(laptop)
    wait_until(lambda: "cluster-document" in laptop.log(), "it advises a remedy")
    world.stop(laptop)
    world.copy_cluster_document(laptop)
    world.start(laptop)
    world.connect()
    back_up(laptop, album("Later", 10))


def test_a_friends_folder_is_neither_restored_unasked_nor_offered_while_its_node_is_off(world, tmp_path):
    ana, ben = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    for options in ([], ["--dry-run"], ["--skip-deleted"], ["--at", "2020-01-01"]):
        assert "no folder to restore" in folder(ben, "restore", *options, expect=1)["error"]["detail"]
    world.stop(ana)
    advice = said(ben, "folder", "restore", ana.disk.id, "--to", tmp_path / "Copy")
    assert "keeps its folder" in advice and "--id" not in advice
    assert "is only offline" in ben.cli("folder", "restore", "--yes", "--data", ben.data).stderr
