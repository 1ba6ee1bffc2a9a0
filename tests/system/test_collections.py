# SPDX-License-Identifier: AGPL-3.0-or-later
"""`kadenza upload` of folders as people keep them."""
import json
import os
import random
import shutil
import sqlite3
import struct

import pytest
from cluster import Cluster
from fixtures import collection, formats
from fixtures.collection import add_frames, albums, cover, legacy_track, picture, retag, songs, track
from kadenza import assert_problem, wait_until
from mutagen import id3


@pytest.fixture
def empty(new_node):
    return new_node()


def album(folder, artist, title, titles, **more):
    for number, name in enumerate(titles, 1):
        track(folder / f"{number:02} {name}.mp3", name, artist, title, tracknumber=number, **more)


def test_repeated_titles_all_arrive_and_the_first_gets_the_plain_id(empty, tmp_path):
    for disc in (1, 2):
        album(tmp_path / f"Suites/Disc {disc}", "Trio Norte", "Suites", ["Minuet", "Gigue", "Minuet"])
    assert empty.cli_json("upload", tmp_path)["added"] == 6
    listed = empty.json(f"/albums/{songs(empty)['Gigue']['album_id']}")["songs"]
    assert [(song["disc"], song["track"], bool(song["title_qualifier"])) for song in listed] == [
        (1, 1, False),
        (1, 2, False),
        (1, 3, True),
        (2, 1, True),
        (2, 2, True),
        (2, 3, True),
    ]
    assert empty.cli_json("upload", tmp_path)["already_there"] == 6


def test_of_two_formats_the_lossless_one_stays_and_the_other_is_counted(empty, tmp_path):
    for kind in ("mp3", "ogg", "flac"):
        track(tmp_path / f"01.{kind}", "Once", "Twin", "Formats", tracknumber=1)
    result = empty.cli("upload", tmp_path)
    assert "1 added, 0 already there, 0 refused, 2 copies of stored songs skipped" in result.stdout
    assert songs(empty)["Once"]["format"] == "flac"


@pytest.mark.parametrize("together", [True, False])
def test_albums_with_one_name_stay_apart(empty, tmp_path, together):
    album(tmp_path / "a", "Faro", "Faro", ["Opening", "North"], date=1981)
    album(tmp_path / "b", "Faro", "Faro", ["Opening", "South", "Encore"], date=1999)
    for folder in [tmp_path] if together else [tmp_path / "a", tmp_path / "b"]:
        empty.cli_json("upload", folder)
    assert albums(empty) == [
        ("Faro", "Faro", 1981, ["Opening", "North"]),
        ("Faro", "Faro", 1999, ["Opening", "South", "Encore"]),
    ]
    assert empty.cli_json("upload", tmp_path)["already_there"] == 5


def test_years_alone_split_no_album(empty, tmp_path):
    track(tmp_path / "early/1.mp3", "Early", "Faro", "Decades", tracknumber=1, date=1981)
    track(tmp_path / "late/2.mp3", "Late", "Faro", "Decades", tracknumber=2, date=1999)
    empty.cli_json("upload", tmp_path)
    assert [titles for *_, titles in albums(empty)] == [["Early", "Late"]]


def test_numbers_come_from_paths_and_album_titles(empty, tmp_path):
    track(tmp_path / "A/cd 2/1 - Dusk.mp3", "Dusk", "Reloj", "A")
    track(tmp_path / "A/cd 1/10 Noon.mp3", "Noon", "Reloj", "A")
    track(tmp_path / "A/cd 1/Reloj - 02 - Sunrise.mp3", "Sunrise", "Reloj", "A")
    for disc, title in ((1, "Zenith"), (2, "Afterglow")):
        track(tmp_path / f"B (Disc {disc})/x.mp3", title, "Reloj", f"B (Disc {disc})", tracknumber=1)
        track(tmp_path / f"C/CD{disc}/x.mp3", title + "!", "Reloj", "C", tracknumber=1, discnumber="1/1")
    track(tmp_path / "D/40 Winks.mp3", "40 Winks", "Reloj", "D")
    empty.cli_json("upload", tmp_path)
    assert [titles for *_, titles in albums(empty)] == [
        ["Sunrise", "Noon", "Dusk"],
        ["Zenith", "Afterglow"],
        ["Zenith!", "Afterglow!"],
        ["40 Winks"],
    ]
    assert not songs(empty)["40 Winks"]["track"]


