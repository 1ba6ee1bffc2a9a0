# SPDX-License-Identifier: AGPL-3.0-or-later
"""Importing from Navidrome, Subsonic servers, iTunes, Spotify and Exportify."""
import gzip
import io
import itertools
import json
import plistlib
import subprocess
import sys
import tarfile
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

import pytest
import requests
from fixtures import mp3
from importing import Navidrome, added, exportify, zipped
from kadenza import assert_problem, free_port, wait_until
from listening import User, titles
from subsonic import App

TUNES = {  # in the order of their upload
    "dawn": ("Mañana", "Ana Ruiz", "First Light", 1), "noon": ("Noon", "Ana Ruiz", "First Light", 2),
    "hammer": ("Hammer", "The Anvils", "Iron", 1), "live": ("Hammer", "The Anvils", "On Stage", 4),
    "river": ("Rivière", "Élodie", "Sources", 1),
}
SECONDS = {"noon": 31}  # long enough for a stream on Spotify
NAMES = (f"user{number}" for number in itertools.count())


def audio_of(key):
    title, artist, album, track = TUNES[key]
    return mp3.tune(list(TUNES).index(key), seconds=SECONDS.get(key, 1), title=title, artist=artist, album=album,
                    track=track)


def fill(node):
    node.songs = {key: node.stored(audio_of(key)) for key in TUNES}
    return node


@pytest.fixture(scope="module")
def home(new_module_node):
    return fill(new_module_node())


@pytest.fixture
def user(home):
    return User.create(home, next(NAMES))


def playlists(user):
    return {one["name"]: titles(user.playlist(one)) for one in user.items("/playlists") if one["owned"]}


def annotations(user):
    """Of songs: (starred, rating, plays) by key."""
    keys = {song["id"]: key for key, song in user.node.songs.items()}
    return {keys[song]: (bool(one["starred"]), one["rating"] or 0, one["plays"])
            for song, one in user.get("/me/annotations")["songs"].items()}


def post(user, content, **params):
    answer = user.request("POST", "/me/import", data=content, params=params)
    assert answer.status_code == 200, answer.text
    return answer.json()


def import_server(node, url, name, password):
    return subprocess.run([node.binary, "import", url, "--user", name, "--password-stdin", "--json"], input=password,
                          env=node.environment(KADENZA_SERVER=node.url), capture_output=True, text=True, timeout=120)


def family_database(path):
    old = Navidrome(path)
    old.add("library", id=1, path="/music")
    for name in ("Anna", "ben", "carl"):
        old.add("user", id=name, user_name=name, password="reversibly encrypted")
    created = {"dawn": "2019-05-01 10:00:00.123456789+02:00", "noon": "2019-05-01T10:00:05Z",
               "hammer": "2023-01-01 00:00:00+00:00", "live": "2025-01-01 00:00:00", "river": "2015-06-01T00:00:00Z"}
    for key, (title, artist, album, track) in TUNES.items():
        old.add("media_file", id=key, library_id=1, path=f"{artist}/{album}/{title}.flac", title=title, artist=artist,
                album=album, track_number=track, duration=SECONDS.get(key, 1), size=1, created_at=created[key],
                album_id=album)
    # Navidrome's order is that of the albums' own dates; a song's is the time of a scan.
    old.add("album", id="On Stage", name="On Stage", created_at="2011-01-01 00:00:00")
    old.add("album", id="Sources", name="Sources", created_at="0001-01-01 00:00:00+00:00")
    old.add("media_file", id="gone", title="Gone", artist="Nobody", album="Lost", missing=True)
    old.add("album", id="iron", name="Iron", album_artist="The Anvils")
    old.add("artist", id="elodie", name="Élodie")
    old.annotate("Anna", "dawn", starred=True, starred_at="2020-02-02 02:02:02+00:00", rating=5, play_count=40,
                 play_date="2024-03-01 13:33:20+00:00")
    old.annotate("Anna", "live", rating=2, play_count=3, play_date="2040-01-01 00:00:00+00:00")
    old.annotate("Anna", "gone", starred=True)
    old.annotate("Anna", "iron", "album", starred=True, play_count=7)
    old.annotate("Anna", "elodie", "artist", starred=True)
    old.annotate("ben", "river", starred=True, play_count=2)
    old.annotate("carl", "noon", starred=True)
    for time in (1_709_300_000, 1_704_100_000):
        old.add("scrobbles", media_file_id="dawn", user_id="Anna", submission_time=time)
    old.add_playlist("Not rated", "Anna", rules=json.dumps({"all": [
        {"inPlaylist": {"id": "pl-Road"}}, {"notInPlaylist": {"id": "pl-Best"}}], "sort": "title"}))
    old.add_playlist("Road", "Anna", ["river", "gone", "dawn", "river"], comment="Summer", public=True)
    old.add_playlist("Best", "Anna", ["noon"], rules=json.dumps(
        {"all": [{"gt": {"rating": 1}}], "sort": "playcount", "order": "desc"}))
    old.add_playlist("Moods", "Anna", rules=json.dumps({"all": [{"is": {"mood": "calm"}}]}))
    old.add("bookmark", user_id="ben", item_id="hammer", item_type="media_file", position=700, comment="here")
    old.add("radio", name="Radio 3", stream_url="https://radio.example/3", home_page_url="")
    return old


