# SPDX-License-Identifier: AGPL-3.0-or-later
"""Deciding which song a file is never deletes the file. test_retention.py checks the same with random steps."""
import os

import pytest
from fixtures import collection, mp3
from kadenza import wait_until
from retention.pool import digest, flac
from retention.world import call, command, control, items, trash, tree, wait_for_none
from test_account import account, as_user, log_in

PATH_MAX = 4096  # with the terminating null
PASSWORD = "a long password"


def album(name, seed, seconds=1, extension="mp3", tracks=3, **tags):
    """{path: content}"""
    encode = flac if extension == "flac" else mp3.tune
    return {f"{name}/{track}.{extension}":
            encode(seed + track, seconds, title=f"{name} {track}", artist="Ana", album=name, track=track, **tags)
            for track in range(1, tracks + 1)}


def hashes(files):
    return sorted(map(digest, files.values()))


def scan(node, files):
    for path, content in files.items():
        node.disk.write(path, content)
    wait_for_none(node.disk.scan, f"{node.name} scans its folder")


def back_up(node, files):
    scan(node, files)
    wait_for_none(lambda: [file for file in node.disk.status().values() if file["coverage"] != "exact"], "backed up")


def upload(node, files):
    def send(content):
        return call(node, "POST", "/songs", data=content)["song"]["audio_hash"] != digest(content)

    for path, content in files.items():
        wait_for_none(lambda: send(content), f"{path} is stored")


def played(node):
    """The hashes of what each album plays."""
    albums = {}
    for song in items(node, "/songs"):
        albums.setdefault(song["album_id"], []).append(digest(node.audio(song["id"]).content))
    return sorted(map(sorted, albums.values()))


def alternates(node):
    songs = items(node, "/songs")
    return sorted(one["hash"] for song in songs for one in items(node, f"/songs/{song['id']}/alternates"))


def wait_equal(observe, expected, what):
    wait_for_none(lambda: (seen := observe()) != expected and f"{seen} instead of {expected}", what)


def check_restore(world, node, source, files):
    def restored():
        written = world.restored(node, "folder", "restore", source.disk.id)
        return {path: digest(content) for path, content in written.items()}

    wait_equal(restored, {path: digest(content) for path, content in files.items()}, f"{node.name} restores the folder")


def remove_a_song(world, node):
    """Returns its hash. Once that is freed, expiry has had its chance with every other file too."""
    files = album("Unwanted", 90, tracks=1)
    upload(node, files)
    call(node, "DELETE", f"/songs/{collection.songs(node)['Unwanted 1']['id']}")
    world.wait_same_catalogue(node)
    return hashes(files)[0]


def outlast_the_trash(world):
    removed = remove_a_song(world, world.running[0])
    world.pass_days(31)
    wait_for_none(lambda: [node.name for node in world.running if removed in node.blobs()], "the trash expires")


@pytest.mark.timeout(600)
@pytest.mark.parametrize("options", [(), ("--no-replicas",)], ids=["storing", "no_replicas"])
@pytest.mark.parametrize("earlier", ["laptop", "home"])
def test_a_laptop_comes_home(world, earlier, options):
    home, _, laptop = world.join(), world.join(), world.join(*options)
    mp3s, flacs = album("Tides", 10), album("Tides", 10, extension="flac")
    concert, other_concert = album("Live", 20), album("Live", 30, seconds=3)
    scan(laptop, {})
    world.cut_off(laptop)
    writes = [(scan, laptop, mp3s | concert), (upload, home, flacs | other_concert)]
    for write, node, files in writes if earlier == "laptop" else reversed(writes):
        write(node, files)
    assert len({song["id"] for node in (home, laptop) for song in items(node, "/songs")}) == 6
    world.heal()
    world.connect()

    def check():
        for node in world.nodes:
            wait_equal(lambda: played(node), sorted(map(hashes, (flacs, concert, other_concert))), "three albums play")
        check_restore(world, home, laptop, mp3s | concert)

    check()
    back_up(laptop, {})
    laptop.disk.die()
    outlast_the_trash(world)
    check()
    assert trash(home) == []


@pytest.mark.timeout(600)
@pytest.mark.parametrize("first", ["mine", "theirs"])
def test_a_friends_retag_leaves_my_file_restorable(world, first):
    mine, theirs = world.join(), world.join()
    shared, retagged = album("Tides", 10), album("Tides", 10, genre="Folk")
    for node in (mine, theirs) if first == "mine" else (theirs, mine):
        back_up(node, shared)
        world.wait_same_catalogue(node)
    back_up(theirs, retagged)
    wait_equal(lambda: [song["genres"] for song in items(mine, "/songs")], [["Folk"]] * 3, "the retag arrives")
    back_up(mine, {})
    mine.disk.die()
    outlast_the_trash(world)
    check_restore(world, mine, mine, shared)
    world.stop(mine)
    check_restore(world, theirs, mine, shared)