def test_compilations_guests_and_namesakes(empty, tmp_path):
    for number, artist in enumerate(["Uno", "Dos", "Tres"], 1):
        track(tmp_path / f"mix/{number}.mp3", f"Mix {number}", artist, "Sampler", tracknumber=number)
        track(tmp_path / f"flat/{artist}.mp3", f"Hit {number}", artist, "Greatest Hits", tracknumber=1)
        track(tmp_path / f"{artist}/live.mp3", f"Live {number}", artist, "Live", tracknumber=number)
    for number, artist in enumerate(["Uno & Dos", "Uno", "Uno with Tres"], 1):
        track(tmp_path / f"duets/{number}.mp3", f"Duet {number}", artist, "Duets", tracknumber=number)
    empty.cli_json("upload", tmp_path)
    found = {(artist, title): len(titles) for artist, title, _, titles in albums(empty)}
    alone = {(artist, title): 1 for artist in ("Uno", "Dos", "Tres") for title in ("Greatest Hits", "Live")}
    assert found == {("Various Artists", "Sampler"): 3, ("Uno", "Duets"): 3} | alone


def test_placeholders_are_guessed_from_the_path(empty, tmp_path):
    track(
        tmp_path / "Lena Ruiz/2003 - Puerto/04 Ancla.mp3",
        "Pista 4",
        "Intérprete desconocido",
        "Álbum desconocido (01/02/2003 10:00:00)",
    )
    assert empty.cli_json("upload", tmp_path, expect=1)["files"][0]["error"]["code"] == "missing_tags"
    assert empty.cli_json("upload", tmp_path, "--guess")["files"][0]["guessed"]
    assert albums(empty) == [("Lena Ruiz", "Puerto", 2003, ["Ancla"])]
    track(tmp_path / "Lena Ruiz/2003 - Puerto/05 Faro.mp3", "Track 05", "Lena Ruiz", "Puerto")
    empty.cli_json("upload", tmp_path, "--guess")
    assert albums(empty) == [("Lena Ruiz", "Puerto", 2003, ["Ancla", "Faro"])]


def test_the_folder_settles_short_texts_and_doubt_stores_nothing(empty, tmp_path):
    legacy_track(tmp_path / "sure/1.mp3", "cp1251", "Далеко от большого города", "Ветер", "Лето")
    legacy_track(tmp_path / "sure/2.mp3", "cp1251", "Я", "DJ", "X")
    legacy_track(tmp_path / "sure/3.mp3", "latin-1", "Mañana será mejor", "José", "X")
    legacy_track(tmp_path / "unsure/1.mp3", "cp1254", "Kız", "Ali", "Y")
    report = empty.cli_json("upload", tmp_path, expect=1)
    (refused,) = (file for file in report["files"] if file["outcome"] == "refused")
    assert "windows-1254 “Kız”" in refused["error"]["detail"] and "--encoding" in refused["error"]["detail"]
    assert set(songs(empty)) == {"Далеко от большого города", "Я", "Mañana será mejor"}
    assert empty.cli_json("upload", tmp_path / "unsure", "--encoding", "cp1254")["files"][0]["song"]["title"] == "Kız"
    assert empty.cli("upload", tmp_path, "--encoding", "nonsense").returncode == 2


def test_folder_covers(empty, tmp_path):
    expected = {}
    for title, song, name in (
        ("usual", "a/1.mp3", "a/FOLDER.PNG"),
        ("above", "b/CD1/1.mp3", "b/front.webp"),
        ("scans", "c/1.mp3", "c/Scans/00 - Front.jpg"),
        ("only", "d/1.mp3", "d/IMG_0001.bmp"),
    ):
        track(tmp_path / song, title, "Pictures", title)
        expected[title] = picture(tmp_path / name, (len(expected) * 60, 0, 0))
    picture(tmp_path / "a/AlbumArtSmall.jpg", "grey")
    picture(tmp_path / "c/Scans/00 - Back cover.jpg", "grey")
    add_frames(
        track(tmp_path / "a/2.mp3", "embedded", "Pictures", "usual"),
        id3.APIC(3, "image/jpeg", 3, "", formats.cover_jpeg()),
    )
    track(tmp_path / "e/1.mp3", "back only", "Pictures", "e")
    picture(tmp_path / "e/back.jpg", "grey")
    track(tmp_path / "f/1.mp3", "broken", "Pictures", "f")
    (tmp_path / "f/cover.jpg").write_text("<html>not found</html>")
    report = empty.cli_json("upload", tmp_path)
    expected |= {"embedded": formats.cover_jpeg(), "back only": None, "broken": None}
    assert {title: cover(empty, song) for title, song in songs(empty).items()} == expected
    assert report["left_out"] == {".jpg": 3}
    assert [warning["path"] for warning in report["warnings"]] == [str(tmp_path / "f/1.mp3")]


