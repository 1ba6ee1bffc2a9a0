# SPDX-License-Identifier: AGPL-3.0-or-later
"""A folder upload keeps every recording once, and a dry run says so beforehand."""
import io
import itertools
import random
import shutil
import subprocess

import pytest
from fixtures import collection, mp3
from fixtures.collection import albums, cover, picture, retag, songs, track
from kadenza import BINARY
from mutagen import mp4
from PIL import Image
from test_cue import sheet

PITCHES = itertools.count(310, 13)
TIDES = ["Ebb", "Flood", "Slack"]


@pytest.fixture
def empty(new_node):
    return new_node()


@pytest.fixture
def fixed_tunes(monkeypatch):
    """A dry run judges an MP3 by its last notes, which some tunes share or repeat."""
    monkeypatch.setitem(globals(), "PITCHES", itertools.count(310, 13))


def recording(path, title, seconds=1, channels=1, **more):
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.suffix == ".mp3":
        path.write_bytes(mp3.melody(next(PITCHES), seconds))
    else:
        source = ["-f", "lavfi", "-i", f"sine={next(PITCHES)}:d={seconds}:r=8000", "-ac", str(channels)]
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *source, path], check=True)
    return retag(path, **{"title": title, "artist": "Marea", "album": "Tides"} | more)


def release(folder, titles=TIDES, kind="mp3", **more):
    return [recording(folder / f"{number}.{kind}", title, tracknumber=number, **more)
            for number, title in enumerate(titles, 1)]


def upload_as_predicted(node, folder, *options):
    predicted = node.cli_json("upload", folder, "--dry-run", *options)
    report = node.cli_json("upload", folder, *options)
    added = [file for file in report["files"] if file["outcome"] == "added"]
    assert sorted(song["path"] for album in predicted["albums"] for song in album["songs"]) == sorted(
        file["path"] for file in added)
    assert len(predicted["albums"]) == len({file["song"]["album_id"] for file in added})
    assert predicted["bytes_needed"] >= sum(file["song"]["size"] for file in added)
    return report


def track_lists(node):
    return sorted(titles for *_, titles in albums(node))


EDITIONS = {
    "concerts": [{"date": 1990}, {"date": 1990, "seconds": 6}, {"date": 1990, "titles": ["Ebb", "Neap", "Spring"]}],
    "versions": [{"kind": "ogg", "albumversion": name} for name in ("Mono", "Stereo")],
    "channels": [{"kind": "flac", "titles": ["Ebb"], "channels": count} for count in (2, 6)],
    "remaster": [{"date": 1990}, {"date": 2015, "titles": [*TIDES, "Demo"]}],
}


@pytest.mark.parametrize("together", [True, False])
@pytest.mark.parametrize("kind", EDITIONS)
def test_editions_stay_apart(empty, tmp_path, kind, together):
    for number, edition in enumerate(EDITIONS[kind]):
        release(tmp_path / f"take{number}", **edition)
    for folder in [tmp_path] if together else sorted(tmp_path.glob("take*")):
        upload_as_predicted(empty, folder)
    assert track_lists(empty) == sorted(edition.get("titles", TIDES) for edition in EDITIONS[kind])
    assert upload_as_predicted(empty, tmp_path)["added"] == 0


def test_folder_names_tell_editions_with_equal_tags(empty, tmp_path):
    for name in ("Tides (Mono) [320]", "Tides/Stereo", "Marea - Tides [2011 Remaster]"):
        release(tmp_path / name, ["Ebb"])
    assert upload_as_predicted(empty, tmp_path)["added"] == 3
    assert {song["album_version"] for song in empty.json("/songs")["items"]} == {"Mono", "Stereo", "2011 Remaster"}


@pytest.mark.parametrize("kind, together", [
    ("flac", True), ("mp3", False), ("flac", False),
    ("mp3", True)])
def test_other_audio_with_equal_tags_and_lengths_is_never_skipped(empty, fixed_tunes, tmp_path, kind, together):
    for name, titles in (("Tides", TIDES), ("Tides [Japan]", [*TIDES, "Bonus"]), ("Tides [MFSL]", TIDES)):
        release(tmp_path / name, titles, kind)
    for name in ("a", "b"):
        recording(tmp_path / f"single {name}/Buoy.{kind}", "Buoy", album=None)
    for folder in [tmp_path] if together else sorted(tmp_path.glob("[Ts]*")):
        upload_as_predicted(empty, folder)
    assert track_lists(empty) == [TIDES, TIDES, [*TIDES, "Bonus"]] and len(empty.json("/songs")["items"]) == 12
    for path in shutil.copytree(tmp_path / "Tides [MFSL]", tmp_path / "copy").iterdir():
        retag(path, genre="Folk")
    next(empty.home.rglob("known-files")).unlink()
    assert upload_as_predicted(empty, tmp_path)["added"] == 0


