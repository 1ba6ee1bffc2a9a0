# SPDX-License-Identifier: AGPL-3.0-or-later
"""An erasure deletes no other file's recording."""
import os
import re

import pytest
from cluster import base32
from fixtures import mp3
from kadenza import wait_until
from retention.pool import FLAC_MD5, digest
from retention.world import command, control, trash, wait_for_none
from test_folder_backup import said
from test_folder_changes import long_flac, retagged
from test_holds import album, back_up, hashes, scan


@pytest.mark.parametrize("moved_to", ["Tides/1.mp3", "Tides/moved.mp3"])
def test_an_erasure_leaves_the_recording_that_the_file_overwrote_at_another_path(world, moved_to):
    ana, bob = world.join(), world.join()
    tides = album("Tides", 0)
    back_up(ana, tides)
    for old, new in (("Tides/1.mp3", "Tides/2.mp3"), ("Tides/2.mp3", moved_to)):
        (ana.disk.root / old).rename(ana.disk.root / new)
        ana.disk.scan()
    (erased,), (overwritten,) = (hashes({path: tides[path]}) for path in ("Tides/1.mp3", "Tides/2.mp3"))
    result = command(ana, "folder", "erase", ana.disk.root / moved_to, "--yes")
    assert [one["message_id"] for one in result["still_held"]] == ["folder_erase_older_version"], result
    wait_for_none(lambda: erased in bob.blobs(), "the erased file is freed")
    assert overwritten in {entry["hash"] for entry in trash(ana)}
    assert overwritten in bob.blobs()


@pytest.mark.parametrize("seconds, erased_as, earlier", [
    pytest.param(1, "Private/memo.mp3", None, id="suspect and renamed"),
    pytest.param(1, "Tides/1.mp3", None, id="suspect"),
    pytest.param(5, "Tides/1.mp3", None, id="changed"),
    pytest.param(5, "Tides/1.mp3", "prune", id="pruned"),
])
def test_an_erasure_says_how_to_delete_the_recording_that_it_leaves(world, seconds, erased_as, earlier):
    ana, bob = world.join(), world.join()
    tides = album("Tides", 0, seconds=5, tracks=2)
    song, memo = digest(tides["Tides/1.mp3"]), mp3.tune(9, seconds, title="Memo", artist="Ana")
    back_up(ana, tides)
    scan(ana, {"Tides/1.mp3": memo})
    wait_for_none(lambda: digest(memo) not in bob.blobs(), "the memo is backed up")
    path = ana.disk.root / erased_as
    path.parent.mkdir(exist_ok=True)
    (ana.disk.root / "Tides/1.mp3").rename(path)
    if earlier:
        path.unlink()
        command(ana, "folder", "prune", "--all")
    ana.disk.scan()
    assert "stays in the trash" in said(ana, "folder", "erase", path, "--dry-run")

    (advice,) = re.findall(r"run: kadenza (.*)", said(ana, "folder", "erase", path, "--yes"))
    wait_for_none(lambda: digest(memo) in bob.blobs(), "the erased file is freed")
    assert song in bob.blobs() and song in {entry["hash"] for entry in trash(ana)}
    ana.cli_json(*advice.split(), "--yes")
    wait_for_none(lambda: song in bob.blobs(), "the advice frees the other recording")


def test_an_erasure_does_not_advise_erasing_a_file_whose_original_has_the_same_content(world):
    ana, bob = world.join(), world.join()
    tides, memo = album("Tides", 0, seconds=5, tracks=1), mp3.tune(9, title="Memo", artist="Ana")
    back_up(ana, tides)
    scan(ana, {"Tides/1.mp3": memo})
    wait_for_none(lambda: digest(memo) not in bob.blobs(), "the memo is backed up")
    back_up(ana, tides)
    back_up(ana, {"memo.mp3": memo})
    result = command(ana, "folder", "erase", ana.disk.root / "memo.mp3", "--dry-run")
    assert [one["message_id"] for one in result["still_held"]] == ["folder_erase_other_original"], result