def test_a_single_file_takes_its_sidecars_but_no_stray_photo(empty, tmp_path):
    path = track(tmp_path / "song.mp3", "Alone", "Loose", "Single")
    picture(tmp_path / "holiday.jpg", "red")
    (tmp_path / "song.lrc").write_text("[00:00.50]Hello\n")
    report = empty.cli_json("upload", path)
    song = songs(empty)["Alone"]
    assert (cover(empty, song), collection.lyrics(empty, song), report["left_out"]) == (None, ["Hello"], {})


def test_lyrics_files_in_any_encoding(empty, tmp_path):
    words = ["Снег идёт над городом", "И никто не спит"]
    for encoding in ("utf-8-sig", "utf-16", "cp1251"):
        track(tmp_path / f"{encoding}.mp3", encoding, "Words", "Verses")
        (tmp_path / f"{encoding}.LRC").write_bytes(f"[00:00.10]{words[0]}\r\n[00:00.50]{words[1]}\r\n".encode(encoding))
    assert empty.cli_json("upload", tmp_path)["left_out"] == {}
    assert [collection.lyrics(empty, song) for song in songs(empty).values()] == [words] * 3


def test_tags_far_inside_a_file_are_found(empty, tmp_path):
    noise = b"\xff\xd8\xff" + random.Random(1).randbytes(700_000)
    path = add_frames(track(tmp_path / "1.mp3"), id3.APIC(3, "image/jpeg", 3, "", noise))
    retag(path, title="Behind the picture", artist="Uno", album="Far")
    collection.wav(tmp_path / "long.wav", 6)
    for kind, artist in (
        ("m4a", "Dos"),
        ("ogg", "Tres"),
        ("wv", "Cuatro"),
        ("aiff", "Cinco"),
        ("wma", "Seis"),
        ("mka", "Siete"),
    ):
        tags = [word for pair in (f"title={kind}", f"artist={artist}", "album=Far") for word in ("-metadata", pair)]
        collection.convert(tmp_path / "long.wav", tmp_path / f"far.{kind}", *tags, "-write_id3v2", "1")
    (tmp_path / "long.wav").unlink()
    (planned,) = empty.cli_json("upload", tmp_path, "--dry-run")["albums"]
    assert (planned["artist"], len(planned["songs"])) == ("Various Artists", 7)


def test_a_dry_run_shows_albums_and_problems_and_stores_nothing(empty, tmp_path):
    album(tmp_path / "a", "Faro", "Faro", ["North", "South"], date=1981)
    album(tmp_path / "b", "Faro", "Faro", ["East"], date=1999)
    picture(tmp_path / "a/cover.jpg", "red")
    shutil.copy(tmp_path / "a/01 North.mp3", tmp_path / "a/copy.mp3")
    track(tmp_path / "untagged.mp3")
    (tmp_path / "text.mp3").write_text("no audio")
    result = empty.cli("upload", tmp_path, "--dry-run")
    assert result.returncode == 1
    assert result.stdout.splitlines() == [
        f"Faro - Faro (1981)  [cover: {tmp_path}/a/cover.jpg]",
        "     1  North",
        "     2  South",
        "Faro - Faro (1999)",
        "     1  East",
        "Dry run, nothing was stored. Songs: 3. Albums: 2. Refused: 2.",
    ]
    assert all(name in result.stderr for name in ("copy.mp3", "untagged.mp3", "text.mp3"))
    assert not songs(empty)


def test_changed_tags_and_a_new_cover_wait_for_update(empty, tmp_path):
    path = track(tmp_path / "1.mp3", "Oven", "Potter", "Clay", date=1900)
    before = empty.cli_json("upload", tmp_path)["files"][0]["song"]
    retag(path, date=2000)
    front = picture(tmp_path / "cover.jpg", "brown")
    offered = empty.cli("upload", tmp_path)
    assert "the audio is the same" in offered.stderr and "--update" in offered.stderr
    assert songs(empty)["Oven"]["year"] == 1900
    assert empty.cli_json("upload", tmp_path, "--update")["updated"] == 1
    after = songs(empty)["Oven"]
    assert (after["id"], after["year"], cover(empty, after)) == (before["id"], 2000, front)
    assert empty.cli_json("upload", tmp_path)["tags_differ"] == 0