def test_one_import_of_a_navidrome_database_gives_each_user_their_data(new_node, tmp_path):
    node = fill(new_node())
    ana, ben = (User.create(node, name) for name in ("ana", "ben"))
    apps = {one.name: App(node.url, one.name, one.do("POST", "/app-passwords", {"label": "app"})["password"])
            for one in (ana, ben)}
    admin = User(node, node.token)
    old = family_database(tmp_path / "navidrome.db")

    def state():
        return [one.get("/me/export") for one in (ana, ben, admin)] + [ana.items("/playlists")]

    def run(*options, path=old.path):
        result = node.cli_json("import", path, "--map", "anna=ana", *options)
        return result, {"library": added(result["library"])} | {one["user"]: added(one) for one in result["users"]}

    empty = state()
    for wrong in ("anna=nobody", "nobody=ana", "anna"):
        assert "--map" in node.cli_json("import", old.path, "--map", wrong, expect=1)["error"]["detail"]
    _, planned = run("--dry-run")
    assert state() == empty
    result, done = run()
    assert done == planned == {
        "library": {"dates_added": 5, "radio_stations": 1},
        "ana": {"playlists": 1, "smart_playlists": 2, "stars": 3, "ratings": 2, "plays": 2, "play_counts": 2},
        "ben": {"stars": 1, "play_counts": 1, "bookmarks": 1}}
    assert result["skipped_users"] == ["carl"] and result["users"][0]["unmatched"] == ["Nobody - Gone"]
    [skipped] = result["users"][0]["skipped"]
    assert skipped["name"] == "Moods" and "mood" in skipped["reason"]

    # What the player reads.
    assert annotations(ana) == {"dawn": (True, 5, 40), "live": (False, 2, 3)}
    assert annotations(ben) == {"river": (True, 0, 2)} and annotations(admin) == {}
    assert ana.get("/me/plays")["total"] == 2
    wanted = {"Road": ["Rivière", "Mañana", "Rivière"], "Best": ["Mañana", "Hammer"], "Not rated": ["Rivière"]}
    wait_until(lambda: playlists(ana) == wanted, "the smart playlists follow the imported ratings")
    assert [one["name"] for one in ben.items("/playlists")] == ["Road"]
    newest = ["Iron", "First Light", "Sources", "On Stage"]
    assert [album["title"] for album in ben.items("/albums", order="newest")] == newest

    # What a Subsonic app reads.
    app = apps["ana"]
    starred = app.getStarred2()["starred2"]
    [song] = starred["song"]
    assert (song["title"], song["userRating"], song["playCount"]) == ("Mañana", 5, 40)
    assert (song["starred"][:19], song["created"][:19]) == ("2020-02-02T02:02:02", "2019-05-01T08:00:00")
    assert [one["name"] for one in starred["album"] + starred["artist"]] == ["Iron", "Élodie"]
    assert {one["name"]: [entry["title"] for entry in app.getPlaylist(id=one["id"])["playlist"]["entry"]]
            for one in app.getPlaylists()["playlists"]["playlist"]} == wanted
    assert [album["name"] for album in apps["ben"].getAlbumList2(type="newest")["albumList2"]["album"]] == newest

    imported = state()
    # The numbers for other users stay the same, or they would tell the admin what those have starred.
    repeated = done | {"library": {}}
    assert run("--dry-run")[1] == repeated
    (tmp_path / "data.zip").write_bytes(zipped({
        f"data/{name}": (tmp_path / name).read_bytes() for name in ("navidrome.db", "navidrome.db-wal")}))
    assert run(path=tmp_path / "data.zip")[1] == repeated
    old.close()
    assert run()[1] == repeated and state() == imported
    assert sorted(path.name for path in tmp_path.glob("navidrome*")) == ["navidrome.db"]

    # Kadenza's export keeps counts, dates and rules, and so does its Subsonic API.
    other = fill(new_node())
    moved = User(other, other.token)
    post(moved, json.dumps(admin.get("/me/export")))
    post(moved, json.dumps(ana.get("/me/export")))
    assert annotations(moved) == annotations(ana)
    assert [album["title"] for album in moved.items("/albums", order="newest")] == newest
    wait_until(lambda: playlists(moved) == wanted, "the restored smart playlists have their songs")
    result = import_server(other, node.url + "/app/#/album", "ben", apps["ben"].password)
    assert added(json.loads(result.stdout)) == {"stars": 1, "play_counts": 1, "bookmarks": 1}


