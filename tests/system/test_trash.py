# SPDX-License-Identifier: AGPL-3.0-or-later
"""kadenza trash and kadenza song alternate."""
import datetime
import os
import pty
import subprocess

import pytest
from cluster import Cluster
from fixtures import collection
from kadenza import assert_problem, free_port, wait_until
from listening import User
from test_folders import coverage, folder, tree, write_album


def trash(node):
    return node.cli_json("trash", "list")["items"]


def wait_trash(node, count):
    wait_until(lambda: len(trash(node)) == count, f"the trash has {count} files")
    return trash(node)


def removed(node, tune):
    song = node.stored(tune)
    assert node.request("DELETE", f"/songs/{song['id']}").ok
    return song


def write_files(node, to, *arguments, expect=0):
    return node.cli_json("trash", "restore", *arguments, "--to", to, "--data", node.data, expect=expect)


def empty_at_a_terminal(node, answer, meanwhile=lambda: None):
    """Returns the exit code and the question."""
    keyboard, terminal = pty.openpty()
    with subprocess.Popen([node.binary, "trash", "empty"], env=node.environment(KADENZA_SERVER=node.url),
                          stdin=terminal, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as command:
        os.close(terminal)
        with open(keyboard, "wb", buffering=0) as keys:
            question = b""
            while not question.endswith(b"[y/N] "):
                piece = command.stderr.read1()
                assert piece, question
                question += piece
            meanwhile()
            keys.write(f"{answer}\n".encode())
            return command.wait(), question.decode()


@pytest.fixture
def friends(new_node, tmp_path):
    """Ben's node, Ana's node, and the two files of Ana's folder, which Ben has backed up."""
    ben, ana = Cluster(new_node).grow(2)
    paths = write_album(tmp_path / "Music", "One", 0)
    paths[0] = paths[0].rename(paths[0].with_name(os.fsdecode(b"a\xf1o.mp3")))
    wait_until(lambda: all("paused" not in one.json("/trash") for one in (ben, ana)), "the cluster has holds")
    folder(ana, "add", tmp_path / "Music")
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    return ben, ana, paths


def test_removed_songs_are_listed_restored_and_emptied(new_node, next_tune):
    node, tune = new_node(), next_tune(title="Wanted")
    assert node.cli("trash", "list").stdout == "The trash is empty.\n"
    wanted, unwanted = removed(node, tune), removed(node, next_tune())
    _, entry = trash(node)
    assert [entry[key] for key in ("hash", "size", "cause", "released_by")] == [
        wanted["audio_hash"], len(tune), "removed", "admin"]
    kept = datetime.datetime.fromisoformat(entry["expires"]) - datetime.datetime.fromisoformat(entry["released"])
    assert round(kept / datetime.timedelta(days=1)) == 30
    (row,) = [line for line in node.cli("trash", "list").stdout.splitlines() if "Wanted" in line]
    assert "Song removed" in row and "admin" in row

    assert node.cli_json("trash", "restore", row.split()[0])["songs"][0]["id"] == wanted["id"]
    emptied = node.cli_json("trash", "empty", "--yes")
    assert emptied.pop("preview")["files"]["last_copy"] == 1
    assert emptied == {"files": 1, "bytes": unwanted["size"], "skipped": []}
    wait_until(lambda: not node.holds(unwanted), "the space is freed")
    assert trash(node) == [] and node.audio(wanted["id"]).content == tune


def test_empty_asks_and_deletes_only_what_it_showed(new_node, next_tune):
    node = new_node()
    removed(node, next_tune(title="Shown"))
    refused = node.cli("trash", "empty")
    assert refused.returncode == 1 and "--yes" in refused.stderr
    assert [empty_at_a_terminal(node, answer)[0] for answer in ("", "n", "stop")] == [1, 1, 1]
    assert len(trash(node)) == 1
    code, question = empty_at_a_terminal(node, "y", lambda: removed(node, next_tune(title="Late")))
    assert code == 0 and "Shown" in question and "1 file (" in question
    assert [entry["song"]["title"] for entry in trash(node)] == ["Late"]


def test_a_trash_of_several_pages(new_node, next_tune, tmp_path):
    node = new_node()
    songs = [node.stored(next_tune(0.2, artist="Ana", album="Long")) for _ in range(501)]
    node.cli_json("album", "remove", songs[0]["album_id"])
    ids = [entry["id"] for entry in trash(node)]
    assert sorted(ids) == sorted(song["id"] for song in songs)
    assert write_files(node, tmp_path, ids[0], ids[-1])["restored"] == 2
    assert node.cli_json("trash", "empty", "--yes")["files"] == 501 and trash(node) == []


def test_replaced_audio_returns_as_an_alternate(new_node, next_tune):
    node, first = new_node(), next_tune()
    song = node.stored(first)
    second = node.upload(next_tune(), replace=song["id"]).json()["song"]["audio_hash"]
    (entry,) = trash(node)
    assert (entry["cause"], entry["song"]["id"]) == ("replaced", song["id"])
    assert node.audio(entry["id"]).status_code == 404
    advice = node.cli("trash", "restore", entry["id"]).stdout.split("kadenza ")[1].split()
    assert trash(node) == [] and song["audio_hash"][:10] in node.cli("song", "show", song["id"]).stdout

    stranger, path = User.create(node, "eve", "uploader"), f"/songs/{song['id']}/alternates/{song['audio_hash']}"
    assert_problem(stranger.request("POST", f"{path}/choose"), 403, "forbidden")
    assert_problem(stranger.request("DELETE", path), 403, "forbidden")

    node.cli_json(*advice)
    assert node.audio(song["id"]).content == first
    assert [one["hash"] for one in node.cli_json("song", "show", song["id"])["alternates"]] == [second]
    assert node.cli_json("song", "alternate", song["id"], second[:4].upper(), "--remove") == {"removed": second}
    assert [(one["cause"], one["hash"]) for one in trash(node)] == [("alternate_removed", second)]
    assert node.cli_json("song", "show", song["id"])["alternates"] == []


def test_written_files_are_named_after_their_song_and_overwrite_nothing(new_node, next_tune, tmp_path):
    node, tune = new_node(), next_tune(artist="../AC/DC", title="Why?")
    song = removed(node, tune)
    config = node.home / "service.toml"  # as `sudo kadenza` finds the package's node
    config.write_text(f'[serve]\ndata = "{node.data}"\n')
    (written,) = node.cli_json("trash", "restore", song["id"], "--to", tmp_path, "--config", config)["files"]
    path = tmp_path / "_._AC_DC - Why_.mp3"
    assert written["path"] == path.name and path.read_bytes() == tune
    path.write_bytes(b"mine")
    assert [write_files(node, tmp_path, song["id"])["restored"] for _ in range(2)] == [1, 0]
    assert path.read_bytes() == b"mine" and sorted(tree(tmp_path).values()) == sorted([b"mine", tune])
    assert len(trash(node)) == 1 and collection.songs(node) == {}


def test_the_versions_of_a_folders_file_are_written_with_path_and_time(friends, tmp_path):
    ben, ana, (path, _) = friends
    versions = []
    for title in ("Second", "Third"):
        versions.append((path.read_bytes(), path.stat().st_mtime_ns))
        collection.retag(path, title=title)
        folder(ana, "scan")
        wait_until(lambda: coverage(ana) == {"exact": 2}, "the new version is backed up")
        entries = wait_trash(ben, len(versions))
    assert {(one["cause"], one["path"]) for one in entries} == {("overwritten", "Ana/One/a\ufffdo.mp3")}
    assert [ben.audio(one["id"]).status_code for one in entries] == [404, 404]
    (problem,) = ben.cli_json("trash", "restore", entries[0]["id"], expect=1)["problems"]
    assert "--to" in problem["detail"]
    assert f"--folder {entries[0]['folder']}" in ben.cli("trash", "list").stdout

    ana.kill()
    assert write_files(ben, tmp_path / "out", "--folder", entries[0]["folder"])["restored"] == 2
    newer = tmp_path / "out/Ana/One" / path.name
    older = newer.with_stem(f"{path.stem} [{entries[1]['hash'][:8]}]")
    assert [(one.read_bytes(), one.stat().st_mtime_ns) for one in (older, newer)] == versions
    assert write_files(ben, tmp_path / "out", "--folder", entries[0]["folder"])["present"] == 2


def test_prune_moves_a_deleted_file_to_the_trash_and_empty_frees_its_backup(friends):
    ben, ana, paths = friends
    song = collection.songs(ana)["One 2"]
    paths[1].unlink()
    folder(ana, "scan")
    assert "Files moved to the trash: 1." in ana.cli("folder", "prune", "--all", "--data", ana.data).stdout
    assert "pruned" in [entry["cause"] for entry in trash(ana)] and ben.holds(song)
    assert ana.cli_json("trash", "empty", "--yes")["skipped"] == []
    wait_until(lambda: not ben.holds(song), "the backup is freed")


def test_empty_does_not_count_a_file_that_a_friends_folder_still_keeps(friends):
    ben, ana, paths = friends
    song = collection.songs(ana)["One 2"]
    paths[1].unlink()
    folder(ana, "scan")
    folder(ana, "prune", "--all")
    assert {entry["foreign"] for entry in wait_trash(ben, 2)} == {False, True}
    emptied = ben.cli("trash", "empty", "--yes").stdout
    assert "Deleted: 0 files" in emptied and "exist nowhere else: 1" not in emptied, emptied
    assert ben.holds(song)


def test_empty_skips_a_friends_folder(friends, tmp_path):
    ben, ana, _ = friends
    listed = folder(ana, "remove", tmp_path / "Music")
    wait_until(lambda: folder(ben, "list")["others"], "the folder is listed")
    folder(ben, "remove", listed["id"], "--forget")
    entries = wait_trash(ben, 2)
    assert {(one["cause"], one["foreign"]) for one in entries} == {("forgotten", True)}
    emptied = ben.cli("trash", "empty", "--yes")
    assert emptied.returncode == 0 and "this file's library folder" in emptied.stdout and "02.mp3" in emptied.stdout
    assert [one["foreign"] for one in wait_trash(ana, 2)] == [False, False]
    spared = ana.cli("trash", "empty", "--yes").stdout
    assert "has forgotten a folder of this node" in spared
    assert ben.cli_json("trash", "empty", entries[0]["id"], "--yes", expect=1)["files"] == 0
    direct = ben.request("POST", "/trash/empty", json={"ids": [one["id"] for one in entries]}).json()
    assert (direct["files"], len(direct["skipped"])) == (0, 2)
    write_files(ben, tmp_path / "out", "--folder", listed["id"])
    assert tree(tmp_path / "out") == tree(tmp_path / "Music")

    advice = spared.split("run: kadenza ")[1].splitlines()[0].split()
    assert ana.cli_json(*advice, "--yes")["files"] == 1
    assert wait_trash(ben, 1)[0]["id"] != advice[-1]


def test_empty_does_not_fail_over_to_a_friends_node(new_node, next_tune):
    node = new_node()
    removed(node, next_tune())
    assert node.cli("trash", "empty", "--yes", "--server", f"http://127.0.0.1:{free_port()},{node.url}").returncode == 3
    assert len(trash(node)) == 1


def test_mistakes_delete_nothing(new_node, next_tune, tmp_path):
    node = new_node()
    gone, listed = removed(node, next_tune())["id"], node.stored(next_tune())["id"]
    for words in (["trash", "restore"], ["trash", "restore", "../x"], ["trash", "restore", "--folder", "abcd"],
                  ["trash", "restore", gone, "--folder", "abcd", "--to", tmp_path],
                  ["trash", "restore", gone, "--to", ""], ["trash", "restore", "--folder", "", "--to", tmp_path],
                  ["trash", "empty", "", "--yes"], ["trash", "empty", "[]", "--yes"], ["trash", "empty", "{}", "--yes"],
                  ["trash", "empty", gone[:3], "--yes"], ["song", "alternate", listed, "abcd"],
                  ["song", "alternate", listed, "", "--remove"],
                  ["song", "alternate", listed, "abcd", "--choose", "--remove"]):
        assert node.cli(*words).returncode == 2, words
    for words in (["trash", "empty", gone, listed, "--yes"], ["song", "alternate", listed, "abcd", "--remove"]):
        assert node.cli_json(*words, expect=1)["error"]["code"] == "not_found"
    for body in ({}, {"ids": []}, {"ids": gone}, {"ids": [gone, 7]}, {"ids": [gone[:10]]}, {"ids": [gone] * 501}):
        assert_problem(node.request("POST", "/trash/empty", json=body), 400, "invalid_argument")
    for params in ({"limit": 501}, {"cursor": "nonsense"}):
        assert_problem(node.get("/trash", params=params), 400, "invalid_argument")
    assert_problem(node.request("POST", f"/trash/{'a' * 52}/restore"), 404, "not_found")
    assert node.request("POST", "/trash/empty", json={"ids": [listed]}).json()["skipped"][0]["id"] == listed

    code = User.create(node, "eve", "uploader").do("POST", "/session/code")["code"]
    as_eve = {"XDG_CONFIG_HOME": str(tmp_path)}
    assert node.cli("login", "--code", code, env=as_eve).returncode == 0
    assert node.cli("trash", "empty", "--yes", env=as_eve).returncode == 4
    assert len(trash(node)) == 1 and node.audio(listed).ok
