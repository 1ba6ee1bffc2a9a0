# SPDX-License-Identifier: AGPL-3.0-or-later
"""Two libraries that began apart become one."""
import pty
import shutil
import subprocess

import pytest
from cluster import invite
from fixtures import collection
from hosts import faketime
from kadenza import BINARY, free_port
from listening import User
from machines import refusal
from retention.world import MusicDisk, call, control, items, trash, wait_for_none
from subsonic import App
from test_account import account, log_in
from test_holds import album, alternates, back_up, check_restore, hashes, played, scan, upload, wait_equal

PLAYED_AT = "2024-01-01T10:00:00.000Z"


def begin_alone(world, standalone=False, binary=BINARY):
    node = world.new_node(standalone=standalone, start=False, binary=binary)
    node.name, node.stores, node.disk, node.way = "friend", True, MusicDisk(node), None
    node.as_member = ["--rpc", f"127.0.0.1:{free_port()}", "--name", node.name, "--grace", "5s", "--threads", "1"]
    node.options = [] if standalone else node.as_member
    node.command_prefix = [*faketime(world.folder.parent), "FAKETIME=+1d"]
    return node.start()


def give_token(node, issuer):
    assert node.stop() == 0
    node.standalone, node.options = False, [*node.as_member, "--join", invite(issuer)]


def start_as_member(world, node):
    world.nodes.append(node)
    world.start(node)
    world.connect()


def single(name, seed, extension="mp3"):
    return album(name, seed, extension=extension, tracks=1)


def song_of(node, name):
    return collection.songs(node)[f"{name} 1"]


def remove(node, *names):
    for name in names:
        call(node, "DELETE", f"/songs/{song_of(node, name)['id']}")


def empty_trash(node):
    wait_for_none(lambda: node.cli("trash", "empty", "--yes", "--server", node.url).returncode, "the trash is emptied")
    assert trash(node) == []


def wait_playing(world, albums):
    for node in world.nodes:
        wait_equal(lambda: played(node), sorted(map(hashes, albums)), f"{node.name} plays both libraries")


class Person:
    """An account with one of each kind of personal data."""

    def __init__(self, node, name, song):
        self.name, self.song, self.password = name, song, f"{name} at {node.name}"
        account(node, "password" if name == "admin" else "add", name, password=self.password)
        self.user = User(node, log_in(node, name, self.password).json()["token"])
        self.playlist = self.user.new_playlist(self.password, [song], visibility="shared")
        self.user.do("PUT", f"/songs/{song['id']}/star")
        self.user.play(song, PLAYED_AT)
        self.share = self.user.share("song", song["id"], expires=None)
        self.app_password = self.user.do("POST", "/app-passwords", {"label": "phone"})["password"]

    def check(self, node, everybody):
        self.user.at(node)
        user = User(node, log_in(node, self.name, self.password).json()["token"])

        def playlists():
            return {one["name"]: one["owned"] for one in user.request("GET", "/playlists").json().get("items", [])}

        wait_equal(playlists, {other.password: other is self for other in everybody}, "the playlists are listed")
        assert user.edit(self.playlist, comment="still mine")["song_count"] == 1
        starred = user.items("/me/songs", order="starred")
        assert [(song["id"], song["annotation"]["plays"]) for song in starred] == [(self.song["id"], 1)]
        assert [share["id"] for share in user.items("/shares")] == [self.share["id"]]
        assert User(node).request("GET", "/shared", params={"token": self.share["token"]}).ok
        App(node.url, self.name, self.app_password).ping()


@pytest.mark.timeout(900)
@pytest.mark.parametrize("standalone", [False, True], ids=["cluster_of_one", "standalone"])
def test_two_friends_merge_their_libraries(world, standalone):
    home, friend = world.join(), begin_alone(world, standalone)
    both, hers, his = single("Both", 10), single("Hers", 20), single("His", 30)
    she_removed, he_removed, flacs = single("Dull", 40), single("Loud", 50), single("Tides", 60, "flac")
    common = both | she_removed | he_removed
    folders = {friend: common | his, home: common | hers | flacs}
    mp3s, unwanted = single("Tides", 60), single("Unwanted", 70)
    upload(friend, mp3s | unwanted)
    for node, files in folders.items():
        scan(node, files)
    remove(home, "Dull")
    remove(friend, "Loud", "Tides", "Unwanted")
    people = [Person(home, name, song_of(home, "Hers")) for name in ("admin", "ana")]
    people += [Person(friend, name, song_of(friend, "His")) for name in ("admin", "ana", "ben")]

    give_token(friend, home)
    start_as_member(world, friend)
    for said in ("Songs: 3 (", "admin, ana, ben", f"Library folder: {friend.disk.root}", "user is now ana-"):
        assert said in friend.log()

    def check():
        wait_playing(world, [both, hers, his, she_removed, he_removed, flacs])
        for node, files in folders.items():
            back_up(node, {})
            assert set(node.disk.status()) == set(files)
        for person in people:
            person.check(*world.others(person.user.node), people)

    check()
    wait_equal(lambda: sorted(entry["hash"] for entry in trash(home)), hashes(mp3s | unwanted), "his trash arrives")
    assert [one["name"] for one in items(friend, "/playlists") if one["owned"]] == ["admin at friend"]
    assert account(friend, "link")["renamed_from"] == "admin" == account(friend, "link", "admin")["user"]

    world.pass_days(33)
    wait_for_none(lambda: world.stored() & set(hashes(mp3s | unwanted)), "the trash expires")
    check()
    for node, files in folders.items():
        node.disk.die()
        check_restore(world, *world.others(node), node, files)


