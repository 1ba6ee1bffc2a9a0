# SPDX-License-Identifier: AGPL-3.0-or-later
"""Credits, lists of names and genres, pictures and lyrics, as several containers have them."""
import io
import random
import struct

import mutagen
import pytest
from fixtures import collection
from fixtures.collection import add_frames, convert, track
from kadenza import BINARY, assert_problem, wait_until
from listening import User
from mutagen import apev2, asf, id3, mp4
from PIL import Image, ImageOps
from subsonic import new_app

CREDITS = {"conductors": ["Runa Eklund"], "performers": ["Piet Okafor (oboe)"], "work": "Nocturnal Suite",
           "comment": "Second pressing", "original_date": "1974", "album_version": "mono"}


def vorbis(path, **tags):
    file = mutagen.File(track(path))
    file.update(tags)
    file.save()
    return path


def names(artists):
    return [artist["name"] for artist in artists]


def with_credits(path, title):
    file = mutagen.File(track(path))
    if path.suffix == ".mp3":
        return add_frames(
            path, id3.TIT2(1, title), id3.TPE1(1, "Harbour Winds"), id3.TPE3(1, "Runa Eklund"), id3.TIT1(1, "Mine"),
            id3.IPLS(1, [["oboe", "Piet Okafor"], ["producer", "Al Desk"]]), id3.TORY(1, "1974"),
            id3.TXXX(1, "WORK", "Nocturnal Suite"), id3.TXXX(1, "ALBUMVERSION", "mono"),
            id3.COMM(1, "eng", "iTunNORM", "0000"), id3.COMM(1, "eng", "", "Second pressing"), version=3)
    plain = {"PERFORMER": "Piet Okafor (oboe)", "ALBUMVERSION": "mono"}
    if path.suffix == ".m4a":
        plain |= {"CONDUCTOR": "Runa Eklund", "originalyear": "1974"}
        tags = {"©nam": title, "©ART": "Harbour Winds", "©wrk": "Nocturnal Suite", "©cmt": "Second pressing"}
        tags |= {f"----:com.apple.iTunes:{key}": [mp4.MP4FreeForm(text.encode())] for key, text in plain.items()}
    elif path.suffix == ".wma":
        tags = plain | {"Title": title, "Author": "Harbour Winds", "WM/Conductor": "Runa Eklund",
                        "WM/Work": "Nocturnal Suite", "WM/OriginalReleaseYear": "1974",
                        "Description": "Second pressing"}
    else:
        tags = plain | {"TITLE": title, "ARTIST": "Harbour Winds", "CONDUCTOR": "Runa Eklund",
                        "WORK": "Nocturnal Suite", "ORIGINALDATE": "1974-00-00", "COMMENT": "Second pressing"}
    file.update(tags)
    file.save()
    return path


@pytest.mark.parametrize("kind", ["flac", "mp3", "m4a", "wma", "wv"])
def test_credits_are_read_and_found(node, tmp_path, kind):
    song = node.stored(with_credits(tmp_path / f"a.{kind}", f"Prelude {kind}"))
    assert {field: song[field] for field in CREDITS} == CREDITS
    for words in ("eklund", "okafor", "nocturnal suite"):
        wait_until(lambda: node.finds(song, words), f"{words} finds the song")  # noqa: B023


def test_credits_are_corrected_and_reach_apps(node, tmp_path):
    song = node.stored(with_credits(tmp_path / "a.flac", "Corrected"), album="Corrected Credits")
    path = f"/songs/{song['id']}"
    assert_problem(node.request("PATCH", path, json={"original_date": "1974-13"}), 400, "invalid_argument")
    edits = {"conductors": ["Vera Quill"], "original_date": "1973-08-09", "album_artists": ["Ode", "Lark"]}
    song = node.request("PATCH", path, json=edits).json()
    wait_until(lambda: node.finds(song, "vera quill"), "the new conductor finds the song")
    app = new_app(node, "credits-reader")
    album = app.getAlbum(id=app.getSong(id=song["id"])["song"]["albumId"])["album"]
    assert (album["originalReleaseDate"], album["version"]) == ({"year": 1973, "month": 8, "day": 9}, "mono")
    child = album["song"][0]
    assert names(album["artists"]) == names(child["albumArtists"]) == ["Ode", "Lark"]
    assert (child["works"], child["comment"]) == ([{"name": "Nocturnal Suite"}], "Second pressing")
    assert [(one["role"], one.get("subRole"), one["artist"]["name"]) for one in child["contributors"]] == [
        ("conductor", None, "Vera Quill"), ("performer", "oboe", "Piet Okafor")]


