# SPDX-License-Identifier: AGPL-3.0-or-later
"""The same folder next month: retagged, moved, and with playlists."""
import shutil

import pytest
from fixtures.collection import albums, retag, songs
from test_editions import TIDES, fixed_tunes, recording, release, track_lists, upload_as_predicted  # noqa: F401


@pytest.fixture
def empty(new_node):
    return new_node()


@pytest.fixture(params=[True, False], ids=["remembered", "forgotten"])
def update(request, empty):
    """Runs `upload --update`, also as on another machine."""
    def run(folder):
        if not request.param:
            next(empty.home.rglob("known-files")).unlink()
        return empty.cli_json("upload", folder, "--update")
    return run


def ids(node):
    return {song["track"]: song["id"] for song in node.json("/songs")["items"]}


def test_other_albums_with_the_same_audio_take_no_song(empty, update, tmp_path):
    files = release(tmp_path / "Tides")
    empty.cli_json("upload", tmp_path)
    for name, number in (("Anthology", 2), ("Zenith", 1)):
        (tmp_path / name).mkdir()
        retag(shutil.copy(files[1], tmp_path / name), album=name, tracknumber=number)
    report = update(tmp_path)
    assert (report["added"], report["updated"]) == (2, 0)
    assert track_lists(empty) == [TIDES, ["Flood"], ["Flood"]]


def test_only_changed_fields_apply_and_a_retag_can_be_undone(empty, update, tmp_path):
    path = recording(tmp_path / "1.mp3", "Ebb", 40, album="Tieds", date=1990)  # large enough to be asked for by hash
    original = path.read_bytes()
    song = empty.cli_json("upload", tmp_path)["files"][0]["song"]
    assert empty.cli("album", "edit", song["album_id"], "--title", "Tides").returncode == 0
    retag(path, genre="Folk", date=2090)
    assert update(tmp_path)["files"][0]["differences"] == ["genres", "year"]
    assert albums(empty) == [("Marea", "Tides", 2090, ["Ebb"])]
    path.write_bytes(original)
    assert update(tmp_path)["updated"] == 1
    assert (albums(empty), songs(empty)["Ebb"]["genres"]) == ([("Marea", "Tides", 1990, ["Ebb"])], [])


def test_all_names_may_change_and_titles_may_repeat(empty, update, tmp_path):
    files = release(tmp_path, ["Slack", "Ebb", "Flood"])
    empty.cli_json("upload", tmp_path)
    before = ids(empty)
    for titles, album in ((TIDES, "Tides"), (["One", "Two", "One"], "Numbers")):
        for path, title in zip(files, titles):
            retag(path, title=title, album=album)
        assert update(tmp_path)["updated"] == 3
        assert (ids(empty), albums(empty)) == (before, [("Marea", album, 0, titles)])
    assert empty.request("PATCH", f"/songs/{before[2]}", json={"title": "One"}).ok
    assert empty.request("PATCH", f"/albums/{songs(empty)['One']['album_id']}", json={"title": "Ones"}).ok


def test_a_retag_waits_for_update_and_follows_a_move(empty, tmp_path):
    files = release(tmp_path / "old", date=1990)
    empty.cli_json("upload", tmp_path)
    before = ids(empty)
    for path in files:
        retag(path, artist="La Marea", album="Mareas", date=1991)
    assert upload_as_predicted(empty, tmp_path)["tags_differ"] == 3
    (tmp_path / "old").rename(tmp_path / "new")
    assert upload_as_predicted(empty, tmp_path)["tags_differ"] == 3
    assert empty.cli_json("upload", tmp_path, "--update")["updated"] == 3
    assert (ids(empty), albums(empty)) == (before, [("La Marea", "Mareas", 1991, TIDES)])


@pytest.mark.usefixtures("fixed_tunes")
@pytest.mark.parametrize("kind", ["mp3", "flac"])
def test_a_dry_run_knows_a_file_that_was_moved_and_completely_retagged(empty, tmp_path, kind):
    first, second, deleted = release(tmp_path / "old", kind=kind)
    empty.cli_json("upload", tmp_path)
    deleted.unlink()
    recording(tmp_path / f"new/c.{kind}", "Stranger", tracknumber=3)
    names = {"artist": "Other", "album": "Numbers"}
    retag(first.rename(tmp_path / f"new/a.{kind}"), title="One", **names)
    assert upload_as_predicted(empty, tmp_path)["added"] == 1
    retag(second.rename(tmp_path / f"new/b.{kind}"), title="Nine", tracknumber=9, **names)
    assert upload_as_predicted(empty, tmp_path, "--update")["updated"] == 2