@pytest.mark.timeout(900)
@pytest.mark.parametrize("remover", ["joiner", "cluster"])
def test_what_one_side_has_deleted_stays_with_the_other(world, remover):
    home, friend = world.join(), begin_alone(world, standalone=True)
    careless, keeper = (friend, home) if remover == "joiner" else (home, friend)
    older, newer, flacs = single("Older", 10), single("Newer", 20), single("Tides", 30, "flac")
    first_rip, second_rip, doubtful = single("Rip", 40), single("Rip", 40, "flac"), single("Doubt", 50)
    upload(keeper, older)
    upload(careless, older | newer | single("Tides", 30) | first_rip | doubtful)
    upload(keeper, newer | flacs | first_rip | doubtful)
    call(careless, "POST", "/songs", data=second_rip["Rip/1.flac"], params={"replace": song_of(careless, "Rip")["id"]})
    remove(keeper, "Doubt")
    remove(careless, "Older", "Newer", "Tides", "Doubt")
    empty_trash(careless)

    give_token(friend, home)
    start_as_member(world, friend)
    wait_playing(world, [older, newer, flacs, second_rip])
    wait_equal(lambda: [entry["hash"] for entry in trash(careless)], hashes(doubtful), "the keeper's trash stays")
    kept = set(hashes(older | newer | flacs | first_rip | second_rip))
    wait_for_none(lambda: [node.name for node in world.nodes if kept - set(node.blobs())], "both store every file")
    assert hashes(doubtful)[0] in keeper.blobs()

    world.pass_days(33)
    wait_equal(world.stored, kept, "only the trash expires")
    wait_playing(world, [older, newer, flacs, second_rip])
    assert alternates(home) == hashes(first_rip)


@pytest.mark.timeout(900)
def test_a_song_that_only_a_sleeping_member_stores_survives_the_join(world):
    friend = begin_alone(world)
    upload(friend, album("Tides", 10))
    for song in items(friend, "/songs"):
        call(friend, "DELETE", f"/songs/{song['id']}")
    sleeper, flacs = world.join(), album("Tides", 10, extension="flac")
    scan(sleeper, flacs)
    laptop = world.join("--no-replicas")
    control(sleeper, "issuer.add", node=laptop.name)
    world.wait_same_catalogue(laptop)
    world.stop(sleeper)
    give_token(friend, laptop)
    world.nodes.append(friend)
    world.start(friend)
    world.start(sleeper)
    wait_playing(world, [flacs])


@pytest.mark.timeout(900)
def test_a_removal_of_an_earlier_release_hides_nothing_in_the_cluster(world, pre_holds_released_binary):
    home, friend = world.join(), begin_alone(world, standalone=True, binary=pre_holds_released_binary)
    same, flacs, mp3s = single("Same", 10), single("Tides", 20, "flac"), single("Tides", 20)
    upload(friend, same | mp3s)
    upload(home, same | flacs)
    remove(friend, "Same", "Tides")
    give_token(friend, home)
    friend.binary = BINARY
    start_as_member(world, friend)
    wait_playing(world, [same, flacs])
    world.wait_same_catalogue(home)
    world.pass_days(33)
    wait_equal(world.stored, set(hashes(same | flacs)), "only the removed file expires")
    wait_playing(world, [same, flacs])


