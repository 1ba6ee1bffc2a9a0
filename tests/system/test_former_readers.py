# SPDX-License-Identifier: AGPL-3.0-or-later
"""A node that does not read a folder, or no longer does, cannot undo the work of the one that does."""
import os
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from kadenza import wait_until
from retention.world import Refused, command, control, items, trash, wait_for_none
from test_folder_backup import said, wait_backed_up
from test_folders import folder
from test_holds import album, back_up, hashes, scan

pytestmark = pytest.mark.timeout(600)


def take_over(node, former):
    shutil.copytree(former.disk.root, node.disk.root, dirs_exist_ok=True)
    added = command(node, "folder", "add", node.disk.root, "--id", former.disk.id)
    assert "problem" not in added, added


def miss_takeover(world):
    """The former reader, and its successor, which is off."""
    world.common_options = []
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    ana.stop()
    take_over(bob, ana)
    bob.stop()
    ana.start()
    return ana, bob


def test_a_node_that_may_have_missed_a_takeover_does_not_forget_the_folder(world):
    ana, bob = miss_takeover(world)
    assert "Start the offline nodes" in said(ana, "folder", "remove", ana.disk.root, "--forget", "--yes")
    assert not trash(ana)

    def names_the_successor():
        with pytest.raises(Refused) as refusal:
            control(ana, "folder.remove", folder=ana.disk.id, forget=True)
        return "now reads this folder" in str(refusal.value)

    # Without a pause, to meet the moment when the successor answers and repair has not yet brought its takeover.
    with ThreadPoolExecutor() as pool:
        started = pool.submit(bob.start)
        while not started.done():
            names_the_successor()
        started.result()
    wait_until(names_the_successor, "it learns of the takeover", 120)
    assert not trash(ana)


@pytest.mark.parametrize("words, when_it_knows", [
    (("prune", "--all"), "belongs to the node"), (("remove", "--forget", "--songs"), "a member of this cluster")])
def test_a_node_that_may_have_missed_a_takeover_keeps_a_removed_folders_backup(world, words, when_it_knows):
    ana, bob = miss_takeover(world)
    command(ana, "folder", "remove", ana.disk.root)
    give_up = ("folder", *words, ana.disk.id, "--yes")
    wait_until(lambda: "Start the offline nodes" in said(ana, *give_up) or trash(ana), "it has caught up", 120)
    assert not trash(ana)
    bob.start()
    wait_until(lambda: when_it_knows in said(ana, *give_up) or trash(ana), "it learns of the takeover", 120)
    assert not trash(ana)


def test_a_node_that_may_have_missed_a_takeover_keeps_the_songs_of_a_node_that_left(world):
    world.common_options = []
    cleo, bob, ana = world.join(), world.join(), world.join()
    back_up(ana, album("Tides", 0))
    world.wait_same_catalogue(ana)
    world.stop(ana)
    command(cleo, "cluster", "remove", ana.name, "--yes")
    world.stop(bob)
    give_up = ("folder", "remove", ana.disk.id, "--forget", "--songs", "--yes")
    assert cleo.cli(*give_up, "--data", cleo.data).returncode == 3
    assert not trash(cleo)
    world.start(bob)
    command(cleo, *give_up)
    assert trash(cleo)


def test_a_former_reader_stores_the_files_that_its_successor_lacks(world):
    ana, bob = world.join(), world.join()
    tides = album("Tides", 0)
    back_up(ana, tides)
    bob.disk.write("Tides/1.mp3", tides["Tides/1.mp3"])
    bob.disk.write("Tides/2.mp3", album("Other", 10)["Other/1.mp3"])
    command(bob, "folder", "add", bob.disk.root, "--id", ana.disk.id)
    wait_backed_up(bob)
    command(ana, "folder", "remove", ana.disk.root)
    wait_for_none(lambda: set(hashes(tides)) - set(ana.blobs()), "it no longer counts the removed folder's files")


