# SPDX-License-Identifier: AGPL-3.0-or-later
"""The Subsonic API of a lone node: protocol, library, personal data, access, and the flows of real apps."""
import io
import itertools
import json
import re
import subprocess
import types
from pathlib import Path

import pytest
import subsonic
from fixtures import formats, mp3
from kadenza import REPOSITORY, wait_until
from PIL import Image
from subsonic import ACCOUNT_PASSWORD, App, new_app

MARKUP = "<b a=\"1\">R&B</b> ]]> 'x' \uffff"
TUNES = [
    dict(title="Mañana", artist="Ana Ruiz", album="First Light", track=1, year=2019, genre="Folk", seconds=20),
    dict(title="Noon", artist="Ana Ruiz", album="First Light", track=2, year=2019, genre="Folk"),
    dict(title="Duet", artist="Ana Ruiz feat. Guest", album="First Light", track=3, year=2019, genre="Folk"),
    dict(title="Hammer", artist="The Anvils", album="Iron", track=1, year=1984, genre="Rock"),
    dict(title="Rivière", artist="Élodie", album="Sources", track=1, year=2001, genre="Folk"),
    dict(title="Loose", artist="Zora"),
    dict(title=f"Tag {MARKUP}\x01\x1b", artist=f"Who {MARKUP}", album=f"../{MARKUP}", genre="<&>"),
]
ALBUMS = 5  # with Zora's unknown album
user_numbers = itertools.count()


@pytest.fixture(scope="module")
def server(new_module_node):
    node = new_module_node()
    node.audio_of = {}
    for number, tags in enumerate(TUNES):
        audio = mp3.tune(7700 + number, kbps=128, cover=formats.cover_jpeg() if number == 0 else None, **tags)
        song = node.stored(audio)
        node.audio_of[song["id"]] = audio
    node.finds(song, "tag")
    node.ids = list(node.audio_of)
    for song in node.ids:  # its replayGain appears then
        wait_until(lambda: node.get(f"/songs/{song}/waveform"), "the song is analysed")  # noqa: B023
    return node


@pytest.fixture(scope="module")
def reader(server):
    """For tests that change nothing."""
    return new_app(server, "reader")


@pytest.fixture
def app(server):
    return new_app(server, f"user{next(user_numbers)}")


def names(items, key="name"):
    return [item[key] for item in items]


def ids(items):
    return names(items, "id")


def probe(audio):
    """Codec and duration of what FFmpeg decodes from the bytes."""
    decoded = subprocess.run(
        ["ffmpeg", "-nostdin", "-i", "-", "-f", "s16le", "-ac", "1", "-ar", "8000", "-"],
        input=audio,
        capture_output=True,
        check=True,
    )
    return re.search(rb"Audio: (\w+)", decoded.stderr)[1].decode(), round(len(decoded.stdout) / 16000)


# ---- protocol


def test_an_app_password_works_in_every_form(server, reader):
    secret = reader.password
    for credentials in (
        {"u": "reader", "p": secret},
        {"u": "reader", "p": "enc:" + secret.encode().hex()},
        {"apiKey": secret},
    ):
        for post in (False, True):
            assert App(server.url, post=post, **credentials).tokenInfo()["tokenInfo"] == {"username": "reader"}
    envelope = reader.ping()
    assert (envelope["version"], envelope["type"], envelope["openSubsonic"]) == ("1.16.1", "kadenza", True)


@pytest.mark.parametrize(
    "change, code",
    [
        ({"u": None}, 10),
        ({"t": None}, 10),
        ({"s": None}, 10),
        ({"v": None}, 10),
        ({"c": None}, 10),
        ({"v": "x"}, 10),
        ({"v": "0.9"}, 20),
        ({"v": "1.17.0"}, 30),
        ({"v": "2.0.0"}, 30),
        ({"v": "1.2.0"}, None),
        ({"apiKey": "k"}, 43),
        ({"p": "p"}, 43),
    ],
)
def test_common_parameters_are_checked(reader, change, code):
    assert reader.error("ping", **change) == code