def test_a_listener_imports_only_their_own_data_from_an_old_database(home, user, tmp_path):
    old = Navidrome(tmp_path / "old #1?.db", {
        "user": "id, user_name, password", "media_file": "id, path, title, artist, album, created_at",
        "annotation": "user_id, item_id, item_type, starred", "playlist": "id, name, owner",
        "playlist_tracks": "id, playlist_id, media_file_id"})
    old.add("media_file", id="x", path="/music/a.mp3", title="Noon", artist="Ana Ruiz",
            created_at="2001-01-01T00:00:00Z")
    for name in (user.name, "admin"):
        old.add("user", id=f"id-{name}", user_name=name)
        old.annotate(f"id-{name}", "x", starred=True)
        old.add("playlist", id=name, name=name, owner=name)
        old.add("playlist_tracks", id=1, playlist_id=name, media_file_id="x")
    old.close()
    result = user.cli("import", old.path)
    assert result.returncode == 0 and "Songs with a date added: 0." in result.stdout, result.stderr
    assert result.stdout.endswith("as an admin:\n  admin\n")
    assert annotations(user) == {"noon": (True, 0, 0)} and annotations(User(home, home.token)) == {}
    assert playlists(user) == {user.name: ["Noon"]}
    for content in (old.path.read_bytes(), zipped({"a.db": old.path.read_bytes()})):
        answer = user.request("POST", "/me/import", data=content)
        assert answer.json()["message_id"] == "import_database_needs_command"
    old.path.write_bytes(old.path.read_bytes()[:200])
    assert "cannot be read" in user.cli("import", old.path).stderr


def test_paths_and_file_hashes_find_songs_whatever_their_names(new_node, tmp_path):
    node = new_node()
    files = {"dawn": tmp_path / "Music/Ana/Canción/01.mp3", "noon": tmp_path / "uploaded/a.mp3",
             "river": tmp_path / "elsewhere/b.mp3"}
    for key, path in files.items():
        path.parent.mkdir(parents=True)
        path.write_bytes(audio_of(key))
    assert node.cli("folder", "add", tmp_path / "Music", "--data", node.data).returncode == 0
    assert node.cli("upload", files["noon"]).returncode == 0
    files["noon"].unlink()
    node.stored(audio_of("river"))
    locations = ["file://localhost/C:/Users/me/ANA/Cancio%CC%81n/01.mp3",
                 files["noon"].as_uri(), files["river"].as_uri()]
    tracks = {str(number): {"Name": "Renamed", "Artist": "Other", "Location": location, "Rating": 20 * number}
              for number, location in enumerate(locations, 1)}
    tracks["3"]["Size"] = files["river"].stat().st_size
    (tmp_path / "Library.xml").write_bytes(plistlib.dumps({"Tracks": tracks}))
    assert node.cli_json("import", tmp_path / "Library.xml")["matched"] == 3
    rated = User(node, node.token).items("/me/songs", order="rated")
    assert [song["title"] for song in rated] == ["Rivière", "Noon", "Mañana"]


