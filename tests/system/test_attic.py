# SPDX-License-Identifier: AGPL-3.0-or-later
"""A friend's node outlasts every mistake but an explicit purge (docs/design/decisions/attic.md)."""
import itertools
import json
import shutil
import time
from random import Random

import pytest
from attics import Friends, attic, journal, song
from disks import problems
from kadenza import size_of, wait_until
from retention.pool import digest
from retention.world import command, control, trash, tree, wait_for_none


@pytest.fixture
def friends(world):
    return Friends(world)


def test_a_pruned_album_and_old_tags_come_back_for_a_year(friends):
    world, ana, bob = friends.world, friends.ana, friends.bob
    before, then = tree(ana.disk.root), world.moment()
    date = (ana.disk.root / "Tides/1.flac").stat().st_mtime_ns
    (first,) = [one["id"] for one in ana.json("/songs")["items"] if one["title"] == "Song 1"]
    friends.write({"Kept/3.flac": song(3, genre="Wrong")})
    gone = friends.prune("Tides", also=[song(3)])
    wait_until(lambda: attic(bob) == {**dict.fromkeys(gone, "0.files"), digest(song(3)): "0.tags"}, "they are sorted")
    assert f"{digest(song(1))} ({len(song(1))} bytes) moved to the attic; reason: " in bob.log()
    wait_until(lambda: not attic(ana), "the owner keeps none")

    world.pass_days(364)
    with world.restoring(ana, "folder", "restore", ana.disk.root, "--at", f"@{then:.3f}") as target:
        assert tree(target) == before
        assert (target / "Tides/1.flac").stat().st_mtime_ns == date
    assert bob.audio(first).status_code == 404, "the attic is not played from"

    world.stop(bob)
    result = ana.cli("folder", "restore", "--at", f"@{then:.3f}", "--dry-run", "--json", "--data", ana.data)
    assert result.returncode == 1 and not json.loads(result.stdout)["complete"]
    world.start(bob)
    world.pass_days(2)
    wait_until(lambda: not attic(bob), "the year is over")
    wait_until(lambda: "from the attic; reason: age" in bob.log(), "it is logged")


def test_a_forgotten_folder_is_found_by_its_path_also_after_it_is_added_again(friends):
    world, ana = friends.world, friends.ana
    before, at = tree(ana.disk.root), ("--at", f"@{world.moment():.3f}")
    command(ana, "folder", "remove", ana.disk.id, "--forget", "--yes")
    shutil.rmtree(ana.disk.root / "Tides")
    friends.empty_trash({digest(before["Tides/notes.txt"])})
    assert "--at" in ana.cli("folder", "restore", ana.disk.root, "--data", ana.data).stderr
    assert world.restored(ana, "folder", "restore", *at) == before
    assert set(world.restored(ana, "folder", "restore", ana.disk.root / "Kept", *at)) == {"Kept/3.flac"}

    ana.disk.id = None
    friends.write({})
    command(ana, "folder", "restore", ana.disk.root / "Tides", *at)
    assert tree(ana.disk.root) == before


def test_erasing_reaches_the_attic_of_a_node_that_was_offline(friends):
    world, ana, bob = friends.world, friends.ana, friends.bob
    friends.write({"Tides/passport.pdf": b"first scan"})
    friends.write({"Tides/passport.pdf": b"second scan"})
    gone = friends.prune("Tides", also=[b"first scan"])
    world.stop(bob)
    erased = ana.cli("folder", "erase", ana.disk.root / "Tides/passport.pdf", "--yes", "--data", ana.data)
    assert f"The node {bob.name} is offline" in erased.stdout
    world.start(bob)
    wait_until(lambda: b"passport" not in journal(bob), "its name is gone", 90)
    assert set(attic(bob)) == gone - {digest(b"second scan")}

    world.connect()
    command(ana, "folder", "accept", ana.disk.root / "Tides/passport.pdf", "--yes")
    friends.write({"Tides/1.flac": song(1), "Tides/passport.pdf": b"second scan"})
    friends.prune("Tides")
    assert digest(b"second scan") in attic(bob), "a file that is listed again is safe again"


