# SPDX-License-Identifier: AGPL-3.0-or-later
"""Undoing playlist edits, limits on public links, radio, and what apps see of them."""
from datetime import datetime, timedelta

import pytest
from fixtures import formats, mp3
from kadenza import wait_until
from listening import PASSWORD, User, ids, titles
from subsonic import new_app


@pytest.fixture(scope="module")
def home(new_module_node):
    return new_module_node()


@pytest.fixture(scope="module")
def songs(home):
    return [home.stored(mp3.tune(number, cover=formats.cover_jpeg(), title=title, artist="Band", album="Songs"))
            for number, title in enumerate("ABCDEF")]


@pytest.fixture(scope="module")
def ana(home):
    return User.create(home, "ana")


@pytest.fixture(scope="module")
def app(home):
    return new_app(home, "ben")


def test_the_owner_restores_what_a_friends_app_removed(ana, app, songs):
    playlist = ana.new_playlist("Party", [songs[0], songs[1], songs[0]], visibility="collaborative")
    path = f"/playlists/{playlist['id']}"
    app.updatePlaylist(playlistId=playlist["id"], songIdToAdd=songs[2]["id"])
    app.updatePlaylist(playlistId=playlist["id"], songIndexToRemove=[0, 3])
    [removal] = ana.items(f"{path}/removals")
    assert (removal["user"], ids(removal["songs"])) == ("ben", ids([songs[0], songs[2]]))
    for _ in range(2):
        restored = ana.edit(playlist, restore=removal["id"])
        assert titles(restored) == list("ABAC")
        assert [entry["added_by"] for entry in restored["entries"]] == ["ana", "ana", "ana", "ben"]
    assert ana.items(f"{path}/removals") == []

    ana.do("DELETE", path)
    assert ids(ana.items("/me/deleted-playlists")) == [playlist["id"]]
    assert ana.do("POST", f"{path}/restore")["entries"] == restored["entries"]
    assert ana.items("/me/deleted-playlists") == []
    assert [one["songCount"] for one in app.getPlaylists()["playlists"]["playlist"] if one["name"] == "Party"] == [4]


def test_links_and_smart_rules_follow_a_restored_playlist(home, songs):
    owner = User.create(home, "cleo")
    playlist = owner.new_playlist("Source", songs[:2])
    link = owner.share("playlist", playlist["id"])
    smart = owner.new_playlist("Derived", rules={"all": [{"inPlaylist": {"id": playlist["id"]}}]})
    for _ in range(2):
        owner.do("DELETE", f"/playlists/{playlist['id']}")
        assert titles(owner.playlist(smart)) == []
        playlist = owner.do("POST", f"/playlists/{playlist['id']}/restore")
    assert sorted(titles(owner.playlist(smart))) == ["A", "B"]
    assert ids(User(home).get("/shared", token=link["token"])["songs"]) == ids(songs[:2])


def test_a_clock_that_was_weeks_ahead_erases_no_removal(world):
    node = world.join()
    owner = User.create(node, "ana")
    playlist = owner.new_playlist("Kept", [node.stored(mp3.tune(1, title="A", artist="Band"))] * 2)
    for entry, next_day in zip(playlist["entries"], [42, 0], strict=True):
        owner.edit(playlist, remove=[entry["id"]])
        owner.do("DELETE", f"/playlists/{owner.new_playlist('Deleted')['id']}")
        world.stop(node)
        world.day = next_day
        world.start(node)
        owner = User(node, User(node).do("POST", "/session", {"user": "ana", "password": PASSWORD})["token"])
    assert len(owner.items(f"/playlists/{playlist['id']}/removals")) == 2
    assert len(owner.items("/me/deleted-playlists")) == 2


