# SPDX-License-Identifier: AGPL-3.0-or-later
"""A song follows its file in a library folder, also to tags that a correction could not give it."""
import pytest
from fixtures import collection, mp3
from listening import User
from retention.pool import flac
from test_folders import files, folder


def scan_and_play(node, music, songs):
    """`songs` are by path."""
    folder(node, "scan")
    for path, song in songs.items():
        assert files(node)[str(path.relative_to(music))].get("song") == song["id"]
        assert node.audio(song["id"]).content == path.read_bytes()


@pytest.mark.parametrize("owner, numbered", [("ana", True), ("ben", True), ("ana", False)])
def test_a_rip_is_retagged_to_an_album_that_the_library_has(new_node, tmp_path, owner, numbered):
    node, music = new_node(standalone=False), tmp_path / "Music"
    users = {name: User.create(node, name, "uploader") for name in ("ana", "ben")}
    music.mkdir()
    names, mp3s = {}, {}
    for number, title in enumerate(("Ebb", "Flood"), 1):
        path, track = music / f"{title}.flac", number if numbered else 0
        names[path] = {"title": title, "artist": "Ana", "album": "Tides"}
        tune = mp3.tune(number, 1.0, track=track, **names[path])
        mp3s[users[owner].request("POST", "/songs", data=tune).json()["song"]["id"]] = tune
        unknown = {"title": f"Rip {title}", "artist": "Unknown Artist", "album": "Unknown Album"}
        path.write_bytes(flac(number, track=track, **unknown))
        collection.retag(path, tracknumber=track)
    folder(node, "add", music, "--owner", "ana")
    rips = {path: collection.songs(node)[f"Rip {path.stem}"] for path in names}
    ben, everything = users["ben"], [song["id"] for song in rips.values()] + list(mp3s)
    playlist = ben.do("POST", "/playlists", {"name": "Mix", "songs": everything})
    for song in everything:
        ben.do("PUT", f"/songs/{song}/star")
        ben.do("POST", "/me/plays", {"plays": [{"song": song}]})
    marks = ben.get("/me/annotations")["songs"]

    for genre in ("Folk", "Jazz"):
        for path, tags in names.items():
            collection.retag(path, genre=genre, **tags)
        scan_and_play(node, music, rips)
        for path, rip in rips.items():
            song = node.json(f"/songs/{rip['id']}")
            assert (song["title"], song["album"], song["genres"]) == (path.stem, "Tides", [genre])
            assert song["album_qualifier"] == "edition 2" if numbered else song["title_qualifier"]
    assert all(node.audio(song).content == tune for song, tune in mp3s.items())
    assert ben.get("/me/annotations")["songs"] == marks and len(marks) == 4
    assert [entry["song"]["id"] for entry in ben.playlist(playlist)["entries"]] == everything


def test_a_song_keeps_playing_if_its_new_tags_are_too_large(new_node, tmp_path):
    node, music = new_node(standalone=False), tmp_path / "Music"
    path = collection.track(music / "1.flac", "Dawn", "Ana", "Tides")
    folder(node, "add", music)
    songs = {path: collection.songs(node)["Dawn"]}
    many = [f"{number} {'x' * 1000}" for number in range(16)]
    collection.retag(path, date=1999, composer=many, genre=many, artists=many)
    scan_and_play(node, music, songs)
    assert "keeps its old tags" in node.log()

    collection.retag(path, composer="Ida", genre="Folk", artists="Ana")
    scan_and_play(node, music, songs)
    assert collection.songs(node)["Dawn"]["year"] == 1999