def test_an_itunes_library_is_imported_in_the_player(user):
    user.do("PUT", f"/songs/{user.node.songs['dawn']['id']}/rating", {"rating": 1})
    dawn = {"Name": "Mañana", "Artist": "Ana Ruiz", "Album": "First Light", "Play Count": 5, "Rating": 80,
            "Play Date UTC": datetime(2020, 1, 1), "Date Added": datetime(2010, 1, 1)}
    library = plistlib.dumps({
        "Tracks": {"1": dawn, "2": dawn | {"Loved": True}, "3": {"Name": "Hammer", "Artist": "Anvils", "Rating": 60},
                   "4": {"Name": "Noon", "Artist": "Ana Ruiz"}},
        "Playlists": [{"Name": "Long", "Playlist Items": [{"Track ID": 4}] * 10_000 + [{"Track ID": 1}]}]})
    report = post(user, gzip.compress(library))
    assert (report["source"], report["tracks"], report["matched"]) == ("itunes", 4, 3)
    assert added(report) == {"playlists": 2, "stars": 1, "play_counts": 1}
    [doubt] = report["ambiguous"]
    assert (doubt["name"], sorted(doubt["candidates"])) == (
        "Anvils - Hammer", ["The Anvils - Hammer (Iron)", "The Anvils - Hammer (On Stage)"])
    assert annotations(user) == {"dawn": (True, 1, 10)} and user.get("/me/plays")["total"] == 0
    assert {one["name"]: one["song_count"] for one in user.items("/playlists")} == {"Long": 10_000, "Long (2)": 1}
    assert added(post(user, library)) == {}


def test_spotify_and_exportify_files_are_taken_as_they_come(user, tmp_path):
    stream = {"endTime": "2022-06-26 00:34", "artistName": "Ana Ruiz", "trackName": "Noon", "msPlayed": 31_000}
    extended = {"ts": "2022-06-26T00:34:41Z", "ms_played": 31_000, "master_metadata_track_name": "Noon",
                "master_metadata_album_artist_name": "Ana Ruiz", "master_metadata_album_album_name": "First Light"}
    download = tmp_path / "my_spotify_data.zip"
    download.write_bytes(zipped({f"Spotify Account Data/{name}.json": json.dumps(content) for name, content in {
        "Userdata": {"username": "ana"},
        "StreamingHistory_music_0": [stream, stream | {"endTime": "2022-06-27 10:00", "msPlayed": 900}],
        "Streaming_History_Audio_2022": [extended, extended | {"ts": "2099-01-01T00:00:00Z"}],
        "YourLibrary": {"tracks": [
            {"artist": "The Anvils", "album": "Iron (Deluxe Edition)", "track": "Hammer - Remastered 2009"},
            {"artist": "Other Band", "album": "Iron", "track": "Hammer"}]},
    }.items()}))
    result = user.cli("import", download)
    assert "Found 3 of 4 songs." in result.stdout and "  Other Band - Hammer\n" in result.stdout, result.stderr
    assert annotations(user) == {"noon": (False, 0, 1), "hammer": (True, 0, 0)}
    assert added(user.cli_json("import", download)) == {}

    rows = [("Rivière", "Élodie, Guest", "Sources", 1000), ("Mañana", "Ana Ruiz", "Greatest Hits", 1000)]
    post(user, zipped({"días_de_sol.csv": exportify(rows), "liked.csv": exportify(rows[:1])}))
    post(user, exportify(rows, ";").encode("cp1252"), name="Excel.csv")
    assert playlists(user) == {"días de sol": ["Rivière", "Mañana"], "Excel": ["Rivière", "Mañana"]}
    assert annotations(user)["river"] == (True, 0, 0)


