# SPDX-License-Identifier: AGPL-3.0-or-later
"""A retag of everything costs the owner no space, and fits on a friend's small disk and in his memory."""
import contextlib
import re
import time
from pathlib import Path

import pytest
from fixtures import mp3
from kadenza import size_of, wait_until
from retention.pool import digest, flac
from retention.world import Refused, command, control, items, trash, wait_for_none
from test_holds import album, back_up, check_restore, hashes, scan, wait_equal

FIRST_PASS_SECONDS = 2  # of drop-old-tags, after a start


def status(node):
    return control(node, "folder.status")["folders"][0]


def is_dropping(node):
    return "dropping_old_tags" in [notice["kind"] for notice in status(node)["notices"]]


def is_open(node):
    """Whether the consent still covers new retags."""
    return not (node.data / "folders" / f"{node.disk.id}.drop-old-tags").read_text().isdigit()


def stored(node, files):
    return sorted(set(node.blobs()) & set(hashes(files)))


def restart(world, node, capacity=None):
    world.stop(node, kill=True)
    if capacity:
        node.options = [word for word in node.options if not str(word).startswith("--capacity=")]
        node.options.append(f"--capacity={capacity}")
    world.start(node)
    world.connect()


def change_audio(node, name, seed):
    """Once the node has fetched the original, its repair has seen all earlier versions too."""
    original = album(name, seed, tracks=1)
    back_up(node, original)
    back_up(node, changed := album(name, seed + 1, tracks=1))
    wait_equal(lambda: stored(node, original), hashes(original), "the owner stores a changed file's original")
    return original, changed


@pytest.mark.timeout(600)
def test_the_owner_takes_its_old_tags_only_in_a_drain(world):
    ana, ben = world.join(), world.join()
    back_up(ana, old := album("Tides", 10))
    back_up(ana, album("Tides", 10, genre="Folk"))
    change_audio(ana, "Waves", 20)
    assert (stored(ana, old), stored(ben, old)) == ([], hashes(old))
    wait_for_none(lambda: [node for node in command(ana, "health")["nodes"] if node["files_only_here"]], "healthy")
    assert world.restored(ana, "trash", "restore", "--folder", ana.disk.id) == old
    command(ben, "node", "drain")
    assert stored(ana, old) == hashes(old)


