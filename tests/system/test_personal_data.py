# SPDX-License-Identifier: AGPL-3.0-or-later
"""Playlists, stars, plays, shares and the rest, over REST on a lone node."""
import itertools
import json
from datetime import datetime, timedelta

import pytest
from fixtures import formats, mp3
from importing import added
from kadenza import assert_problem
from listening import User, ids, operate, titles

UNKNOWN = "a" * 51 + "q"
JANUARY, MARCH = 1_704_100_000_000, 1_709_300_000_000
NAMES = (f"user{number}" for number in itertools.count())
TUNES = {
    "A": ("Ana", "First", "Jazz", 1960), "B": ("Ana", "First", "Jazz", 1960), "C": ("Ana", "Second", "Jazz", 1962),
    "D": ("Ben", "Blue", "Jazz", 1961), "E": ("Cleo", "Loud", "Metal", 2010), "F": ("Dan", "Polkas", "Polka", 1985),
}


def fill(node, wanted=TUNES):
    return {title: node.stored(mp3.tune(number, cover=formats.cover_jpeg(), title=title, artist=artist, album=album,
                                        genre=genre, year=year, track=number))
            for number, (title, (artist, album, genre, year)) in enumerate(TUNES.items(), 1) if title in wanted}


@pytest.fixture(scope="module")
def home(new_module_node):
    return new_module_node()


@pytest.fixture(scope="module")
def songs(home):
    return fill(home)


@pytest.fixture
def ana(home):
    return User.create(home, next(NAMES))


@pytest.fixture(scope="module")
def ben(home):
    return User.create(home, "ben")


def some(songs, letters):
    return [songs[letter] for letter in letters]


def test_a_playlist_is_edited(ana, songs):
    playlist = ana.new_playlist("Road <trip> & \"more\"", some(songs, "ABAC"), comment="two\nlines")
    entries = ids(playlist["entries"])
    assert titles(playlist) == list("ABAC") and len(set(entries)) == 4
    head = ana.get(f"/playlists/{playlist['id']}?limit=2")
    assert (titles(head), head["song_count"]) == (list("AB"), 4)
    edited = ana.edit(playlist, remove=[entries[0]], move=[{"entry": entries[3], "index": 0}],
                      add=ids(some(songs, "DE")), at=1)
    assert titles(edited) == list("CDEBA")
    assert titles(ana.edit(playlist, remove=[entries[0]])) == list("CDEBA")
    reordered = ana.edit(playlist, songs=ids(some(songs, "ABF")), name="Renamed")
    assert reordered.pop("removal")
    assert ids(reordered["entries"])[:2] == [entries[2], entries[1]]
    [listed] = [one for one in ana.items("/playlists") if one["owned"]]
    assert listed | {"entries": reordered["entries"]} == reordered == ana.playlist(playlist)
    assert (listed["name"], listed["comment"], listed["song_count"]) == ("Renamed", "two\nlines", 3)
    assert listed["duration_ms"] == sum(song["duration_ms"] for song in some(songs, "ABF"))
    assert listed["cover_song"] == songs["A"]["id"]
    ana.do("DELETE", f"/playlists/{playlist['id']}")
    assert playlist["id"] not in ids(ana.items("/playlists"))
    assert_problem(ana.request("GET", f"/playlists/{playlist['id']}"), 404, "not_found")


def test_visibility_decides_who_reads_and_edits(ana, ben, songs):
    playlist = ana.new_playlist("Ours", some(songs, "A"))
    path, add = f"/playlists/{playlist['id']}", {"add": [songs["B"]["id"]]}

    def rights():
        return (playlist["id"] in ids(ben.items("/playlists")), ben.request("GET", path).status_code,
                ben.request("PATCH", path, json=add).status_code,
                ben.request("PATCH", path, json={"name": "Mine"}).status_code, ben.request("DELETE", path).status_code)

    assert rights() == (False, 404, 404, 404, 404)
    ana.edit(playlist, visibility="shared")
    assert rights() == (True, 200, 403, 403, 403)
    ana.edit(playlist, visibility="collaborative")
    assert rights() == (True, 200, 200, 403, 403)
    assert [one["song_count"] for one in ana.items("/playlists") if one["owned"]] == [2]
    assert ana.request("PATCH", path, json={"visibility": "private", "add": add["add"] * 10_000}).status_code == 413
    assert playlist["id"] in ids(ben.items("/playlists"))
    ana.edit(playlist, visibility="private")
    assert rights() == (False, 404, 404, 404, 404)
    ana.edit(playlist, visibility="shared")
    home_admin = User(ana.node, ana.node.token)
    home_admin.do("DELETE", path)
    assert playlist["id"] not in ids(ana.items("/playlists") + ben.items("/playlists"))


