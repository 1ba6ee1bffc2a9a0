# SPDX-License-Identifier: AGPL-3.0-or-later
"""Commands show what they give up, and a folder's files are its owner's."""
import contextlib
import os
import shutil
import sqlite3
import subprocess

import pytest
from kadenza import wait_until
from retention.world import Refused, command, control, trash, wait_for_none
from test_container import at_terminal
from test_folder_backup import said, status, wait_backed_up
from test_holds import album, alternates, back_up, check_restore, hashes, played, scan, upload

pytestmark = pytest.mark.timeout(600)


def losses(answer):
    return [(one["loss"], one["album"], one["files"]) for one in answer["preview"]["albums"]]


def passes(node, *words):
    return node.cli("folder", *words, "--data", node.data).returncode == 0


def test_prune_takes_a_directory_and_asks_about_last_copies(world):
    ana, bob = world.join(), world.join()
    root, old = ana.disk.root, album("Old", 10)
    back_up(ana, album("Kept", 0) | old | album("Lost", 20))
    back_up(ana, album("Old", 10, extension="flac"))
    shutil.rmtree(root / "Lost")
    for path in old:
        (root / path).unlink()
    everything = [("last_copy", "Lost", 3), ("replaced", "Old", 3)]
    assert losses(command(ana, "folder", "prune", "--all", "--dry-run")) == everything
    wait_backed_up(ana)
    assert world.restored(bob, "folder", "restore", ana.disk.id, "--replaced").items() >= old.items()
    assert losses(command(ana, "folder", "erase", root / "Lost", "--dry-run")) == everything[:1]
    declined = at_terminal(ana, "n", "folder", "prune", "--all")
    assert declined.returncode == 1 and declined.stderr.startswith("Recordings that will then exist nowhere else: 3")
    assert at_terminal(ana, "n", "folder", "prune", root / "Old", "--all").returncode == 0
    assert losses(command(ana, "folder", "prune", "--all")) == everything[:1]
    wait_until(lambda: "nowhere else: 6\n  Lost: 3 files" in ana.cli("trash", "empty", "--dry-run").stdout, "the trash")
    assert losses(command(ana, "folder", "remove", root, "--forget", "--dry-run")) == [
        ("kept_elsewhere", "Kept", 3), ("kept_elsewhere", "Old", 3)]
    back_up(ana, album("Kept", 0, genre="Folk"))
    assert losses(command(ana, "folder", "drop-old-tags", "--dry-run")) == [("kept_elsewhere", "Kept", 3)]


def test_accepting_changes_leaves_a_damaged_file(world):
    ana, _ = world.join(), world.join()
    good = album("Good", 10, extension="flac")
    back_up(ana, album("Loud", 0) | good)
    scan(ana, album("Loud", 50) | {"Good/1.flac": good["Good/1.flac"][:9000]})
    accepted = command(ana, "folder", "accept", ana.disk.root)
    assert losses(accepted) == [("damaged", "Good", 1), ("earlier_audio", "Loud", 3)]
    assert (accepted["accepted"], accepted["damaged_left"]) == (3, 1)
    scan(ana, album("Loud", 60))
    assert "accepted: 3" in at_terminal(ana, "y\nn", "folder", "accept", ana.disk.root).stdout
    assert command(ana, "folder", "repair")["repaired"] == 1


@pytest.mark.parametrize("has_her_files", [False, True])
def test_a_friend_cannot_give_up_her_folder_unnoticed(world, tmp_path, has_her_files):
    ana, bob = world.join(), world.join()
    back_up(ana, files := album("Tides", 0))
    wait_backed_up(ana)
    assert "Take it over?" in at_terminal(bob, "n", "folder", "add", bob.disk.root, "--id", ana.disk.id).stderr
    assert passes(ana, "verify")
    bob.disk.id, bob.disk.must_add = ana.disk.id, True
    scan(bob, album("His", 10) | (files if has_her_files else {}))
    command(bob, "folder", "prune", "--all")
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    bob.cli("trash", "empty", "--yes")

    wait_until(lambda: not passes(ana, "status", "--check"), "she notices")
    assert not passes(ana, "verify") and not passes(ana, "restore", "--to", tmp_path / "copy")
    if not has_her_files:
        assert set(hashes(files)) <= set(bob.blobs())
        check_restore(world, bob, ana, files)
    assert f"“kadenza folder add '{ana.disk.root}' --id {ana.disk.id}”" in said(ana, "folder", "status")
    command(ana, "folder", "add", ana.disk.root, "--id", ana.disk.id)
    wait_backed_up(ana)
    check_restore(world, bob, ana, files)