def test_failed_logins_say_what_to_do_are_limited_and_stay_out_of_the_log(new_node):
    node = new_node()
    app = new_app(node, "ana")
    error = App(node.url, u="ana", p=ACCOUNT_PASSWORD).call("ping")["error"]
    assert error["code"] == 40
    assert "app password" in error["message"]
    assert error["helpUrl"].startswith(node.url)
    assert App(node.url, apiKey="unknownapikey").error("ping") == 44
    assert App(node.url, u="ana", p="enc:zz").error("ping") == 40
    guesser = App(node.url, "ana", "guess")
    limited = next(answer for answer in (guesser.raw("ping") for _ in range(200)) if answer.status_code != 200)
    assert (limited.status_code, "Retry-After" in limited.headers) == (429, True)
    assert 'status="failed"' in limited.text
    sent = app.parameters()
    App(node.url, **{name: sent[name] for name in "uts"}).ping()
    App(node.url, apiKey=app.password).getLicense()
    wait_until(lambda: "getLicense" in node.log(), "the request is logged")
    for secret in (app.password, sent["t"], sent["s"], "horse", "unknownapikey"):
        assert secret not in node.log() + node.get("/metrics").text


def test_xml_json_and_jsonp_say_the_same(server, reader):
    song = reader.getSong(id=server.ids[0])["song"]
    element = reader.xml("getSong", id=server.ids[0]).find("song")
    assert element.attrib == {
        name: value if isinstance(value, str) else json.dumps(value)
        for name, value in song.items()
        if not isinstance(value, (list, dict))
    }
    assert [artist.attrib for artist in element.findall("artists")] == song["artists"]
    script = reader.raw("getSong", id=server.ids[0], f="jsonp", callback="app.got_1")
    assert script.headers["Content-Type"].startswith("application/javascript")
    assert subsonic.parse_json("getSong", script.text.removeprefix("app.got_1(").removesuffix(");"))["song"] == song
    refused = reader.raw("ping", f="jsonp", callback="alert(1);f")
    assert "alert" not in refused.text
    assert subsonic.parse_json("ping", refused.text)["error"]["code"] == 10


def test_markup_and_control_characters_stay_text(server, app):
    song = app.xml("getSong", id=server.ids[-1]).find("song")
    assert song.get("title").startswith("Tag " + MARKUP.replace("\uffff", "\ufffd"))
    assert song.get("path").count("/") == 2
    assert "/../" not in song.get("path")
    assert "<&>" in [genre.text for genre in app.xml("getGenres").iter("genre")]
    app.xml("search3", query="")
    app.xml("getIndexes")
    app.createBookmark(id=server.ids[0], position=1, comment="a\x01\nb")
    assert app.xml("getBookmarks").find("*/bookmark").get("comment") in ("a\ufffd\nb", "a \nb", "a\nb")


def test_paths_methods_and_cors(server, reader):
    http, url = reader.http, f"{server.url}/rest"
    assert http.get(f"{url}/ping", params=reader.parameters()).headers["Access-Control-Allow-Origin"] == "*"
    assert 'status="ok"' in http.post(f"{url}/getSong", params=reader.parameters(), data={"id": server.ids[0]}).text
    for path in ("", "/", "/nothing.view", "/ping/more"):
        assert 'code="70"' in http.get(url + path, params=reader.parameters(), headers={"Accept": "text/html"}).text
    preflight = http.options(
        f"{url}/ping", headers={"Origin": "https://app.example", "Access-Control-Request-Method": "POST"}
    )
    assert (preflight.status_code, preflight.headers["Access-Control-Allow-Origin"]) == (204, "*")
    assert http.put(f"{url}/ping").status_code == 405
    http.head(f"{url}/createPlaylist", params=reader.parameters(name="by HEAD"))
    assert "by HEAD" not in names(reader.getPlaylists()["playlists"]["playlist"])
    too_large = http.post(f"{url}/ping?f=json", data={"id": "x" * (1 << 20)})
    assert "at most 1048576" in too_large.json()["subsonic-response"]["error"]["message"]


def test_extensions_need_no_login(server):
    assert sorted(names(App(server.url).getOpenSubsonicExtensions()["openSubsonicExtensions"])) == [
        "apiKeyAuthentication",
        "formPost",
        "indexBasedQueue",
        "playbackReport",
        "songLyrics",
        "sonicSimilarity",
        "topSongsByArtistId",
        "transcodeOffset",
        "transcoding",
    ]


# ---- library