def test_a_former_reader_with_a_dead_disk_leaves_its_successors_options(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    shutil.copytree(ana.disk.root, bob.disk.root, dirs_exist_ok=True)
    ana.disk.die()
    bob.disk.write("Private/memo.mp3", album("Memo", 10)["Memo/1.mp3"])
    command(bob, "folder", "add", bob.disk.root, "--id", ana.disk.id, "--exclude", "Private")
    wait_backed_up(bob)
    command(ana, "folder", "remove", ana.disk.id)
    world.replace_data(bob, as_successor=True)
    assert "not restored yet" in said(bob, "folder", "remove", ana.disk.id, "--forget", "--yes")
    bob.disk.id, bob.disk.must_add = ana.disk.id, True
    wait_for_none(bob.disk.scan, "the new machine reads the folder")
    assert "Private/memo.mp3" not in bob.disk.status()


def test_a_removed_node_gives_up_nothing_of_its_folder(world):
    bob, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    command(bob, "cluster", "remove", ana.name, "--yes")
    tides = ana.disk.root / "Tides"
    wait_until(lambda: "was removed" in said(ana, "folder", "erase", tides, "--dry-run"), "it knows", 60)
    for words in (("remove", ana.disk.root, "--forget", "--yes"), ("prune", "--all", "--yes"), ("accept", tides)):
        assert "was removed" in said(ana, "folder", *words), words
    folder(ana, "remove", ana.disk.root)


def test_deleted_files_and_originals_leave_the_trash_after_a_friend_forgot_the_folder(world):
    ana, bob = world.join(), world.join()
    tides = album("Tides", 0)
    back_up(ana, tides)
    (ana.disk.root / "Tides/1.mp3").unlink()
    scan(ana, {"Tides/2.mp3": album("Other", 10)["Other/1.mp3"]})
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    world.wait_same_catalogue(ana)
    world.stop(ana)
    world.start(ana)
    wait_for_none(lambda: trash(bob), "the files are held again")
    world.pass_days(31)
    assert set(hashes(tides)) <= set(bob.blobs())


def test_a_dead_disks_backup_leaves_the_trash_after_a_friend_forgot_the_folder(world):
    ana, bob = world.join(), world.join()
    files = album("Tides", 0) | {"Tides/booklet.pdf": b"booklet"}
    back_up(ana, files)
    ana.disk.die()
    assert ana.disk.scan()
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    world.wait_same_catalogue(ana)
    assert ana.cli_json("trash", "empty", "--yes")["files"] == 0
    world.pass_days(1)
    wait_for_none(lambda: trash(bob), "the files are held again")
    world.pass_days(31)
    assert world.restored(bob, "folder", "restore", ana.disk.id) == files


def test_a_friends_forget_does_not_give_up_the_last_backup_of_a_retagged_file(world):
    ana, bob = world.join(), world.join()
    back_up(ana, tides := album("Tides", 0))
    control(ana, "uplink", paused=True)
    scan(ana, album("Tides", 0, genre="Folk"))
    world.wait_same_catalogue(ana)
    ana.disk.die()
    assert ana.disk.scan()
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    world.wait_same_catalogue(ana)
    assert ana.cli_json("trash", "empty", "--yes")["files"] == 0
    assert set(hashes(tides)) <= set(bob.blobs())


@pytest.mark.parametrize("forgotten", ["before", "after"])
def test_a_friend_who_forgets_a_replaced_nodes_folder_cannot_delete_it(world, forgotten):
    bob, ana = world.join(), world.join()
    back_up(ana, files := album("Tides", 0) | {"Tides/booklet.pdf": b"booklet"})
    world.wait_same_catalogue(ana)
    ana.disk.die()
    if forgotten == "before":
        world.stop(ana)
        command(bob, "folder", "remove", ana.disk.id, "--forget")
    world.replace_data(ana, as_successor=True)
    world.wait_same_catalogue(ana)
    if forgotten == "after":
        command(bob, "folder", "remove", ana.disk.id, "--forget")
    world.wait_same_catalogue(bob)
    world.wait_same_catalogue(ana)
    for node in (bob, ana):
        assert node.cli_json("trash", "empty", "--dry-run")["preview"]["albums"] == []
        emptied = node.cli_json("trash", "empty", "--yes")
        assert (emptied["files"], len(emptied["skipped"])) == (0, len(files))
    assert "a member of this cluster" in said(bob, "folder", "remove", ana.disk.id, "--forget", "--songs", "--yes")
    assert world.restored(bob, "trash", "restore", "--folder", ana.disk.id) == files


def test_the_deleted_files_of_a_friend_who_has_left_can_be_emptied_too(world):
    bob, ana = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    (ana.disk.root / "Tides/1.mp3").unlink()
    scan(ana, {})
    world.wait_same_catalogue(ana)
    world.stop(ana)
    command(bob, "cluster", "remove", ana.name, "--yes")
    command(bob, "folder", "remove", ana.disk.id, "--forget", "--songs", "--yes")
    assert bob.cli_json("trash", "empty", "--yes")["skipped"] == []
    wait_for_none(bob.blobs, "her music is freed")


def test_a_folder_that_was_pruned_whole_can_be_forgotten_with_its_songs(world):
    ana = world.join()
    scan(ana, album("Tides", 0))
    command(ana, "folder", "remove", ana.disk.root)
    command(ana, "folder", "prune", ana.disk.id, "--all", "--yes")
    command(ana, "folder", "remove", ana.disk.id, "--forget", "--songs", "--yes")
    assert ana.disk.id not in said(ana, "folder", "list")


def test_taking_a_folder_back_keeps_the_other_nodes_erasures(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    take_over(bob, ana)
    wait_backed_up(bob)
    command(bob, "folder", "erase", bob.disk.root / "Tides/1.mp3", "--yes")
    command(bob, "folder", "scan")
    command(ana, "folder", "add", ana.disk.root, "--id", ana.disk.id)
    ana.disk.scan(full=True)
    assert sorted(ana.disk.status()) == ["Tides/2.mp3", "Tides/3.mp3"]


def test_a_folder_that_was_pruned_whole_plays_when_it_is_added_again(world):
    ana, bob = world.join(), world.join()
    back_up(ana, tides := album("Tides", 0))
    command(ana, "folder", "remove", ana.disk.root)
    command(ana, "folder", "prune", ana.disk.id, "--all", "--yes")
    ana.cli_json("trash", "empty", "--yes")
    command(ana, "folder", "add", ana.disk.root)
    wait_backed_up(ana)
    world.wait_same_catalogue(ana)
    assert {bob.audio(song["id"]).content for song in items(bob, "/songs")} == set(tides.values())


def test_a_first_scan_says_how_to_bring_back_a_song_that_a_friend_pruned(world):
    ana, bob = world.join(), world.join()
    back_up(ana, tides := album("Tides", 0))
    command(ana, "folder", "remove", ana.disk.root)
    command(ana, "folder", "prune", ana.disk.id, "--all", "--yes")
    world.wait_same_catalogue(ana)
    shutil.copytree(ana.disk.root, bob.disk.root, dirs_exist_ok=True)
    assert "kadenza upload --restore" in said(bob, "folder", "add", bob.disk.root)
    bob.cli_json("upload", "--restore", bob.disk.root / "Tides")
    assert sorted(song["audio_hash"] for song in items(bob, "/songs")) == hashes(tides)


def test_a_former_reader_passes_no_restore_test(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    take_over(bob, ana)
    wait_until(lambda: "taken this folder over" in said(ana, "folder", "scan", "--full"), "it learns of it", 120)
    assert "taken this folder over" in said(ana, "folder", "verify")


def test_a_machine_that_replaces_one_whose_folder_was_forgotten_is_told_how_to_restore_it(world):
    bob, ana = world.join(), world.join()
    back_up(ana, files := album("Tides", 0))
    journal = bob.data / f"blobs/journals/{ana.disk.id}.txt"
    wait_until(lambda: journal.exists() and all(path in journal.read_text() for path in files), "Bob has the journal")
    then = f"@{world.moment():.3f}"
    ana.disk.die()
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    world.replace_data(ana, as_successor=True)
    assert command(bob, "attic", "purge", ana.disk.id, "--yes")["files"] == 0
    advice = f"folder restore {ana.disk.id} --at DATE --to FOLDER"
    wait_for_none(lambda: advice not in (text := said(ana, "folder", "restore", "--at", then)) and text, "it advises")
    assert world.restored(ana, "folder", "restore", ana.disk.id, "--at", then) == files
    assert f"trash restore --folder {ana.disk.id} --to" in said(ana, "folder", "restore", "--at", then)
    world.wait_same_catalogue(ana)
    assert world.restored(ana, "trash", "restore", "--folder", ana.disk.id) == files


def test_a_forgotten_folder_returns_from_the_trash_with_its_last_versions(world):
    bob, ana = world.join(), world.join()
    back_up(ana, good := album("Tides", 0))
    back_up(ana, album("Tides", 0, genre="Folk"))
    for path, content in good.items():  # as a repair does
        (ana.disk.root / path).write_bytes(content)
        os.utime(ana.disk.root / path, (1e9, 1e9))
    back_up(ana, {})
    command(ana, "folder", "remove", ana.disk.id, "--forget")
    world.wait_same_catalogue(bob)
    restored = world.restored(bob, "trash", "restore", "--folder", ana.disk.id)
    assert len(restored) == 2 * len(good) and restored.items() >= good.items()
