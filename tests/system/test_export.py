# SPDX-License-Identifier: AGPL-3.0-or-later
"""kadenza export"""
import fcntl
import json
import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from kadenza import wait_until

LAYOUT = {
    "Ana/Debut/01 Sol.mp3": dict(artist="Ana", album="Debut", title="Sol", track=1),
    "Ana/Debut/02 Mar.mp3": dict(artist="Guest", album_artist="Ana", album="Debut", title="Mar", track=2),
    "Ana/Double/1-01 In.mp3": dict(artist="Ana", album="Double", title="In", track=1, disc=1),
    "Ana/Double/2-01 Out.mp3": dict(artist="Ana", album="Double", title="Out", track=1, disc=2),
    "Ana/Unknown Album/Single.mp3": dict(artist="Ana", album="", title="Single"),
    "AC_DC/Debut/Why_ _Not_.mp3": dict(artist="AC/DC", album="Debut", title='Why? "Not"'),
    "_/_._.._up/_con.mp3": dict(artist="..", album="../../up. ", title="con"),
    f"Long/Names/{'音' * 66}.mp3": dict(artist="Long", album="Names", title="音" * 300),
}
SOL = "Ana/Debut/01 Sol.mp3"
PERSONAL_DATA = "kadenza-admin/personal-data.json"


def contents(folder):
    files = {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    return {name: content for name, content in files.items() if name != PERSONAL_DATA}


@pytest.fixture(scope="module")
def library(new_module_node, next_tune):
    node = new_module_node()
    node.tunes = {path: next_tune(**tags) for path, tags in LAYOUT.items()}
    node.songs = {path: node.stored(tune) for path, tune in node.tunes.items()}
    return node


def test_the_library_is_written_once_under_safe_names(library, tmp_path):
    first = library.cli("export", tmp_path / "new")
    assert first.returncode == 0 and f"Exported: {len(LAYOUT)}" in first.stdout, first.stderr
    again = library.cli_json("export", tmp_path / "new")
    assert (again["exported"], again["already_there"], again["bytes"]) == (0, len(LAYOUT), 0)
    assert {file["path"] for file in again["files"]} == {str(tmp_path / "new" / path) for path in LAYOUT}
    assert contents(tmp_path / "new") == library.tunes


@pytest.mark.parametrize("options, part", [
    (["--artist", "ANA"], "Ana/"), (["--artist", "guest"], "Mar"), (["--album", "debut"], "/Debut/"),
    (["--album", "Debut", "--artist", "Ana"], "Ana/Debut/"),
])
def test_filters_by_name(library, tmp_path, options, part):
    library.cli_json("export", tmp_path, *options)
    assert set(contents(tmp_path)) == {path for path in LAYOUT if part in path}


def test_filters_by_id(library, tmp_path):
    song = library.songs[SOL]
    report = library.cli_json("export", tmp_path, "--album", song["album_id"], "--artist", song["artist_id"])
    assert report["exported"] == 2


@pytest.mark.parametrize("options", [["--artist", "Nobody"], ["--album", "Nothing"], ["--artist", ""]])
def test_a_filter_without_a_match_is_an_error(library, tmp_path, options):
    assert library.cli_json("export", tmp_path / "new", *options, expect=1)["error"]["code"] == "not_found"
    assert not (tmp_path / "new").exists()


def test_dates_alone_are_exported_but_replace_no_backup(library, tmp_path):
    library.cli_json("export", tmp_path)
    songs = json.loads((tmp_path / PERSONAL_DATA).read_text())["songs"]
    assert len([song for song in songs if song["added"]]) == len(LAYOUT)
    (tmp_path / PERSONAL_DATA).write_text("ten years of stars")
    library.cli_json("export", tmp_path)
    assert (tmp_path / PERSONAL_DATA).read_text() == "ten years of stars"


def test_foreign_files_stay(library, tmp_path):
    foreign = {"ana/Debut/01 SOL.mp3": bytes(len(library.tunes[SOL])), "ana/Debut/02 Mar.mp3.part": b"x", "Long": b"y"}
    (tmp_path / "ana/Debut").mkdir(parents=True)
    for path, data in foreign.items():
        (tmp_path / path).write_bytes(data)
    (tmp_path / "ana/Debut/02 Mar.mp3").symlink_to("missing")
    assert [library.cli_json("export", tmp_path)["exported"] for _ in range(2)] == [len(LAYOUT), 0]
    found = contents(tmp_path)
    assert foreign.items() <= found.items() and len(found) == len(foreign) + len(LAYOUT)
    assert found[f"ana/Debut/01 Sol [{library.songs[SOL]['id'][:8]}].mp3"] == library.tunes[SOL]
    assert (tmp_path / "ana/Debut/02 Mar.mp3").is_symlink()


@pytest.mark.parametrize("intact", [True, False])
def test_a_partial_file_is_resumed_and_verified(library, tmp_path, intact):
    song = library.songs[SOL]
    (tmp_path / "Ana/Debut").mkdir(parents=True)
    partial = tmp_path / f"Ana/Debut/.kadenza-{song['audio_hash']}.part"
    partial.write_bytes(library.tunes[SOL][:1000] if intact else bytes(1000))
    logged = len(library.log())
    library.cli_json("export", tmp_path)
    assert contents(tmp_path) == library.tunes
    wait_until(lambda: f'{song["id"]}/audio" 206' in library.log()[logged:], "only the rest was requested")


def test_names_stay_unique_and_stable_as_the_library_grows(new_node, next_tune, tmp_path):
    node, tunes = new_node(), []
    for title, disc in (("a?", 1), ("A*", 1), ("b", 2)):
        tunes.append(next_tune(artist="Export Growth", title=title, track=1, disc=disc))
        node.stored(tunes[-1])
        assert node.cli_json("export", tmp_path, "--artist", "Export Growth")["exported"] == 1
    assert sorted(contents(tmp_path).values()) == sorted(tunes)
    assert len({path.lower() for path in contents(tmp_path)}) == 3


def test_every_page_is_exported_and_a_lost_song_is_reported(new_node, next_tune, tmp_path):
    node = new_node()
    with ThreadPoolExecutor(8) as pool:
        songs = list(pool.map(node.stored, [next_tune() for _ in range(502)]))
    lost = node.blobs()[songs[0]["audio_hash"]]
    lost.chmod(0o600)
    lost.write_bytes(bytes(songs[0]["size"]))
    report = node.cli_json("export", tmp_path, expect=1)
    assert [file["id"] for file in report["files"] if file["outcome"] == "failed"] == [songs[0]["id"]]
    assert report["exported"] == len(contents(tmp_path)) == 501


def test_a_full_disk_stops_the_export(library, small_disk):
    free = os.statvfs(small_disk)
    (small_disk / "filler").write_bytes(bytes(free.f_bavail * free.f_frsize - 20_000))
    report = library.cli_json("export", small_disk, expect=1)
    assert report["stopped"]["code"] == "no_space" and report["left"] > 0
    (small_disk / "filler").unlink()
    library.cli_json("export", small_disk)
    assert contents(small_disk) == library.tunes


def test_an_unusable_destination_is_an_error(library, tmp_path):
    (tmp_path / "file").touch()
    assert "Cannot write" in library.cli_json("export", tmp_path / "file", expect=1)["error"]["detail"]
    other_export = os.open(tmp_path, os.O_RDONLY)
    fcntl.flock(other_export, fcntl.LOCK_EX)
    assert library.cli_json("export", tmp_path, expect=1)["error"]["code"] == "conflict"
    os.close(other_export)