@pytest.mark.timeout(900)
def test_two_libraries_without_holds_merge_after_their_upgrade(world, pre_holds_released_binary):
    home = world.join(binary=pre_holds_released_binary)
    friend = begin_alone(world, standalone=True, binary=pre_holds_released_binary)
    hers, his, both, flacs = single("Hers", 10), single("His", 20), single("Both", 30), single("Tides", 40, "flac")
    upload(home, hers | both | single("Tides", 40))
    remove(home, "Both", "Tides")
    upload(friend, both | flacs)
    scan(friend, his)
    ben = Person(friend, "ben", song_of(friend, "His"))
    world.upgrade(home)
    give_token(friend, home)
    friend.binary = BINARY
    start_as_member(world, friend)
    wait_playing(world, [hers, his, both, flacs])
    world.wait_same_catalogue(home)
    ben.check(home, [ben])
    world.pass_days(33)
    wait_playing(world, [hers, his, both, flacs])
    check_restore(world, home, friend, his)


def test_an_interrupted_join_is_repeated_and_namesakes_keep_their_own_songs(world, next_tune):
    home, friend = world.join(), begin_alone(world)
    anas = {node: User.create(node, "ana", "uploader") for node in (home, friend)}
    songs = {node: ana.request("POST", "/songs", data=next_tune()).json()["song"] for node, ana in anas.items()}
    for node, ana in anas.items():
        ana.new_playlist(node.name)
    carl = User.create(home, "carl")
    carl.new_playlist("Diary")
    User.create(friend, "carl").new_playlist("Erased")
    account(friend, "remove", "carl")
    scan(friend, {})
    give_token(friend, home)

    def fail_to_write(name):
        obstacle = friend.data / f"{name}.new"
        obstacle.mkdir()
        assert name in refusal(friend)
        obstacle.rmdir()

    fail_to_write("cluster.key")
    with_token, friend.options = friend.options, friend.as_member
    assert "Join again with the same token" in refusal(friend)
    friend.options = with_token
    fail_to_write("membership")
    fail_to_write("folders/folders.json")
    world.stop(home)
    assert "Check that a member is running" in refusal(friend)
    world.start(home)
    start_as_member(world, friend)
    world.wait_same_catalogue(home)

    for node, ana in anas.items():
        there = ana.at(home)
        assert [one["name"] for one in there.items("/playlists")] == [node.name]
        for origin, song in songs.items():
            edited = there.request("PATCH", f"/songs/{song['id']}", json={"year": 1999})
            assert edited.status_code == (200 if origin is node else 403), edited.text
    assert len(account(home, "list")["users"]) == 5
    assert [one["name"] for one in carl.at(friend).items("/playlists")] == ["Diary"]


def test_personal_data_arrives_before_its_users(world):
    home, friend = world.join(), begin_alone(world)
    ben = User.create(friend, "ben")
    names = [f"Mix {number:02}" for number in range(40)]
    for name in names:
        ben.new_playlist(name)
    give_token(friend, home)
    friend.launch()
    ben = ben.at(home)
    friend.kill()
    assert sorted(one["name"] for one in ben.items("/playlists")) == names


def test_a_backup_from_before_the_join_joins_again_with_the_same_accounts(world, tmp_path):
    home, friend = world.join(), begin_alone(world)
    his = single("His", 10)
    scan(friend, his)
    ana = User.create(friend, "ana")
    ana.new_playlist("Before")
    give_token(friend, home)
    shutil.copytree(friend.data, tmp_path / "backup")
    start_as_member(world, friend)
    ana.at(home).new_playlist("After")

    give_token(friend, home)
    shutil.rmtree(friend.data)
    shutil.copytree(tmp_path / "backup", friend.data)
    world.start(friend)
    world.connect()
    back_up(friend, single("New", 20))
    assert sorted(one["name"] for one in ana.items("/playlists")) == ["After", "Before"]
    assert len(account(friend, "list")["users"]) == 3


def test_a_host_whose_admin_has_another_name_keeps_that_admin(world):
    home, friend = world.join(), begin_alone(world)
    User.create(friend, "ben", "admin")
    account(friend, "remove", "admin")
    give_token(friend, home)
    assert account(friend.start(), "link")["user"] == "ben"


def test_a_join_that_is_declined_at_the_terminal_changes_nothing(world, next_tune):
    home, friend = world.join(), begin_alone(world)
    song = friend.stored(next_tune())
    give_token(friend, home)
    keyboard, terminal = pty.openpty()
    with open(keyboard, "r+b", buffering=0) as typing, open(terminal, "rb"):
        typing.write(b"n\n")
        result = subprocess.run(["setsid", "--ctty", "--wait", *friend.command()], stdin=terminal, stderr=terminal,
                                env=friend.environment(), timeout=120)
        assert result.returncode == 1 and b"Join the cluster?" in typing.read(4096)
    assert len(control(home, "members")["members"]) == 1
    friend.options = friend.as_member
    assert friend.start().audio(song["id"]).ok