def test_files_that_come_together_count_no_play_twice(user):
    library = plistlib.dumps({"Tracks": {"1": {"Name": "Noon", "Artist": "Ana Ruiz", "Play Count": 5}}})
    answer = user.request("POST", "/me/import", data=zipped({"Library.xml": library, "old/Library.xml": library}))
    assert (answer.status_code, answer.json().get("message_id")) == (400, "import_several_libraries")
    stream = {"artistName": "Ana Ruiz", "trackName": "Noon", "msPlayed": 31_000}
    post(user, zipped({"Mix.csv": exportify([("Noon", "Ana Ruiz", "First Light", 31_000)]),
                       "account.json": json.dumps([stream | {"endTime": "2022-06-26 00:34"}]),
                       "extended.json": json.dumps([stream | {"ts": "2022-06-26T00:34:41Z"}])}))
    assert annotations(user) == {"noon": (False, 0, 1)}


def test_the_history_tells_the_length_of_a_liked_song(user):
    stream = {"endTime": "2022-06-26 00:34", "artistName": "Élodie", "trackName": "Rivière", "msPlayed": 180_000}
    streams = [stream, stream | {"artistName": "Ana Ruiz", "trackName": "Noon", "msPlayed": 31_000}]
    # A single matches unless its length differs; a compilation only if its length agrees.
    liked = [{"artist": artist, "track": title, "album": "Hits" if title == "Noon" else title}
             for title, artist, *_ in TUNES.values()]
    post(user, zipped({"YourLibrary.json": json.dumps({"tracks": liked}), "History.json": json.dumps(streams)}))
    assert annotations(user) == {"dawn": (True, 0, 0), "noon": (True, 0, 1)}


def test_tables_of_other_tools_become_what_they_are(user):
    dated = "date,artist,track\n2020-04-13 05:01:31,Ana Ruiz,Noon\n"
    for name, table, wanted in [
        ("lastfmstats.csv", "Artist;Album;AlbumId;Track;Date#ana\nAna Ruiz;;;Noon;1612096440000\n", "plays"),
        ("scrobbles.csv", dated, "plays"),
        ("releases.csv", dated, "playlists"),
        ("takeout.csv", "Video ID,Song Title,Album Title,Artist Name 1\nx,Noon,First Light,Ana Ruiz\n", "playlists"),
        ("ids.csv", "Track URI,Track Name,Artist Name\n4I5QRJ,Noon,Ana Ruiz\n", "playlists"),
        ("lieder.csv", "Titel;Künstler\nNoon;Ana Ruiz\n", "playlists"),
        ("videos.csv", "Title,Artist,Playlist name,Type\nAna Ruiz - Noon,,Liked videos,Favorite\n", "stars"),
    ]:
        report = post(user, table.encode(), name=name)
        assert (report["matched"], added(report)) == (1, {wanted: 1}), name
    [skipped] = post(user, b"Ana Ruiz,First Light,Noon,01 Jan 1970 00:00\n")["skipped"]
    assert skipped["message_id"] == "import_plays_implausible"


def test_the_command_decides_uncertain_matches_and_names_the_files_that_it_skips(user, tmp_path):
    liked, other = tmp_path / "liked.csv", tmp_path / "notes.txt"
    liked.write_text("Title,Artist\nHammer,The Anvils\nNoon - Radio Edit,Ana Ruiz\n")
    other.write_text("nothing")
    lines = user.cli("import", liked, other).stdout.splitlines()
    assert lines[-1] == f"Skipped “{other}”: It has no data that Kadenza can import."
    [code] = [line.split()[0] for line in lines if line.endswith("(On Stage)")]
    result = user.cli("import", liked, "--accept", f"{code},typo", "--refuse", "all")
    assert result.stderr == "No uncertain match has the code typo.\n"
    assert annotations(user) == {"live": (True, 0, 0)}
    assert user.cli_json("import", liked)["ambiguous"] == []