@pytest.mark.timeout(600)
def test_a_takeover_does_not_leave_the_old_audio_to_a_hold_that_is_about_to_expire(world):
    mine, theirs = world.join(), world.join()
    original, retagged = album("Tides", 10, tracks=1), album("Tides", 10, tracks=1, genre="Folk")
    back_up(mine, original)
    back_up(mine, {path: mp3.tune(50, title="Other", artist="Ben") for path in original})
    world.wait_same_catalogue(mine)
    world.pass_days(29)
    back_up(theirs, retagged)
    wait_until(lambda: hashes(retagged) in played(mine), "the friend's file takes the song over")
    outlast_the_trash(world)
    assert alternates(mine) == hashes(original)


def longest_path(root):
    """Relative to `root`; the system can open no longer one."""
    directories, rest = divmod(PATH_MAX - 1 - len(os.fsencode(root / "1.mp3")), 201)
    return f"{'я' * 100}/" * directories + "0" * rest + "1.mp3"


def test_the_longest_path_is_backed_up_and_restored(world):
    friend, owner = world.join(), world.join()
    files = {longest_path(owner.disk.root): mp3.tune(1, title="Deep", artist="Ana")} | album("Tides", 10)
    back_up(owner, files)
    world.stop(owner, kill=True)
    owner.disk.die()
    friend.cli_json("folder", "restore", owner.disk.id, "--data", friend.data)
    assert tree(owner.disk.root) == files


@pytest.mark.timeout(600, func_only=True)
def test_a_list_with_a_long_path_reaches_the_friend_after_the_upgrade(world, pre_holds_released_binary):
    friend, owner = (world.join(binary=pre_holds_released_binary) for _ in range(2))
    files = {longest_path(owner.disk.root): mp3.tune(1, title="Deep", artist="Ana")} | album("Tides", 10)
    back_up(owner, files)
    world.stop(owner)
    owner.disk.die()  # so that no scan writes the list again
    assert len(world.restored(friend, "folder", "restore", owner.disk.id)) < len(files)
    world.upgrade()
    wait_until(lambda: len({node.json("/network")["repair"]["documents"]["held"] for node in world.nodes}) == 1,
               "the friend stores the list")
    world.stop(owner)
    check_restore(world, friend, owner, files)


@pytest.mark.timeout(600, func_only=True)
def test_the_losers_of_conflicts_become_alternates_with_the_upgrade(world, pre_holds_released_binary):
    first = world.join("--write-quorum", 1, binary=pre_holds_released_binary)
    second = world.join(binary=pre_holds_released_binary)
    winners, losers = album("Tides", 10), album("Tides", 10, genre="Folk")
    world.stop(second)
    upload(first, winners)
    world.stop(first)
    world.start(second)
    upload(second, losers)
    world.start(first)
    wait_for_none(lambda: set(hashes(winners)) - set(second.blobs()), "the winners displace the losers")
    world.upgrade()
    wait_equal(lambda: alternates(first), hashes(losers), "the losers are alternates")
    outlast_the_trash(world)
    for song in items(first, "/songs"):
        (alternate,) = first.cli_json("song", "show", song["id"])["alternates"]
        first.cli_json("song", "alternate", song["id"], alternate["hash"], "--choose")
    assert (played(first), alternates(first)) == ([hashes(losers)], hashes(winners))


@pytest.mark.timeout(600, func_only=True)
def test_the_files_of_a_dead_source_get_holds_with_the_upgrade(world, pre_holds_released_binary):
    friend, other, source = (world.join(binary=pre_holds_released_binary) for _ in range(3))
    files = album("Tides", 10)
    back_up(source, files)
    world.wait_replicated(items(source, "/songs"), copies=2)
    world.stop(source, kill=True)
    source.disk.die()
    control(friend, "remove", node=source.name, confirmed=True)
    for song in items(friend, "/songs"):
        call(friend, "DELETE", f"/songs/{song['id']}")
    world.upgrade(friend, other)
    outlast_the_trash(world)
    assert items(friend, "/songs") == []
    check_restore(world, other, source, files)


def upload_and_read_in_place(world, node, files):
    upload(node, files)
    scan(node, files)

    def own_copies():
        command(node, "folder", "scan", "--release-copies")
        return node.blobs().keys() & hashes(files)

    wait_for_none(own_copies, "the folder has the node's only copy")


def test_an_overwritten_upload_outlives_a_friend_who_never_stored_the_new_version(world):
    ana, ben = world.join(), world.join()
    uploaded = album("Tides", 0, tracks=1)
    upload_and_read_in_place(world, ana, uploaded)
    back_up(ana, {})
    world.fill([ben])
    scan(ana, album("Tides", 10, tracks=1))
    wait_for_none(lambda: set(hashes(uploaded)) - ana.blobs().keys(), "Ana fetches the earlier version")
    world.replace_data(ben)
    world.make_space()
    back_up(ana, {})
    ana.disk.accept("Tides/1.mp3")
    command(ana, "folder", "prune", ana.disk.root, "--all")
    world.pass_days(31)
    wait_for_none(lambda: trash(ana), "the folder's earlier version expires")
    wait_equal(lambda: alternates(ben), hashes(uploaded), "the upload is an alternate")
    wait_for_none(lambda: set(hashes(uploaded)) - (ana.blobs().keys() & ben.blobs().keys()), "both nodes store it")