def test_erasing_spares_an_overwritten_recording_and_a_duplicate_even_when_repeated(friends):
    ana, bob = friends.ana, friends.bob
    friends.write({"Tides/1.flac": song(9), "Tides/copy.flac": song(3)})
    friends.prune("Tides/1.flac", also=[song(1)])
    for _ in range(2):
        erased = command(ana, "folder", "erase", ana.disk.root / "Tides", "--yes")
        assert "folder_erase_in_attic" in json.dumps(erased)
        wait_until(lambda: set(attic(bob)) == {digest(song(1))} and b"copy.flac" not in journal(bob), "it is erased")
    friends.write({"Other/4.flac": song(4)})
    friends.prune("Kept")
    assert digest(song(3)) in attic(bob)


def test_erasing_follows_a_rename_and_an_earlier_id_but_spares_a_pruned_duplicate(friends):
    ana, bob = friends.ana, friends.bob
    friends.write({"Kept/passport.txt": b"passport"})
    command(ana, "folder", "remove", ana.disk.id, "--forget", "--yes")
    friends.empty_trash({digest(b"passport")})
    ana.disk.id = None
    friends.write({"Kept/tax.txt": b"tax", "Kept/same.txt": b"same", "Tides/same.txt": b"same"})
    (ana.disk.root / "Kept/tax.txt").rename(ana.disk.root / "Kept/renamed.txt")
    (ana.disk.root / "Tides/same.txt").unlink()
    command(ana, "folder", "prune", "--all", "--yes")
    for name in ("passport", "renamed", "same"):
        erased = command(ana, "folder", "erase", ana.disk.root / f"Kept/{name}.txt", "--yes")
    assert "Tides/same.txt" in json.dumps(erased["still_held"])
    secrets = {digest(b"passport"), digest(b"tax")}
    friends.empty_trash(secrets | {digest(b"same")})
    assert digest(b"same") in attic(bob) and not secrets & set(attic(bob))
    assert not [name for name in (b"passport", b"tax.txt", b"renamed", b"Kept/same") if name in journal(bob)]


def test_a_copy_that_is_handed_to_the_folders_own_node_stays_in_the_attic(world):
    friends = Friends(world, "--replicas", 1, "--write-quorum", 1)
    ana, bob = friends.ana, friends.bob
    friends.write({f"Tides/{number}.txt": b"%d" % number for number in range(30)})
    stored = set(bob.blobs())
    command(ana, "folder", "remove", ana.disk.id)
    handed_off = wait_until(lambda: stored - set(bob.blobs()), "a copy is handed off", 120)
    control(bob, "attic")
    assert handed_off <= set(attic(bob))


def test_with_one_replica_a_file_that_its_own_node_also_stores_is_backed_up(world):
    friends = Friends(world, "--replicas", 1, "--write-quorum", 1)
    lyrics = {f"Tides/{number}.txt": b"la %d" % number for number in range(10, 26)}
    friends.write(lyrics | {f"Tides/{number}.flac": song(number) for number in range(10, 26)})
    assert set(map(digest, lyrics.values())) <= set(friends.bob.blobs())


@pytest.mark.parametrize("overwrite", [False, True])
def test_a_duplicate_is_backed_up_after_its_original_has_gone(friends, overwrite):
    ana = friends.ana
    command(ana, "uplink", "pause")
    for path in ("Tides/rip.log", "Kept/rip.log"):
        ana.disk.write(path, b"log")
        wait_for_none(ana.disk.scan, "the folder is scanned")
    ana.disk.write("Tides/rip.log", b"other") if overwrite else (ana.disk.root / "Tides/rip.log").unlink()
    wait_for_none(ana.disk.scan, "the folder is scanned")
    command(ana, "uplink", "resume")
    wait_until(lambda: digest(b"log") in friends.bob.blobs(), "it is backed up", 120)


