# SPDX-License-Identifier: AGPL-3.0-or-later
"""Every readable file is backed up, and an overwritten one is deleted only with proof."""
import io
import json
import os
import random
import shutil

import pytest
from fixtures import collection, mp3
from kadenza import wait_until
from listening import User
from mutagen.flac import FLAC
from retention.pool import digest, flac
from retention.world import command, control, trash, tree, wait_for_none
from syscall_filter import filtered
from test_holds import album, back_up, check_restore, hashes, outlast_the_trash, played, scan, wait_equal
from test_restricted_host import PR_SET_SECCOMP

CUE_SHEET = b'PERFORMER "Ana"\nTITLE "Live"\nFILE "image.flac" WAVE\n' + b"".join(
    b'TRACK 0%d AUDIO\nTITLE "Part %d"\nINDEX 01 00:0%d:00\n' % (n, n, 2 * n - 2) for n in (1, 2))


def flagged(node, flag):
    return sorted(path for path, file in node.disk.status().items() if file.get(flag))


def with_zeros(content):
    middle = len(content) // 2
    return content[:middle] + bytes(4096) + content[middle + 4096:]


def with_flipped_bit(content):
    middle = len(content) // 2
    return content[:middle] + bytes([content[middle] ^ 1]) + content[middle + 1:]


def retagged(content, md5=True):
    stream = io.BytesIO(content)
    file = FLAC(stream)
    file["genre"] = "Folk"
    file.info.md5_signature *= md5
    stream.seek(0)
    file.save(stream)
    return stream.getvalue()


def untagged(content):
    stream = io.BytesIO(content)
    file = FLAC(stream)
    stream.seek(0)
    file.delete(stream)
    return stream.getvalue()


def long_flac(seed):
    """A scan decodes only its first and last five seconds."""
    return flac(seed, 14, track=seed, title=f"Long {seed}", artist="Ana")


def empty_trash(node, *ids):
    return json.loads(node.cli("trash", "empty", *ids, "--yes", "--json").stdout)


def originals(world, node):
    return list(world.restored(node, "folder", "restore", node.disk.id, "--originals").values())


@pytest.mark.timeout(600)
def test_changed_audio_is_kept_until_it_is_repaired_or_accepted(world, tmp_path):
    ana, ben = world.join(), world.join()
    source = tmp_path / "source.wav"
    collection.wav(source, 16, rate=16000)
    good = {f"Ana/Formats/{name}.{name}": collection.convert(source, tmp_path / f"a.{name}").read_bytes()
            for name in ("m4a", "ogg", "opus", "wav", "tta")}
    bad = {path: with_zeros(content) for path, content in good.items()}
    worse = "Ana/Formats/mp3.mp3"
    for files, rate in ((good, "160k"), (bad, "32k")):
        files[worse] = collection.convert(source, tmp_path / "a.mp3", "-b:a", rate).read_bytes()
    back_up(ana, good)
    back_up(ana, bad)
    changed = flagged(ana, "changed")
    assert worse in changed and sorted(changed + flagged(ana, "suspect")) == sorted(good)
    assert empty_trash(ana)["files"] == 0
    outlast_the_trash(world)
    assert world.restored(ben, "folder", "restore", ana.disk.id, "--originals").items() >= {
        path: good[path] for path in changed}.items()
    assert command(ana, "folder", "repair")["changed"] == len(changed)
    wait_for_none(lambda: not command(ana, "folder", "status", "--check"), "a change is no failure")
    (status,) = control(ana, "folder.status")["folders"]
    assert status["changed"]["bytes"] == sum(len(good[path]) for path in changed)

    assert command(ana, "folder", "accept", ana.disk.root / worse)["accepted"] == 1
    assert command(ana, "folder", "repair", ana.disk.root / "Ana/Formats/wav.wav")["repaired"] == 1
    assert command(ana, "folder", "repair", "--changed")["repaired"] == len(changed) - 2
    assert set(originals(world, ana)) == {bad[path] for path in changed if path != worse}, "a repair gives nothing up"
    command(ana, "folder", "accept", ana.disk.root)
    assert flagged(ana, "changed") == []
    assert tree(ana.disk.root).items() >= (good | {worse: bad[worse]}).items()
    wait_until(lambda: empty_trash(ana) and digest(good[worse]) not in world.stored(), "the accepted change frees it")