def test_an_admin_limits_and_revokes_existing_links(home, ana, app, songs):
    admin = User.create(home, "boss", "admin")
    link = ana.share("album", songs[0]["album_id"], expires=None)

    def opens():
        return User(home).request("GET", "/shared", params={"token": link["token"]}).ok

    admin.do("PUT", "/share-policy", {"enabled": False})
    assert not opens()
    assert app.error("createShare", id=songs[0]["id"]) == 50
    assert not app.getUser(username="ben")["user"]["shareRole"]
    assert admin.request("PUT", "/share-policy", json={"enabled": True, "max_days": -1}).status_code == 400
    admin.do("PUT", "/share-policy", {"enabled": True, "max_days": 7})
    assert opens()
    [listed] = admin.items("/users/ana/shares")
    assert datetime.fromisoformat(listed["expires"]) - datetime.fromisoformat(listed["created"]) == timedelta(days=7)
    admin.do("DELETE", f"/users/ana/shares/{listed['id']}")
    assert not opens()


def test_radio_prefers_credits_and_playlists_to_a_year_and_skips_spoken_word(home, ana):
    def add(title, artist, **tags):
        song = home.stored(mp3.tune(sum(title.encode()), title=title, artist=artist, album=title, year=1999))
        assert not tags or home.request("PATCH", f"/songs/{song['id']}", json=tags).ok
        return song

    def radio(path, limit=50):
        return [song["title"] for song in ana.items(f"{path}/similar", limit=limit)]

    seed = add("Seed", "Solo", composers=["Writer"])
    add("Same year", "Stranger")
    spoken = [add("Chapter 1", "Solo"), add("Preface", "Solo", genres=["Audiobook"]),
              add("Book, Chapter 02", "Solo", genres=["Blues"]), add("Teil 1", "Solo", genres=["Hörbücher"]),
              add("Heckler", "Solo", genres=["Comedy"])]
    played = radio(f"/songs/{seed['id']}")
    assert "Same year" in played and not set(played) & {song["title"] for song in spoken}
    playlist = ana.new_playlist("Mix", [seed, add("Listed", "Neighbour"), *spoken])
    home.finds(add("Credited", "Interpreter", composers=["Writer"]), "writer")
    assert sorted(radio(f"/songs/{seed['id']}", 2)) == ["Credited", "Listed"]
    assert radio(f"/playlists/{playlist['id']}", 1) == ["Credited"]


def test_radio_varies(app, songs):
    lists = {tuple(ids(app.getSimilarSongs2(id=songs[0]["id"])["similarSongs2"]["song"])) for _ in range(8)}
    assert len(lists) > 1


@pytest.mark.parametrize("endpoint", ["stream", "download", "getCoverArt", "getAvatar"])
def test_media_needs_no_jsonp_callback(app, songs, endpoint):
    assert app.raw(endpoint, id=songs[0]["id"], f="jsonp").headers["Content-Type"].startswith(("audio/", "image/"))


def test_cover_ids_of_artists_and_playlists_change_with_the_picture(home, app, songs):
    playlist = app.createPlaylist(name="Covered", songId=songs[0]["id"])["playlist"]

    def covers():
        artists = [artist for index in app.getArtists()["artists"]["index"] for artist in index["artist"]]
        items = [*artists, *app.getPlaylists()["playlists"]["playlist"], app.getPlaylist(id=playlist["id"])["playlist"],
                 app.getArtist(id=songs[0]["artist_id"])["artist"]]
        return {item["coverArt"] for item in items if item["name"] in ("Band", "Covered")}

    before = covers()
    assert home.request("PUT", f"/albums/{songs[0]['album_id']}/cover", data=formats.cover_jpeg(300)).ok
    assert before.isdisjoint(covers())


def test_a_smart_playlist_is_counted_without_being_opened(ana, app, songs):
    ana.new_playlist("Loved", rules={"all": [{"is": {"loved": True}}]}, visibility="shared")
    ana.do("PUT", f"/songs/{songs[0]['id']}/star")
    wait_until(lambda: any((one["name"], one["songCount"]) == ("Loved", 1)
                           for one in app.getPlaylists()["playlists"]["playlist"]), "the list has the count")
