# SPDX-License-Identifier: AGPL-3.0-or-later
"""What is read from the tags of one file, in several containers."""
import os
import struct
import zlib

import mutagen.apev2
import pytest
from fixtures import collection, formats, mp3
from fixtures.collection import add_frames, convert, legacy_track, retag, track
from kadenza import REPOSITORY, assert_problem
from mutagen import id3
from subsonic import new_app

RUSSIAN = ("Последний трамвай", "Ночной дозор", "Окраина")


def names(song):
    return song["title"], song["artist"], song["album"]


def test_legacy_text_in_id3v1_riff_info_and_vorbis_comments(new_node, tmp_path):
    node = new_node()
    assert names(node.stored(mp3.melody(1) + collection.id3v1(*RUSSIAN, "koi8-r"))) == RUSSIAN
    collection.wav(tmp_path / "source.wav")
    for name, encoding, texts in (
        ("a.wav", "cp1252", ("Corazón", "Peña", "Niño")),
        ("a.flac", "cp1251", ("Белая ночь", "Причал", "Море")),
        ("a.wv", "cp1250", ("Żółte łąki", "Mgła", "Jesień")),
    ):
        options = [
            word
            for key, text in zip(("title", "artist", "album"), texts)
            for word in ("-metadata", f"{key}={os.fsdecode(text.encode(encoding))}")
        ]
        assert names(node.stored(convert(tmp_path / "source.wav", tmp_path / name, *options))) == texts


def test_unicode_tags_stay_unless_they_are_garbled(node, tmp_path):
    assert node.stored(track(tmp_path / "a.flac", "Þú ert ÆØÅ", "Væ"))["title"] == "Þú ert ÆØÅ"
    garbled = "L’été à Genève".encode().decode("cp1252")
    assert node.stored(track(tmp_path / "b.flac", garbled, "Twice Encoded"))["title"] == "L’été à Genève"


def test_the_encoding_parameter(node, tmp_path):
    path = legacy_track(tmp_path / "a.mp3", "cp1253", "Ώρα", "Named Encoding", "A")
    assert node.stored(path, encoding="windows-1253")["title"] == "Ώρα"
    assert_problem(node.upload(path, encoding="klingon"), 400, "invalid_argument")
    assert_problem(node.upload(path, encoding="utf-16"), 400, "invalid_argument")


@pytest.mark.parametrize("version", [3, 4])
def test_frames_behind_an_empty_one(node, version):
    frames = [
        (b"TPE2", b""),
        (b"TIT2", b"\0Gap %d" % version),
        (b"TPE1", b"\0Frames"),
        (b"TALB", b"\0Kept"),
        (b"TOPE", b""),
        (b"TRCK", b"\x004"),
        (b"APIC", b"\0image/jpeg\0\3\0" + formats.cover_jpeg(50)),
    ]
    size = mp3.synchsafe if version == 4 else lambda number: struct.pack(">I", number)
    body = b"".join(name + size(len(data)) + b"\0\0" + data for name, data in frames)
    song = node.stored(b"ID3" + bytes([version, 0, 0]) + mp3.synchsafe(len(body)) + body + mp3.melody(version))
    assert (song["album"], song["track"], collection.cover(node, song)) == ("Kept", 4, formats.cover_jpeg(50))


@pytest.mark.parametrize("kind", ["flac", "mp3", "m4a", "opus"])
def test_repeated_values_and_several_artists(node, tmp_path, kind):
    song = node.stored(
        track(tmp_path / f"1.{kind}", [kind, kind], ["Mira & the Owls", "Mira & the Owls"], ["", "Once"])
    )
    assert names(song) == (kind, "Mira & the Owls", "Once")
    assert [artist["name"] for artist in song["artists"]] == ["Mira & the Owls"]
    for number, credit in enumerate((["Mira Sol", "AB/CD"], "Mira Sol; AB/CD", "Mira Sol ft. AB/CD")):
        song = node.stored(track(tmp_path / f"{number}x.{kind}", f"Duet {kind} {number}", credit, "Duets"))
        assert [artist["name"] for artist in song["artists"]] == ["Mira Sol", "AB/CD"]