def test_album_artists(node, tmp_path):
    both, credit = ["AB/CD", "Noor Aziz"], "AB/CD with Noor Aziz"
    joined = [id3.TXXX(1, key, both) for key in ("ARTISTS", "ALBUMARTISTS")]
    for path in (
        vorbis(tmp_path / "a.flac", title="A", album="Repeated", artist=both, albumartist=both),
        vorbis(tmp_path / "b.opus", title="B", album="Listed", artist=credit, artists=both, albumartist=credit,
               albumartists=both),
        add_frames(track(tmp_path / "c.mp3"), id3.TIT2(1, "C"), id3.TALB(1, "Slashes"), id3.TPE1(1, credit),
                   id3.TPE2(1, credit), *joined, version=3),
    ):
        song = node.stored(path)
        assert names(song["album_artists"]) == both
    for artist in song["album_artists"]:
        albums = node.json(f"/artists/{artist['id']}")["albums"]
        assert [album["title"] for album in albums] == ["Listed", "Repeated", "Slashes"]


def test_names_that_look_like_lists_or_differ_in_a_hyphen(node, tmp_path):
    for number, name in enumerate(("Up;Down", "Fog / Horn")):
        song = node.stored(vorbis(tmp_path / f"{number}.flac", title="T", album="B", artist=name, artists=name,
                                  albumartist=name))
        assert (names(song["artists"]), song["album_artists"]) == ([name], [])
    songs = [node.stored(track(tmp_path / f"{ord(dash)}.mp3", "T", f"Anne{dash}Lise")) for dash in "-\u2010\u2013"]
    assert len({song["artist_id"] for song in songs}) == 1


@pytest.mark.parametrize("tag, genres", [
    ("Blues,Drum & Bass", ["Blues", "Drum & Bass"]), ("Soca/Zouk", ["Soca", "Zouk"]),
    ("Jazz, Folk, World, & Country", ["Jazz", "Folk, World, & Country"]), ("R&B/Soul", ["R&B/Soul"]),
    ("Stage, Screen, and Radio", ["Stage, Screen, and Radio"]), ("Waltz 3/4", ["Waltz 3/4"])])
def test_genre_lists(node, tmp_path, tag, genres):
    assert node.stored(track(tmp_path / "a.mp3", tag, "Genres", genre=tag))["genres"] == genres


def test_covers_in_ape_and_asf_tags(node, tmp_path):
    small = collection.picture(tmp_path / "small.png", "teal")
    file = mutagen.File(track(tmp_path / "a.wv", "Ape Cover", "Covers"))
    file["Cover Art (Front)"] = apev2.APEValue(b"no extension\0" + small, apev2.BINARY)
    file.save()
    assert collection.cover(node, node.stored(tmp_path / "a.wv")) == small

    Image.frombytes("RGB", (170, 170), random.Random(5).randbytes(3 * 170 * 170)).save(tmp_path / "large.png")
    large = (tmp_path / "large.png").read_bytes()
    assert len(large) > 1 << 16
    file = mutagen.File(track(tmp_path / "b.wma"))
    head = b"\3" + struct.pack("<I", len(large)) + "image/png\0front\0".encode("utf-16-le")
    file.update({"Title": "Asf Cover", "Author": "Covers", "WM/Picture": asf.ASFByteArrayAttribute(head + large)})
    file.save()
    assert collection.cover(node, node.stored(tmp_path / "b.wma")) == large


