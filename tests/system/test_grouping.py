# SPDX-License-Identifier: AGPL-3.0-or-later
"""Two friends' collections are shown as one library, and stay two collections."""
import itertools
import os

import pytest
from cluster import Cluster
from fixtures import collection, mp3
from kadenza import wait_until
from listening import User, ids
from mutagen.id3 import USLT
from subsonic import ACCOUNT_PASSWORD, new_app
from test_folders import folder

TITLES = ("Harbour", "Lantern", "Meadow", "Orchard")
SEEDS = itertools.count(1)


def rip(root, artist, album, tracks=3, seconds=4, **tags):
    paths = [root / artist / album / f"{title}.mp3" for title in TITLES[:tracks]]
    paths[0].parent.mkdir(parents=True)
    for track, path in enumerate(paths, 1):
        path.write_bytes(mp3.tune(next(SEEDS), seconds, title=path.stem, artist=artist, album=album,
                                  track=track, **tags))
    return paths


def shown(user):
    albums = (user.get(f"/albums/{album['id']}", grouped="true") for album in user.items("/albums", grouped="true"))
    return sorted([song["track"] for song in album["songs"]] for album in albums)


def app_albums(app):
    return app.getAlbumList2(type="newest", size=500)["albumList2"]["album"]


@pytest.fixture
def friends(new_node, tmp_path):
    """Scans the folders `ana` and `bob`, each on its owner's node."""
    def start(role="uploader", backup=True):
        users, cluster = [], Cluster(new_node)
        cluster.add(*([] if backup else ["--capacity", "30000"]))  # room for a cover, but no song
        for name, node in zip(("ana", "bob"), cluster.grow(2)):
            users.append(User.create(node, name, role))
            wait_same(users)
            add = ("add", tmp_path / name, "--owner", name)
            wait_until(lambda: "problem" not in folder(node, *add), "a scan")  # noqa: B023
        wait_same(users)
        return users

    def wait_same(users):
        wait_until(lambda: len({user.get("/totals")["songs"] for user in users}) == 1, "both nodes list all songs")

    return start


def test_an_album_that_both_own_is_listed_and_played_once(friends, tmp_path):
    rip(tmp_path / "ana", "Björk", "Tides", genre="Hip-Hop")
    rip(tmp_path / "ana", "Björk", "Tides (Live)", 2, genre="hiphop")
    rip(tmp_path / "bob", "Bjork", "Tides (Deluxe Edition)", 4, 5, genre="Hip Hop")
    ana, bob = friends()
    assert shown(ana) == shown(bob) == [[1, 2], [1, 2, 3, 4]] and len(ana.items("/albums")) == 3
    [artist], [_] = ana.items("/artists", grouped="true"), ana.items("/genres")
    albums = {album["release_type"]: album for album in ana.get(f"/artists/{artist['id']}", grouped="true")["albums"]}
    versions = ana.get(f"/albums/{albums['album']['id']}", grouped="true")["versions"]
    assert [(one["owners"], one["formats"]) for one in versions] == [(["bob"], ["mp3"]), (["ana"], ["mp3"])]
    assert ids(bob.items("/me/unplayed-albums")) == [albums["live"]["id"]]
    wait_until(lambda: len(ana.get("/search", q="meadow")["songs"]) == 2, "both copies are indexed")
    assert len(ana.get("/search", q="meadow", grouped="true")["songs"]) == 1

    app = new_app(ana.node, "eva")
    assert sorted(len(app.getAlbum(id=album["id"])["album"]["song"]) for album in app_albums(app)) == [2, 4]
    assert len(app.search3(query="", songCount=500)["searchResult3"]["song"]) == 6

    copies = [ana.get(f"/albums/{one['id']}")["songs"][0] for one in versions]
    ana.do("PUT", f"/songs/{copies[1]['id']}/star")
    for number, copy in enumerate(copies):
        ana.play(copy, 1_700_000_000_000 + number)
    [starred] = ana.items("/me/songs", grouped="true")
    assert starred["annotation"]["plays"] == 2
    ana.do("DELETE", f"/songs/{copies[0]['id']}/star")
    assert ana.items("/me/songs") == []


@pytest.mark.parametrize("how", ["tagger", "album", "songs"])
def test_correcting_a_spelling_keeps_both_copies_and_plays_one(friends, tmp_path, how):
    rip(tmp_path / "ana", "Björk", "Tides")
    paths = rip(tmp_path / "bob", "Bjork", "Tides", seconds=5)
    ana, bob = friends()
    his = [song for song in bob.items("/songs") if song["artist"] == "Bjork"]
    if how == "album":
        bob.do("PATCH", f"/albums/{his[0]['album_id']}", {"artist": "Björk"})
    elif how == "songs":
        for song in his:
            bob.do("PATCH", f"/songs/{song['id']}", {"artist": "Björk"})
    else:
        for path in paths:
            collection.retag(path, artist="Björk")
        folder(bob.node, "scan")
    wait_until(lambda: [song["artist"] for song in ana.items("/songs")] == ["Björk"] * 6, "the correction arrives")
    assert shown(ana) == [[1, 2, 3]]
    assert [album["song_count"] for album in ana.items("/albums")] == [3, 3]