def test_every_song_is_reached_by_tag_and_by_folder(server, reader):
    index = {group["name"]: group["artist"] for group in reader.getArtists()["artists"]["index"]}
    assert {letter: names(artists) for letter, artists in index.items() if letter != "W"} == {
        "A": ["Ana Ruiz", "The Anvils"],
        "E": ["Élodie"],
        "Z": ["Zora"],
    }
    by_tag = [
        song
        for artists in index.values()
        for artist in artists
        for album in reader.getArtist(id=artist["id"])["artist"]["album"]
        for song in reader.getAlbum(id=album["id"])["album"]["song"]
    ]
    by_folder = [
        song
        for group in reader.getIndexes()["indexes"]["index"]
        for artist in group["artist"]
        for album in reader.getMusicDirectory(id=artist["id"])["directory"]["child"]
        for song in reader.getMusicDirectory(id=album["id"])["directory"]["child"]
    ]
    assert by_tag == by_folder
    assert sorted(ids(by_tag)) == sorted(server.ids)
    guest = reader.getSong(id=server.ids[2])["song"]["artists"][1]
    assert names(reader.getArtist(id=guest["id"])["artist"]["album"]) == ["First Light"]


def test_indexes_are_empty_until_the_library_changes(new_node):
    node = new_node()
    app = new_app(node, "ana")
    node.stored(mp3.tune(1, title="One", artist="First", album="A"))
    since = app.getIndexes()["indexes"]["lastModified"]
    assert "index" not in app.getIndexes(ifModifiedSince=since)["indexes"]
    node.stored(mp3.tune(2, title="Two", artist="Second", album="B"))
    assert names(app.getIndexes(ifModifiedSince=since)["indexes"]["index"]) == ["F", "S"]


def test_album_lists_filter_order_and_page(reader):
    def albums(**parameters):
        return names(reader.getAlbumList2(**parameters)["albumList2"]["album"])

    assert albums(type="byYear", fromYear=1980, toYear=2010) == ["Iron", "Sources"]
    assert albums(type="byYear", fromYear=3000, toYear=0) == ["First Light", "Sources", "Iron"]
    assert albums(type="byGenre", genre="Folk") == ["First Light", "Sources"]
    assert len(albums(type="random", size=2)) == 2
    for order in ("alphabeticalByName", "alphabeticalByArtist", "newest"):
        whole = albums(type=order, size=9999)
        assert len(whole) == ALBUMS
        for size in (1, 3):
            assert [
                name for at in range(0, ALBUMS + size, size) for name in albums(type=order, size=size, offset=at)
            ] == whole
    for wrong in ({}, {"type": "best"}, {"type": "byGenre"}, {"type": "byYear"}, {"type": "newest", "size": "many"}):
        assert reader.error("getAlbumList2", **wrong) == 10


def test_song_lists_and_search(server, reader):
    assert names(reader.getRandomSongs(genre="Folk", toYear=2010)["randomSongs"]["song"], "title") == ["Rivière"]
    assert names(reader.getSongsByGenre(genre="Folk", count=2, offset=1)["songsByGenre"]["song"], "title") == [
        "Mañana",
        "Noon",
    ]
    found = reader.search3(query="anvil")["searchResult3"]
    assert (names(found["artist"]), names(found["album"]), ids(found["song"])) == (
        ["The Anvils"],
        ["Iron"],
        [server.ids[3]],
    )
    songs = reader.search3(query="ruiz")["searchResult3"]["song"]
    assert (
        reader.search3(query="ruiz", songOffset=1, songCount=1, artistOffset=900)["searchResult3"]["song"] == songs[1:2]
    )
    assert ids(reader.search(title="manana")["searchResult"]["match"]) == server.ids[:1]
    assert sorted(ids(reader.getTopSongs(artist="ana ruiz")["topSongs"]["song"])) == sorted(server.ids[:3])
    assert reader.getTopSongs(artist="Nobody")["topSongs"]["song"] == []
    assert server.ids[4] in ids(reader.getSimilarSongs(id=server.ids[0])["similarSongs"]["song"])
    assert "Élodie" in names(reader.getArtistInfo2(id=server.ids[0])["artistInfo2"]["similarArtist"])


@pytest.mark.parametrize(
    "endpoint",
    [
        "getSong",
        "getAlbum",
        "getArtist",
        "getMusicDirectory",
        "getPlaylist",
        "stream",
        "download",
        "getCoverArt",
        "getLyricsBySongId",
        "getAlbumInfo2",
        "getArtistInfo2",
    ],
)
def test_unknown_and_missing_ids(reader, endpoint):
    assert [reader.error(endpoint, id=wrong) for wrong in ("a" * 51 + "q", "<1>", None)] == [70, 70, 10]


