# SPDX-License-Identifier: AGPL-3.0-or-later
"""A cluster of two, of which one is off, asleep, new or restored from a backup."""
import shutil

import pytest
from cluster import Cluster, Stopped, wait_held
from fixtures import collection
from kadenza import assert_problem, wait_until
from listening import User, ids, titles
from subsonic import new_app
from test_doctor import findings
from test_folders import coverage, folder, wait_song, write_album

ASYNC = {"Prefer": "respond-async"}


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def wait_caught_up(node):
    record = node.data / "caught-up"
    wait_until(lambda: record.exists() and record.read_text().endswith("\n1 1 0\n"), f"{node.name} has caught up")


def wait_offline(node, other):
    wait_until(lambda: not any(one["healthy"] for one in node.json("/network")["nodes"] if one["name"] == other.name),
               f"{other.name} is known to be offline")


def unreplicated(answer):
    assert answer.ok and answer.headers["Kadenza-Replicated"] == "false", answer.text
    return answer


def test_a_healthy_small_cluster_has_no_warning(cluster, next_tune):
    for size in (1, 2):
        nodes = cluster.grow(size)
        nodes[0].stored(next_tune())
        for node in nodes:
            wait_until(lambda: findings(node) == findings(node, severity="ok"), "doctor is content")  # noqa: B023


def test_one_node_does_everything_after_a_restart(cluster, next_tune, tmp_path):
    friend, home = cluster.grow(2)
    old = home.stored(next_tune(title="Old"))
    wait_caught_up(home)
    friend.kill()
    home.kill()
    home.start()

    app = new_app(home, "ben")
    for endpoint in ("getPlaylists", "getStarred2", "getBookmarks", "getShares", "getPlayQueue", "getGenres",
                     "getInternetRadioStations"):
        assert app.error(endpoint) is None, endpoint
    app.createPlaylist(name="First", songId=old["id"])
    assert [one["name"] for one in app.getPlaylists()["playlists"]["playlist"]] == ["First"]
    assert home.search("Old")["partial"] is False

    audio = next_tune(title="New")
    assert "--allow-unreplicated" in assert_problem(home.upload(audio), 503, "unavailable")["detail"]
    new = unreplicated(home.request("POST", "/songs", data=audio, headers=ASYNC)).json()["song"]
    path = f"/songs/{old['id']}"
    cover = collection.picture(tmp_path / "cover.jpg", "red")
    unreplicated(home.request("PUT", f"{path}/lyrics", data=b"La la", headers=ASYNC))
    unreplicated(home.request("PUT", f"{path}/cover", data=cover, headers=ASYNC))
    unreplicated(home.request("DELETE", path))
    assert_problem(home.request("POST", f"{path}/restore"), 503, "unavailable")
    unreplicated(home.request("POST", f"{path}/restore", headers=ASYNC))
    file = tmp_path / "typed.mp3"
    file.write_bytes(next_tune(title="Typed"))
    remove = ("song", "remove", new["id"])
    for command in (("upload", file, "--allow-unreplicated"), remove, ("song", "restore", new["id"]), remove,
                    ("trash", "restore", new["id"])):
        result = home.cli(*command)
        assert result.returncode == 0 and "not replicated" in result.stderr, (command, result.stdout, result.stderr)
    write_album(tmp_path / "Music", "Scanned", 900_000, 1)
    assert folder(home, "add", tmp_path / "Music")["scan"]["added"] == 1

    friend.start()
    wait_until(lambda: set(home.blobs()) <= set(friend.blobs()), "the files are replicated", 120)
    wait_until(lambda: sorted(collection.songs(friend)) == ["New", "Old", "Scanned 1", "Typed"], "and the songs")
    assert friend.audio(new["id"]).content == audio
    wait_until(lambda: friend.get(f"{path}/lyrics").json().get("text") == "La la", "and the lyrics")


def test_a_node_that_is_upgraded_while_the_other_is_off_goes_on(world, pre_holds_released_binary):
    home, friend = (world.join(binary=pre_holds_released_binary) for _ in range(2))
    world.stop(friend)
    for _ in range(2):
        world.upgrade(home)
        assert home.json("/genres")["items"] == []
    write_album(home.disk.root, "Scanned", 0, 1)
    assert folder(home, "add", home.disk.root)["scan"]["added"] == 1


@pytest.mark.real_timeouts
def test_a_song_of_a_sleeping_node_names_it(cluster, next_tune):
    home = cluster.add("--replicas", "1", "--write-quorum", "1")
    laptop = cluster.grow(2)[1]
    song = laptop.stored(next_tune(**cluster.tags_placed_on(laptop)))
    wait_song(home, song["title"])

    def check_refusal():
        problem = assert_problem(home.audio(song["id"]), 503, "unavailable")
        assert (problem["message_id"], problem["message_args"]) == ("song_node_offline", [laptop.name])

    with Stopped(laptop):
        wait_offline(home, laptop)
        check_refusal()
        home.stop()
        home.start()
        check_refusal()
    wait_until(lambda: home.audio(song["id"]).ok, "it plays again", 90)


def test_a_node_that_restarts_alone_does_not_deny_a_song_that_it_missed(cluster, next_tune):
    friend, home = cluster.grow(2)
    wait_caught_up(home)
    home.kill()
    missed = unreplicated(friend.request("POST", "/songs", data=next_tune(), headers=ASYNC)).json()["song"]
    friend.kill()
    home.start()
    for path in ("", "/audio"):
        problem = assert_problem(home.get(f"/songs/{missed['id']}{path}"), 503, "unavailable")
        assert (problem["message_id"], problem["message_args"]) == ("song_node_offline", [friend.name])