def test_a_takeover_and_forget_leave_her_the_files_that_his_have_overwritten(world):
    ana, bob = world.join(), world.join()
    back_up(ana, files := album("Tides", 0) | album("Same", 10) | album("Moved", 20) | {"Tides/notes.txt": b"hers"})
    wait_backed_up(ana)
    ana.disk.die()
    bob.disk.id, bob.disk.must_add = ana.disk.id, True
    elsewhere = {f"His/{path}": content for path, content in album("Moved", 20, genre="His").items()}
    scan(bob, album("Tides", 0, genre="His") | album("Same", 10) | elsewhere | {"Tides/notes.txt": b"his"})
    assert "audio has changed" not in said(bob, "folder", "status")
    assert not passes(bob, "erase", bob.disk.root / "Tides", "--yes")
    command(bob, "folder", "prune", "--all")
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    bob.cli("trash", "empty", "--yes")
    world.pass_days(33)
    check_restore(world, bob, ana, files)


@pytest.mark.parametrize("is_replaced_first", [False, True])
def test_her_files_stay_hers_when_her_machine_is_replaced(world, is_replaced_first):
    bob, ana = world.join(), world.join()
    back_up(ana, files := album("Tides", 0))
    wait_backed_up(ana)
    ana.disk.die()
    if is_replaced_first:
        world.replace_data(ana, as_successor=True)
    bob.disk.id, bob.disk.must_add = ana.disk.id, True
    scan(bob, album("His", 10))
    if not is_replaced_first:
        world.replace_data(ana, as_successor=True)
    assert command(bob, "folder", "prune", "--all")["released"] == 0
    assert command(bob, "folder", "remove", ana.disk.id, "--forget")["returned_to"] == ana.name
    bob.cli("trash", "empty", "--yes")
    check_restore(world, ana, ana, files)


def test_her_files_are_hers_again_when_she_takes_the_folder_back(world):
    ana, bob = world.join(), world.join()
    back_up(ana, files := album("Tides", 0) | album("Deleted", 10))
    shutil.rmtree(ana.disk.root / "Deleted")
    wait_backed_up(ana)
    bob.disk.id, bob.disk.must_add = ana.disk.id, True
    back_up(bob, files)
    command(ana, "folder", "add", ana.disk.root, "--id", ana.disk.id)
    wait_backed_up(ana)
    assert command(ana, "folder", "prune", "--all")["released"] == 3
    assert not command(ana, "folder", "remove", ana.disk.id, "--forget").get("returned_to")


