# SPDX-License-Identifier: AGPL-3.0-or-later
"""What apps send that the protocol does not spell out: stale lists, their own search syntax, strict parsers."""
import io
import itertools
import subprocess
import zipfile

import pytest
from fixtures import formats, mp3
from listening import User
from subsonic import new_app

TUNES = [
    dict(title="Loose", artist="Zora"),
    dict(title="Blue Intro", artist="Ana Ruiz", album="Blue", track=1, genre="Folk"),
    dict(title="Blue", artist="Ana Ruiz", album="Blue", track=2, genre="Folk"),
    dict(title="../Mañana: 1/2", artist="Ana Ruiz", album="Blue", track=3, genre="Folk"),
    dict(title="Stray", artist="Yan"),
    dict(title="Ana Ruiz", artist="Blue", album="Tribute", track=1),
    dict(title="Spare", artist="Xia"),
]
NAMES = (f"user{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def server(new_module_node):
    node = new_module_node()
    node.tunes = [mp3.tune(8800 + number, **tags) for number, tags in enumerate(TUNES)]
    songs = [node.stored(tune) for tune in node.tunes]
    node.finds(songs[-1], "spare")
    node.ids = [song["id"] for song in songs]
    return node


@pytest.fixture
def app(server):
    return new_app(server, next(NAMES))


@pytest.fixture
def dsub(server, app):
    return app.at(server.url, client="DSub", version="1.2.0")


def ids(items):
    return [item["id"] for item in items]


def new_song(server):
    name = next(NAMES)
    return server.stored(mp3.tune(8900 + int(name[4:]), title=name, artist="Gone"))["id"]


def remove(server, song):
    assert server.request("DELETE", f"/songs/{song}").ok
    return song


def test_clementine_finds_only_songs_in_an_album(server, app):
    clementine = app.at(server.url, client="Clementine", version="1.8.0")
    albums = clementine.xml("getAlbumList2", type="alphabeticalByName", size=500).find("albumList2")
    children = [child for album in albums for child in clementine.xml("getAlbum", id=album.get("id")).find("album")]
    assert {child.tag for child in children} == {"song"}
    assert sorted(child.get("id") for child in children) == sorted(server.ids)


def test_dsub_omits_expires_for_never(server, app, dsub):
    assert "expires" not in dsub.createShare(id=server.ids[0])["shares"]["share"][0]
    [share] = app.createShare(id=server.ids[0])["shares"]["share"]
    for client, expires in ((app, True), (dsub, False)):
        client.updateShare(id=share["id"], description="Changed")
        [after] = [one for one in app.getShares()["shares"]["share"] if one["id"] == share["id"]]
        assert ("expires" in after) == expires


def test_dsub_searches_by_field(server, dsub):
    def found(query, **more):
        return [server.ids.index(song["id"]) for song in dsub.search2(query=query, **more)["searchResult2"]["song"]]

    assert found('artist:"Ana Ruiz" AND title:"Blue"') == [2, 1]
    assert found('artist:"Ana Ruiz" AND title:"Blue"', songCount=1, songOffset=1) == [1]
    assert found('artist:"Blue" AND album:"Tribute" AND title:"Ana Ruiz"') == [5]
    assert found('artist:"Ana Ruiz" AND title:"..-Mañana- 1-2"') == [3]
    assert found('artist:"Zora" AND title:"Blue"') == []


def test_a_removed_song_does_not_void_a_batch(server, app):
    one, two = server.ids[:2]
    batch = [one, remove(server, new_song(server)), two]
    app.scrobble(id=batch, time=[1_700_000_000, 1_700_000_100, 1_700_000_200_000])
    app.star(id=batch)
    starred = {song["id"]: song["played"] for song in app.getStarred2()["starred2"]["song"]}
    assert starred == {one: "2023-11-14T22:13:20.000Z", two: "2023-11-14T22:16:40.000Z"}
    playlist = app.createPlaylist(name="Mix", songId=batch)["playlist"]["id"]
    app.updatePlaylist(playlistId=playlist, songIdToAdd=batch)
    assert app.error("createPlaylist", playlistId=playlist, songId=[batch[1]] * 2) == 70
    assert ids(app.getPlaylist(id=playlist)["playlist"]["entry"]) == [one, two] * 2
    assert ids(app.createShare(id=batch)["shares"]["share"][0]["entry"]) == [one, two]


def test_a_removed_song_does_not_void_a_rest_batch(server):
    user = User.create(server, next(NAMES))
    batch = [server.ids[0], remove(server, new_song(server))]
    user.do("POST", "/me/plays", {"plays": [{"song": song} for song in batch]})
    assert ids(play["song"] for play in user.items("/me/plays")) == batch[:1]
    playlist = user.do("POST", "/playlists", {"name": "Mix", "songs": batch})
    assert ids(entry["song"] for entry in user.edit(playlist, add=batch)["entries"]) == batch[:1] * 2


def test_a_reorder_from_a_list_with_a_removed_song_applies(server, app):
    songs = [*server.ids[:2], new_song(server)]
    playlist = app.createPlaylist(name="Mix", songId=songs)["playlist"]["id"]
    remove(server, songs[2])
    app.updatePlaylist(playlistId=playlist, songIndexToRemove=[0, 1, 2], songIdToAdd=songs[::-1])
    assert ids(app.getPlaylist(id=playlist)["playlist"]["entry"]) == songs[1::-1]


def test_songs_without_an_album_take_their_place_among_the_newest(app):
    def artists(**window):
        return [album["artist"] for album in app.getAlbumList2(type="newest", **window)["albumList2"]["album"]]

    expected = ["Xia", "Blue", "Yan", "Ana Ruiz", "Zora"]
    for size in (1, 2, 5):
        assert [name for offset in range(0, 12, size) for name in artists(size=size, offset=offset)] == expected


def test_an_album_or_playlist_downloads_as_zip(server, app):
    def files(item):
        answer = app.raw("download", id=item)
        assert answer.headers["Content-Type"] == "application/zip" and ".zip" in answer.headers["Content-Disposition"]
        archive = zipfile.ZipFile(io.BytesIO(answer.content))
        return [(name, server.tunes.index(archive.read(name))) for name in archive.namelist()]

    assert files(app.getSong(id=server.ids[1])["song"]["albumId"]) == [
        ("Ana Ruiz - Blue/01 Blue Intro.mp3", 1),
        ("Ana Ruiz - Blue/02 Blue.mp3", 2),
        ("Ana Ruiz - Blue/03 .._Mañana_ 1_2.mp3", 3),
    ]
    playlist = app.createPlaylist(name="../Up", songId=[server.ids[4], server.ids[0], server.ids[4]])["playlist"]["id"]
    assert files(playlist) == [
        ("_.._Up/01 Yan - Stray.mp3", 4),
        ("_.._Up/02 Zora - Loose.mp3", 0),
        ("_.._Up/03 Yan - Stray.mp3", 4),
    ]
    assert files(app.createPlaylist(name="Empty")["playlist"]["id"]) == []
    assert new_app(server, next(NAMES)).error("download", id=playlist) == 70


@pytest.mark.parametrize("post", [False, True])
@pytest.mark.parametrize("more", [{"id": "x" * (1 << 20)}, {"id": ["x"] * 20_001}, {"id": b"\xff"}],
                         ids=["bytes", "parameters", "encoding"])
def test_a_request_that_cannot_be_parsed_gets_the_envelope(server, app, post, more):
    answer = app.at(server.url, post=post).raw("ping", f="json", **more)
    assert answer.json()["subsonic-response"]["status"] == "failed"


@pytest.fixture(scope="module")
def encoded(new_module_node, tmp_path_factory):
    """An app, and by extension the id and file of eight seconds of noise."""
    node, folder, songs = new_module_node(), tmp_path_factory.mktemp("encoded"), {}
    for extension in ("m4a", "opus", "ogg", "flac"):
        file = folder / f"noise.{extension}"
        formats.ffmpeg("-f", "lavfi", "-i", "anoisesrc=d=8:a=0.5:seed=1", "-ac", "2", file)
        songs[extension] = node.stored(file.read_bytes(), title=extension, artist="Noise")["id"], file.read_bytes()
    return new_app(node, "ana"), songs


@pytest.mark.parametrize("extension, asked", [("m4a", "aac"), ("opus", "ogg"), ("opus", "opus_rg"), ("ogg", "ogg")])
def test_a_song_that_has_the_format_is_not_encoded_again(encoded, extension, asked):
    app, songs = encoded
    song, original = songs[extension]
    assert app.raw("stream", id=song, format=asked).content == original
    assert app.raw("stream", id=song, format=asked, maxBitRate=32).content != original


@pytest.mark.parametrize("name, kbit", [("mp3", 150), ("aac", 32), ("aac", 320), ("opus", 16), ("opus", 256)])
def test_an_estimated_length_is_kept_and_holds_the_whole_song(encoded, name, kbit):
    app, songs = encoded
    wanted = {"id": songs["flac"][0], "format": name, "maxBitRate": kbit, "timeOffset": 1}
    whole = app.raw("stream", **wanted).content
    answer = app.raw("stream", estimateContentLength="true", **wanted)
    assert answer.content == whole.ljust(int(answer.headers["Content-Length"]), b"\0")
    assert len(answer.content) < (1.1 * len(whole) if name == "mp3" else 1.6 * kbit * 125 * 7)
    samples = subprocess.run(["ffmpeg", "-i", "-", "-f", "u8", "-ac", "1", "-ar", "8000", "-"], input=answer.content,
                             capture_output=True, check=True).stdout
    assert len(samples) == pytest.approx(7 * 8000, abs=800)