def test_an_erasure_deletes_a_flacs_old_tags_but_no_recording_with_only_the_same_md5(world):
    ana, bob = world.join(), world.join()
    song, other = long_flac(1), bytearray(long_flac(2))
    other[FLAC_MD5] = song[FLAC_MD5]
    erased = [bytes(other), retagged(other)]
    back_up(ana, {"a.flac": song})
    for content in erased:
        scan(ana, {"a.flac": content})
        command(ana, "folder", "accept", ana.disk.root / "a.flac")
        wait_for_none(lambda: digest(content) not in bob.blobs(), "this version is backed up")
    result = command(ana, "folder", "erase", ana.disk.root / "a.flac", "--yes")
    assert "folder_erase_older_version" in [one["message_id"] for one in result["still_held"]], result
    wait_for_none(lambda: set(map(digest, erased)) & set(bob.blobs()), "the erased versions are freed")
    assert digest(song) in bob.blobs()


def test_an_erasure_right_after_an_overwrite_leaves_the_song_in_the_trash(world):
    ana, bob = world.join(), world.join()
    tides = album("Tides", 0)
    back_up(ana, tides)
    ana.disk.write("Tides/1.mp3", mp3.tune(9, title="Memo", artist="Ana"))
    result = control(ana, "folder.erase", folder=ana.disk.id, path_base32=base32(b"Tides/1.mp3"))
    assert "folder_erase_older_version" in [one["message_id"] for one in result["still_held"]], result
    world.wait_same_catalogue(ana)
    assert tides["Tides/1.mp3"] in world.restored(bob, "trash", "restore", "--folder", ana.disk.id).values()


@pytest.mark.parametrize("earlier", [{}, {"Tides/notes.txt": b"notes"}], ids=["new", "edited"])
def test_a_file_that_is_erased_before_its_scan_stays_out_after_a_move(world, earlier):
    ana = world.join()
    scan(ana, album("Tides", 0) | earlier)
    (ana.disk.root / "Tides/notes.txt").write_bytes(b"private")
    command(ana, "folder", "erase", ana.disk.root / "Tides/notes.txt", "--yes")
    (ana.disk.root / "Tides").rename(ana.disk.root / "Waves")
    wait_for_none(lambda: "Waves/notes.txt is left out" not in said(ana, "folder", "scan"), "it is recognised")
    assert "Waves/notes.txt" not in ana.disk.status()


def test_an_erasure_warns_of_files_that_only_the_backup_has(world):
    ana, _ = world.join(), world.join()
    back_up(ana, album("Tides", 0))
    dry_run = ("folder", "erase", ana.disk.root / "Tides", "--dry-run")
    assert "only copy" not in said(ana, *dry_run)
    (ana.disk.root / "Tides/2.mp3").unlink()
    scan(ana, {})
    warning = f"missing from the folder: 1, such as {ana.disk.root}/Tides/2.mp3. The backup may be their only copy"
    assert warning in said(ana, *dry_run)
    ana.disk.root.rename(ana.disk.root.with_name("unplugged"))
    assert "missing from the folder: 3, such as" in said(ana, *dry_run)


def test_an_erasure_warns_of_damaged_and_pruned_files_but_not_of_moved_ones(world):
    ana, _ = world.join(), world.join()
    back_up(ana, album("Tides", 0) | {"Tides/book.pdf": b"%PDF first page"})
    tides = ana.disk.root / "Tides"

    def warned():
        found = re.search(r"missing from the folder: (\d+),", said(ana, "folder", "erase", tides, "--dry-run"))
        return int(found[1]) if found else 0

    (tides / "1.mp3").rename(ana.disk.root / "moved.mp3")
    scan(ana, {})
    assert warned() == 0
    (tides / "2.mp3").unlink()
    assert warned() == 1
    scan(ana, {})
    command(ana, "folder", "prune", ana.disk.root, "--all", "--yes")
    assert warned() == 1
    before = (tides / "book.pdf").stat()
    (tides / "book.pdf").write_bytes(b"%PDF f\0\0\0\0 page")
    os.utime(tides / "book.pdf", ns=(before.st_atime_ns, before.st_mtime_ns))
    wait_until(lambda: "book.pdf" in said(ana, "folder", "scan", "--full") + said(ana, "folder", "status"),
               "the damage is found")
    assert warned() == 2
    (tides / "3.mp3").write_bytes(b"")
    assert warned() == 3