def test_a_retagged_copy_with_one_more_track_adds_that_track(empty, tmp_path):
    """These files end in their cover, and their headers claim two channels for one."""
    def add_cover(paths):
        image = io.BytesIO()
        Image.frombytes("RGB", (64, 64), random.Random(1).randbytes(3 * 64 * 64)).save(image, "PNG")
        for path in paths:
            file = mp4.MP4(path)
            file["covr"] = [mp4.MP4Cover(image.getvalue(), mp4.MP4Cover.FORMAT_PNG)]
            file.save(padding=lambda _: 0)

    def noise(name, number, title, seconds):
        path = tmp_path / name / f"{number}.m4a"
        path.parent.mkdir(exist_ok=True)
        source = ["-f", "lavfi", "-i", f"anoisesrc=seed={next(PITCHES)}:d={seconds}:r=44100"]
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *source, path], check=True)
        return retag(path, title=title, artist="Marea", album="Tides", tracknumber=number)

    for number in (1, 2):
        noise("mine", number, TIDES[number - 1], 1)
    empty.cli_json("upload", tmp_path / "mine")
    shutil.copytree(tmp_path / "mine", tmp_path / "theirs")
    noise("theirs", 3, TIDES[2], 1)
    add_cover((tmp_path / "theirs").iterdir())
    assert upload_as_predicted(empty, tmp_path / "theirs")["added"] == 1
    assert track_lists(empty) == [TIDES]


def test_another_format_is_a_copy_only_at_the_same_length(empty, tmp_path):
    release(tmp_path / "friday", TIDES[:2], "flac", seconds=2)
    release(tmp_path / "saturday", TIDES[:2], seconds=4)
    (tmp_path / "phone").mkdir()
    for path in (tmp_path / "friday").iterdir():
        collection.convert(path, tmp_path / "phone" / f"{path.stem}.mp3")
    assert upload_as_predicted(empty, tmp_path)["other_audio"] == 2
    assert track_lists(empty) == [TIDES[:2]] * 2


def test_discs_without_any_number_do_not_interleave(empty, fixed_tunes, tmp_path):
    discs = {"Morning": ["Intro", "Ebb"], "Night": ["Intro", "Neap", "Spring"], "Noon": ["Slack"]}
    for name, titles in discs.items():
        release(tmp_path / "Tides" / name, titles)
    upload_as_predicted(empty, tmp_path / "Tides")
    assert empty.cli_json("upload", tmp_path, "--update")["already_there"] == 6
    assert track_lists(empty) == [sum(discs.values(), [])]


def test_editions_in_one_folder_and_one_that_has_the_original_year(empty, tmp_path):
    for name, channels in (("a", 1), ("b", 2)):
        recording(tmp_path / f"channels/{name}.flac", "Ebb", channels=channels, album="Rocks", tracknumber=1)
        recording(tmp_path / f"tags/{name}.ogg", "Ebb", album="Sands", tracknumber=1, albumversion=f"Take {name}")
    for name in ("Ebb", "Ebb (Instrumental)"):
        recording(tmp_path / f"names/{name}.mp3", "Ebb", album="Dunes", tracknumber=1)
    release(tmp_path / "Tides", TIDES[:2], date=1990)
    release(tmp_path / "Tides (25th Anniversary Edition)", TIDES, date=1990)
    upload_as_predicted(empty, tmp_path)
    assert track_lists(empty) == [["Ebb"]] * 6 + [TIDES[:2], TIDES]
    assert empty.cli_json("upload", tmp_path, "--update")["already_there"] == 11


def test_a_copy_in_a_folder_that_is_named_like_an_edition_adds_nothing(empty, tmp_path):
    release(tmp_path / "Tides", ["Ebb"])
    shutil.copytree(tmp_path / "Tides", tmp_path / "Tides (Remastered)")
    assert empty.cli_json("upload", tmp_path)["added"] == 1


