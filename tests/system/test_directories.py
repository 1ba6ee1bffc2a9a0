# SPDX-License-Identifier: AGPL-3.0-or-later
"""A friend's real directories can be browsed on any node, but only with the owner's consent."""
import io
import os
import shutil
import subprocess
import unicodedata
import zipfile

import pytest
import requests
from cluster import Cluster
from fixtures import collection, mp3
from kadenza import assert_problem, wait_until
from subsonic import ACCOUNT_PASSWORD, new_app
from test_browse import pages
from test_folder_backup import add, said, wait_backed_up, write_collection
from test_folders import folder, wait_song, write_album


def music_folders(app):
    return {one["name"]: one["id"] for one in app.getMusicFolders()["musicFolders"]["musicFolder"]}


def walk(app, number, client="tests"):
    """Pairs of a path and a child, for every real directory and song of a music folder, in the order of an app.
    Only the REST API tells the names of the files."""
    if "token" not in vars(app):
        login = {"user": app.user, "password": ACCOUNT_PASSWORD}
        app.token = requests.post(f"{app.url}/api/v1/session", json=login, timeout=60).json()["token"]

    def files_in(directory):
        listed = app.http.get(f"{app.url}/api/v1/directories/{directory}",
                              headers={"Authorization": f"Bearer {app.token}"}).json()["items"]
        return {one["song"]["id"]: one["file"] + (f"#{one['cue_track']}" if "cue_track" in one else "")
                for one in listed if "song" in one}

    def below(path, children, parent):
        for child in children:
            assert parent in (None, child["parent"])
            name = child["title"] if child["isDir"] else files_in(child["parent"])[child["id"]]
            yield path + name, child
            if child["isDir"]:
                yield from inside(f"{path}{name}/", child["id"])

    def inside(path, directory):
        return below(path, app.getMusicDirectory(id=directory, c=client)["directory"]["child"], directory)

    indexes = app.getIndexes(musicFolderId=number, c=client)["indexes"]
    for top in (artist for index in indexes["index"] for artist in index["artist"] if artist["name"][0] != "["):
        yield top["name"], top | {"isDir": True}
        yield from inside(top["name"] + "/", top["id"])
    yield from below("", indexes["child"], None)


def song_paths(app, number):
    return [path for path, child in walk(app, number) if not child["isDir"]]


def find(root, *patterns):
    names = [word for pattern in patterns for word in ("-o", "-name", pattern)][1:]
    found = subprocess.check_output(["find", root, "(", *names, ")", "-printf", r"%P\0"]).split(b"\0")[:-1]
    return sorted(unicodedata.normalize("NFC", path.replace(b"\xe9", "é".encode()).decode()) for path in found)