@pytest.mark.parametrize("kind", ["flac", "mp3", "m4a", "wma"])
def test_sort_names_ids_gains_and_lyrics(node, tmp_path, kind):
    release, words = "0a0a0a0a-1111-4222-8333-444444444444", "First line\nSecond line"
    path = track(tmp_path / f"a.{kind}")
    file = mutagen.File(path)
    if kind == "mp3":
        add_frames(
            path,
            id3.TIT2(3, kind),
            id3.TPE1(3, "Ana Paz"),
            id3.TSOP(3, "Paz, Ana"),
            id3.TSST(3, "Live"),
            id3.TXXX(3, "MusicBrainz Album Id", release),
            id3.TXXX(3, "replaygain_track_gain", "+1.50 dB"),
            id3.USLT(3, "eng", "described", words),
        )
    else:
        free = "----:com.apple.iTunes:"
        keys = {
            "flac": (
                "title",
                "artist",
                "artistsort",
                "discsubtitle",
                "musicbrainz_albumid",
                "replaygain_track_gain",
                "unsyncedlyrics",
            ),
            "m4a": (
                "©nam",
                "©ART",
                "soar",
                free + "DISCSUBTITLE",
                free + "MusicBrainz Album Id",
                free + "replaygain_track_gain",
                "©lyr",
            ),
            "wma": (
                "Title",
                "Author",
                "WM/ArtistSortOrder",
                "WM/SetSubTitle",
                "MusicBrainz/Album Id",
                "replaygain_track_gain",
                "WM/Lyrics",
            ),
        }
        for key, value in zip(keys[kind], (kind, "Ana Paz", "Paz, Ana", "Live", release, "+1.50 dB", words)):
            file[key] = [value.encode() if key.startswith(free) else value]
        file.save()
    song = node.stored(path)
    assert [song[key] for key in ("artist_sort", "disc_subtitle", "musicbrainz_release", "track_gain_db")] == [
        "Paz, Ana",
        "Live",
        release,
        1.5,
    ]
    assert collection.lyrics(node, song) == ["First line", "Second line"]


@pytest.mark.parametrize("header", [b"\0\0\0\6" + bytes(6), b"\0\0\0\x0a\x80" + bytes(5) + b"CRC!"],
                         ids=["plain", "crc"])
def test_an_extended_header_of_id3v23(node, header):
    frames = [(b"TIT2", b"\0A title of more than thirty bytes %d" % len(header)),
              (b"TPE1", b"\0New"), (b"TALB", b"\0Kept")]
    body = header + b"".join(name + struct.pack(">I", len(data)) + b"\0\0" + data for name, data in frames)
    old = collection.id3v1("Cut short", "Old", "Old", "ascii")
    song = node.stored(b"ID3\3\0\x40" + mp3.synchsafe(len(body)) + body + mp3.melody(900 + len(header)) + old)
    assert names(song) == (f"A title of more than thirty bytes {len(header)}", "New", "Kept")


def test_the_names_that_foobar2000_gives_its_tags(node, tmp_path):
    path = track(tmp_path / "a.flac", "Foobar", "Ana Paz")
    song = node.stored(retag(path, **{"ORIGINAL RELEASE DATE": "1971-03-02", "ARTISTSORTORDER": "Paz, Ana"}))
    assert (song["original_date"], song["artist_sort"]) == ("1971-03-02", "Paz, Ana")


@pytest.mark.parametrize("version, written, composers", [
    (3, "Ana Paz/Teo Lind", ["Ana Paz", "Teo Lind"]), (3, "Sol/Luna", ["Sol/Luna"]), (4, "Mar/Cielo", ["Mar/Cielo"]),
    (3, "N/A", ["N/A"]), (3, "AC/DC/Bon Scott/M/A/R/R/S", ["AC/DC", "Bon Scott", "M/A/R/R/S"]),
    (3, "Jay Z/DJ Sol/RZ", ["Jay Z", "DJ Sol", "RZ"]), (3, "周杰/方文", ["周杰", "方文"]),
    (3, "Ana Paz (words/music)/Teo Lind", ["Ana Paz (words/music)", "Teo Lind"])])
def test_id3v23_joins_composers_with_slashes(node, tmp_path, version, written, composers):
    path = add_frames(track(tmp_path / "a.mp3", written, "Sol/Luna"), id3.TCOM(3, written), version=version)
    assert node.stored(path)["composers"] == composers


def test_a_huge_composer_tag_of_slashes_does_not_stop_an_upload(node, tmp_path):
    path = add_frames(track(tmp_path / "a.mp3", "Slashes", "Sol"), id3.TCOM(3, "a/" * 1_000_000), version=3)
    assert node.stored(path)["composers"][0].startswith("a/a/a")


@pytest.mark.parametrize("frames, work", [
    pytest.param([], "", id="beets"),
    pytest.param([id3.TXXX(3, "WORK", "Requiem")], "Requiem", id="beets with a work"),
    pytest.param([id3.MVNM(3, "Allegro")], "Evening", id="itunes"),
])
def test_a_grouping_is_no_work(node, tmp_path, frames, work):
    path = add_frames(track(tmp_path / "a.mp3", f"Grouped {work}", "Frames"), id3.TIT1(3, "Evening"), *frames)
    assert node.stored(path).get("work", "") == work