@pytest.mark.parametrize("role", ["uploader", "admin"])
def test_a_second_copy_adds_genres_and_lyrics_and_is_not_new_to_its_owner(friends, tmp_path, role):
    first, second = rip(tmp_path / "ana", "Anvils", "Tides", 2, genre="Folk")
    worded, lossless = rip(tmp_path / "bob", "Anvils", "Tides", 2, genre="Rock")
    worded.write_bytes(first.read_bytes())
    collection.add_frames(collection.retag(worded, genre="Rock"), USLT(encoding=3, lang="eng", text="Some words"))
    collection.retag(collection.convert(second, lossless.with_suffix(".flac")), genre="Rock", composer="Ben")
    lossless.unlink()
    cover = collection.picture(first.with_name("cover.jpg"), "red")
    ana, bob = friends(role)
    wait_until(lambda: [song["genres"] for song in ana.items("/songs")] == [["Folk", "Rock"]] * 2, "the genres add up")
    assert not any(song["composers"] for song in ana.items("/songs"))
    assert "Some words" in str(collection.lyrics(bob.node, collection.songs(bob.node)[first.stem]))
    wait_until(lambda: bob.items("/me/unplayed-albums") == [], "his folder counts as his")
    assert ana.request("GET", "/people/bob").status_code == 404, "his folder is not browsable"

    collection.retag(lossless.with_suffix(".flac"), genre="Indie")
    collection.retag(first, genre="Blues")
    for user in (bob, ana):
        folder(user.node, "scan")
    wait_until(lambda: {"Folk", "Indie"} <= set(collection.songs(ana.node)[second.stem]["genres"]), "his retag arrives")
    songs = collection.songs(ana.node)
    assert songs[first.stem]["genres"] == ["Blues", "Rock"] and collection.cover(ana.node, songs[second.stem]) == cover


def test_a_track_has_any_copys_lyrics_and_cover_and_plays_while_a_friend_is_off(friends, tmp_path):
    [hers], [his] = rip(tmp_path / "ana", "Björk", "Tides", 1), rip(tmp_path / "bob", "Bjork", "Tides", 1)
    collection.add_frames(hers, USLT(encoding=3, lang="eng", text="Some words"))
    cover = collection.picture(hers.with_name("cover.jpg"), "red")
    collection.convert(his, his.with_suffix(".flac"))
    his.unlink()
    ana, bob = friends(backup=False)
    [song] = ana.items("/songs", grouped="true")
    assert song["format"] == "flac" and song["cover_hash"] and collection.cover(ana.node, song) == cover
    assert "Some words" in str(collection.lyrics(ana.node, song))
    bob.node.kill()
    wait_until(lambda: ana.node.audio(ana.items("/songs", grouped="true")[0]["id"]).ok, "her copy plays")
    assert [one["format"] for one in ana.get("/search", q="harbour", grouped="true")["songs"]] == ["mp3"]


def test_a_first_scan_dates_albums_by_their_files(friends, tmp_path):
    for name, album, time in (("ana", "New", 1.7e9), ("ana", "Old", 1.3e9), ("bob", "Middle", 1.5e9)):
        for path in rip(tmp_path / name, "Anvils", album, 1):
            os.utime(path, (time, time))
    ana, _ = friends()
    wait_until(lambda: [album["title"] for album in ana.items("/albums")] == ["New", "Middle", "Old"], "they are dated")


def test_a_composers_album_ranks_above_a_similar_title(new_node, tmp_path):
    node = new_node(standalone=True)
    song = node.stored(collection.track(tmp_path / "a.mp3", "Aria", "Pianist", "Variations", composer="J. S. Bach"))
    node.finds(node.stored(collection.track(tmp_path / "b.mp3", "Rehearsal", "Singer", "Back to Black")), "rehearsal")
    assert node.search("bach", grouped="true")["albums"][0]["id"] == song["album_id"]


def test_an_upgrade_groups_the_library_and_an_app_keeps_its_songs(new_node, pre_groups_released_binary, tmp_path):
    node = new_node(start=False)
    current, node.binary = node.binary, pre_groups_released_binary
    node.start()
    for path in rip(tmp_path, "Björk", "Tides") + rip(tmp_path, "Bjork", "Tides"):
        node.stored(path)
    app = new_app(node, "eva")

    def synced():
        return sorted(song["id"] for album in app_albums(app) for song in app.getAlbum(id=album["id"])["album"]["song"])

    before = synced()
    assert node.stop() == 0
    node.binary = current
    eva = User(node.start(), User(node).do("POST", "/session", {"user": "eva", "password": ACCOUNT_PASSWORD})["token"])
    assert shown(eva) == [[1, 2, 3]] and synced() == before and len(before) == 6
    assert eva.do("PATCH", "/me/profile", {"grouped": True})["grouped"]
    assert len(synced()) == 3
    assert [app.getSong(id=song)["song"]["id"] for song in before] == before


def test_stray_songs_with_wrong_numbers_and_years_join_their_album(new_node, tmp_path):
    node = new_node(standalone=True)
    for path in rip(tmp_path, "Björk", "Tides", year=1993):
        node.stored(path)
    for artist, title in (("Bjork", "Zephyr"), ("The Bjork", "Meadow")):
        node.stored(mp3.tune(next(SEEDS), 5, title=title, artist=artist, album="Tides", track=1, year=2004))
    assert shown(User.create(node, "eva")) == [[1, 2, 3, 4]]