def test_a_friends_tree_is_what_find_shows_while_her_node_is_off(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Secret root"
    write_collection(music, "Ana")
    for disc in (1, 2, 10):
        for track in (2, 10):
            path = music / "Box" / f"CD{disc}" / f"{track} <&>.mp3"
            path.parent.mkdir(parents=True, exist_ok=True)
            tags = {"title": f"Box {disc} {track}", "artist": "Boxer", "album": "Box", "disc": disc, "track": track}
            path.write_bytes(mp3.tune(100 * disc + track, **tags))
    (decomposed, _) = write_album(music, "Cafe\u0301", 20, artist="Names")
    write_album(music, "Legacy", 30, artist="Names")[0].parent.rename(music / "Names" / os.fsdecode(b"Caf\xe9 del mar"))
    shutil.copy(decomposed, music / "copy.mp3")
    (music / "Papers").mkdir()
    (music / "Papers" / "taxes.pdf").write_text("%PDF-1.4")
    add(ana, music, "--browsable", "--all-files", "--label", "Ana's shelves")
    wait_backed_up(ana)
    app = new_app(ben, "ben")
    ana.kill()

    number = wait_until(lambda: music_folders(app).get("Ana's shelves"), "the folder is offered")
    walked = dict(walk(app, number))
    paths = [path for path, child in walked.items() if not child["isDir"]]
    assert sorted(paths) == sorted(find(music, "*.mp3", "*.flac") + ["Ana/Live/image.wav#1", "Ana/Live/image.wav#2"])
    # The song of Phone/01.mp3 plays the lossless file.
    for path, names in {"Phone": ["Phone/01.flac"],
                        "Ana/Live": [f"Live/image - 0{n} Ana {n}.flac" for n in (1, 2)]}.items():
        assert zipfile.ZipFile(io.BytesIO(app.raw("download", id=walked[path]["id"]).content)).namelist() == names
    assert [path for path in paths if path.startswith("Box")] == [
        f"Box/CD{disc}/{track} <&>.mp3" for disc in (1, 2, 10) for track in (2, 10)
    ]
    assert not {"Papers", "Ana/Debut/Scans"} & walked.keys() and "Secret" not in str(walked)
    assert app.raw("stream", id=walked["copy.mp3"]["id"]).content == decomposed.read_bytes()
    assert app.raw("getCoverArt", id=walked["Ana/Debut"]["coverArt"]).headers["Content-Type"].startswith("image/")
    box = walked["Box"]["id"]
    assert [child.get("title") for child in app.xml("getMusicDirectory", id=box)[0]] == ["CD1", "CD2", "CD10"]
    archive = zipfile.ZipFile(io.BytesIO(app.raw("download", id=box).content))
    assert archive.read("Box/CD10/2 _&_.mp3") == (music / "Box/CD10/2 <&>.mp3").read_bytes()
    assert len(archive.namelist()) == 6

    below = pages(ben, f"/directories/{box}/songs", limit=4)
    assert [song["title"] for song in below] == [f"Box {disc} {track}" for disc in (1, 2, 10) for track in (2, 10)]
    shuffled = pages(ben, f"/directories/{box}/songs", limit=4, seed=1)
    assert shuffled != below and sorted(shuffled, key=below.index) == below
    places = ben.json(f"/songs/{walked['copy.mp3']['id']}/directories")["items"]
    assert [[step["name"] for step in place["path"]] for place in places] == [
        ["Ana's shelves"],
        ["Ana's shelves", "Names", "Café"],
    ]
    root = pages(ben, f"/directories/{places[0]['id']}", limit=2)
    assert [one.get("file") or one["directory"]["name"] for one in root] == ["Ana", "Box", "Names", "Phone", "copy.mp3"]

    removed = ben.cli("cluster", "remove", "node1", "--yes", "--data", ben.data)
    assert removed.returncode == 0, removed.stderr
    wait_until(lambda: music_folders(app) == {"Music": 1}, "a former member's folder is hidden")


def test_paths_are_shown_only_with_consent_and_follow_changes(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    write_album(music, "Two", 10, 1)
    write_album(tmp_path / "Private", "Diary", 20, 1)
    add(ana, tmp_path / "Private")
    assert folder(ana, "add", music, "--label", "x" * 201, expect=1)["error"]["message_id"] == "folder_label_limit"
    assert folder(ana, "add", music, "--browsable")["browsable"]
    app = new_app(ben, "ben")
    (number,) = wait_until(lambda: set(music_folders(app).values()) - {1}, "the folder is offered")
    assert app.getUser(username="ben")["user"]["folder"] == [1, number]
    wait_until(lambda: song_paths(app, number) == ["Ana/One/01.mp3", "Ana/Two/01.mp3"], "its songs are listed")
    assert ben.json(f"/songs/{wait_song(ben, 'Diary 1')['id']}/directories")["items"] == []
    old = dict(walk(app, number))["Ana/One"]["id"]
    seen = app.getIndexes(musicFolderId=number)["indexes"]["lastModified"]

    (music / "Ana" / "One").rename(music / "Renamed")
    assert ben.request("DELETE", f"/songs/{wait_song(ben, 'Two 1')['id']}").ok
    wait_until(lambda: app.error("getMusicDirectory", id=old) == 70, "the old name is gone")
    wait_until(lambda: len(app.getIndexes(musicFolderId=number)["indexes"]["index"]) == 1, "the song is gone")
    assert list(dict(walk(app, number))) == ["Renamed", "Renamed/01.mp3"]
    assert app.getIndexes(musicFolderId=number, ifModifiedSince=seen)["indexes"]["index"]

    renamed = dict(walk(app, number))["Renamed"]["id"]
    assert "Every user can browse" in said(ana, "folder", "status")
    music.rename(tmp_path / "as if the disk were unplugged")
    assert not folder(ana, "add", music, "--no-browsable")["browsable"]
    wait_until(lambda: music_folders(app) == {"Music": 1}, "the folder is withdrawn")
    assert app.error("getMusicDirectory", id=renamed) == app.error("getIndexes", musicFolderId=number) == 70
    assert_problem(ben.get(f"/directories/{renamed}"), 404, "not_found")


def test_an_older_registry_does_not_show_a_withdrawn_folder_again(new_node, tmp_path):
    node, music = new_node(standalone=True), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    folder(node, "add", music, "--browsable")
    registry = node.data / "folders" / "folders.json"
    saved = registry.read_bytes()
    folder(node, "add", music, "--no-browsable")
    node.stop()
    registry.write_bytes(saved)
    folder(node.start(), "scan")
    assert node.json("/directories")["items"] == []
    folder(node, "add", music, "--browsable")
    wait_until(lambda: node.json("/directories")["items"], "a command shows it again")


@pytest.fixture(scope="module")
def shelves(new_module_node, tmp_path_factory):
    """An app on a node with the browsable folders Ana and Ben, and an uploaded song."""
    node, root = new_module_node(standalone=True), tmp_path_factory.mktemp("shelves")
    for seed, name in ((0, "Ana"), (100, "Ben")):
        for n in range(3):
            write_album(root / name, f"Record {name} {n}", seed + 10 * n, artist=name)
        collection.track(root / name / "loose.flac", f"Record loose {name}", f"Lone {name}", genre="Folk")
        folder(node, "add", root / name, "--browsable", "--no-guess", "--label", name)
    node.stored(mp3.tune(500, title="Record uploaded", artist="Cat", album="Record Cat"))
    app = new_app(node, "ben")
    wait_until(lambda: len(app.search3(query="record")["searchResult3"]["song"]) == 15, "all songs are searchable")
    return app, music_folders(app)


@pytest.mark.parametrize(
    "endpoint, kind, count, parameters",
    [
        ("getAlbumList2", "album", 4, {"type": "newest"}),
        ("getAlbumList", "album", 4, {"type": "alphabeticalByName"}),
        ("getAlbumList2", "album", 3, {"type": "random"}),
        ("getRandomSongs", "song", 7, {}),
        ("getSongsByGenre", "song", 1, {"genre": "Folk"}),
        ("search3", "song", 7, {"query": ""}),
        ("search3", "artist", 2, {"query": ""}),
        ("search2", "song", 7, {"query": "record"}),
        ("search3", "album", 3, {"query": "record"}),
    ],
)
def test_a_music_folder_filters_lists_and_searches(shelves, endpoint, kind, count, parameters):
    app, numbers = shelves

    def listed(number, **more):
        (found,) = (one for one in app.call(endpoint, musicFolderId=number, **parameters | {"size": 50} | more).values()
                    if isinstance(one, dict))
        return [one.get("artist") or one["name"] for one in found[kind]], [one["id"] for one in found[kind]]

    artists, ids = listed(numbers["Ben"])
    assert len(ids) == count and all("Ben" in artist for artist in artists)
    assert len(listed([numbers["Ana"], numbers["Ben"]])[1]) == 2 * count
    assert len(listed(1)[1]) == len(listed(0)[1]) == 2 * count + (endpoint != "getSongsByGenre")
    if "andom" not in endpoint + parameters.get("type", ""):
        window = {"offset": 1, "size": 2, "count": 2, f"{kind}Offset": 1, f"{kind}Count": 2}
        assert listed(numbers["Ben"], **window)[1] == ids[1:3]


def test_a_directory_stands_for_its_album_but_shares_only_its_songs(shelves):
    app, numbers = shelves
    walked = dict(walk(app, numbers["Ana"]))
    record, artist = walked["Ana/Record Ana 1"], walked["Ana"]
    app.star(id=[record["id"], artist["id"]])
    starred = app.getStarred2(musicFolderId=numbers["Ana"])["starred2"]
    assert [one["name"] for one in starred["album"] + starred["artist"]] == ["Record Ana 1", "Ana"]
    assert [path for path, child in walk(app, numbers["Ana"]) if "starred" in child] == ["Ana", "Ana/Record Ana 1"]
    assert not any(app.getStarred2(musicFolderId=numbers["Ben"])["starred2"].values())
    assert not app.getAlbumList2(type="starred", musicFolderId=numbers["Ben"])["albumList2"]["album"]
    app.unstar(albumId=record["albumId"])
    assert "starred" not in app.getMusicDirectory(id=record["id"])["directory"]

    root = walked["loose.flac"]["parent"]
    assert app.error("star", id=root) == 70 and app.error("getArtistInfo", id=root) is None
    assert app.error("getAlbumInfo2", id=record["id"]) is None
    (share,) = app.createShare(id=artist["id"])["shares"]["share"]
    assert [song["id"] for song in share["entry"]] == [walked[path]["id"] for path in walked if path.endswith(".mp3")]
    index = app.getArtists(musicFolderId=numbers["Ana"])["artists"]["index"]
    assert [artist["name"] for letter in index for artist in letter["artist"]] == ["Ana", "Lone Ana"]
    for wrong in ("dir-", "dir-1-0", root + "1"):
        assert app.error("getMusicDirectory", id=wrong) == 70


def cache_name(song):
    """What DSub and Ultrasonic name a download after."""
    return song["path"].rsplit("/", 1)[0], song.get("track"), song["title"], song["suffix"]


@pytest.fixture(scope="module")
def crates(new_module_node, tmp_path_factory):
    """An app, the number of a folder whose paths differ from its tags, and its root."""
    node, root = new_module_node(standalone=True), tmp_path_factory.mktemp("crates")
    for album, year, colour in (("Red", "1999", "red"), ("Green", "2004", "green")):
        collection.picture(root / "Ana" / album / "folder.jpg", colour)
        for disc in "12":
            collection.track(root / f"Ana/{album}/CD{disc}/a.mp3", f"{album} {disc}", "Ana", album, date=year)
    collection.track(root / "Ben/Debut/FLAC/a.flac", "First", "Ben", "Debut")
    collection.track(root / "Cat/Solo/a.mp3", "Alone", "Cat", "Solo")
    for path, colour in (("Ana/folder.jpg", "blue"), ("Ben/folder.jpg", "white"), ("Ben/artist.jpg", "black"),
                         ("folder.jpg", "grey"), ("Cat/Solo/folder.jpg", "pink")):
        collection.picture(root / path, colour)
    for album, titles in (("Tides", "Harbour Meadow"), ("Tides (Deluxe Edition)", "Lantern Harbour Meadow")):
        for n, title in enumerate(titles.split(), 1):
            collection.track(root / f"Rips/{album}/{n}.mp3", title, "Dan", album, tracknumber=str(n))
    for disc in "12":
        collection.track(root / f"Fay/Live/CD{disc}/a.mp3", "Intro", "Fay", "Live", tracknumber="1", discnumber=disc)
    collection.track(root / "top.mp3", "Top", "Eva")
    folder(node, "add", root, "--browsable", "--no-guess", "--label", "Crates")
    app = new_app(node, "ben")
    return app, music_folders(app)["Crates"], root


@pytest.mark.parametrize("client", ["DSub", "Ultrasonic"])
def test_a_song_is_cached_under_one_name_in_every_list(crates, client):
    app, number, _ = crates
    walked = dict(walk(app, number, client))
    assert walked["Ben/Debut/FLAC/a.flac"]["path"] == "Ben/Debut/First.flac"
    in_folder = app.search3(query="", musicFolderId=number, c=client)["searchResult3"]["song"]
    for song in in_folder + [child for child in walked.values() if not child["isDir"]]:
        assert cache_name(song) == cache_name(app.getSong(id=song["id"], c=client)["song"])
    assert (walked["Rips/Tides/1.mp3"]["track"], dict(walk(app, number))["Rips/Tides/1.mp3"]["track"]) == (2, 1)


def test_dsub_caches_equal_titles_of_two_discs_apart(crates):
    app, number, _ = crates

    def directories(client):
        return sorted(cache_name(one)[0] for _, one in walk(app, number, client) if one.get("title") == "Intro")

    first, second = directories("DSub")
    assert first == "Fay/Live" and second.startswith("Fay/Live/")
    assert directories("Ultrasonic") == ["Fay/Live"] * 2


def test_a_directory_has_its_own_path_artist_year_and_picture(crates):
    app, number, root = crates
    walked = dict(walk(app, number))
    discs = [walked[f"Ana/{album}/CD1"] for album in ("Red", "Green")]
    assert [(disc["path"], disc["artist"], disc["year"]) for disc in discs] == [
        ("Crates/Ana/Red/CD1", "Ana", 1999),
        ("Crates/Ana/Green/CD1", "Ana", 2004),
    ]
    for path, picture in {"Ana": "Ana/folder.jpg", "Ana/Red/CD1": "Ana/Red/folder.jpg", "Ben": "Ben/artist.jpg",
                          "Cat": "Cat/Solo/folder.jpg"}.items():
        for field in ("coverArt", "id"):
            assert app.raw("getCoverArt", id=walked[path][field]).content == (root / picture).read_bytes(), path
    assert not walked["Cat"]["coverArt"].startswith("ar-")


def test_the_songs_at_the_top_are_reached_through_the_index(crates):
    app, number, _ = crates
    top = app.getIndexes(musicFolderId=number, c="Tempus")["indexes"]["index"][0]["artist"][0]
    assert top["name"] == "[Crates]"
    assert [child["title"] for child in app.getMusicDirectory(id=top["id"])["directory"]["child"]] == ["Top"]
    assert zipfile.ZipFile(io.BytesIO(app.raw("download", id=top["id"]).content)).namelist() == ["[Crates]/top.mp3"]
    (indexes,) = app.xml("getIndexes", musicFolderId=number, c="DSub")
    assert [child.get("title") for child in indexes.iter("child")] == ["Top"]
    assert "[Crates]" not in [artist.get("name") for artist in indexes.iter("artist")]


def test_a_star_on_an_album_that_holds_only_a_formats_directory_goes_to_the_album(crates):
    app, number, _ = crates
    app.star(id=dict(walk(app, number))["Ben/Debut"]["id"])
    starred = app.getStarred2()["starred2"]
    assert ([album["name"] for album in starred["album"]], starred["artist"]) == (["Debut"], [])


def test_dsub_gets_no_listing_that_may_lack_songs(new_node, tmp_path):
    (ben, ana, cat), music = Cluster(new_node).grow(3), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    add(ben, music, "--browsable", "--label", "Shelves")
    app = new_app(ben, "ben")
    ana.kill()
    cat.kill()
    number = wait_until(lambda: music_folders(app).get("Shelves"), "the folder is offered")
    wait_until(lambda: app.raw("getIndexes", musicFolderId=number).ok, "the tree is read")
    artist = dict(walk(app, number))["Ana"]["id"]
    refused = app.raw("getMusicDirectory", id=artist, c="DSub")
    assert refused.status_code == 503 and "Too few nodes" in refused.text
    assert app.getMusicDirectory(id=artist)["directory"]["partial"]
    assert app.raw("getMusicDirectory", id=f"dir-{number}-1").status_code == 503

    ana.start()
    wait_until(lambda: app.raw("getMusicDirectory", id=artist, c="DSub").ok, "the listing is complete")
    assert "partial" not in app.getMusicDirectory(id=artist)["directory"]


def test_a_cut_off_node_without_replicas_does_not_call_a_folder_removed(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ana, laptop = cluster.add(), cluster.add("--no-replicas")
    write_album(music, "One", 0, 1)
    add(ana, music, "--browsable", "--label", "Shelves")
    app, at_home = new_app(laptop, "ben"), new_app(ana, "cat")
    artist = dict(walk(at_home, music_folders(at_home)["Shelves"]))["Ana"]["id"]
    ana.stop()
    assert app.raw("getMusicDirectory", id=artist, c="DSub").status_code == 503