@pytest.mark.parametrize("numbers", [(2, 1), (2, 3)], ids=["swapped", "shifted"])
def test_renumbered_files_take_each_others_paths(empty, tmp_path, numbers):
    files = release(tmp_path, TIDES[:2])
    empty.cli_json("upload", tmp_path)
    before = ids(empty)
    contents = [path.read_bytes() for path in files]
    recording(files[0], "Slack", tracknumber=1)
    for number, content in zip(numbers, contents):
        (tmp_path / f"{number}.mp3").write_bytes(content)
        retag(tmp_path / f"{number}.mp3", tracknumber=number)
    assert empty.cli_json("upload", tmp_path, "--update")["updated"] == 2
    assert [ids(empty)[number] for number in numbers] == [before[1], before[2]]


def test_two_copies_with_other_tags_do_not_take_turns(empty, tmp_path):
    release(tmp_path / "a", ["Ebb"])
    empty.cli_json("upload", tmp_path)
    retag(shutil.copytree(tmp_path / "a", tmp_path / "b") / "1.mp3", genre="Folk")
    assert [empty.cli_json("upload", tmp_path, "--update")["updated"] for _ in range(2)] == [1, 0]
    assert songs(empty)["Ebb"]["genres"] == ["Folk"]


def test_a_second_library_gets_the_retag_too(empty, new_node, tmp_path):
    (path,) = release(tmp_path, ["Ebb"], date=1990)
    nodes, state = [empty, new_node()], {"XDG_STATE_HOME": str(empty.home / "state")}
    for year in (1990, 1991):
        retag(path, date=year)
        for node in nodes:
            assert node.cli("upload", tmp_path, "--update", env=state).returncode == 0
            assert songs(node)["Ebb"]["year"] == year


def entries(node):
    playlists = [node.json(f"/playlists/{playlist['id']}") for playlist in node.json("/playlists")["items"]]
    return [(playlist["name"], [entry["song"]["id"] for entry in playlist["entries"]]) for playlist in playlists]


def test_playlists_of_a_folder_are_imported_by_path_and_once(empty, tmp_path):
    music = tmp_path / "music"
    names = ["Marea/Tides/a b.mp3", "Marea/Tides II/Canción.mp3", "Inbox/xx-01.mp3"]
    for seconds, name in zip((1, 6, 12), names):
        recording(music / name, "Ebb", seconds)
    playlist = music / "Lists/Drive.m3u8"
    playlist.parent.mkdir()
    lines = ["..\\inbox\\XX-01.mp3", (music / names[0]).as_uri(), f"D:\\Music\\{names[1]}", "gone.mp3"]
    playlist.write_text("\r\n".join(lines))
    (music / "kadenza-ana").mkdir()
    (music / "kadenza-ana/personal-data.json").write_text("{}")
    (music / "kadenza-ana/Exported.m3u8").write_text(f"../{names[0]}")
    report = empty.cli_json("upload", music)
    by_path = {file["path"]: file["song"]["id"] for file in report["files"]}
    first, second, third = (by_path[str(music / name)] for name in names)
    assert (entries(empty), report["playlists"][0]["unmatched"]) == (
        [("Drive", [third, first, second])], [{"line": 4, "text": "gone.mp3"}])

    next(empty.home.rglob("known-files")).unlink()
    imported = empty.cli_json("playlist", "import", playlist)["files"][0]
    assert (entries(empty), imported["matched"]) == ([("Drive", [third, first, second])], 3)
    assert empty.request("PATCH", f"/playlists/{imported['playlist']['id']}", json={"songs": [first]}).ok
    music = music.rename(tmp_path / "moved")
    (music / "Lists/Drive.m3u8").write_text("".join(f"../{names[index]}\n" for index in (2, 0, 1)))
    empty.cli_json("upload", music)
    assert entries(empty) == [("Drive", [first])]
    (music / "Lists/Drive.m3u8").write_text(f"../{names[1]}\n")
    empty.cli_json("upload", music)
    assert entries(empty) == [("Drive", [second])]


def test_without_its_files_a_playlist_tells_editions_by_length(empty, tmp_path):
    release(tmp_path / "a", TIDES[:2], date=1990)
    release(tmp_path / "b", TIDES[:2], date=2015, seconds=7)
    empty.cli_json("upload", tmp_path)
    text = "#EXTINF:7,Marea - Ebb\nMarea/Tides/01 Ebb.mp3\n#EXTINF:1,Marea - Flood\nMarea/Tides/02 Flood.mp3\n"
    playlist = empty.request("POST", "/playlists/import?name=Both", data=text).json()["playlist"]
    assert [entry["song"]["year"] for entry in empty.json(f"/playlists/{playlist['id']}")["entries"]] == [2015, 1990]