def test_a_copy_of_an_album_with_repeated_track_numbers_adds_nothing_in_any_order(empty, tmp_path):
    titles = sorted([*TIDES, "Neap"])
    files = [recording(tmp_path / f"first/{title}.flac", title, tracknumber=index // 2 + 1)
             for index, title in enumerate(titles)]
    assert empty.cli_json("upload", tmp_path / "first")["added"] == 4
    for name, order in (("forwards", files), ("backwards", files[::-1])):
        (tmp_path / name).mkdir()
        for letter, path in zip("abcd", order):
            retag(shutil.copy(path, tmp_path / name / f"{letter}.flac"), genre=name)
        assert upload_as_predicted(empty, tmp_path / name)["added"] == 0
    assert [sorted(tracks) for tracks in track_lists(empty)] == [titles]


def test_the_folders_that_the_second_release_uploaded_keep_their_songs(new_node, second_released_binary, tmp_path):
    release(tmp_path / "Tides/Vol. 1", TIDES[:2], "flac", genre="Rock, Pop")
    release(tmp_path / "Tides/Vol. 2", ["Ebb", "Slack"], "flac", seconds=6)
    release(tmp_path / "Sands (Remastered)", ["Dune"], album="Sands")
    node = new_node(binary=second_released_binary, standalone=True)
    node.cli_json("upload", tmp_path)
    before = songs(node)
    assert node.request("PATCH", f"/songs/{before['Flood']['id']}", json={"genres": ["Jazz"]}).ok
    node.stop()
    node.binary = BINARY
    node.start()
    recording(tmp_path / "Sands (Remastered)/2.mp3", "Drift", album="Sands", tracknumber=2)
    assert upload_as_predicted(node, tmp_path, "--update")["added"] == 2
    assert track_lists(node) == [["Dune", "Drift"], ["Ebb", "Flood", "Ebb", "Slack"]]
    assert {song["id"] for song in before.values()} < {song["id"] for song in node.json("/songs")["items"]}
    assert songs(node)["Flood"]["genres"] == ["Jazz"]


def test_a_copy_adds_nothing_but_a_longer_edition_has_all_its_tracks(empty, tmp_path):
    release(tmp_path / "first", date=1990)
    upload_as_predicted(empty, tmp_path / "first")
    for name in ("copy", "deluxe"):
        for path in shutil.copytree(tmp_path / "first", tmp_path / name).iterdir():
            retag(path, date=2015)
    assert empty.cli_json("upload", tmp_path / "copy")["added"] == 0
    recording(tmp_path / "deluxe/4.mp3", "Demo", tracknumber=4, date=2015)
    upload_as_predicted(empty, tmp_path / "deluxe")
    assert track_lists(empty) == [TIDES, [*TIDES, "Demo"]]


def test_the_lossless_file_wins(empty, new_node, tmp_path):
    release(tmp_path / "a", TIDES[:2])
    release(tmp_path / "b", TIDES[:2], "flac")
    assert upload_as_predicted(empty, tmp_path)["other_audio"] == 2
    assert {song["format"] for song in songs(empty).values()} == {"flac"}

    later = new_node()
    later.cli_json("upload", tmp_path / "a")
    ids = {song["id"] for song in songs(later).values()}
    assert "--update" in later.cli("upload", tmp_path / "b").stderr
    assert later.cli_json("upload", tmp_path, "--update")["updated"] == 2
    assert {(song["id"], song["format"]) for song in songs(later).values()} == {(one, "flac") for one in ids}
    assert later.cli_json("upload", tmp_path, "--update")["updated"] == 0


def test_singles_of_one_title_and_a_recording_that_a_box_has_twice(empty, tmp_path):
    recording(tmp_path / "studio/x.mp3", "Buoy", 1, album=None)
    recording(tmp_path / "stage/x.mp3", "Buoy", 8, album=None)
    first = release(tmp_path / "box/CD1", TIDES[:2])[0]
    release(tmp_path / "box/CD2", ["Neap"])
    retag(shutil.copy(first, tmp_path / "box/CD2/2.mp3"), tracknumber=2)
    assert upload_as_predicted(empty, tmp_path)["added"] == 6
    assert empty.cli_json("upload", tmp_path, "--update")["already_there"] == 6
    assert track_lists(empty) == [["Ebb", "Flood", "Neap", "Ebb"]]


def test_disc_folders_of_any_name_share_the_cover_above_them(empty, tmp_path):
    layouts = {"North": ["Volume I", "Volume II"], "South": ["Disc One", "Disc Two"], "East": ["1 - Home", "2 - Away"],
               "West": ["Morning", "Night"], "Up": ["First Disc", "Second Disc"], "Down": ["D1", "D2"]}
    covers = {}
    for name, folders in layouts.items():
        for disc, folder in enumerate(folders, 1):
            release(tmp_path / name / folder, ["Ebb"], album=name, discnumber=name == "West" and disc)
        covers[name] = picture(tmp_path / name / "folder.png", (len(covers) * 40, 0, 0))
    for number, name in enumerate(["Early", "Late"], 1):
        release(tmp_path / f"Marea/0{number} - {name}", ["Ebb"], album=name)
        covers[name] = None
    picture(tmp_path / "Marea/folder.png", "white")
    upload_as_predicted(empty, tmp_path)
    found = sorted((song["album"], song["disc"] or 0, cover(empty, song)) for song in empty.json("/songs")["items"])
    discs = {name: (1, 2) if name in layouts else (0,) for name in covers}
    assert found == sorted((name, disc, covers[name]) for name in covers for disc in discs[name])


def test_sheets_that_split_nothing_keep_no_song_out(empty, tmp_path):
    names = {"artist": "The Ferrymen", "album": "Passage"}
    for number, title in enumerate(["Dock", "Strait"], 1):
        recording(tmp_path / f"split/{title}.flac", title, 2, tracknumber=number, **names)
    (tmp_path / "split/old.cue").write_text(sheet("Dock.ape"))
    recording(tmp_path / "short/left.flac", "Left", 1)
    (tmp_path / "short/old.cue").write_text(sheet("gone.wav"))
    recording(tmp_path / "mix/set.mp3", "Set", 2)
    (tmp_path / "mix/set.cue").write_text(sheet("set.mp3").replace("00:01:32", "00:01:92"))
    report = upload_as_predicted(empty, tmp_path)
    assert sorted(warning["path"][-7:] for warning in report["warnings"]) == ["old.cue", "old.cue", "set.cue"]
    assert {title: round(song["duration_ms"] / 1000) for title, song in songs(empty).items()} == {
        "Dock": 2, "Strait": 2, "Left": 1, "Set": 2}


def test_guessing_takes_every_untagged_file(empty, tmp_path):
    for name in ("hum.mp3", "Tapes/01.mp3", "Sketches/01.mp3"):
        track(tmp_path / name)
    assert upload_as_predicted(empty, tmp_path, "--guess")["warnings"] == []
    assert [song["artist"] for song in empty.json("/songs")["items"]] == ["Unknown Artist"] * 3


def test_lyrics_in_a_text_file_and_the_picture_of_the_artist(empty, tmp_path):
    release(tmp_path / "Marea/Tides", ["Ebb"])[0].with_suffix(".txt").write_text("Out it goes\n")
    release(tmp_path / "Marea/Guest", ["Visit"], artist="Another", album="Guest")
    (tmp_path / "Marea/Tides/rip notes.txt").write_text("No errors\n")
    portrait = picture(tmp_path / "Marea/Artist.png", "teal")
    assert empty.cli_json("upload", tmp_path)["left_out"] == {".txt": 1}
    own, guest = songs(empty)["Ebb"], songs(empty)["Visit"]
    assert (collection.lyrics(empty, own), cover(empty, own)) == (["Out it goes"], None)
    assert empty.get(f"/artists/{own['artist_id']}/picture").content == portrait
    assert empty.get(f"/artists/{guest['artist_id']}/picture").status_code == 404


def test_excluded_files_stay_private(empty, tmp_path):
    for name in ("kept", "diary/monday", "rough/take", "rough/final", "live [bootleg]/gig", "deep/er/memo", "old/tape"):
        recording(tmp_path / f"music/{name}.mp3", name)
    (tmp_path / "music/diary/.ndignore").write_text("\n")
    (tmp_path / "music/.kadenzaignore").write_bytes("rough/*\r\n!final.mp3\r\nLive [Bootleg]/\r\n".encode("utf-16"))
    report = upload_as_predicted(empty, tmp_path / "music", "--exclude", "memo.*", "--exclude", tmp_path / "music/old")
    assert len(report["excluded"]) == 5
    again = empty.cli("upload", tmp_path / "music/diary", tmp_path / "music/live [bootleg]")
    assert "2 folders or files were skipped" in again.stderr
    assert set(songs(empty)) == {"kept", "rough/final"}