def test_apps_get_every_release_type_and_isrc_but_no_guess(new_node, tmp_path):
    node = new_node()
    app = new_app(node, "ben")
    codes = ["ESA011234567", "ESA017654321"]
    types = ["ep", "soundtrack"]
    tagged = node.stored(track(tmp_path / "a.flac", "One", "Ana", "Score", releasetype=types, isrc=codes))
    plain = node.stored(track(tmp_path / "b.flac", "Two", "Ana", "Plain"))
    album = app.getAlbum(id=tagged["album_id"])["album"]
    assert (album["releaseTypes"], album["song"][0]["isrc"]) == (["EP", "Soundtrack"], codes)
    cover = id3.APIC(3, "image/png", 3, "", collection.picture(tmp_path / "cover.png", "red"))
    types = id3.TXXX(3, "MusicBrainz Album Type", ["album", "remix"])
    node.stored(add_frames(track(tmp_path / "c.mp3", "Three", "Ana", "Covered"), cover, types))
    node.stored(track(tmp_path / "d.flac", "Four", "Ana", "Known", releasetype="album",
                      musicbrainz_albumid="11111111-2222-3333-4444-555555555555"))
    for listed in (app.getArtist(id=plain["artist_id"])["artist"], app.getAlbumList2(type="newest")["albumList2"],
                   app.search3(query="")["searchResult3"]):
        assert {one["name"]: one["releaseTypes"] for one in listed["album"]} == {
            "Score": ["EP", "Soundtrack"], "Plain": [], "Covered": ["Album", "Remix"], "Known": ["Album"]}


def test_ac3_needs_a_container_as_the_manual_says(node, tmp_path):
    collection.wav(tmp_path / "a.wav", 1)
    plain, contained = (convert(tmp_path / "a.wav", tmp_path / name, "-c:a", "ac3") for name in ("a.ac3", "a.mka"))
    assert node.upload(plain, title="Plain", artist="Dolby").status_code == 415
    assert node.stored(contained, title="Contained", artist="Dolby")["duration_ms"] > 0
    assert "AC-3 only in" in (REPOSITORY / "docs/reference/music-files.md").read_text()


def test_timed_lyrics_and_opus_gain(node, tmp_path):
    path = add_frames(
        track(tmp_path / "a.mp3", "Timed", "Frames"), id3.SYLT(3, "eng", 2, 1, "", [("One", 100), ("Two", 61500)])
    )
    lines = node.json(f"/songs/{node.stored(path)['id']}/lyrics")["lines"]
    assert [(line["start_ms"], line["text"]) for line in lines] == [(100, "One"), (61500, "Two")]
    assert node.stored(track(tmp_path / "a.opus", "Gain", "Frames", r128_track_gain="-2048"))["track_gain_db"] == -3


@pytest.mark.parametrize("title, artist", [("Track01", ""), ("Pista 7", "Artista desconocido"), ("", "<Unknown>")])
def test_placeholders_are_missing_tags(node, title, artist):
    answer = node.upload(mp3.tune(5, title=title, artist=artist))
    assert assert_problem(answer, 422, "missing_tags")["missing"] == ["title", "artist"]


@pytest.mark.parametrize("title, artist", [("Track 3", "Somebody Real"), ("Untitled", "Unknown Artist")])
def test_one_placeholder_is_accepted_with_a_warning(node, next_tune, title, artist):
    answer = node.upload(next_tune(title=title, artist=artist)).json()
    assert (answer["song"]["title"], answer["song"]["artist"]) == (title, artist)
    assert "is a placeholder" in answer["warnings"][0]


def test_warnings_name_a_wrong_length_and_a_cover_past_the_limit(node, next_tune, tmp_path):
    collection.wav(tmp_path / "a.wav", 20, 8000)
    audio = convert(tmp_path / "a.wav", tmp_path / "a.mp3", "-b:a", "32k").read_bytes()
    assert "states 20" in node.upload(audio[:-2500], title="Shortened", artist="Warnings").json()["warnings"][0]
    header = b"IHDR" + struct.pack(">IIBBBBB", 10000, 10000, 8, 0, 0, 0, 0)
    huge = b"\x89PNG\r\n\x1a\n" + struct.pack(">I", 13) + header + struct.pack(">I", zlib.crc32(header))
    answer = node.upload(next_tune(cover=huge)).json()
    assert "80 million pixels" in answer["warnings"][0] and answer["song"]["cover_hash"] is None


@pytest.mark.parametrize("kind", ["mp3", "flac", "m4a", "ogg"])
def test_retagging_keeps_the_audio_the_same(node, tmp_path, kind):
    path = track(tmp_path / f"a.{kind}", f"Retagged {kind}", "Same Audio", "Kept", date=1990)
    node.stored(path)
    retag(path, date=1991)
    if kind == "mp3":
        tag = mutagen.apev2.APEv2()
        tag["MP3GAIN_MINMAX"] = "1,2" * 500
        tag.save(path)
        path.write_bytes(path.read_bytes() + collection.id3v1("", "", "", "ascii"))
    answer = node.upload(path).json()
    assert (answer["same_audio"], answer["differences"]) == (True, ["year"])