@pytest.mark.real_timeouts
def test_the_rest_of_a_partly_cached_song_names_the_sleeping_node(cluster, next_tune):
    home = cluster.add()
    song = home.stored(next_tune(seconds=200))
    laptop = cluster.add("--no-replicas")
    assert laptop.audio(song["id"], Range="bytes=0-100").ok
    with Stopped(home):
        wait_offline(laptop, home)
        problem = assert_problem(laptop.audio(song["id"], Range="bytes=-10"), 503, "unavailable")
        assert problem["message_args"] == [home.name]


@pytest.mark.real_timeouts
def test_a_node_that_has_just_woken_gives_no_false_answer(cluster, next_tune):
    home, laptop = cluster.grow(2, through_a_way=True)
    ana = User.create(home, "ana")
    there = ana.at(laptop)
    with Stopped(laptop):
        wait_offline(home, laptop)
        songs = [unreplicated(home.request("POST", "/songs", data=next_tune(title=f"Night {number}"), headers=ASYNC))
                 .json()["song"] for number in range(3)]
        home.way.is_cut = laptop.way.is_cut = True

    def play():
        return there.request("POST", "/me/plays", json={"plays": [{"song": songs[-1]["id"]}]}, headers=ASYNC)

    assert play().status_code != 404
    home.way.is_cut = laptop.way.is_cut = False
    answer = wait_until(lambda: (tried := play()).status_code != 503 and [tried], "the play is decided", 90)[0]
    assert answer.ok, answer.text
    found = laptop.search("Night")
    assert found["partial"] or len(found["songs"]) == len(songs)


@pytest.mark.real_timeouts
def test_a_new_node_is_ready_only_with_the_catalogue(cluster, next_tune):
    home = cluster.add(through_a_way=True)
    songs = [home.stored(next_tune(seconds=0.2, album=f"Album {number}")) for number in range(30)]
    ana = User.create(home, "ana")
    playlist = ana.new_playlist("All", songs)
    home.way.bytes_per_second = 10_000
    laptop = cluster.add("--no-replicas")
    assert sorted(ids(laptop.json("/songs")["items"])) == sorted(ids(songs))
    home.way.bytes_per_second = None
    assert titles(ana.at(laptop).playlist(playlist)) == [song["title"] for song in songs]


@pytest.mark.parametrize("left_out", [("library.db*", "search"), ()],
                         ids=["without the database", "exact"])
def test_a_backup_restored_while_the_friend_is_off_doubles_nothing(cluster, tmp_path, left_out):
    home, friend = cluster.grow(2)
    music, backup = tmp_path / "Music", tmp_path / "backup"
    kept, early = write_album(music, "Early", 0)
    folder(home, "add", music)
    wait_caught_up(home)
    home.stop()
    shutil.copytree(home.data, backup, ignore=shutil.ignore_patterns("ballast", *left_out))
    home.start()
    (late,) = write_album(music, "Late", 10, 1)
    wait_song(home, "Late 1")
    for file, title in ((early, "Second"), (late, "Third")):
        collection.retag(file, title=title, album=title)
        wait_song(friend, title)
    wait_until(lambda: coverage(home) == {"exact": 3}, "the folder is backed up", 120)
    songs = {title: song["id"] for title, song in collection.songs(home).items()}
    home.stop()
    friend.stop()

    shutil.rmtree(home.data)
    backup.rename(home.data)
    write_album(music, "Newest", 20, 1)
    home.start()
    wait_until(lambda: "node_not_caught_up" in str(folder(home, "scan", expect=1)), "the scan waits")
    wait_until(lambda: home.audio(songs["Early 1"]).content == kept.read_bytes(), "an unchanged file plays")
    assert set(ids(collection.songs(home).values())) <= set(songs.values())
    assert_problem(home.get(f"/songs/{songs['Third']}"), 503, "unavailable")
    assert home.search("Third")["partial"]
    app = new_app(home, "ben")
    assert app.getArtists()["artists"]["index"] and app.getAlbumList2(type="newest")["albumList2"]["album"]
    unreplicated(home.request("POST", "/me/plays", json={"plays": [{"song": songs["Third"]}]}, headers=ASYNC))

    friend.start()
    wait_until(lambda: home.cli("folder", "scan", "--data", home.data).returncode == 0, "the scan goes on", 90)
    songs["Newest 1"] = wait_song(friend, "Newest 1")["id"]
    for node in (home, friend):
        assert sorted(ids(node.json("/songs")["items"])) == sorted(songs.values())
        assert sorted(collection.songs(node)) == sorted(songs)
    assert home.audio(songs["Third"]).content == late.read_bytes()
    assert len(home.json("/me/plays")["items"]) == 1


@pytest.mark.real_timeouts
def test_a_long_playlist_opens_over_a_slow_link(cluster, next_tune):
    home = cluster.add(through_a_way=True)
    song = home.stored(next_tune())
    ana = User.create(home, "ana")
    playlist = ana.new_playlist("Long", [song] * 10_000)
    laptop = cluster.add("--no-replicas")
    wait_held(laptop, song)
    there = ana.at(laptop)
    home.way.bytes_per_second = 62_500
    assert there.playlist(playlist)["song_count"] == 10_000
    once = home.way.throttled_bytes
    assert there.playlist(playlist)["song_count"] == 10_000
    assert home.way.throttled_bytes < 1.2 * once