def test_audio_and_covers(server, reader):
    song, audio = next(iter(server.audio_of.items()))
    for options in ({}, {"format": "raw", "maxBitRate": 32}, {"format": "mp3", "maxBitRate": 320}):
        assert reader.raw("stream", id=song, **options).content == audio
    part = reader.at(server.url, post=True).raw("stream", id=song, headers={"Range": "bytes=0-1"})
    assert (part.status_code, part.content, part.headers["Content-Range"]) == (
        206,
        audio[:2],
        f"bytes 0-1/{len(audio)}",
    )
    head = reader.http.head(f"{server.url}/rest/stream", params=reader.parameters(id=song))
    assert head.headers["Content-Length"] == str(len(audio))
    assert "attachment" in reader.raw("download", id=song).headers["Content-Disposition"]
    child = reader.getSong(id=song)["song"]
    assert child["playCount"] == 0
    for cover in (child["coverArt"], song, server.ids[1], child["albumId"], child["artistId"]):
        answer = reader.raw("getCoverArt", id=cover, size=64)
        assert max(Image.open(io.BytesIO(answer.content)).size) <= 64
    assert (
        reader.raw("getCoverArt", id=cover, size=64, headers={"If-None-Match": answer.headers["ETag"]}).status_code
        == 304
    )
    assert "immutable" not in answer.headers["Cache-Control"]
    assert reader.error("getCoverArt", id=server.ids[3]) == 70
    Image.open(io.BytesIO(reader.raw("getAvatar", username="reader").content)).verify()


@pytest.mark.parametrize(
    "options, expected",
    [
        ({"format": "opus"}, ("opus", 20)),
        ({"format": "m4a"}, ("aac", 20)),
        ({"maxBitRate": 64}, ("mp3", 20)),
        ({"format": "opus_rg", "timeOffset": 15}, ("opus", 5)),
        ({"timeOffset": 12.9}, ("mp3", 7)),
    ],
)
def test_stream_transcodes(server, reader, options, expected):
    answer = reader.raw("stream", id=server.ids[0], **options)
    assert answer.content != server.audio_of[server.ids[0]]
    assert probe(answer.content) == expected


def test_a_format_that_phones_cannot_play_is_transcoded_by_default(new_node):
    node = new_node()
    app = new_app(node, "ana")
    audio = (REPOSITORY / "tests/fixtures/tone.ape").read_bytes()
    song = app.getSong(id=node.stored(audio, title="Tone", artist="Monkey")["id"])["song"]
    assert (song["suffix"], song["transcodedSuffix"]) == ("ape", "flac")
    assert probe(app.raw("stream", id=song["id"]).content)[0] == "flac"
    assert app.raw("stream", id=song["id"], format="raw").content == audio


def test_the_server_decides_on_a_transcode(server, reader):
    media = {"mediaId": server.ids[0], "mediaType": "song"}
    client = {
        "name": "App",
        "platform": "Test",
        "directPlayProfiles": [{"containers": ["mp3"], "audioCodecs": [], "protocols": ["http"]}],
        "transcodingProfiles": [
            {"container": "ts", "audioCodec": "aac", "protocol": "hls"},
            {"container": "ogg", "audioCodec": "opus", "protocol": "http"},
        ],
    }

    def decide(**more):
        return reader.getTranscodeDecision(body=client | more, **media)["transcodeDecision"]

    assert decide()["canDirectPlay"]
    limit = {"name": "audioBitrate", "comparison": "LessThanEqual", "values": ["96000"], "required": True}
    decision = decide(
        codecProfiles=[{"type": "AudioCodec", "name": "mp3", "limitations": [limit]}], maxTranscodingAudioBitrate=70_000
    )
    assert (decision["canDirectPlay"], decision["transcodeReason"]) == (False, ["audioBitrate not supported"])
    assert decision["transcodeStream"]["audioBitrate"] == 64_000
    assert probe(
        reader.raw("getTranscodeStream", transcodeParams=decision["transcodeParams"], offset=10, **media).content
    ) == ("opus", 10)
    assert not decide(directPlayProfiles=[7], maxAudioBitrate=1000, codecProfiles="x")["canTranscode"]
    assert reader.raw("getTranscodeStream", transcodeParams="made-up", **media).status_code == 400


def test_lyrics(server, reader):
    song = server.ids[1]
    assert server.request("PUT", f"/songs/{song}/lyrics", data=b"[00:01.50]one <&>\n[00:03.00]two").status_code == 200
    [lyrics] = reader.getLyricsBySongId(id=song)["lyricsList"]["structuredLyrics"]
    assert (lyrics["synced"], lyrics["line"]) == (
        True,
        [{"start": 1500, "value": "one <&>"}, {"start": 3000, "value": "two"}],
    )
    assert reader.xml("getLyrics", artist="ana ruiz", title="noon").find("lyrics").text == "one <&>\ntwo"
    assert reader.getLyrics(artist="Somebody", title="Noon")["lyrics"] == {"value": ""}
    assert reader.getLyricsBySongId(id=server.ids[0])["lyricsList"]["structuredLyrics"] == []


