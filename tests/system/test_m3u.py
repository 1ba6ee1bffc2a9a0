# SPDX-License-Identifier: AGPL-3.0-or-later
"""M3U files as players and people write them."""
import unicodedata
from urllib.parse import quote

import pytest
from fixtures import mp3
from kadenza import assert_problem
from listening import User, ids

LIBRARY = {
    "cancion": ("Canción del mar", "José Núñez", "Añoranza", 1),
    "why": ("Why? / Because: Yes", "AC/DC", "Live", 2),
    "studio": ("Harbour", "The Gulls", "Studio", 3),
    "live": ("Harbour", "The Gulls", "On Stage", 7),
    "tide": ("Tide", "Nina", "Kites", 6),
    "concert": ("Tide", "Nina", "Live at Leeds", 1),
    "title": ("Studio", "The Gulls", "Studio", 1),
    "dash": ("Night - Reprise", "The Gulls", "Studio", 9),
    "number": ("99 Kites", "Nina", "Kites", 4),
    "hash": ("#1 Fan", "Nina", "Kites", 5),
    "russian": ("Звезда", "Снег", "Зима", 1),
    "japanese": ("ソラ", "表現", "能力", 1),  # in Shift_JIS, three of these characters end in a backslash
}


@pytest.fixture(scope="module")
def user(new_module_node):
    node = new_module_node()
    user = User(node, node.token)
    user.songs = {key: node.stored(mp3.tune(seed, title=title, artist=artist, album=album, track=track))
                  for seed, (key, (title, artist, album, track)) in enumerate(LIBRARY.items())}
    for song in user.songs.values():
        node.finds(song, song["title"])
    return user


def imported(user, content, **params):
    """The keys of the songs that were found, and the answer."""
    answer = user.request("POST", "/playlists/import", data=content, params={"name": "Imported"} | params)
    assert answer.status_code == 201, answer.text
    keys = {song["id"]: key for key, song in user.songs.items()}
    return [keys[entry["song"]["id"]] for entry in user.playlist(answer.json()["playlist"])["entries"]], answer.json()


@pytest.mark.parametrize("text, key", [
    (r"C:\Users\Me\Music\José Núñez\Añoranza\01 Canción del mar.mp3", "cancion"),
    (r"\\nas\music\Jose Nunez - Cancion Del Mar.MP3", "cancion"),
    (unicodedata.normalize("NFD", "/Users/me/Music/José Núñez/Añoranza/01 Canción del mar.m4a"), "cancion"),
    ("file:///" + quote("home/me/José Núñez/Añoranza (1999)/01. Canción del mar.flac"), "cancion"),
    ('"D:\\Music\\Canción del mar.mp3"', "cancion"),
    ("../AC_DC/Live/02 Why_ _ Because_ Yes.mp3", "why"),
    ("ACDC - Why  Because Yes.mp3", "why"),
    ("Gulls, The/On Stage/07 - Harbour.ogg", "live"),
    ("The Gulls/Studio/1-03 Harbour.ogg", "studio"),
    ("The Gulls - Studio - 03 - Harbour.mp3", "studio"),
    ("the_gulls-on_stage-2004/07-the_gulls-harbour.mp3", "live"),
    ("The Gulls/Studio/Track 09.wav", "dash"),
    ("#EXTINF:1,The Gulls - Night - Reprise\nF00/ABCD.mp3", "dash"),
    ("#EXTINF:-1 tvg-name=\"a, b\",99 Kites - Nina\nhttp://old.example/stream?id=7", "number"),
    ("#extinf:1.04, Harbour\n#EXTART:The Gulls\n#EXTALB:On Stage\nx.mp3", "live"),
    ("Nina/Kites/04 99 Kites.mp3", "number"),
    ("#1 Fan.mp3", "hash"),
    ("Other Band/Other Album/03 Harbour.mp3", None),
    ("Other Band/Canción del mar.mp3", None),
    ("#EXTINF:200,Other Band - 99 Kites\n99 Kites.mp3", None),
    ("The Gulls/Studio/05 Harbour Lights.mp3", None),
    ("The Gulls - Studio - 06 - Missing.mp3", None),
    ("#EXTINF:200,José Núñez - Canción del mar\nx.mp3", None),
    ("José Núñez/Demos/02 Canción del mar.mp3", None),
    ("Nina/Hits/02 Tide.mp3", "tide"),
    ("Nina - Tide.mp3", "tide"),
    ("Nina/Live at Leeds/Tide.mp3", "concert"),
    ("Nina/Kites (Deluxe Edition)/06 Tide (2009 Remaster).mp3", "tide"),
    ("#EXTINF:200,Nina - Tide\nNina/Kites/06 Tide.mp3", None),
    ("#EXTINF:-1,Radio\nhttp://radio.example/live", None),
])
def test_an_entry_finds_its_song_or_none(user, text, key):
    assert imported(user, text.encode())[0] == ([key] if key else [])