@pytest.mark.parametrize("codec, name", [("flac", "mp4flac"), ("libopus", "mp4opus"), ("eac3", "mp4"), ("ac3", "mp4")])
def test_other_codecs_in_mp4(node, tmp_path, codec, name):
    collection.wav(tmp_path / "a.wav", 1)
    path = convert(tmp_path / "a.wav", tmp_path / "a.m4a", "-c:a", codec, "-strict", "-2", "-f", "mp4",
                   "-metadata", f"title={codec}", "-metadata", "artist=Boxed")
    song = node.stored(path)
    assert song["format"] == name and song["duration_ms"] == pytest.approx(1000, abs=70)
    transcoded = node.get(f"/songs/{song['id']}/transcode", params={"format": "mp3"})
    assert transcoded.ok and len(transcoded.content) > 5000


@pytest.mark.parametrize("stated, expected", [(1060, 1060), (2500, pytest.approx(1000, abs=50))])
def test_a_wma_file_lasts_as_long_as_its_header_says_if_its_last_packet_can(node, tmp_path, stated, expected):
    """Microsoft's encoders write packets of a second and more, whose end only the header has."""
    collection.wav(tmp_path / "a.wav", 1)
    data = bytearray(convert(tmp_path / "a.wav", tmp_path / "a.wma").read_bytes())
    play_duration = data.index(bytes.fromhex("a1dcab8c47a9cf118ee400c00c205365")) + 64
    preroll_ms, = struct.unpack_from("<Q", data, play_duration + 16)
    struct.pack_into("<Q", data, play_duration, (preroll_ms + stated) * 10_000)
    assert node.stored(bytes(data), title=f"Packet {stated}", artist="Asf")["duration_ms"] == expected


def timed_lines(node, song):
    return [(line["start_ms"], line["text"]) for line in node.json(f"/songs/{song['id']}/lyrics")["lines"]]


@pytest.mark.parametrize("entries", [
    [("Mor", 100), ("ning ", 200), ("tide", 300), ("\nLow", 900), (" sun", 950)],
    [("Mor", 100), ("ning", 200), (" tide\n", 300), ("Low ", 900), ("sun\n", 950)],
    [("Morning tide\n", 100), ("Low sun", 900)], [("Morning tide", 100), ("Low sun", 900)]])
def test_sylt_syllables_make_lines_and_chords_are_no_lyrics(node, tmp_path, entries):
    chords = id3.SYLT(3, "eng", 2, 5, "a", [("Am", 0)])
    path = add_frames(track(tmp_path / "a.mp3", repr(entries), "Sylt"), chords, id3.SYLT(3, "eng", 2, 1, "b", entries))
    assert timed_lines(node, node.stored(path)) == [(100, "Morning tide"), (900, "Low sun")]


def test_chords_leave_plain_lyrics_alone(node, tmp_path):
    frames = id3.SYLT(3, "eng", 2, 5, "", [("Am", 0)]), id3.USLT(3, "eng", "", "Only words")
    song = node.stored(add_frames(track(tmp_path / "a.mp3", "Chords", "Sylt"), *frames))
    assert collection.lyrics(node, song) == ["Only words"]


def test_forms_of_lrc_timestamps(node, tmp_path):
    text = "[00:02,25]one [00:02,75] two[00:03.00]\n[00:04.00] [00:06:50] again [x2]\n[1:00:01.5]late"
    song = node.stored(vorbis(tmp_path / "a.flac", title="Forms", artist="Lrc", lyrics=text))
    assert timed_lines(node, song) == [(2250, "one two"), (4000, "again [x2]"), (6500, "again [x2]"), (3601500, "late")]