def test_a_full_friend_is_no_reason_to_prune_an_albums_only_backup(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Kept", 0) | (old := album("Old", 10)) | album("Ignored", 20))
    world.fill([bob])
    scan(ana, album("Old", 10, extension="flac") | {"Ignored/.ndignore": b""})
    for path in old:
        (ana.disk.root / path).unlink()
    assert losses(command(ana, "folder", "prune", ana.disk.root / "Old", "--all", "--dry-run")) == [
        ("last_copy", "Old", 3)]
    advice = wait_until(lambda: "folder prune" in (text := said(ana, "folder", "status")) and text, "the advice")
    assert "--all --dry-run”" in advice and "--all”" not in advice


def test_pruning_replaced_files_frees_them_unless_they_were_uploaded(world):
    ana, _ = world.join(), world.join()
    old, new = album("Old", 10), album("Old", 10, extension="flac")
    upload(ana, {"before": old["Old/1.mp3"]})
    back_up(ana, old)
    upload(ana, {"after": old["Old/2.mp3"]})
    back_up(ana, new)
    for path in old:
        (ana.disk.root / path).unlink()
    wait_backed_up(ana)
    wait_until(lambda: played(ana) == [hashes(new)] and alternates(ana) == hashes(old), "the upgrade")
    command(ana, "folder", "prune", ana.disk.root / "Old", "--all")
    (spare,) = hashes({"": old.pop("Old/3.mp3")})
    assert alternates(ana) == hashes(old)
    wait_until(lambda: ana.cli("trash", "empty", "--yes") and spare not in world.stored(), "the space is freed")


def test_a_silent_flac_replaces_nothing(world):
    ana = world.join()
    scan(ana, album("Kept", 0) | album("Old", 10, seconds=10, tracks=1))
    old = ana.disk.root / "Old/1.mp3"
    subprocess.run(["ffmpeg", "-nostdin", "-i", old, "-af", "volume=0", old.with_suffix(".flac")], check=True)
    old.unlink()
    wait_for_none(ana.disk.scan, "a scan")
    assert status(ana)["replaced"] == 0


def test_she_is_told_that_a_friend_has_forgotten_her_folder(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    command(bob, "folder", "remove", ana.disk.id, "--forget")
    wait_until(lambda: [one for one in control(ana, "doctor")["findings"]
                        if one.get("alert") and one["id"].startswith("folder_forgotten")], "the alert")


def test_a_friends_files_come_before_her_deleted_ones(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Kept", 0, tracks=1) | (deleted := album("Deleted", 10, tracks=4)))
    shutil.rmtree(ana.disk.root / "Deleted")
    wait_for_none(lambda: ana.disk.scan() or set(hashes(deleted)) - set(ana.blobs()), "her node fetches them")
    world.fill([ana])
    back_up(bob, album("His", 20))
    assert set(hashes(deleted)) <= set(bob.blobs()) and status(ana)["coverage"]["deleted"]["files"] == 4


def test_making_room_spares_the_last_good_copy(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Kept", 0, tracks=1) | (deleted := album("Deleted", 10, tracks=4)))
    shutil.rmtree(ana.disk.root / "Deleted")
    wait_for_none(lambda: ana.disk.scan() or set(hashes(deleted)) - set(ana.blobs()), "her node fetches them")
    world.fill([ana])
    for name in hashes(deleted):  # he has just written them, so he would lease them unread
        bob.blobs()[name].write_bytes(bob.blobs()[name].read_bytes()[::-1])
    back_up(bob, album("His", 20))
    assert world.restored(ana, "folder", "restore", ana.disk.id).items() >= deleted.items()


def test_hard_links_are_restored_as_links_and_copies_as_copies(world):
    ana, bob = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    os.link(ana.disk.root / "Tides/1.mp3", ana.disk.root / "link.mp3")
    shutil.copy2(ana.disk.root / "Tides/1.mp3", ana.disk.root / "copy.mp3")
    wait_backed_up(ana)
    with world.restoring(bob, "folder", "restore", ana.disk.id) as target:
        assert (target / "link.mp3").samefile(target / "Tides/1.mp3") and (target / "copy.mp3").stat().st_nlink == 1


def test_a_folder_whose_node_died_before_listing_it_can_be_forgotten(world):
    ana, ben = world.join(), world.join()
    back_up(ana, files := album("Tides", 10))
    folder_id, lost = ana.disk.id, hashes({0: files.pop("Tides/1.mp3")})[0]
    for node in (ana, ben):
        world.stop(node)
    # As if only the holds and most files had arrived.
    ben.blobs()[lost].unlink()
    for document in (ben.data / "documents").rglob("*.pb"):
        if folder_id.encode() in document.read_bytes():
            document.unlink()
    with contextlib.closing(sqlite3.connect(ben.data / "library.db")) as database, database:
        database.execute("DELETE FROM documents WHERE instr(state, ?)", [folder_id.encode()])
    world.start(ben)
    ana.disk.die()
    world.replace_data(ana, as_successor=True)
    assert folder_id not in str(command(ben, "folder", "list"))

    with pytest.raises(Refused, match="no library folder"):
        command(ben, "folder", "remove", "a" * len(folder_id), "--forget")
    wait_for_none(lambda: not command(ben, "folder", "remove", folder_id, "--forget", "--dry-run"), "it is found")
    assert trash(ben) == []
    assert "--songs" not in said(ben, "folder", "remove", folder_id, "--forget")
    wait_for_none(lambda: control(ben, "health")["lost_files"]["count"], "no file counts as lost")
    restored = world.restored(ben, "trash", "restore", "--folder", folder_id)
    assert sorted(restored.values()) == sorted(files.values())