@pytest.mark.timeout(600)
def test_silence_of_the_same_length_is_reported_and_the_original_kept(world, tmp_path):
    ana, ben = world.join(), world.join()
    collection.wav(source := tmp_path / "source.wav", 2)

    def encode(*options):
        return {f"Ana/Formats/{name}.{name}": collection.convert(source, tmp_path / f"a.{name}", *options).read_bytes()
                for name in ("mp3", "flac", "wav", "ogg")}

    good, silent = encode(), encode("-af", "volume=0")
    assert [path[-3:] for path in good if len(good[path]) == len(silent[path])] == ["mp3", "wav"]
    back_up(ana, good)
    back_up(ana, silent)
    assert flagged(ana, "changed") == sorted(good)
    (alarm,) = [one for one in control(ana, "doctor")["findings"] if one.get("id", "").startswith("audio_changed")]
    assert alarm["albums"] == ["Ana/Formats"]
    assert empty_trash(ana)["files"] == 0
    assert world.restored(ben, "folder", "restore", ana.disk.id, "--originals") == good


def test_a_last_backup_is_deleted_only_by_name(world):
    ana, ben = world.join(), world.join()
    old = album("Tides", 10)
    back_up(ana, old)
    world.stop(ben)
    scan(ana, album("Tides", 10, genre="Folk"))
    ana.disk.die()
    world.start(ben)
    world.connect()
    outlast_the_trash(world)
    emptied = empty_trash(ana)
    assert [one["message_id"] for one in emptied["skipped"]] == ["trash_kept_last_backup"] * 3
    assert world.restored(ben, "trash", "restore", "--folder", ana.disk.id) == old
    assert world.restored(ben, "folder", "restore", ana.disk.id, "--other-rips") == old
    assert empty_trash(ana, trash(ana)[0]["id"])["files"] == 1


@pytest.mark.timeout(600)
def test_a_successor_that_is_corrupt_at_the_friend_is_no_backup(world):
    ben, laptop = world.join(), world.join("--no-replicas")
    new = random.Random(1).randbytes(300_000)
    back_up(laptop, album("Tides", 10, tracks=1) | {"Tides/live.tta": new[:1000]})
    back_up(laptop, {"Tides/live.tta": new})
    command(laptop, "folder", "accept", laptop.disk.root)
    blob = ben.blobs()[digest(new)]
    blob.chmod(0o600)
    blob.write_bytes(with_flipped_bit(new))
    assert [one["message_id"] for one in empty_trash(laptop)["skipped"]] == ["trash_kept_last_backup"]
    wait_until(lambda: empty_trash(laptop)["files"] == 1, "repair has replaced the copy", 180)
    assert blob.read_bytes() == new


def test_a_flacs_frames_are_checked_and_its_retag_is_no_damage(world):
    ana, _ = world.join(), world.join()
    corrupt = {f"{seed}.flac": with_flipped_bit(long_flac(seed)) for seed in (1, 2, 3)}
    plain, image = retagged(long_flac(4), md5=False), flac(5, 4, track=1)
    back_up(ana, corrupt | {"plain.flac": plain, "Live/image.flac": image, "Live/image.cue": CUE_SHEET})
    assert flagged(ana, "corrupt") == sorted(corrupt)
    assert "1.flac" in ana.cli("folder", "status", "--data", ana.data).stdout
    back_up(ana, {"1.flac": retagged(corrupt["1.flac"]), "2.flac": long_flac(2),
                  "plain.flac": with_flipped_bit(plain), "Live/image.flac": retagged(image)})
    assert [flagged(ana, flag) for flag in ("corrupt", "suspect", "changed")] == [
        ["1.flac", "3.flac"], ["plain.flac"], []]
    assert collection.songs(ana)["Long 1"]["genres"] == ["Folk"]