def test_a_second_run_sends_only_what_changed_or_was_lost(empty, tmp_path, next_tune):
    for number in range(210):
        (tmp_path / f"{number}.mp3").write_bytes(next_tune())
    first = {file["path"]: file["song"] for file in empty.cli_json("upload", tmp_path)["files"]}
    again = empty.cli_json("upload", tmp_path)
    assert (again["already_there"], again["bytes"]) == (210, 0)
    assert {file["path"]: file["song"]["id"] for file in again["files"]} == {
        path: song["id"] for path, song in first.items()
    }

    lost, changed = tmp_path / "1.mp3", tmp_path / "2.mp3"
    empty.blobs()[first[str(lost)]["audio_hash"]].unlink()
    times = changed.stat()
    changed.write_bytes(next_tune())
    os.utime(changed, ns=(times.st_atime_ns, times.st_mtime_ns))
    healed = empty.cli_json("upload", tmp_path)
    assert (healed["added"], healed["bytes"]) == (1, lost.stat().st_size + changed.stat().st_size)
    assert empty.holds(first[str(lost)])
    assert empty.cli_json("upload", tmp_path, "--verify")["bytes"] > healed["bytes"]


def test_another_library_gets_every_file_despite_the_cache(empty, new_node, tmp_path, next_tune):
    for number in range(201):
        (tmp_path / f"{number}.mp3").write_bytes(next_tune())
    empty.cli_json("upload", tmp_path)
    result = new_node().cli("upload", tmp_path, env={"XDG_STATE_HOME": str(empty.home / "state")})
    assert result.stdout.startswith("201 added"), result.stderr


def test_malformed_requests_are_refused(node):
    def inspect(files, data=b""):
        header = json.dumps({"files": files}).encode()
        return node.request("POST", "/uploads/inspect", data=struct.pack(">I", len(header)) + header + data)

    for ranges in ([[0, 11]], [[-1, 2]], [[0]], [[0, 1]] * 17, [[0, 10]]):
        assert_problem(inspect([{"path": "a.mp3", "size": 10, "ranges": ranges}]), 400, "invalid_argument")
    assert inspect([{"path": "a.cue", "size": 10, "ranges": [[0, 2]]}], b"ab").json()["files"][0]["need"] == [0, 10]
    assert_problem(node.request("POST", "/uploads/plan", json={"files": [7]}), 400, "invalid_argument")
    assert_problem(node.request("POST", "/uploads/check", json={"songs": ["x"]}), 400, "invalid_argument")
    for query in ("tag=nothing=1", "tag=year=x", "cover_bytes=9", "lyrics_bytes=999999"):
        assert_problem(node.request("POST", f"/uploads/songs?{query}", data=b"short"), 400, "invalid_argument")
    assert_problem(node.request("POST", "/uploads/songs?image=gone&title=A&artist=B", data=b""), 404, "not_found")


def test_a_second_run_asks_the_replicas_of_songs_that_are_elsewhere(new_node, tmp_path, next_tune):
    cluster = Cluster(new_node)
    cluster.grow(5)
    for number in range(201):
        (tmp_path / f"{number}.mp3").write_bytes(next_tune())
    first, entry = cluster.nodes[:2]  # the first one keeps copies of what it uploaded
    stored = [file["song"] for file in first.cli_json("upload", tmp_path)["files"]]
    cluster.wait_replicated(stored)
    for node in (entry, *cluster.others(entry)):  # while any node runs, repair may make another copy
        node.stop()
    lost = next(song for song in stored if not entry.holds(song))
    for node in cluster.holders(lost):
        node.blobs()[lost["audio_hash"]].unlink()
    # Nodes that start first take themselves for the whole cluster and copy every song, so the entry node comes last.
    for node in [node.launch() for node in cluster.others(entry)]:
        wait_until(node.is_ready, "the node is back")
    cluster.wait_complete(cluster.others(entry))
    entry.start()
    cluster.wait_complete()
    assert not cluster.holders(lost)
    again = entry.cli("upload", tmp_path, "--json", env={"XDG_STATE_HOME": str(first.home / "state")})
    sent = json.loads(again.stdout)["bytes"]
    assert cluster.holders(lost)
    # Songs whose replicas are still being repaired after the restart are sent too.
    assert lost["size"] <= sent < sum(song["size"] for song in stored if not entry.holds(song)) / 2
    cluster.close()


def test_different_audio_gets_different_index_keys(new_node, next_tune):
    """With one key for all, each upload reads the whole catalogue."""
    node = new_node()
    for _ in range(3):
        node.stored(next_tune())
    node.stop()
    database = sqlite3.connect(node.data / "library.db")
    assert database.execute("SELECT count(DISTINCT key) FROM song_keys WHERE kind = 1").fetchone() == (3,)
    database.close()