@pytest.mark.timeout(900)
def test_a_friend_with_a_tenth_to_spare_takes_a_retag_after_one_command(world):
    ana = world.join()
    scan(ana, old := album("Tides", 100, tracks=21))
    with pytest.raises(Refused, match="trash empty"):
        command(ana, "folder", "drop-old-tags", "--yes")
    ben = world.join()
    original, changed = change_audio(ana, "Waves", 20)
    command(ana, "folder", "accept", ana.disk.root)
    used = size_of(ben.blobs().values())
    restart(world, ben, capacity=used + sum(map(len, old.values())) // 10)

    scan(ana, new := album("Tides", 100, tracks=21, genre="Folk"))
    wait_for_none(lambda: len(stored(ben, new)) != 2, "the friend is full")
    advice = ["folder", "drop-old-tags", ana.disk.id]
    wait_for_none(lambda: " ".join(advice) not in str(causes := status(ana)["causes"]) and [causes], "it is advised")
    with pytest.raises(Refused, match="--yes"):
        command(ana, *advice)
    world.stop(ben)
    command(ana, *advice, "--yes")
    command(ana, *advice, "--cancel")
    assert not is_dropping(ana)
    command(ana, *advice, "--yes")
    restart(world, ana)
    assert is_dropping(ana) and stored(ben, old) == hashes(old)
    world.start(ben)

    def has_fewer_than(count):
        kept = {*stored(ben, old), *stored(ben, new)}  # in this order, since the old one goes last
        assert all(kept & set(hashes({0: old[path], 1: new[path]})) for path in old), "a recording has no backup"
        return len(stored(ben, new)) < count

    for count in range(1, len(new) + 1):
        wait_for_none(lambda: has_fewer_than(count), "the backup advances")
    wait_for_none(lambda: is_dropping(ana) or stored(ben, old), "the consent ends")
    check_restore(world, ben, ana, new | changed)

    restart(world, ana)
    back_up(ana, album("Tides", 100, tracks=1, genre="Jazz"))
    assert not is_dropping(ana)
    assert sorted(entry["hash"] for entry in trash(ana)) == hashes(original | {0: new["Tides/1.mp3"]})


@pytest.mark.timeout(600)
def test_a_friend_who_is_full_of_one_retag_takes_the_next(world):
    ana, ben = world.join(), world.join()
    back_up(ana, old := album("Tides", 100, tracks=2))
    restart(world, ben, capacity=sum(map(len, old.values())) * 7 // 4)
    scan(ana, first := album("Tides", 100, tracks=2, genre="Folk"))
    wait_for_none(lambda: len(stored(ben, first)) != 1, "the friend is full")
    scan(ana, second := album("Tides", 100, tracks=2, genre="Jazz"))
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_equal(lambda: stored(ben, second), hashes(second), "the backup catches up")


@pytest.mark.timeout(600)
def test_a_full_friend_keeps_each_old_version_until_he_has_its_retag(world):
    ana, ben, cleo = world.join(), world.join(), world.join()
    back_up(ana, old := album("Tides", 100))
    wait_equal(lambda: stored(ben, old), hashes(old), "both friends have the backup")
    restart(world, ben, capacity=sum(map(len, old.values())) * 3 // 2)
    scan(ana, new := album("Tides", 100, genre="Folk"))
    wait_equal(lambda: stored(cleo, new), hashes(new), "the other friend has the retag")
    command(ana, "folder", "drop-old-tags", "--yes")

    def lacks_some():
        assert len(stored(ben, old)) + len(stored(ben, new)) >= len(old), "a delta has lost its basis"
        return stored(ben, new) != hashes(new)

    wait_for_none(lacks_some, "the full friend catches up")


@pytest.mark.timeout(600)
def test_a_consent_ends_when_the_folder_is_removed(world):
    ana, _ = world.join(), world.join()
    back_up(ana, album("Tides", 100))
    control(ana, "uplink", paused=True)
    scan(ana, album("Tides", 100, genre="Folk"))
    command(ana, "folder", "drop-old-tags", "--yes")
    assert is_dropping(ana)
    command(ana, "folder", "remove", ana.disk.id)
    command(ana, "folder", "add", ana.disk.root)
    assert not is_dropping(ana)


@pytest.mark.timeout(600)
def test_a_consent_ends_although_another_file_never_fits(world):
    ana, ben = world.join(), world.join()
    back_up(ana, old := album("Tides", 100, tracks=2))
    restart(world, ben, capacity=sum(map(len, old.values())) * 7 // 4)
    scan(ana, concert := {"Live/1.mp3": mp3.tune(1, 300, title="Concert", artist="Ana", album="Live")})
    scan(ana, new := album("Tides", 100, tracks=2, genre="Folk"))
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_equal(lambda: stored(ben, new), hashes(new), "the retag is backed up")
    wait_for_none(lambda: is_dropping(ana), "the consent ends")
    assert trash(ana) == stored(ben, concert) == []
    wait_for_none(lambda: stored(ben, old), "the friend deletes the expired versions")


@pytest.mark.timeout(600)
def test_a_consent_for_a_file_that_never_fits_covers_no_later_retag(world):
    def concert(**tags):
        return {"Live/1.mp3": mp3.tune(1, 300, title="Concert", artist="Ana", album="Live", **tags)}

    ana, ben = world.join(), world.join()
    back_up(ana, old := album("Tides", 100, tracks=2) | concert())
    restart(world, ben, capacity=sum(map(len, old.values())) * 3 // 2)
    scan(ana, (good := album("Tides", 100, tracks=2, genre="Folk")) | concert(genre="Folk"))
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_equal(lambda: stored(ben, old), hashes(concert()), "the old versions give way")
    wait_for_none(lambda: is_open(ana), "the consent is closed to later retags")
    scan(ana, wrong := album("Tides", 100, tracks=2, genre="Mistake"))
    wait_equal(lambda: stored(ben, wrong), hashes(wrong), "the later retag is backed up")
    assert command(ana, "folder", "drop-old-tags", "--dry-run")["preview"]["files"]["kept_elsewhere"] == 3
    restart(world, ben, capacity=sum(map(len, old.values())) * 3)
    wait_for_none(lambda: is_dropping(ana) or stored(ben, old), "the consent ends")
    assert sorted(entry["hash"] for entry in trash(ana)) == stored(ben, good) == hashes(good)


@pytest.mark.timeout(600)
def test_a_later_retag_that_takes_the_spare_space_is_advised_its_own_consent(world):
    def tracks(name, seed, seconds, **tags):
        return album(name, seed, seconds, tracks=1, **tags)

    ana, ben = world.join(), world.join()
    back_up(ana, old := tracks("Long", 1, 100) | tracks("Short", 2, 50))
    used, longer = sum(map(len, old.values())), max(map(len, old.values()))
    restart(world, ben, capacity=used + longer * 3 // 4)
    scan(ana, first := tracks("Long", 1, 100, genre="Folk"))
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_for_none(lambda: is_open(ana), "the consent is closed to later retags")
    scan(ana, later := tracks("Short", 2, 50, genre="Folk"))
    wait_equal(lambda: stored(ben, later), hashes(later), "the later retag is backed up")
    restart(world, ben, capacity=used + longer * 5 // 4)
    wait_for_none(lambda: "drop-old-tags" not in str(causes := status(ana)["causes"]) and [causes], "it is advised")
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_equal(lambda: stored(ben, first), hashes(first), "the backup catches up")


@pytest.mark.timeout(600)
def test_a_consent_covers_no_retag_made_while_the_node_was_off_for_long(world):
    ana, ben = world.join(), world.join()
    back_up(ana, old := album("Tides", 100) | album("Waves", 200))
    back_up(ana, good := album("Tides", 100, genre="Folk"))
    world.stop(ben)
    scan(ana, album("Waves", 200, genre="Folk"))  # this one never reaches the friend
    command(ana, "folder", "drop-old-tags", "--yes")
    world.stop(ana)
    for path, content in (album("Tides", 100, genre="Mistake") | album("Waves", 200, genre="Mistake")).items():
        ana.disk.write(path, content)
    world.day += 1
    for node in (ana, ben):
        world.start(node)
    back_up(ana, {})
    wait_for_none(lambda: is_dropping(ana), "the consent ends")
    kept = good | album("Waves", 200)
    assert {entry["hash"] for entry in trash(ana)} & set(hashes(old) + hashes(good)) == set(hashes(kept))
    assert stored(ben, kept) == hashes(kept)


@pytest.mark.timeout(600)
def test_a_consent_that_waits_for_a_node_covers_no_later_retag(world):
    ana, ben, cleo = world.join(), world.join(), world.join()
    back_up(ana, album("Tides", 100))
    world.stop(cleo, kill=True)
    back_up(ana, good := album("Tides", 100, genre="Folk"))
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_for_none(lambda: is_open(ana), "the backup has caught up")
    world.stop(ben, kill=True)
    restart(world, ana)
    time.sleep(3 * FIRST_PASS_SECONDS)  # a pass that rightly does nothing leaves no trace to wait for
    assert is_dropping(ana), "the consent has ended because no friend answered"
    world.start(ben)
    back_up(ana, album("Tides", 100, genre="Mistake"))
    world.start(cleo)
    wait_for_none(lambda: is_dropping(ana), "the consent ends")
    assert sorted(entry["hash"] for entry in trash(ana)) == stored(ben, good) == hashes(good)


@pytest.mark.timeout(600)
@pytest.mark.parametrize("numbers", [(2, 3, 4, 5), (2, 1, 4, 3)], ids=["shifted", "swapped"])
def test_songs_follow_retagged_files_that_take_each_others_names(world, numbers):
    def numbered(tracks, **tags):
        return {f"Tides/{track}.flac":
                flac(seed, title=f"Song {seed}", artist="Ana", album="Tides", track=track, **tags)
                for seed, track in enumerate(tracks, 10)}

    def songs():
        return {song["id"]: (song["track"], song["audio_hash"]) for song in items(ana, "/songs")}

    ana, ben = world.join(), world.join()
    back_up(ana, old := numbered((1, 2, 3, 4)))
    ids = sorted(before := songs(), key=before.get)
    new = numbered(numbers, genre="Folk")
    world.stop(ana)  # so that one scan finds all the changes
    for path in old:
        (ana.disk.root / path).unlink()
    for path, content in new.items():
        ana.disk.write(path, content)
    world.start(ana)
    back_up(ana, {})
    assert songs() == dict(zip(ids, zip(numbers, map(digest, new.values()))))
    command(ana, "folder", "drop-old-tags", "--yes")
    wait_for_none(lambda: stored(ana, old) + stored(ben, old), "the old versions are deleted")
    check_restore(world, ben, ana, new)


@pytest.mark.full
@pytest.mark.timeout(1800)
def test_waiting_songs_take_little_memory(world):
    albums, tracks = 50, 20

    def library(**tags):
        return {path: content for number in range(albums)
                for path, content in album(f"Album {number}", number * tracks, 0.2, tracks=tracks, **tags).items()}

    def kilobytes_after_restart(capacity=None):
        world.wait_same_catalogue(ben)
        restart(world, ben, capacity)
        for _ in range(10):
            world.wait_same_catalogue(ben)
        return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{ben.process.pid}/status").read_text())[1])

    ana, ben = world.join(), world.join()
    back_up(ana, library())
    before = kilobytes_after_restart(1 + size_of(ben.blobs().values()))
    scan(ana, library(genre="Folk"))
    grown = kilobytes_after_restart() - before
    print(f"{before} kB, and {grown} kB more with every song waiting")
    assert grown < 15 * albums * tracks


def test_a_laptop_that_has_missed_a_retag_reports_no_lost_songs(world):
    ana, _, laptop = world.join(), world.join(), world.join("--no-replicas")
    back_up(ana, album("Tides", 0, tracks=40))
    world.wait_same_catalogue(ana)
    world.stop(laptop)
    back_up(ana, album("Tides", 0, tracks=40, genre="Folk"))
    world.wait_same_catalogue(ana)
    laptop.launch()

    def count_lost():
        with contextlib.suppress(OSError, Refused):  # it is starting, or catching up
            health = control(laptop, "health")
            assert health["lost"]["count"] == health["lost_files"]["count"] == 0
            return health["unavailable"]["count"] == 0 and health["songs"] == 40

    wait_until(count_lost, "the laptop has counted every song's copies", 180)