@pytest.mark.parametrize("kind, orientation", [("JPEG", value) for value in range(2, 9)] + [("PNG", 6), ("WEBP", 8)])
def test_thumbnails_are_upright(node, tmp_path, kind, orientation):
    image, exif, stored = Image.new("L", (256, 128)), Image.Exif(), io.BytesIO()
    image.paste(255, (0, 0, 128, 64))
    exif[0x112] = orientation
    image.convert("RGB").save(stored, kind, exif=exif.tobytes())
    path = add_frames(track(tmp_path / "a.mp3", f"{kind} {orientation}", "Exif"), id3.APIC(data=stored.getvalue()))
    thumbnail = Image.open(io.BytesIO(node.get(f"/songs/{node.stored(path)['id']}/cover", params={"size": 96}).content))

    def shape(picture):
        return picture.width > picture.height, [value > 128 for value in picture.convert("L").resize((2, 2)).getdata()]

    assert shape(thumbnail) == shape(ImageOps.exif_transpose(Image.open(stored)))


def test_the_picture_of_an_artist(node, tmp_path):
    folder = tmp_path / "Portrayed"
    track(folder / "Sitting/01.mp3", "Pose", "Portrayed", "Sitting")
    collection.picture(folder / "Sitting/cover.png", "red")
    picture = collection.picture(folder / "artist.png", "blue", side=200)
    node.cli_json("upload", folder)
    artist = node.search("portrayed")["artists"][0]
    path = f"/artists/{artist['id']}/picture"
    answer = node.get(path, params={"v": artist["picture_hash"]})
    assert answer.content == picture and "immutable" in answer.headers["Cache-Control"]
    assert node.get(path, headers={"If-None-Match": answer.headers["ETag"]}).status_code == 304
    assert Image.open(io.BytesIO(node.get(path, params={"size": 96}).content)).width < 200
    app = new_app(node, "picture-viewer")
    listed = app.search3(query="portrayed")["searchResult3"]["artist"][0]
    assert app.raw("getCoverArt", id=listed["coverArt"]).content == picture

    picture = collection.picture(folder / "artist.png", "green")
    node.cli_json("upload", "--update", folder)
    assert node.get(path).content == picture


def test_albums_by_who_added_them(node, tmp_path):
    user = User.create(node, "collector", "uploader")
    song = user.request("POST", "/songs", data=track(tmp_path / "a.mp3", "T", "Owned", "Mine").read_bytes()).json()
    node.stored(track(tmp_path / "b.mp3", "T", "Owned", "Not Mine"))
    albums = node.json("/albums", added_by="collector")["items"]
    assert [(album["id"], album["added_by"]) for album in albums] == [(song["song"]["album_id"], "collector")]
    assert "collector" in node.json("/totals")["contributors"]


def test_songs_of_the_second_release_gain_credits_and_keep_ids_and_stars(new_node, second_released_binary, tmp_path):
    node = new_node(binary=second_released_binary, standalone=True)
    both = ["Ida Berg", "Max Roth"]
    duet = node.stored(vorbis(tmp_path / "a.flac", title="A", album="Pair", artist=both, albumartist=both,
                              conductor="Runa Eklund", genre="Soca, Zouk", date="1990", lyrics="Embedded"), year=1991)
    solo = node.stored(track(tmp_path / "b.mp3", "B", "Anne\u2010Lise", "Solo"))
    pair = node.json(f"/albums/{duet['album_id']}")
    user = User.create(node, "fan")
    for path in (f"/artists/{pair['artist_id']}", f"/artists/{solo['artist_id']}", f"/albums/{pair['id']}"):
        user.do("PUT", f"{path}/star")
    node.stop()
    node.binary = BINARY
    node.start()
    wait_until(lambda: node.finds(duet, "eklund"), "the song is read again and indexed")
    now = node.json(f"/songs/{duet['id']}")
    assert (now["album_id"], now["year"], now["genres"], now["corrected"]) == (pair["id"], 1991, ["Soca", "Zouk"], [])
    assert node.finds(solo, "anne lise") and node.json(f"/songs/{solo['id']}")["album_id"] == solo["album_id"]
    assert sorted(names(user.items("/me/artists", order="starred"))) == ["Anne\u2010Lise", "Ida Berg"]
    assert [album["id"] for album in user.items("/me/albums", order="starred")] == [pair["id"]]