def test_bad_input_is_refused_and_changes_nothing(ana, songs):
    playlist = ana.new_playlist("Kept", some(songs, "A"))
    path, song = f"/playlists/{playlist['id']}", songs["A"]["id"]
    for method, target, body, status, word in [
        ("POST", "/playlists", {}, 400, "name"),
        ("PATCH", path, {"name": " "}, 400, "name"),
        ("PATCH", path, {"name": "é" * 129}, 400, "256"),
        ("PATCH", path, {"nmae": "x"}, 400, "nmae"),
        ("PATCH", path, {"visibility": "public"}, 400, "collaborative"),
        ("PATCH", path, {"add": song}, 400, "array"),
        ("PATCH", path, {"name": "Lost", "add": [UNKNOWN]}, 404, UNKNOWN),
        ("PATCH", path, {"add": [song] * 10_000}, 413, "10000"),
        ("PUT", f"/songs/{song}/rating", {"rating": 6}, 400, "5"),
        ("PUT", f"/albums/{song}/star", None, 404, song),
        ("POST", "/me/plays", {"plays": [{"song": song, "time": 1_704_100_000}]}, 400, "milliseconds"),
        ("POST", "/me/plays", {"plays": [{"song": song, "time": "2024-02-30T00:00:00Z"}]}, 400, "time"),
        ("PUT", "/me/queue", {"songs": [song], "current": 1}, 400, "current"),
        ("POST", "/shares", {"items": [{"type": "artist", "id": song}]}, 400, "album"),
    ]:
        answer = ana.request(method, target, json=body)
        assert answer.status_code == status and word in answer.json()["detail"], (target, answer.text)
    assert ana.playlist(playlist) == playlist
    assert ana.get("/me/annotations") == {"songs": {}, "albums": {}, "artists": {}}


def test_stars_ratings_and_plays_make_lists(ana, songs):
    a, b, d = some(songs, "ABD")
    for path in (f"/songs/{a['id']}", f"/songs/{d['id']}", f"/albums/{d['album_id']}", f"/artists/{a['artist_id']}"):
        ana.do("PUT", f"{path}/star")
    ana.do("DELETE", f"/songs/{a['id']}/star")
    for song, rating in ((a, 3), (b, 5), (d, 1), (d, 0)):
        ana.do("PUT", f"/songs/{song['id']}/rating", {"rating": rating})
    ana.play(a, JANUARY, MARCH)
    ana.play(a, MARCH)
    ana.play(b, "2024-01-01T12:00:00.5+02:00")
    ana.play(d, MARCH + 1000)

    assert ids(ana.items("/me/songs")) == [d["id"]]
    assert ids(ana.items("/me/albums", order="starred")) == [d["album_id"]]
    assert ids(ana.items("/me/artists", order="starred")) == [a["artist_id"]]
    assert ids(ana.items("/me/songs", order="rated")) == ids([b, a])
    assert ids(ana.items("/me/songs", order="frequent")) == ids([a, d, b])
    assert [(album["title"], album["annotation"]["plays"]) for album in ana.items("/me/albums", order="frequent")] == [
        ("First", 3), ("Blue", 1)]
    pages = [ana.get("/me/songs", order="recent", offset=offset, limit=2) for offset in (0, 2, 4)]
    assert [(ids(page["items"]), page["more"]) for page in pages] == [
        (ids([d, a]), True), ([b["id"]], False), ([], False)]
    history = ana.get("/me/plays", offset=1, limit=2)
    assert [play["song"]["title"] for play in history["items"]] == ["A", "B"]
    assert (history["items"][1]["time"], history["total"], history["more"]) == ("2024-01-01T10:00:00.500Z", 4, True)
    assert ana.get("/me/annotations")["songs"][a["id"]] == {
        "starred": None, "rating": 3, "plays": 2, "last_played": "2024-03-01T13:33:20.000Z"}


def test_similar_and_top_songs_follow_tags_and_plays(ana, songs):
    def similar(path, limit):
        return sorted(song["title"] for song in ana.items(f"{path}/similar", limit=limit))

    assert similar(f"/songs/{songs['A']['id']}", 2) in (["B", "D"], ["C", "D"])
    assert similar(f"/songs/{songs['A']['id']}", 9) == list("BCDEF")
    assert similar(f"/albums/{songs['A']['album_id']}", 2) == ["C", "D"]
    assert "D" in similar(f"/artists/{songs['D']['artist_id']}", 2)
    ana.play(songs["A"], MARCH)
    ana.play(songs["E"], MARCH + 60_000)
    ana.play(songs["C"], JANUARY, JANUARY + 1)
    ana.play(songs["F"], MARCH - 60_000, MARCH + 120_000, MARCH + 180_000)
    assert similar(f"/songs/{songs['A']['id']}", 4) == list("BCDF"), "one play next to it may be chance"
    assert [song["title"] for song in ana.items(f"/artists/{songs['A']['artist_id']}/top")] == ["C", "A", "B"]