def test_an_accepted_damage_ends_the_good_version(friends):
    ana = friends.ana
    friends.write({"Tides/1.flac": song(1)[:len(song(1)) // 4]})
    ana.disk.accept("Tides/1.flac")
    (ana.disk.root / "Tides").rename(ana.disk.root / "Moved")
    friends.write({})
    wait_for_none(lambda: {path for path in friends.world.restored(ana, "folder", "restore", "--at", "@4000000000")
                           if "Tides" in path}, "the old paths have ended")


def test_only_a_named_trash_entry_skips_the_attic_and_uploads_never_stay(friends):
    ana, bob = friends.ana, friends.bob
    upload = ana.stored(song(7))
    wait_until(lambda: bob.holds(upload), "it is copied")
    ana.request("DELETE", f"/songs/{upload['id']}").raise_for_status()
    shutil.rmtree(ana.disk.root / "Tides")
    command(ana, "folder", "prune", "--all", "--yes")
    ana.cli_json("trash", "empty", *(one["id"] for one in trash(ana) if one["hash"] == digest(song(1))), "--yes")
    kept = {digest(song(2)), digest(b"notes")}
    friends.empty_trash(kept | {digest(song(1)), upload["audio_hash"]})
    wait_until(lambda: set(attic(bob)) == kept and b"Tides/1.flac" not in journal(bob), "only the others stay")

    assert command(bob, "attic")["folders"][0]["files"] == 2
    assert bob.cli("attic", "purge", ana.disk.id, "--data", bob.data).returncode == 1 and attic(bob)
    assert command(bob, "attic", "purge", ana.disk.id, "--yes")["files"] == 2
    assert not attic(bob) and b"Kept/3.flac" in journal(bob)


def test_a_backup_takes_the_attics_space_old_tags_first(friends):
    world, ana, bob = friends.world, friends.ana, friends.bob
    friends.write({"Kept/3.flac": song(3, genre="Other")})
    world.fill([bob])
    capacity = int(bob.options[-1])
    gone = friends.prune("Tides", also=[song(3)])
    friends.write({"Kept/a.txt": b"a" * len(song(3))})
    assert set(attic(bob)) == gone
    friends.write({"Kept/b.txt": b"b" * len(song(1) + song(2))})
    assert command(bob, "attic")["bytes"] + size_of(bob.blobs().values()) <= capacity
    control(ana, "restore.list", forgotten=True)  # spares the wait for her next poll
    for node in (bob, ana):
        (finding,) = [one for one in control(node, "doctor")["findings"] if one.get("message_id") == "attic_evicted"]
        assert "Tides" in finding["detail"] and "Kept" not in finding["detail"]


def evictions_told(node):
    return [one["detail"] for one in control(node, "doctor")["findings"] if one.get("message_id") == "attic_evicted"]


def test_an_eviction_that_cannot_be_recorded_is_told_after_a_restart(world, new_disk):
    disk = new_disk(megabytes=64)
    friends = Friends(world, audio=disk.path / "audio")
    ana, bob = friends.ana, friends.bob
    friends.write({"Tides/book.pdf": b"%PDF" + Random(0).randbytes(8 << 20)})
    then = f"@{world.moment():.3f}"
    friends.prune("Tides")
    (blocker := disk.path / f"audio/journals/{ana.disk.id}.about.new").mkdir()
    wait_until(lambda: control(bob, "attic.make_room", bytes=shutil.disk_usage(disk.path).free + (7 << 20))
               and not attic(bob), "all is evicted")
    world.stop(bob)
    result = bob.cli("rescue", disk.path / "audio", "--at", then, "--to", bob.home / "rescued")
    assert result.returncode == 1 and list(tree(bob.home / "rescued")) == [f"{ana.name}-Music/Kept/3.flac"], result
    blocker.rmdir()
    world.start(bob)
    world.connect()
    for node in (bob, ana):
        wait_until(lambda: control(ana, "restore.list", forgotten=True) and evictions_told(node), "it is told", 90)
        assert "Tides" in evictions_told(node)[0]
    wait_until(lambda: not list(disk.path.glob("audio/attic/*/*")), "no mark stays")


def test_a_disk_that_stays_nearly_full_keeps_recent_music_and_tells_of_the_rest(world, new_disk):
    disk = new_disk(megabytes=64)
    friends = Friends(world, audio=disk.path / "audio")
    ana, bob = friends.ana, friends.bob
    friends.write({"Kept/3.flac": song(3, genre="Other")})
    gone = friends.prune("Tides", also=[song(3)])
    (disk.path / "other").write_bytes(bytes(58 << 20))

    pauses = itertools.count(4, 2)

    def has_noticed():
        world.stop(bob)
        noticed = (disk.path / "audio/attic/short-since").exists()
        world.start(bob)
        time.sleep(0 if noticed else next(pauses))  # nothing else shows it
        return noticed

    wait_until(has_noticed, "the shortage is noticed", 120)
    assert set(attic(bob)) == gone | {digest(song(3))}
    world.pass_days(1)
    wait_until(lambda: set(attic(bob)) == gone, "the old tags are evicted")
    world.pass_days(31)
    wait_until(lambda: not attic(bob), "the rest is evicted")
    wait_until(lambda: "reason: low_space" in bob.log(), "it is logged")
    for node in (bob, ana):
        wait_until(lambda: control(ana, "restore.list", forgotten=True) and "Tides" in str(evictions_told(node)),
                   "it is told")


@pytest.mark.parametrize("reader", ["restore", "rescue"])
def test_a_restore_or_rescue_onto_the_attics_disk_does_not_evict_what_it_needs(world, new_disk, reader):
    disk = new_disk(megabytes=64)
    friends = Friends(world, audio=disk.path / "audio")
    ana, bob = friends.ana, friends.bob
    friends.write({f"Tides/{n}.pdf": b"%PDF" + Random(n).randbytes(1 << 20) for n in range(12)})
    before, then = tree(ana.disk.root), f"@{world.moment():.3f}"
    gone = friends.prune("Tides")
    world.pass_days(33)
    # The copy just fits, and takes most of the node's reserve of 4 MiB.
    (disk.path / "other").write_bytes(bytes(shutil.disk_usage(disk.path).free - (13 << 20)))
    words = ("folder", "restore", ana.disk.id, "--data", bob.data) if reader == "restore" else ("rescue", bob.data)
    result = bob.cli(*words, "--at", then, "--to", disk.path / "copy")
    assert result.returncode == 0, result
    assert tree(disk.path / "copy" / ("" if reader == "restore" else f"{ana.name}-Music")) == before
    if reader == "restore":
        wait_until(lambda: "audio_disk_full_attic_read" in problems(bob), "the node refuses files instead")
        assert "audio_disk_full" not in problems(bob)
        assert set(attic(bob)) == gone
    again = bob.cli(*words, "--at", then, "--to", disk.path / "second")
    assert again.returncode == 1 and "another disk" in again.stderr, again


@pytest.mark.parametrize("files", ["*", "*.txt"])
def test_journals_that_are_deleted_under_a_running_node_are_written_again(friends, files):
    bob = friends.bob
    for file in list(bob.data.glob(f"blobs/journals/{files}")):
        file.unlink()
    control(bob, "attic")
    wait_until(lambda: b"Kept/3.flac" in journal(bob) and list(bob.data.glob("blobs/journals/*.about")), "it is back")


def test_a_dry_run_leaves_the_attic_counting_as_free(world, new_disk):
    disk = new_disk(megabytes=64)
    friends = Friends(world, audio=disk.path / "audio")
    ana, bob = friends.ana, friends.bob
    friends.write({"Tides/book.pdf": b"%PDF" + Random(0).randbytes(4 << 20)})
    then = f"@{world.moment():.3f}"
    friends.prune("Tides")
    command(ana, "folder", "restore", ana.disk.id, "--at", then, "--to", ana.home / "copy", "--dry-run")
    assert control(bob, "attic.make_room", bytes=shutil.disk_usage(disk.path).free + (2 << 20))["fits"]


def test_a_restore_of_a_date_that_the_journals_have_forgotten_fails(friends):
    world, ana, bob = friends.world, friends.ana, friends.bob
    then = f"@{world.moment():.3f}"
    friends.prune("Tides")
    world.pass_days(100)
    command(bob, "attic", "purge", ana.disk.id, "--yes")
    world.stop(bob)
    (file,) = bob.data.glob("blobs/journals/*.txt")  # as the daily tidying leaves it
    file.write_bytes(b"".join(line for line in file.read_bytes().splitlines(True) if b"Tides/" not in line))
    result = bob.cli("rescue", bob.data, "--at", then, "--to", bob.home / "rescued")
    assert result.returncode == 1 and "may be missing" in result.stderr, result
    assert list(tree(bob.home / "rescued")) == [f"{ana.name}-Music/Kept/3.flac"]
    assert bob.cli("rescue", bob.data, "--at", f"@{world.moment():.3f}", "--to", bob.home / "later").returncode == 0
    world.start(bob)
    result = bob.cli("folder", "restore", ana.disk.id, "--at", then, "--to", bob.home / "restored", "--data", bob.data)
    assert result.returncode == 1 and "may be missing" in result.stderr, result


def test_attic_days_are_decimal(new_node):
    assert command(new_node("--attic-days", "030"), "attic")["days"] == 30


def test_a_drain_reports_the_attic(world):
    friends = Friends(world, "--replicas", 2, others=3)
    friends.prune("Tides")
    node = next(one for one in world.others(friends.ana) if attic(one))
    assert "kadenza rescue" in node.cli("node", "drain", "--data", node.data).stdout
    assert node.stop() == 0 and attic(node)


def test_parting_frees_the_attic(friends):
    ana, bob = friends.ana, friends.bob
    friends.prune("Tides")
    friends.world.stop(ana)
    command(bob, "cluster", "remove", ana.name, "--yes")
    parting = ("folder", "remove", ana.disk.id, "--forget", "--songs")
    wait_for_none(lambda: command(bob, *parting, "--dry-run")["attic"]["files"] != 3, "the preview counts the attic")
    command(bob, *parting, "--yes")
    friends.empty_trash({digest(song(3))}, bob)
    assert not attic(bob) and not journal(bob)


def test_a_node_without_a_copy_of_the_list_follows_it(world):
    friends = Friends(world, "--replicas", 1, "--write-quorum", 1, others=3)
    before, then = tree(friends.ana.disk.root), world.moment()
    friends.prune("Tides")
    assert world.restored(friends.ana, "folder", "restore", "--at", f"@{then:.3f}") == before


def test_a_node_whose_copy_of_the_list_has_become_surplus_follows_it(world):
    world.common_options = []  # so that a restarted node drops no copy for an hour
    friends = Friends(world, "--replicas", 4, "--write-quorum", 1, others=3)
    for node in world.others(friends.ana):
        world.stop(node)
        world.start(node)
    command(friends.ana, "cluster", "replication", "--replicas", 1, "--yes")
    for node in world.running:
        wait_until(lambda: not control(node, "replication")["changing"], "the change is complete", 120)
    wait_until(lambda: sum(node.json("/network")["repair"]["documents"]["surplus"] > 0 for node in world.running) >= 3,
               "the nodes follow the new placement")
    # The list has one replica now, so the copies of at least two friends are surplus. Each friend must get a file.
    files, numbers = set(), iter(range(10, 130))
    while not all(files & set(node.blobs()) for node in world.others(friends.ana)):
        for number in [next(numbers) for _ in range(12)]:
            friends.ana.disk.write(f"Later/{number}.flac", song(number))
            files.add(digest(song(number)))
        friends.write({})
    for node in world.others(friends.ana):
        stored = files & set(node.blobs())
        wait_until(lambda: all(one.encode() in journal(node) for one in stored), "its journal names its files")


def test_the_safety_page_says_how_far_back_a_folder_can_be_restored(world):
    world.common_options += ["--check-every", "1s"]
    began = time.strftime("%FT%T", time.gmtime(world.moment()))
    ana = Friends(world).ana
    since = wait_until(lambda: ana.get("/safety").json()["folders"][0].get("restorable_since"), "it is known", 90)
    assert began <= since[:19] <= time.strftime("%FT%T", time.gmtime(world.moment()))