@pytest.mark.parametrize("encoding, newline, key", [
    ("utf-8-sig", "\r\n", "cancion"), ("utf-16", "\r\n", "japanese"), ("utf-16-be", "\n", "russian"),
    ("cp1252", "\r\n", "cancion"), ("cp850", "\r\n", "cancion"), ("mac-roman", "\r", "cancion"),
    ("cp1251", "\r\n", "russian"), ("koi8-r", "\n", "russian"), ("shift_jis", "\r\n", "japanese"),
])
def test_encodings_and_line_ends(user, encoding, newline, key):
    title, artist, album, _ = LIBRARY[key]
    missing = f"D:\\{artist}\\{album}\\Missing.mp3"
    lines = ["#EXTM3U", "", f"D:\\{artist}\\{album}\\{title}.mp3  ", "# a comment", missing, "Nina - 99 Kites.mp3", ""]
    found, answer = imported(user, newline.join(lines).encode(encoding))
    assert found == [key, "number"]
    assert answer["unmatched"] == [{"line": 5, "text": missing}]


def test_an_encoding_can_be_named(user):
    _, report = imported(user, "Ωμέγα.mp3".encode("cp1253"), encoding="windows-1253")
    assert report["unmatched"] == [{"line": 1, "text": "Ωμέγα.mp3"}]
    answer = user.request("POST", "/playlists/import", data=b"a.mp3", params={"name": "x", "encoding": "klingon"})
    assert_problem(answer, 400, "invalid_argument")


@pytest.mark.parametrize("content, status", [
    (b"", 400), (b"[playlist]\nFile1=a.mp3\n", 400), (b"<?xml version='1.0'?><playlist/>", 400),
    (mp3.tune(1, title="Audio"), 400), (b"a.mp3\n" * 10_001, 413),
], ids=["empty", "pls", "xspf", "audio", "long"])
def test_other_files_are_refused(user, content, status):
    before = user.items("/playlists")
    assert user.request("POST", "/playlists/import", data=content, params={"name": "x"}).status_code == status
    assert user.items("/playlists") == before


def test_an_export_sends_no_control_characters_to_the_terminal(user):
    playlist = user.new_playlist("Red \x9b31m alert")
    assert "Red \ufffd31m alert" in user.cli("playlist", "export", playlist["id"]).stdout
    as_json = user.cli("playlist", "export", playlist["id"], "--json").stdout
    assert "\x9b" not in as_json and "Red \\u009b31m alert" in as_json


def test_the_commands_export_and_import(user, tmp_path):
    everything = list(user.songs.values())
    user.new_playlist("All\r\nof it", everything)
    exported = user.cli("playlist", "export", "all of it")
    assert exported.stdout.startswith("#EXTM3U\n#PLAYLIST:All  of it\n#EXTINF:1,José Núñez - Canción del mar\n")
    (tmp_path / "Copy.m3u8").write_text(exported.stdout + "gone\x1b[2J.mp3\n")
    (tmp_path / "Paths.m3u").write_text("\n".join(line for line in exported.stdout.splitlines() if line[0] != "#"))

    result = user.cli("playlist", "import", tmp_path / "Copy.m3u8", tmp_path / "absent.m3u", tmp_path / "Paths.m3u")
    assert result.returncode != 0 and "absent.m3u" in result.stderr
    assert "line 39: gone" in result.stdout and "\x1b" not in result.stdout
    for name in ("Copy", "Paths"):
        assert ids(entry["song"] for entry in user.cli_json("playlist", "export", name)["entries"]) == ids(everything)
    assert "Paths" in user.cli("playlist", "list").stdout
    assert user.cli("playlist", "export", "no such").returncode == 1