def test_queue_bookmarks_and_now_playing(ana, ben, songs):
    assert ana.get("/me/queue")["songs"] == []
    ana.do("PUT", "/me/queue", {"songs": ids(some(songs, "AB")) * 600, "current": 1100})
    assert len(ana.get("/me/queue")["songs"]) == 1200
    ana.do("PUT", "/me/queue", {"songs": [UNKNOWN, *ids(some(songs, "ABA"))], "current": 3,
                                "position_ms": 500, "client": "car"})
    queue = ana.get("/me/queue")
    assert (ids(queue["songs"]), queue["current"], queue["position_ms"], queue["client"]) == (
        ids(some(songs, "ABA")), 2, 500, "car")

    for song, position in (("A", 100), ("B", 200), ("A", 300)):
        ana.do("PUT", f"/me/bookmarks/{songs[song]['id']}", {"position_ms": position, "comment": song})
    ana.do("DELETE", f"/me/bookmarks/{songs['B']['id']}")
    assert [(one["song"]["title"], one["position_ms"]) for one in ana.items("/me/bookmarks")] == [("A", 300)]

    for song, client in (("A", "car"), ("B", "car"), ("C", "phone")):
        ana.do("PUT", "/me/now-playing", {"song": songs[song]["id"], "client": client, "paused": True})
    ana.do("DELETE", "/me/now-playing", client="phone")
    assert [(one["user"], one["client"], one["song"]["title"]) for one in ben.items("/now-playing")] == [
        (ana.name, "car", "B")]


def test_a_link_opens_only_what_was_shared(home, ana, ben, songs):
    visitor = User(home)
    playlist = ana.new_playlist("For you", some(songs, "AE"))
    share = ana.share("playlist", playlist["id"], description="Enjoy")
    token = share["token"]
    lifetime = datetime.fromisoformat(share["expires"]) - datetime.fromisoformat(share["created"])
    assert abs(lifetime - timedelta(days=30)) < timedelta(minutes=1)

    def fetch(song, what="audio", **options):
        return visitor.request("GET", f"/shared/songs/{songs[song]['id']}/{what}", params={"token": token}, **options)

    page = visitor.get("/shared", token=token)
    assert (page["title"], page["description"], page["owner"], ids(page["songs"])) == (
        "For you", "Enjoy", ana.name, ids(some(songs, "AE")))
    assert fetch("A", headers={"Range": "bytes=5-"}).content == home.audio(songs["A"]["id"]).content[5:]
    assert fetch("E", "cover").headers["Content-Type"] == "image/jpeg"
    assert {fetch("B", what).status_code for what in ("audio", "cover", "transcode")} == {404}
    assert User(home, token).request("GET", f"/songs/{songs['A']['id']}").status_code == 401
    assert_problem(visitor.request("GET", "/shared", params={"token": share["id"]}), 404, "not_found")
    assert ben.request("POST", "/shares", json={"items": share["items"]}).status_code == 404
    assert ana.items("/shares")[0]["visits"] == 1

    ana.do("PATCH", f"/shares/{share['id']}", {"expires": "2020-01-01T00:00:00Z"})
    assert fetch("A").status_code == 404
    ana.edit(playlist, songs=[songs["B"]["id"]])
    assert ana.do("PATCH", f"/shares/{share['id']}", {"expires": None})["expires"] is None
    assert (fetch("A").status_code, fetch("B").status_code) == (404, 200)
    ana.do("DELETE", f"/shares/{share['id']}")
    assert fetch("B").status_code == 404 and ana.items("/shares") == []
    assert token not in home.log()


def test_a_removed_users_name_inherits_nothing(new_node):
    home = new_node(standalone=True)  # a cluster never reuses a name
    ana, songs = User.create(home, "ana"), fill(home, "AB")
    playlist = ana.new_playlist("Diary", some(songs, "A"))
    ana.do("PUT", f"/songs/{songs['A']['id']}/star")
    token = ana.share("album", songs["A"]["album_id"])["token"]
    assert ids(User(home).get("/shared", token=token)["songs"]) == ids(some(songs, "AB"))
    operate(home, "account", "remove", ana.name)
    assert User(home).request("GET", "/shared", params={"token": token}).status_code == 404
    namesake = User.create(home, ana.name)
    assert namesake.request("GET", f"/playlists/{playlist['id']}").status_code == 404
    assert namesake.items("/me/songs") == namesake.items("/shares") == []
    assert User(home).request("GET", "/shared", params={"token": token}).status_code == 404


