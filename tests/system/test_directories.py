# SPDX-License-Identifier: AGPL-3.0-or-later
"""A friend's real directories can be browsed on any node, but only with the owner's consent."""
import io
import os
import shutil
import subprocess
import unicodedata
import zipfile

import pytest
from cluster import Cluster
from fixtures import collection, mp3
from kadenza import assert_problem, wait_until
from subsonic import new_app
from test_browse import pages
from test_folder_backup import add, said, wait_backed_up, write_collection
from test_folders import folder, wait_song, write_album


def music_folders(app):
    return {one["name"]: one["id"] for one in app.getMusicFolders()["musicFolders"]["musicFolder"]}


def walk(app, number):
    """Pairs of a path and a child, for every directory and song of a music folder, in the order of an app."""

    def below(path, children, parent):
        for child in children:
            assert parent in (None, child["parent"])
            name = child["title"] if child["isDir"] else child["path"].rsplit("/", 1)[1]
            yield path + name, child
            if child["isDir"]:
                yield from inside(f"{path}{name}/", child["id"])

    def inside(path, directory):
        return below(path, app.getMusicDirectory(id=directory)["directory"]["child"], directory)

    indexes = app.getIndexes(musicFolderId=number)["indexes"]
    for top in (artist for index in indexes["index"] for artist in index["artist"]):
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
    tracks = [f"Ana/Live/image - 0{n} Ana {n}.flac" for n in (1, 2)]
    found = find(music, "*.mp3", "*.flac")
    found[found.index("Phone/01.mp3")] = "Phone/01.flac"  # its song plays the lossless file
    assert sorted(paths) == sorted(found + tracks)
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