# ---- personal data


def test_playlists(server, app, reader):
    one, two, three = server.ids[:3]
    playlist = app.createPlaylist(name="Mix", songId=[one, two, one])["playlist"]["id"]
    app.updatePlaylist(
        playlistId=playlist, name="Mixed", comment="new", public="true", songIndexToRemove=[0, 1], songIdToAdd=three
    )
    seen = reader.getPlaylist(id=playlist)["playlist"]
    assert (seen["name"], seen["comment"], seen["owner"], seen["readonly"], ids(seen["entry"])) == (
        "Mixed",
        "new",
        app.user,
        True,
        [one, three],
    )
    assert reader.error("updatePlaylist", playlistId=playlist, songIdToAdd=two) == 50
    assert ids(app.createPlaylist(playlistId=playlist, songId=[two])["playlist"]["entry"]) == [two]
    app.deletePlaylist(id=playlist)
    assert app.error("getPlaylist", id=playlist) == 70


def test_a_collaborative_playlist_survives_an_app_that_sends_all_settings(server, app):
    created = server.request("POST", "/playlists", json={"name": "Party", "visibility": "collaborative"}).json()
    app.updatePlaylist(
        playlistId=f"pl-{created['id']}", name="Party", comment="", public=True, songIdToAdd=server.ids[0]
    )
    after = server.json(f"/playlists/{created['id']}")
    assert (after["visibility"], after["song_count"]) == ("collaborative", 1)


@pytest.mark.parametrize("post", [False, True])
def test_a_playlist_of_ten_thousand_songs_fits_one_request(server, app, post):
    answer = app.at(server.url, post=post).xml("createPlaylist", name="Long", songId=server.ids[:5] * 2000)
    assert [entry.get("id") for entry in answer.iter("entry")] == server.ids[:5] * 2000


def test_stars_ratings_and_plays(server, app):
    song, other = (app.getSong(id=server.ids[at])["song"] for at in (0, 3))
    app.star(id=song["id"], albumId=song["albumId"], artistId=song["artistId"])
    app.setRating(id=other["albumId"], rating=4)
    app.scrobble(
        id=[song["id"], song["id"], other["id"]], time=[1_700_000_000_000, 1_700_000_100_000, 1_700_000_200_000]
    )
    starred = app.getStarred2()["starred2"]
    assert [ids(starred[kind]) for kind in ("song", "album", "artist")] == [
        [song["id"]],
        [song["albumId"]],
        [song["artistId"]],
    ]
    assert (starred["song"][0]["playCount"], starred["song"][0]["played"]) == (2, "2023-11-14T22:15:00.000Z")
    for order, expected in {
        "starred": ["First Light"],
        "highest": ["Iron"],
        "frequent": ["First Light", "Iron"],
        "recent": ["Iron", "First Light"],
    }.items():
        assert names(app.getAlbumList2(type=order)["albumList2"]["album"]) == expected
    app.unstar(id=[song["id"], song["albumId"], song["artistId"]])
    assert app.getStarred()["starred"] == {"artist": [], "album": [], "song": []}
    assert (
        app.error("setRating", id=song["id"], rating=6),
        app.error("star"),
        app.error("star", id="a" * 51 + "q"),
    ) == (10, 10, 70)


def test_playback_reports(server, app):
    def playing():
        return [entry for entry in app.getNowPlaying()["nowPlaying"]["entry"] if entry["username"] == app.user]

    media = {"mediaId": server.ids[0], "mediaType": "song"}
    app.reportPlayback(state="paused", positionMs="4000.5", **media)
    assert [(entry["id"], entry["state"], entry["positionMs"]) for entry in playing()] == [
        (server.ids[0], "paused", 4000)
    ]
    for position, ignored, plays in ((5000, False, 0), (19000, True, 0), (19000, False, 1)):
        app.reportPlayback(state="stopped", positionMs=position, ignoreScrobble=ignored, **media)
        assert app.getSong(id=server.ids[0])["song"]["playCount"] == plays
    assert playing() == []