def test_a_recording_is_kept_whatever_seems_to_stand_for_it(world, tmp_path):
    ana, ben = world.join(), world.join()
    ana.disk.id = command(ana, "folder", "add", ana.disk.root, "--all-files")["id"]
    collection.wav(source := tmp_path / "a.wav", 1)
    aac = collection.convert(source, tmp_path / "one.m4a").read_bytes()
    stems = collection.convert(tmp_path / "one.m4a", tmp_path / "two.m4a", "-map", "0", "-map", "0", "-c", "copy")
    crashed = source.read_bytes() + random.Random(1).randbytes(400_000)
    first, long, short, other = (mp3.tune(n, seconds, title="Pier", artist="Ana")
                                 for n, seconds in ((1, 1), (2, 5), (3, 1), (4, 1)))
    good = {"edited.mp3": first, "stems.m4a": stems.read_bytes(), "crashed.wav": crashed}
    back_up(ana, good | {"suspect.mp3": long})
    back_up(ana, {"edited.mp3": other, "edited.mp3.bak": first, "suspect.mp3": short,
                  "stems.m4a": aac, "crashed.wav": with_zeros(crashed)})
    assert flagged(ana, "suspect") == ["suspect.mp3"]
    wait_until(lambda: digest(short) in ben.blobs(), "the suspect version is backed up")
    back_up(ana, {"edited.mp3.bak": other, "suspect.mp3": long})
    empty_trash(ana)
    assert world.restored(ben, "folder", "restore", ana.disk.id, "--originals") == good | {"suspect.mp3": short}
    (ana.disk.root / "stems.m4a").unlink()
    scan(ana, {})
    planned = ana.cli("folder", "prune", ana.disk.id, "--all", "--dry-run", "--data", ana.data)
    assert "earlier audio of changed files (1), such as stems.m4a" in planned.stderr


def test_an_original_whose_retag_was_never_copied_returns_with_its_earlier_tags(world):
    ana, ben = world.join(), world.join()
    good = album("Tides", 10, tracks=1)
    back_up(ana, good)
    world.stop(ben)
    scan(ana, album("Tides", 10, tracks=1, genre="Folk"))
    scan(ana, album("Tides", 20, tracks=1))
    world.start(ben)
    back_up(ana, {})
    assert ana.disk.status()["Tides/1.mp3"]["reason"]["message_id"] == "folder_changed_kept"
    assert command(ana, "folder", "repair", "--changed")["repaired"] == 1
    assert tree(ana.disk.root).items() >= good.items()


def test_no_repair_is_advised_for_changes_whose_earlier_versions_have_no_backup(world):
    ana = world.join()
    scan(ana, album("Tides", 10, tracks=1) | {"Long/1.flac": long_flac(1)})
    scan(ana, album("Tides", 20, tracks=1) | {"Long/1.flac": untagged(long_flac(1))})
    assert flagged(ana, "changed") == ["Long/1.flac", "Tides/1.mp3"]
    status = " ".join(ana.cli("folder", "status", "--data", ana.data).stdout.split())
    assert status.count("never backed up") == 2 and "folder repair" not in status, status
    problems = json.dumps(ana.json("/safety"))
    assert "risk_no_earlier_versions" in problems and "folder repair" not in problems and "remedy_tags" not in problems
    command(ana, "folder", "accept", ana.disk.root / "Tides/1.mp3", "--yes")
    command(ana, "folder", "accept", ana.disk.root / "Long/1.flac", "--yes")
    assert flagged(ana, "changed") == []


def test_emptying_the_trash_counts_a_pruned_song_once(world):
    ana, _ = world.join(), world.join()
    back_up(ana, album("Tides", 0) | album("Kept", 10))
    shutil.rmtree(ana.disk.root / "Tides")
    scan(ana, {})
    command(ana, "folder", "prune", "--all", "--yes")
    printed = ana.cli("trash", "empty", "--yes").stdout
    assert "Total: 3 files" in printed and "Deleted: 3 files" in printed


