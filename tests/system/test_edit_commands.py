# SPDX-License-Identifier: AGPL-3.0-or-later
"""kadenza song and kadenza album, and their corrections through export and upload."""
import pytest
from fixtures import collection, formats
from fixtures.collection import cover, lyrics, picture, track


@pytest.fixture
def pair(node, next_tune, request):
    return [
        node.stored(next_tune(artist="Editor", album=request.node.name, title=f"Take {number}", track=number))
        for number in (1, 2)
    ]


def test_editing_a_song_and_an_album(node, pair):
    song = node.cli_json(
        "song",
        "edit",
        pair[0]["id"],
        "--title",
        "Año",
        "--track",
        "",
        "--genre",
        "Jazz",
        "--genre",
        "Soul",
        "--set",
        "bpm=90",
    )
    assert (song["id"], song["title"], song["genres"], song["bpm"]) == (pair[0]["id"], "Año", ["Jazz", "Soul"], 90)
    assert not song["track"] and "Año" in node.cli("song", "show", song["id"]).stdout
    album = node.cli_json("album", "edit", song["album_id"], "--title", "Renamed Takes", "--year", "1959")
    assert [(item["album"], item["year"]) for item in album["songs"]] == [("Renamed Takes", 1959)] * 2


def test_mistakes_are_usage_errors(node, pair):
    song = pair[0]["id"]
    for words in (
        ["edit", song],
        ["edit", song, "--year", "soon"],
        ["edit", song, "--set", "mood=sad"],
        ["edit", "../x", "--year", "1"],
        ["cover", song],
        ["cover", song, "a.jpg", "--clear"],
    ):
        assert node.cli("song", *words).returncode == 2, words
    assert node.cli_json("song", "remove", "a" * 52, expect=1)["error"]["code"] == "not_found"


def test_covers_and_lyrics(node, pair, tmp_path):
    front = picture(tmp_path / "front.png", "red")
    node.cli_json("album", "cover", pair[0]["album_id"], tmp_path / "front.png")
    node.cli_json("song", "cover", pair[1]["id"], "--clear")
    assert [cover(node, song) for song in pair] == [front, None]
    (tmp_path / "a.txt").write_bytes("Canción de cuna\r\npara un niño".encode("cp1252"))
    node.cli_json("song", "lyrics", pair[0]["id"], tmp_path / "a.txt")
    assert lyrics(node, pair[0]) == ["Canción de cuna", "para un niño"]


def test_replacing_and_reverting_audio(node, pair, tmp_path):
    better = track(tmp_path / "better.flac")
    song = node.cli_json("song", "replace", pair[0]["id"], better)
    assert (song["title"], node.audio(pair[0]["id"]).content) == ("Take 1", better.read_bytes())
    assert node.cli_json("song", "revert", song["id"])["audio_hash"] == pair[0]["audio_hash"]


def test_a_removed_song_returns_only_when_asked(new_node, tmp_path):
    node = new_node()
    track(tmp_path / "1.mp3", "Gone", "Editor", "Bin")
    song = node.cli_json("upload", tmp_path)["files"][0]["song"]
    for kind, key in (("song", "id"), ("album", "album_id")):
        assert f"kadenza {kind} restore {song[key]}" in node.cli(kind, "remove", song[key]).stdout
        assert song["id"] in node.cli("song", "removed").stdout
        assert node.cli_json("upload", tmp_path)["removed"] == 1 and not collection.songs(node)
        node.cli_json(kind, "restore", song[key])
        assert node.cli_json("song", "removed") == {"songs": []}
    node.cli_json("song", "remove", song["id"])
    node.cli_json("upload", tmp_path, "--restore")
    assert collection.songs(node)["Gone"]["id"] == song["id"]


def library(node):
    ignored = {"id", "first_stored", "corrected", "generation", "owner"}
    listed = (
        {key: value for key, value in song.items() if key not in ignored}
        for song in node.json("/songs", limit=500)["items"]
    )
    return sorted(listed, key=lambda song: song["audio_hash"])


def test_export_then_upload_reproduces_the_library(new_node, tmp_path, next_tune):
    source, music = new_node(), tmp_path / "music"
    for year, titles in ((1981, ["Air", "Air"]), (1999, ["Air", "Fire"])):
        for number, title in enumerate(titles, 1):
            track(music / f"{year}/{number}.mp3", title, "Faro", "Faro", tracknumber=number, date=year)
    for number, artist in enumerate(["Uno", "Dos feat. Tres"], 1):
        track(music / f"mix/{number}.mp3", f"Mix {number}", artist, "Sampler", tracknumber=number)
    track(music / "plain/1.mp3", "Plain", "Uno", "Untouched", tracknumber=1)
    front = picture(music / "plain/folder.png", "green")
    (music / "plain/1.lrc").write_text("[00:00.20]Words\n")
    track(music / "Guessed/Folder/03 Name.mp3")
    source.cli_json("upload", music, "--guess")
    wrong = source.stored(next_tune(title="Wrong", artist="Typo", album="Oops", year=1900, cover=formats.cover_jpeg()))
    source.cli_json(
        "song", "edit", wrong["id"], "--title", "Right", "--artist", "Uno", "--year", "", "--set", "disc_subtitle=Live"
    )
    source.cli_json("song", "cover", wrong["id"], "--clear")
    source.cli_json("song", "cover", collection.songs(source)["Mix 1"]["id"], music / "plain/folder.png")

    exported = tmp_path / "export"
    source.cli_json("export", exported)
    assert sorted(path.name for path in (exported / "Uno/Untouched").iterdir()) == [
        "01 Plain.lrc",
        "01 Plain.mp3",
        "cover.png",
    ]
    assert (exported / "Uno/Untouched/cover.png").read_bytes() == front
    written = {path: path.stat().st_mtime_ns for path in exported.rglob("*") if path.is_file()}
    source.cli_json("export", exported)
    assert written == {path: path.stat().st_mtime_ns for path in exported.rglob("*") if path.is_file()}

    copy = new_node()
    assert copy.cli_json("upload", exported)["left_out"] == {".json": 1}  # the personal data, with the dates added
    assert library(copy) == library(source)
    again = source.cli_json("upload", exported)
    assert (again["already_there"], again["tags_differ"]) == (9, 0)