def test_queue_and_bookmarks(server, app):
    one, two = server.ids[:2]
    app.savePlayQueueByIndex(id=[one, two, one], currentIndex=2, position=1234)
    queue = app.getPlayQueueByIndex()["playQueueByIndex"]
    assert (ids(queue["entry"]), queue["currentIndex"], queue["position"], queue["changedBy"]) == (
        [one, two, one],
        2,
        1234,
        "tests",
    )
    assert app.error("savePlayQueueByIndex", id=[one], currentIndex=1) == 10
    app.savePlayQueue(id=[one, two], current=two)
    assert app.xml("getPlayQueue").find("playQueue").get("current") == two
    app.savePlayQueue()
    assert app.getPlayQueue()["playQueue"]["entry"] == []
    app.createBookmark(id=one, position=9000, comment="here")
    [bookmark] = app.getBookmarks()["bookmarks"]["bookmark"]
    assert (bookmark["entry"]["id"], bookmark["position"], bookmark["comment"]) == (one, 9000, "here")
    app.deleteBookmark(id=one)
    assert app.getBookmarks()["bookmarks"]["bookmark"] == []


def test_a_share_opens_only_what_was_shared(server, app):
    [share] = app.createShare(id=app.getSong(id=server.ids[0])["song"]["albumId"], description="Listen")["shares"][
        "share"
    ]
    assert ids(share["entry"]) == server.ids[:3]
    token = share["url"].removeprefix(f"{server.url}/share/")

    def status(song):
        return app.http.get(f"{server.url}/api/v1/shared/songs/{song}/audio", params={"token": token}).status_code

    assert (status(server.ids[0]), status(server.ids[3])) == (200, 404)
    assert App(server.url, apiKey=token).error("stream", id=server.ids[0]) == 44
    app.updateShare(id=share["id"], expires=0)
    assert "expires" in share and "expires" not in app.getShares()["shares"]["share"][0]
    app.deleteShare(id=share["id"])
    assert status(server.ids[0]) == 404


# ---- access


def access_table(owned):
    """{endpoint: (parameters, the owner's error, other users' error[, an administrator's])}; deletions come last."""
    song, artist, album = ({"id": owned.song[key]} for key in ("id", "artistId", "albumId"))
    media = {"mediaId": owned.song["id"], "mediaType": "song"}
    station = {"name": "Radio", "streamUrl": "http://radio.example/live"}
    everyone = {
        name: {}
        for name in """ping getLicense getOpenSubsonicExtensions tokenInfo getMusicFolders getIndexes getGenres
        getArtists getRandomSongs getNowPlaying getStarred getStarred2 getPlaylists getShares getBookmarks getPlayQueue
        getPlayQueueByIndex getInternetRadioStations getScanStatus startScan getVideos getPodcasts getNewestPodcasts
        getChatMessages getLyrics getAvatar savePlayQueue savePlayQueueByIndex""".split()
    }
    everyone |= {
        name: song
        for name in "getSong stream download getCoverArt getLyricsBySongId getSimilarSongs star unstar scrobble".split()
    }
    everyone |= {
        name: artist
        for name in "getArtist getMusicDirectory getArtistInfo getArtistInfo2 getSimilarSongs2 getTopSongs".split()
    }
    everyone |= {name: album for name in "getAlbum getAlbumInfo getAlbumInfo2 createShare".split()}
    everyone |= {
        "getAlbumList": {"type": "starred"},
        "getAlbumList2": {"type": "recent"},
        "getSongsByGenre": {"genre": "Folk"},
        "search": {"any": "a"},
        "search2": {"query": "a"},
        "search3": {"query": ""},
        "setRating": song | {"rating": 1},
        "reportPlayback": media | {"state": "playing", "positionMs": 0},
        "createBookmark": song | {"position": 1},
        "deleteBookmark": song,
        "jukeboxControl": {"action": "get"},
        "getSonicSimilarTracks": {"id": media["mediaId"]},
        "findSonicPath": {"startSongId": media["mediaId"], "endSongId": media["mediaId"]},
        "getTranscodeDecision": media | {"body": {}},
        "getTranscodeStream": media | {"transcodeParams": "raw"},
    }
    absent = """getVideoInfo getCaptions hls hls.m3u8 getPodcastEpisode refreshPodcasts createPodcastChannel
        deletePodcastChannel deletePodcastEpisode downloadPodcastEpisode addChatMessage""".split()
    account = {"username": owned.user, "password": "another password", "adminRole": True}
    return (
        {name: (parameters, None, None) for name, parameters in everyone.items()}
        | {name: ({}, 70, 70) for name in absent}
        | {name: (account, 50, 50) for name in "getUsers createUser updateUser deleteUser changePassword".split()}
        | {
            "getUser": ({"username": owned.user}, None, 50),
            "getPlaylist": ({"id": owned.playlist}, None, 70),
            "createPlaylist": ({"playlistId": owned.playlist}, None, 70),
            "updatePlaylist": ({"playlistId": owned.playlist, "public": False}, None, 70),
            "deletePlaylist": ({"id": owned.playlist}, None, 70),
            "updateShare": ({"id": owned.share, "description": "mine"}, None, 70),
            "deleteShare": ({"id": owned.share}, None, 70),
            "createInternetRadioStation": (station, 50, 50, None),
            "updateInternetRadioStation": (station | {"id": owned.station}, 50, 50, None),
            "deleteInternetRadioStation": ({"id": owned.station}, 50, 50, None),
        }
    )