def test_an_unknown_table_in_an_archive_is_named(user, tmp_path):
    archive = tmp_path / "lists.zip"
    archive.write_bytes(zipped({"liked.csv": "Title,Artist\nNoon,Ana Ruiz\n", "odd.CSV": "One,Two\n1,2\n",
                                "__MACOSX/._liked.csv": "metadata", "Read me.txt": "hello"}))
    for report in post(user, archive.read_bytes()), user.cli_json("import", archive):
        assert [one["name"] for one in report["skipped"]] == ["odd.CSV"]


def test_a_database_completes_what_its_library_folder_brought(new_node, tmp_path):
    node, music, old = new_node(), tmp_path / "Music", Navidrome(tmp_path / "navidrome.db")
    old.add("user", id="admin", user_name="admin")
    old.add("album", id="light", created_at="2010-01-01 00:00:00")
    for key, year in {"dawn": 2020, "noon": 2024}.items():
        (music / key).mkdir(parents=True)
        (music / key / "a.mp3").write_bytes(audio_of(key))
        (music / key / "list.m3u").write_text("a.mp3\n")
        old.add("media_file", id=key, album_id="light", created_at=f"{year}-01-01 00:00:00",
                **dict(zip(("title", "artist", "album"), TUNES[key])))
        old.add_playlist(f"At {key}", "admin", [key], public=key == "noon", path=f"/music/{key}/list.m3u")
    (music / "New.nsp").write_text(json.dumps({"title": "ignored", "sort": "dateModified", "any": [
        {"after": {"dateAdded": "2019-01-01"}}, *[{"is": {"year": 1}}] * 999]}))
    old.add_playlist("Calm", "admin", ["dawn"], rules=json.dumps({"all": [{"is": {"mood": "calm"}}]}))
    old.close()
    admin = User(node, node.token)
    assert node.cli("folder", "add", music, "--data", node.data).returncode == 0
    wait_until(lambda: len(admin.items("/playlists")) == 3, "the folder's playlists are imported")
    node.cli_json("import", old.path)
    wanted = {"At dawn": ["Mañana"], "At noon": ["Noon"], "New": ["Noon"], "Calm": ["Mañana"]}
    wait_until(lambda: playlists(admin) == wanted, "the smart playlist follows the imported dates")
    assert [one["name"] for one in admin.items("/playlists") if one["visibility"] == "shared"] == ["At noon"]


def lines_of(source, *items):
    """As the command sends them. A key of TUNES under "song" gives the item its names."""
    def line(item):
        if item.get("type"):
            return item
        return {"type": "song"} | dict(zip(("title", "artist", "album"), TUNES[item["song"]])) | item

    header = {"format": "kadenza-history", "version": 1, "source": source}
    return "\n".join(map(json.dumps, [header, *map(line, items)]))


def test_completing_a_playlist_keeps_what_is_added_at_the_same_time(user):
    river, done = user.node.songs["river"]["id"], threading.Event()

    def complete(size):
        items = [{"song": "dawn"}, {"song": "noon"}, {"type": "playlist", "name": "Busy", "songs": [0, 1] * size}]
        post(user, lines_of("navidrome", *items))

    def add_until_done():
        count = 0
        while not done.is_set():
            user.do("PATCH", f"/playlists/{busy['id']}", {"add": [river]})
            count += 1
        return count

    complete(1)
    [busy] = [one for one in user.items("/playlists") if one["owned"]]
    with ThreadPoolExecutor(2) as pool:
        adding = [pool.submit(add_until_done) for _ in range(2)]
        try:
            for size in range(2, 21):
                complete(size)
        finally:
            done.set()
    songs = Counter(entry["song"]["title"] for entry in user.playlist(busy)["entries"])
    assert songs == Counter({"Mañana": 20, "Noon": 20, "Rivière": sum(one.result() for one in adding)})