def test_personal_data_follows_corrections_and_removals(home, ana, songs):
    admin = User(home, home.token)
    song = home.stored(mp3.tune(99, title="Typo", artist="Eva", album="Albmu"))
    playlist = ana.new_playlist("Mix", [songs["A"], song, songs["B"]])
    ana.do("PUT", f"/albums/{song['album_id']}/star")
    ana.do("PUT", f"/songs/{song['id']}/star")
    ana.play(song, MARCH)
    album = admin.do("PATCH", f"/songs/{song['id']}", {"title": "Fixed", "album": "Album"})["album_id"]
    assert album != song["album_id"]
    assert ids(ana.items("/me/albums")) == ids(ana.items("/me/albums", order="recent")) == [album]
    assert ana.get("/me/annotations")["albums"][album]["starred"]
    ana.do("DELETE", f"/albums/{album}/star")
    assert ana.items("/me/albums") == []

    admin.do("DELETE", f"/songs/{song['id']}")
    assert titles(ana.edit(playlist, add=[songs["C"]["id"]])) == list("ABC")
    assert ana.items("/me/songs") == ana.items("/me/plays") == []
    admin.do("POST", f"/songs/{song['id']}/restore")
    assert titles(ana.playlist(playlist)) == ["A", "Fixed", "B", "C"]
    assert ids(ana.items("/me/songs")) == [song["id"]]
    admin.do("DELETE", f"/songs/{song['id']}")


def test_radio_stations(home, ben):
    admin = User(home, home.token)
    station = admin.do("POST", "/radio-stations", {"name": "Radio 3", "stream_url": "https://radio.example/3"})
    changed = admin.do("PUT", f"/radio-stations/{station['id']}",
                       {"name": "Tres", "stream_url": "http://radio.example/3"})
    for url in ("javascript:alert(1)//://x", "file:///music", "radio.example", "http://a b"):
        refused = admin.request("POST", "/radio-stations", json={"name": "x", "stream_url": url})
        assert_problem(refused, 400, "invalid_argument")
    assert ben.items("/radio-stations") == [changed]
    admin.do("DELETE", f"/radio-stations/{station['id']}")
    assert ben.items("/radio-stations") == []


def portable(export):
    """Without the user, the ids of playlists, and the dates added, which a listener's import does not set."""
    return export | {"user": None, "playlists": [one | {"id": None} for one in export["playlists"]],
                     "songs": [one | {"added": None} for one in export["songs"]]}


def test_an_export_is_imported_into_another_library(home, ana, songs, new_node, tmp_path):
    ana.new_playlist("Mix/1", some(songs, "EAEB"), comment="c", visibility="shared")
    ana.new_playlist("Mix/1", some(songs, "A"))
    ana.do("PUT", f"/songs/{songs['E']['id']}/star")
    ana.do("PUT", f"/albums/{songs['A']['album_id']}/rating", {"rating": 4})
    ana.do("PUT", f"/artists/{songs['A']['artist_id']}/star")
    ana.play(songs["A"], JANUARY, MARCH)
    ana.do("PUT", f"/me/bookmarks/{songs['B']['id']}", {"position_ms": 700, "comment": "here"})
    ana.do("PUT", "/me/queue", {"songs": ids(some(songs, "BA")), "current": 1, "position_ms": 9})

    backup = tmp_path / "backup"
    folder = backup / f"kadenza-{ana.name}"
    assert ana.cli_json("export", backup)["personal_data"] == str(folder)
    paths = [line for line in (folder / "Mix_1.m3u8").read_text().splitlines() if not line.startswith("#")]
    assert [(folder / path).read_bytes() for path in paths] == [
        home.audio(song["id"]).content for song in some(songs, "EAEB")]
    assert (folder / "Mix_1 (2).m3u8").exists()

    other = new_node()
    fill(other, "AB")
    moved = User.create(other, "moved")
    result = moved.cli("import", backup)
    assert result.returncode == 0 and "Cleo - E" in result.stdout, result.stderr
    assert other.cli("upload", backup).returncode == 0
    assert added(moved.cli_json("import", backup, "--dry-run")) == {"playlists": 1, "stars": 1}
    assert added(moved.cli_json("import", backup)) == {"playlists": 1, "stars": 1}
    again = moved.cli_json("import", folder / "personal-data.json")
    assert (added(again), again["unmatched"]) == ({}, [])
    assert portable(moved.get("/me/export")) == portable(json.loads((folder / "personal-data.json").read_text()))
    other.kill()
    other.start()
    assert moved.at(other).get("/me/annotations") == ana.get("/me/annotations")
    truncated = (folder / "personal-data.json").read_bytes()[:-9]
    assert_problem(ana.request("POST", "/me/import", data=truncated), 400, "invalid_argument")