def test_every_endpoint_as_every_kind_of_user(server, app):
    others = {role: new_app(server, f"other-{role}", role) for role in ("listener", "uploader", "admin")}
    song = server.ids[0]
    owned = types.SimpleNamespace(
        user=app.user,
        song=app.getSong(id=song)["song"],
        playlist=app.createPlaylist(name="SECRET", songId=song)["playlist"]["id"],
        share=app.createShare(id=song, description="SECRET")["shares"]["share"][0]["id"],
        station=server.request(
            "POST", "/radio-stations", json={"name": "FM", "stream_url": "http://radio.example/"}
        ).json()["id"],
    )
    app.createBookmark(id=song, position=1, comment="SECRET")
    app.at(server.url, client="SECRET").savePlayQueue(id=song, current=song)
    app.star(id=server.ids[1])
    table = access_table(owned)
    served = {
        name
        for file in Path(REPOSITORY, "src/views/subsonic").glob("*.cpp")
        for name in re.findall(r'\{"/rest/([\w.]+)"', file.read_text())
    }
    assert set(table) | {"getKadenzaNetwork"} == served

    anonymous = App(server.url)
    assert anonymous.error("getKadenzaNetwork") == 10
    for name, (parameters, *_) in table.items():
        assert anonymous.error(name, **parameters) == (None if name == "getOpenSubsonicExtensions" else 10), name
    for role, other in others.items():
        for name, (parameters, _, *errors) in table.items():
            assert other.error(name, **parameters) == errors[-1 if role == "admin" else 0], (role, name)
            if name.startswith(("get", "search")):
                text = other.raw(name, **parameters).content
                assert b"SECRET" not in text, (role, name)
        assert other.getStarred2()["starred2"]["song"] == []
        assert other.error("getPlaylists", username=app.user) == 50
        assert other.error("getCoverArt", id=owned.playlist) == 70
    assert ids(app.getPlaylist(id=owned.playlist)["playlist"]["entry"]) == [song]
    for name, (parameters, error, *_) in table.items():
        assert app.error(name, **parameters) == error, name
    assert names(app.getInternetRadioStations()["internetRadioStations"]["internetRadioStation"]) == ["Radio"]


# ---- the requests that apps make


def test_dsub(server, app):
    """XML, version 1.2.0, one salt for the session, a Basic header, and folders."""
    sent = app.parameters()
    dsub = App(server.url, client="DSub", version="1.2.0", **{name: sent[name] for name in "uts"})
    dsub.http.auth = (app.user, "ignored")
    assert dsub.xml("getLicense").find("license").get("valid") == "true"
    assert dsub.xml("getUser", username=app.user).find("user").get("streamRole") == "true"
    folder = dsub.xml("getMusicFolders").find("*/musicFolder").get("id")
    artist = dsub.xml("getIndexes", musicFolderId=folder, ifModifiedSince=0).find("*/index/artist").get("id")
    album = dsub.xml("getMusicDirectory", id=artist).find("*/child")
    assert (album.get("isDir"), album.get("title")) == ("true", "First Light")
    songs = dsub.xml("getMusicDirectory", id=album.get("id")).findall("*/child")
    assert [(song.get("id"), len(song), song.get("mediaType")) for song in songs] == [
        (song, 0, None) for song in server.ids[:3]
    ]
    assert len(dsub.xml("getAlbumList", type="newest", size=20, offset=0).findall("*/album")) == ALBUMS
    assert dsub.xml("search2", query="hamm*").find("*/song").get("title") == "Hammer"
    assert (
        dsub.raw("stream", id=server.ids[0], maxBitRate=0, estimateContentLength="true").content
        == server.audio_of[server.ids[0]]
    )
    dsub.xml("scrobble", id=server.ids[0], submission="false")
    assert "DSub" in [entry.get("playerName") for entry in dsub.xml("getNowPlaying").iter("entry")]
    dsub.xml("star", id=album.get("id"))
    assert dsub.xml("getStarred").find("*/album").get("id") == album.get("id")
    dsub.xml("savePlayQueue", id=server.ids, current=server.ids[1], position=500)
    assert len(dsub.xml("getPlayQueue").findall("*/entry")) == len(server.ids)
    for endpoint in ("getPodcasts", "getNewestPodcasts", "getVideos", "getChatMessages", "getBookmarks", "getShares"):
        assert [len(container) for container in dsub.xml(endpoint)] == [0]