def test_a_repair_does_not_bring_damage_back(world):
    ana, _ = world.join(), world.join()
    good, worse = (mp3.tune(n, title="Pier", artist="Ana") for n in (1, 2))
    new_rip = flac(7, 14, track=1, title="Long 1", artist="Ana")
    back_up(ana, {"pier.mp3": good, "long.flac": with_flipped_bit(long_flac(1))})
    back_up(ana, {"pier.mp3": worse, "long.flac": new_rip})
    back_up(ana, {"to compare.mp3": good})
    (ana.disk.root / "to compare.mp3").rename(ana.disk.root / "pier.mp3")
    back_up(ana, {})
    assert flagged(ana, "changed") == ["long.flac", "pier.mp3"]
    assert command(ana, "folder", "repair", "--changed")["repaired"] == 0
    assert tree(ana.disk.root) == {"pier.mp3": good, "long.flac": new_rip}


def test_suspect_recordings_can_be_fetched_before_and_after_a_repair(world):
    ana, ben = world.join(), world.join()
    back_up(ana, {"a.mp3": mp3.tune(1, 5, title="Pier", artist="Ana"), "b.flac": long_flac(1), "c.wvc": b"wvpk"})
    others = {"a.mp3": mp3.tune(2, title="Moss", artist="Ana"),
              "b.flac": with_flipped_bit(flac(2, 15, track=2, title="Longer", artist="Ana"))}
    back_up(ana, others)
    assert flagged(ana, "suspect") == list(others)
    wait_until(lambda: {*map(digest, [*others.values(), b"wvpk"])} <= set(ben.blobs()), "all are backed up")
    assert set(originals(world, ana)) == set(others.values())
    assert command(ana, "folder", "repair")["repaired"] == 2
    back_up(ana, {})
    empty_trash(ana)
    assert set(originals(world, ana)) == set(others.values())


@pytest.mark.parametrize("removal", ["prune", "erase"])
def test_removing_a_duplicate_keeps_the_last_backup_of_the_file_that_stays(world, removal):
    ana, ben = world.join(), world.join()
    old = mp3.tune(1, title="Pier", artist="Ana")
    back_up(ana, {"A/pier.mp3": old, "B/pier.mp3": old})
    world.fill([ben])
    scan(ana, {"A/pier.mp3": mp3.tune(1, title="Pier", artist="Ana", genre="Folk")})
    if removal == "erase":
        held = command(ana, "folder", "erase", ana.disk.root / "B", "--yes")["still_held"]
        assert "folder_erase_last_backup" in [one["message_id"] for one in held]
    else:
        (ana.disk.root / "B/pier.mp3").unlink()
        scan(ana, {})
        command(ana, "folder", "prune", "--all")
    assert [one["message_id"] for one in empty_trash(ana)["skipped"]] == ["trash_kept_last_backup"]
    ana.disk.die()
    assert world.restored(ben, "folder", "restore", ana.disk.id, "--other-rips") == {"A/pier.mp3": old}


def test_a_prune_counts_the_earlier_tags_of_a_lost_retag_as_its_copy(world):
    ana, ben = world.join(), world.join()
    old = album("Tides", 10, tracks=2)
    back_up(ana, old)
    world.stop(ben)
    scan(ana, album("Tides", 10, tracks=1, genre="Folk"))
    (ana.disk.root / "Tides/1.mp3").unlink()
    scan(ana, {})
    world.start(ben)
    world.connect()
    wait_until(lambda: {one["audio_hash"] for one in collection.songs(ana).values()} == set(map(digest, old.values())),
               "the song plays its earlier file")
    assert command(ana, "folder", "prune")["removed"] == 0
    assert world.restored(ben, "folder", "restore", ana.disk.id, "--other-rips") == old
    # The record of a song that has gone back looks like an upload's.
    (warning,) = command(ana, "folder", "prune", "--all")["warnings"]
    assert "Remove it in the player" in str(warning)