def test_what_the_user_removed_stays_removed_unless_they_restore_it(user, tmp_path):
    songs, file = user.node.songs, tmp_path / "old.jsonl"
    items = [{"song": "dawn", "starred": True, "rating": 4}, {"song": "noon", "starred": True}, {"song": "river"},
             {"type": "bookmark", "song": 0, "position_ms": 7},
             {"type": "playlist", "name": "Deleted", "songs": [0]},
             {"type": "playlist", "name": "Smart", "rules": {"all": [{"is": {"title": "Noon"}}]}},
             {"type": "playlist", "name": "Edited", "songs": [0, 1, 0]}]
    user.do("PUT", f"/songs/{songs['noon']['id']}/star")
    post(user, lines_of("navidrome", *items), dry_run="true")
    assert added(post(user, lines_of("navidrome", *items))) == {
        "playlists": 2, "smart_playlists": 1, "stars": 1, "ratings": 1, "bookmarks": 1}

    own = {one["name"]: one for one in user.items("/playlists") if one["owned"]}
    for path in (*(f"/songs/{songs[key]['id']}/star" for key in ("dawn", "noon")),
                 f"/me/bookmarks/{songs['dawn']['id']}",
                 *(f"/playlists/{own[name]['id']}" for name in ("Deleted", "Smart"))):
        user.do("DELETE", path)
    user.do("PUT", f"/songs/{songs['dawn']['id']}/rating", {"rating": 0})
    user.edit(own["Edited"], name="Renamed", songs=[songs["dawn"]["id"]])
    # What is new in the source still arrives.
    items[2]["starred"] = True
    items[-1]["songs"].append(2)
    file.write_text(lines_of("navidrome", *items))
    report = user.cli_json("import", file)
    assert added(report) == {"playlists": 1, "stars": 1}
    [skipped] = report["skipped"]
    assert "(8)" in skipped["reason"] and "--restore" in skipped["reason"]
    assert annotations(user) == {"river": (True, 0, 0)} and user.items("/me/bookmarks") == []
    assert playlists(user) == {"Renamed": ["Mañana", "Rivière"]}

    assert added(user.cli_json("import", file, "--restore")) == {
        "playlists": 2, "smart_playlists": 1, "stars": 2, "ratings": 1, "bookmarks": 1}
    assert playlists(user) == {
        "Deleted": ["Mañana"], "Smart": ["Noon"], "Renamed": ["Mañana", "Noon", "Mañana", "Rivière"]}
    report = user.cli_json("import", file)
    assert (added(report), report["skipped"]) == ({}, [])


def test_a_backup_knows_its_playlists_by_id(user):
    songs = user.node.songs
    renamed, deleted = user.new_playlist("Old name", [songs["noon"]]), user.new_playlist("Deleted", [songs["river"]])
    user.do("POST", "/playlists", {"name": "Smart", "rules": {"all": [{"inPlaylist": {"id": deleted["id"]}}]}})
    backup = json.dumps(user.get("/me/export"))
    user.edit(renamed, name="New name")
    user.do("DELETE", f"/playlists/{deleted['id']}")
    assert added(post(user, backup)) == {"playlists": 1}
    wanted = {"New name": ["Noon"], "Deleted": ["Rivière"], "Smart": ["Rivière"]}
    wait_until(lambda: playlists(user) == wanted, "the smart playlist follows the restored one")

    [restored] = [one for one in user.items("/playlists") if one["owned"] and one["name"] == "Deleted"]
    user.edit(restored, name="Renamed too")
    assert added(post(user, backup)) == {}
    user.do("DELETE", f"/playlists/{restored['id']}")
    assert added(post(user, backup)) == {"playlists": 1}
    wait_until(lambda: playlists(user) == wanted, "it follows a second time")


@pytest.mark.parametrize("compression, name", [("", "tar"), ("gz", "tar"), ("xz", "xz"), ("bz2", "bzip2")])
def test_a_tar_file_is_refused_with_a_remedy(user, tmp_path, compression, name):
    file = tmp_path / f"data.tar.{compression}".rstrip(".")
    content = exportify([("Noon", "Ana Ruiz", "", 1000)]).encode()
    with tarfile.open(file, f"w:{compression}") as archive:
        member = tarfile.TarInfo("Mix.csv")
        member.size = len(content)
        archive.addfile(member, io.BytesIO(content))
    result = user.cli("import", file)
    assert result.returncode == 1 and f"{file.name} is packed with {name}," in result.stderr
    assert "Unpack it" in result.stderr
    answer = user.request("POST", "/me/import", data=file.read_bytes())
    assert (answer.status_code, answer.json()["message_id"]) == (400, "import_archive_unsupported")