def test_feishin(server, app):
    """JSON, version 1.13.0, and tags."""
    feishin = app.at(server.url, client="Feishin", version="1.13.0")
    feishin.ping()
    assert "songLyrics" in names(feishin.getOpenSubsonicExtensions()["openSubsonicExtensions"])
    folder = feishin.getMusicFolders()["musicFolders"]["musicFolder"][0]["id"]
    assert {"value": "Folk", "songCount": 4, "albumCount": 2} in feishin.getGenres()["genres"]["genre"]
    albums = feishin.getAlbumList2(type="alphabeticalByName", size=500, offset=0, musicFolderId=folder)["albumList2"][
        "album"
    ]
    album = feishin.getAlbum(id=next(album["id"] for album in albums if album["name"] == "First Light"))["album"]
    assert (album["songCount"], album["year"], album["genres"]) == (3, 2019, [{"name": "Folk"}])
    assert feishin.getArtist(id=album["artistId"])["artist"]["albumCount"] == 1
    feishin.getArtistInfo(id=album["artistId"], count=10)
    song = album["song"][1]["id"]
    assert feishin.raw("getCoverArt", id=album["coverArt"], size=300).headers["Content-Type"].startswith("image/")
    assert feishin.raw("stream", id=song, headers={"Range": "bytes=0-"}).content == server.audio_of[song]
    feishin.scrobble(id=song, submission="true")
    feishin.setRating(id=song, rating=5)
    assert feishin.getTopSongs(artist="Ana Ruiz")["topSongs"]["song"][0]["userRating"] == 5
    playlist = feishin.createPlaylist(name="New")["playlist"]["id"]
    feishin.updatePlaylist(playlistId=playlist, songIdToAdd=ids(album["song"]))
    assert [one["songCount"] for one in feishin.getPlaylists()["playlists"]["playlist"] if one["id"] == playlist] == [3]


def test_symfonium(server, reader):
    """Syncs by searching for two quotation marks, one kind at a time, until a page is empty."""
    symfonium, synced = reader.at(server.url, client="Symfonium", version="1.13.0"), {}
    for kind in ("artist", "album", "song"):
        synced[kind] = []
        counts = {"artistCount": 0, "albumCount": 0, "songCount": 0, f"{kind}Count": 2}
        while page := symfonium.search3(query='""', **counts, **{f"{kind}Offset": len(synced[kind])})["searchResult3"][
            kind
        ]:
            synced[kind] += page
    assert sorted(ids(synced["song"])) == sorted(server.ids)
    assert sorted({song["albumId"] for song in synced["song"]}) == sorted(ids(synced["album"]))
    assert {artist["id"] for song in synced["song"] for artist in song["artists"]} == set(ids(synced["artist"]))
    with server.connect() as connection:  # the quotation marks are not always escaped
        connection.sendall(
            f'GET /rest/search3.view?apiKey={reader.password}&v=1.13.0&c=S&query="" HTTP/1.0\r\n\r\n'.encode()
        )
        assert connection.makefile("rb").read().count(b"<song ") == len(server.ids)


def test_report_the_validated_responses(server, reader, capsys, record_property):
    """Last in this file: the client validated each JSON response as it came."""
    if not subsonic.SCHEMAS:
        pytest.skip("set KADENZA_OPENSUBSONIC_SCHEMAS to the openapi folder of the OpenSubsonic specification")
    for file in (subsonic.SCHEMAS / "endpoints").glob("*.json"):
        assert "no such Subsonic endpoint" not in App(server.url).call(file.stem).get("error", {}).get("message", "")
    with pytest.raises(Exception, match="is not valid|required property"):
        subsonic.validator_of("getSong").validate({"subsonic-response": reader.ping()})
    record_property("validated_responses", subsonic.validated.total())
    with capsys.disabled():
        print(f"\n{subsonic.validated.total()} JSON responses of {len(subsonic.validated)} endpoints match the schemas")