@pytest.mark.parametrize("full_friend_is_offline", [False, True])
def test_overwriting_the_only_copy_of_an_upload_reports_no_lost_alternate(world, full_friend_is_offline):
    ana = world.join()
    upload_and_read_in_place(world, ana, album("Tides", 0, tracks=1))
    if full_friend_is_offline:
        world.stop(world.join("--capacity", "1"))
    retagged = album("Tides", 0, tracks=1, genre="Folk")
    scan(ana, retagged)
    assert played(ana) == [hashes(retagged)] and alternates(ana) == []
    health = command(ana, "health")
    assert health["lost_files"]["count"] == health["unavailable_files"]["count"] == 0


def test_an_overwritten_upload_returns_with_its_song_while_its_only_replica_is_offline(world):
    ana, ben = world.join("--write-quorum", 1), world.join()
    uploaded = album("Tides", 0, tracks=1)
    upload_and_read_in_place(world, ana, uploaded)
    back_up(ana, {})
    world.stop(ben)
    scan(ana, album("Tides", 0, tracks=1, genre="Folk"))
    (song,) = items(ana, "/songs")
    call(ana, "DELETE", f"/songs/{song['id']}")
    call(ana, "POST", f"/songs/{song['id']}/restore")
    world.start(ben)
    world.connect()
    back_up(ana, {})
    world.wait_same_catalogue(ana)
    assert [entry["cause"] for entry in trash(ben) if not entry.get("folder")] == []
    wait_equal(lambda: alternates(ben), hashes(uploaded), "the upload is an alternate")


def test_erasing_a_file_without_a_backup_spares_the_friends_upload_that_it_overwrote(world):
    ana, ben = world.join(), world.join()
    uploaded = album("Tides", 0, tracks=1)
    account(ben, "add", "ben", "--role", "uploader", password=PASSWORD)
    token = log_in(ben, "ben", PASSWORD).json()["token"]
    wait_until(lambda: as_user(ben, token, "POST", "/songs", data=uploaded["Tides/1.mp3"]).ok, "Ben uploads")
    world.wait_same_catalogue(ben)
    upload_and_read_in_place(world, ana, uploaded)
    back_up(ana, {})
    world.fill([ben])
    scan(ana, album("Tides", 10, tracks=1))
    world.wait_same_catalogue(ana)
    command(ana, "folder", "erase", ana.disk.root / "Tides/1.mp3", "--yes")
    assert len(items(ana, "/songs")) == 1
    world.make_space()
    wait_equal(lambda: [song["audio_hash"] for song in items(ben, "/songs")], hashes(uploaded), "the upload is listed")


@pytest.mark.parametrize("scanned_between", [False, True], ids=["one_scan", "two_scans"])
def test_an_upgraded_file_that_never_had_a_backup_is_not_lost_after_a_restart(world, scanned_between):
    world.common_options = []
    ana, ben = world.join(), world.join()
    back_up(ana, album("Kept", 20, tracks=1))
    world.stop(ben)
    scan(ana, album("Tides", 0, tracks=1))
    better = album("Tides", 0, extension="flac", tracks=1)
    (ana.disk.root / "Tides/1.mp3").unlink()
    if scanned_between:
        scan(ana, {})
    scan(ana, better)
    assert hashes(better) in played(ana)
    world.stop(ana)
    world.start(ana)
    scan(ana, {})
    world.start(ben)
    world.connect()
    wait_for_none(lambda: set(hashes(better)) - ben.blobs().keys(), "Ben stores the better file")
    wait_for_none(lambda: control(ana, "health")["lost_files"]["count"], "no file is reported as lost")
    assert alternates(ana) == []


@pytest.mark.parametrize("folder_is", ["online", "offline"])
def test_a_song_that_was_deleted_before_its_backup_is_marked_missing_after_a_restart(world, folder_is):
    world.common_options = []
    ana, ben = world.join(), world.join()
    back_up(ana, kept := album("Kept", 20, tracks=2))
    world.stop(ben)
    scan(ana, album("Tides", 0, tracks=1))
    for path in ("Tides/1.mp3", "Kept/1.mp3"):
        (ana.disk.root / path).unlink()
    scan(ana, {})
    world.stop(ana)
    if folder_is == "offline":
        ana.disk.die()
    world.start(ana)
    if folder_is == "online":
        scan(ana, {})
    world.start(ben)
    world.connect()
    wait_equal(lambda: [title for title, song in collection.songs(ana).items() if song.get("missing")], ["Tides 1"],
               "only the song without a backup is missing")
    wait_for_none(lambda: control(ana, "health")["lost_files"]["count"], "no file is reported as lost")
    assert ana.audio(collection.songs(ana)["Kept 1"]["id"]).content == kept["Kept/1.mp3"]