def test_other_files_are_refused_and_change_nothing(user):
    before = user.get("/me/export")
    library = plistlib.dumps({"Tracks": {"1": {"Name": "Noon", "Artist": "Ana Ruiz", "Loved": True}}})
    for content in (b"", audio_of("noon"), library[:-12], zipped({"Library.xml": library})[:150], b"a,b\n1,2\n"):
        assert_problem(user.request("POST", "/me/import", data=content), 400, "invalid_argument")
    assert_problem(user.request("POST", "/me/import?dry_run=yes", data=library), 400, "invalid_argument")
    with user.node.connect() as link:
        link.sendall(user.node.head("POST", "/me/import", f"Content-Length: {(64 << 20) + 1}"))
        assert link.recv(12) == b"HTTP/1.1 413"
    assert user.get("/me/export") == before


@pytest.fixture
def supysonic(tmp_path):
    """Its URL. It has the songs, and the user "old" with the password "sésamo"."""
    folder = tmp_path / "supysonic"
    (folder / "music").mkdir(parents=True)
    for key in TUNES:
        (folder / "music" / f"{key}.mp3").write_bytes(audio_of(key))
    (folder / "supysonic.conf").write_text(f"[base]\ndatabase_uri = sqlite:///{folder}/db\n[webapp]\n"
                                           f"cache_dir = {folder}/cache\n[daemon]\nsocket = {folder}/socket\n")
    options = {"cwd": folder, "env": {"HOME": str(folder), "LC_ALL": "C.UTF-8", "PATH": "/usr/bin"}}
    for command in (["user", "add", "old", "--password", "sésamo"], ["folder", "add", "music", folder / "music"],
                    ["folder", "scan", "--foreground"]):
        subprocess.run(["supysonic-cli", *command], check=True, stdout=subprocess.DEVNULL, **options)
    port = free_port()
    program = f"from supysonic.web import create_application; create_application().run('127.0.0.1', {port})"
    with subprocess.Popen([sys.executable, "-c", program], stderr=subprocess.DEVNULL, **options) as server:
        yield f"http://127.0.0.1:{port}"
        server.terminate()


def test_a_subsonic_server_is_read_by_the_command(new_node, supysonic):
    node = fill(new_node())
    old = App(supysonic, u="old", p="sésamo", version="1.10.2")

    def call(method, **parameters):
        try:
            return old.raw(method, f="json", **parameters).json()["subsonic-response"]
        except requests.ConnectionError:
            return None

    wait_until(lambda: call("ping"), "supysonic is up")
    songs = {(song["title"], song["album"]): song for song in call("getRandomSongs", size=99)["randomSongs"]["song"]}
    live, river = songs["Hammer", "On Stage"], songs["Rivière", "Sources"]
    call("star", id=live["id"], albumId=river["albumId"])
    call("setRating", id=river["id"], rating=4)
    call("createPlaylist", name="Old mix", songId=[river["id"], live["id"]])

    wrong = import_server(node, supysonic, "old", "wrong")
    assert wrong.returncode == 1 and "refused ping" in wrong.stdout
    result = import_server(node, supysonic, "old", "sésamo")
    assert result.returncode == 0, result.stdout + result.stderr
    report, admin = json.loads(result.stdout), User(node, node.token)
    assert (report["source"], report["matched"], report["stars"]) == ("subsonic", 5, 2)
    assert annotations(admin) == {"live": (True, 0, 0), "river": (False, 4, 0)}
    assert playlists(admin) == {"Old mix": ["Rivière", "Hammer"]}
    [mix] = call("getPlaylists")["playlists"]["playlist"]
    assert call("updatePlaylist", playlistId=mix["id"], name="Renamed there")["status"] == "ok"
    assert added(json.loads(import_server(node, supysonic, "old", "sésamo").stdout)) == {}