def test_a_folder_whose_remaining_music_is_in_an_unsupported_format_is_not_offline(world):
    ana, ben = world.join(), world.join()
    back_up(ana, album("Tides", 10, tracks=1) | {"Tapes/1.shn": b"ajkg one"})
    (ana.disk.root / "Tides/1.mp3").unlink()
    scan(ana, {"Tapes/2.shn": b"ajkg two"})
    wait_until(lambda: digest(b"ajkg two") in ben.blobs(), "the new file is backed up")


def test_the_folder_of_a_disabled_account_is_backed_up(world):
    ana, ben = world.join(), world.join()
    files = album("Tides", 10)
    back_up(ana, files)
    User.create(ana, "eva", "admin")
    command(ana, "account", "disable", "admin")
    files["Tides/4.mp3"] = mp3.tune(20, title="Later", artist="Ana")
    ana.disk.write("Tides/4.mp3", files["Tides/4.mp3"])
    (scanned,) = command(ana, "folder", "scan")["folders"]
    assert "folder_owner_disabled" in [warning["message_id"] for warning in scanned["warnings"]]
    wait_for_none(lambda: not command(ana, "folder", "status", "--check"), "the folder is backed up")
    world.stop(ana)
    check_restore(world, ben, ana, files)


@pytest.mark.timeout(600)
def test_files_are_backed_up_while_the_media_process_cannot_run(world):
    ana, ben = world.join(), world.join()
    back_up(ana, album("Tides", 10) | {"long.flac": long_flac(1)})
    ids = {song["id"] for song in collection.songs(ana).values()}
    ana.stop()
    tides, live = album("Tides", 10, genre="Folk"), album("Live", 20)
    files = tides | live | {"long.flac": with_flipped_bit(long_flac(1))}
    for path, content in files.items():
        ana.disk.write(path, content)
    ana.command_prefix += filtered("seccomp:ENOSYS", f"prctl:EINVAL:0={PR_SET_SECCOMP}")
    ana.start()
    wait_for_none(lambda: not command(ana, "folder", "status", "--check"), "the folder is backed up")
    assert flagged(ana, "song") == [] and flagged(ana, "changed") == [*tides, "long.flac"]
    world.stop(ana)
    check_restore(world, ben, ana, files)

    world.start(ana)
    back_up(ana, {})
    assert flagged(ana, "suspect") == ["long.flac"]
    wait_equal(lambda: played(ana), sorted([hashes(tides), hashes(live), [digest(long_flac(1))]]),
               "the files have become songs")
    assert ids < {song["id"] for song in collection.songs(ana).values()} and flagged(ana, "changed") == []


@pytest.mark.full
@pytest.mark.timeout(600, func_only=True)
def test_an_upgrade_takes_changed_audio_out_of_the_trash(world, pre_proof_released_binary):
    ana, ben = (world.join(binary=pre_proof_released_binary) for _ in range(2))
    first, second = album("Tides", 10, tracks=1), album("Tides", 20, tracks=1)
    flacs = {"good.flac": long_flac(1), "corrupt.flac": with_flipped_bit(long_flac(2)),
             "Live/image.flac": flac(5, 4, track=1)}
    back_up(ana, first | flacs | {"Live/image.cue": CUE_SHEET, "before.flac": long_flac(3),
                                  "untouched.flac": with_flipped_bit(long_flac(4))})
    back_up(ana, second | {"before.flac": retagged(long_flac(3))})
    assert len(trash(ana)) == 2
    world.stop(ana)
    os.rename(ana.disk.root / "Tides", ana.disk.root / "Moved")
    for path, content in flacs.items():
        ana.disk.write(path, retagged(content))
    world.upgrade()
    back_up(ana, {})
    wait_equal(lambda: [flagged(ana, flag) for flag in ("changed", "suspect", "corrupt")],
               [["Moved/1.mp3"], [], ["corrupt.flac", "untouched.flac"]], "only the other audio is a change")
    outlast_the_trash(world)
    wait_equal(lambda: trash(ben), [], "the old tags expire")
    assert hashes(first)[0] in ben.blobs()
