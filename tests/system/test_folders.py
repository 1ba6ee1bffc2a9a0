# SPDX-License-Identifier: AGPL-3.0-or-later
"""Library folders: read in place, followed as they change, backed up by other nodes and restored from them."""
import json
import os
import shutil

import pytest
from cluster import Cluster
from fixtures import collection, mp3
from kadenza import BINARY, assert_problem, wait_until
from retention.world import items
from slow_link import add_node, start_cluster
from test_account import account, as_user, log_in


def folder(node, *arguments, expect=0):
    result = node.cli("folder", *arguments, "--data", node.data, "--json")
    assert result.returncode == expect, result.stdout + result.stderr
    return json.loads(result.stdout)


def add_folder(node, music, *options):
    wait_until(lambda: "problem" not in folder(node, "add", music, *options), "the folder is scanned")


def write_album(root, album, first_seed, tracks=2, artist="Ana", seconds=1.0):
    paths = [root / artist / album / f"{track:02}.mp3" for track in range(1, tracks + 1)]
    paths[0].parent.mkdir(parents=True)
    for track, path in enumerate(paths, 1):
        tags = {"title": f"{album} {track}", "artist": artist, "album": album, "track": track}
        path.write_bytes(mp3.tune(first_seed + track, seconds, **tags))
    return paths


def tree(root):
    return {path.relative_to(root): path.read_bytes() for path in root.rglob("*") if path.is_file()}


def coverage(node):
    (status,) = folder(node, "status")["folders"]
    return {kind: counts["files"] for kind, counts in status["coverage"].items() if counts["files"]}


def files(node):
    return {file["path"]: file for file in folder(node, "status", "--files")["folders"][0]["files"]}


def wait_song(node, title):
    def listed():
        return {song["title"]: song for song in items(node, "/songs", limit=500)}.get(title)

    return wait_until(listed, f"{title} is listed")


def missing(node):
    return sorted(title for title, song in collection.songs(node).items() if song.get("missing"))


def test_a_folder_is_read_in_place_and_followed(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    retagged, moved, deleted = (write_album(music, name, 10 * n) for n, name in enumerate(("One", "Two", "Three")))
    write_album(music / "Private", "Diary", 40)
    (music / "Private" / ".ndignore").touch()
    write_album(music, "Demos", 50)
    (music / "Ana" / "One" / "rip.log").write_text("log")
    (music / "broken.mp3").write_bytes(b"not audio")
    cover = collection.picture(music / "Ana" / "One" / "cover.jpg", "red")
    before = tree(music)

    added = folder(node, "add", music, "--exclude", "Demos")
    assert (added["scan"]["added"], added["scan"]["refused"], added["owner"]) == (6, 1, "admin")
    songs = collection.songs(node)
    assert len(songs) == 6 and tree(music) == before
    assert not any(node.holds(song) for song in songs.values())
    assert node.audio(songs["One 1"]["id"]).content == retagged[0].read_bytes()
    assert collection.cover(node, songs["One 1"]) == cover
    assert coverage(node) == {"pending": 10}
    assert files(node)["broken.mp3"]["reason"]["detail"]

    assert node.request("PATCH", f"/songs/{songs['One 1']['id']}", json={"year": 1999}).ok
    collection.retag(retagged[0], title="Renamed")
    moved[0].parent.rename(music / "Elsewhere")
    shutil.rmtree(deleted[0].parent)
    write_album(music, "Four", 60, 1)
    wait_song(node, "Four 1")
    wait_until(lambda: missing(node) == ["Three 1", "Three 2"], "only the deleted album is missing")
    renamed = wait_song(node, "Renamed")
    assert (renamed["id"], renamed["year"]) == (songs["One 1"]["id"], 1999)
    folder(node, "scan")
    assert node.audio(renamed["id"]).content == retagged[0].read_bytes()
    assert node.audio(songs["Two 1"]["id"]).content == (music / "Elsewhere" / "01.mp3").read_bytes()
    assert coverage(node) == {"pending": 9, "missing": 2}

    node.kill()
    node.start()
    scan = folder(node, "scan")["folders"][0]["scan"]
    assert scan["files"] == 0
    assert folder(node, "prune", "--dry-run")["removed"] == 2 and len(collection.songs(node)) == 7
    assert folder(node, "prune")["removed"] == 2
    assert sorted(collection.songs(node)) == ["Four 1", "One 2", "Renamed", "Two 1", "Two 2"]
    assert "missing" not in coverage(node)


def test_an_offline_folder_loses_nothing(new_node, tmp_path):
    music = tmp_path / "Music"
    paths = write_album(music, "One", 0)
    node = new_node("--folder", music)
    assert folder(node, "scan")["folders"][0]["source"] == "config"
    song = wait_song(node, "One 1")
    music.rename(tmp_path / "unplugged")
    for _ in ("missing", "empty"):
        assert folder(node, "scan", expect=1)["folders"][0]["state"] == "offline"
        assert folder(node, "prune", "--all", expect=1)["error"]["code"] == "conflict"
        assert len(collection.songs(node)) == 2 and coverage(node) == {"pending": 2}
        music.mkdir(exist_ok=True)
    (tmp_path / "unplugged").rename(music)
    wait_until(lambda: folder(node, "list")["folders"][0]["state"] == "idle", "the folder is online")
    assert node.audio(song["id"]).content == paths[0].read_bytes()
    assert "serve.folder" in folder(node, "remove", music, expect=1)["error"]["detail"]


def test_a_file_is_read_when_its_writer_has_finished(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    tune = mp3.tune(7, 20, title="Slow", artist="Ana")
    with open(music / "slow.mp3", "wb", buffering=0) as writer:
        writer.write(tune[: len(tune) // 2])
        assert folder(node, "add", music)["scan"]["unsettled"] == 1
        assert list(collection.songs(node)) == ["One 1"]
        writer.write(tune[len(tune) // 2:])
    assert node.audio(wait_song(node, "Slow")["id"]).content == tune


def test_a_folder_that_was_uploaded_keeps_its_songs_and_releases_the_copies(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    paths = write_album(music, "One", 0)
    node.cli_json("upload", music)
    songs = collection.songs(node)
    assert folder(node, "add", music)["scan"]["existing"] == 2
    size = sum(path.stat().st_size for path in paths)
    assert folder(node, "status")["folders"][0]["duplicate_bytes"] == size
    assert folder(node, "scan", "--release-copies")["folders"][0]["scan"]["released_bytes"] == size
    assert collection.songs(node) == songs and not any(node.holds(song) for song in songs.values())
    assert node.audio(songs["One 2"]["id"]).content == paths[1].read_bytes()

    folder(node, "remove", music)
    assert missing(node) == ["One 1", "One 2"] and all(path.exists() for path in paths)
    folder(node, "add", music)
    assert missing(node) == [] and folder(node, "list")["others"] == []


def test_lost_references_come_back_at_the_next_start(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    (path,) = write_album(music, "One", 0, 1)
    folder(node, "add", music)
    song = wait_song(node, "One 1")
    node.stop()
    (node.data / "references.log").unlink()
    node.start()
    wait_until(lambda: node.audio(song["id"]).content == path.read_bytes(), "the song plays again")


def test_another_node_says_that_the_folder_of_a_song_without_backup_is_offline(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ana, ben = cluster.add(), cluster.add("--no-replicas")
    write_album(music, "One", 0, 1)
    add_folder(ana, music)
    song = wait_song(ben, "One 1")
    music.rename(tmp_path / "unplugged")
    folder(ana, "scan", expect=1)
    answer = ben.audio(song["id"])
    assert (answer.status_code, answer.json()["message_id"]) == (503, "library_folder_offline")


def test_only_the_node_that_took_a_folder_over_last_reads_it(new_node, tmp_path):
    cluster, music, copy = Cluster(new_node), tmp_path / "Music", tmp_path / "Copy"
    ben, ana = cluster.grow(2)
    write_album(music, "One", 0)
    add_folder(ana, music)
    (listed,) = wait_until(lambda: folder(ben, "list")["others"], "the folder is listed")
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    shutil.copytree(music, copy)
    assert "problem" not in folder(ben, "add", copy, "--id", listed["id"])
    scan = ("folder", "scan", "--data", ana.data, "--json")
    wait_until(lambda: "folder_read_elsewhere" in ana.cli(*scan).stdout, "an unchanged folder notices the takeover")
    ana.stop()
    ana.start()
    cluster.wait_complete()
    write_album(music, "Two", 10, 1)
    assert folder(ana, "scan", expect=1)["folders"][0]["problem"]["message_id"] == "folder_read_elsewhere"
    assert "Two 1" not in collection.songs(ana)

    assert "problem" not in folder(ana, "add", music, "--id", listed["id"])
    wait_song(ben, "Two 1")
    assert "node1" in folder(ben, "scan", expect=1)["folders"][0]["problem"]["detail"]
    folder(ben, "remove", copy)
    assert folder(ben, "add", copy)["id"] != listed["id"]


def test_another_rip_is_restored_only_on_request(new_node, tmp_path):
    node, music, target = new_node(), tmp_path / "Music", tmp_path / "out"
    deleted, _ = write_album(music, "One", 0)
    rip = mp3.tune(1, kbps=128, title="One 1", artist="Ana", album="One", track=1)
    node.stored(rip)
    folder(node, "add", music)
    deleted.unlink()
    folder(node, "scan")
    assert coverage(node) == {"other_rip": 1, "pending": 1}
    assert folder(node, "restore", "--to", target, expect=1)["failed"] == 1 and tree(target) == tree(music)
    assert "again with --other-rips" in node.cli("folder", "restore", "--to", target, "--data", node.data).stdout
    assert folder(node, "restore", "--to", target, "--other-rips")["other_rips"] == 1
    assert (target / "Ana" / "One" / "01.mp3").read_bytes() == rip


def write_cue_image(directory, album, seconds=4):
    directory.mkdir(parents=True)
    collection.wav(source := directory / "image.wav", seconds)
    collection.convert(source, directory / "image.flac")
    source.unlink()
    tracks = "".join(f'TRACK 0{n} AUDIO\nTITLE "Part {n}"\nINDEX 01 00:0{2 * n - 2}:00\n' for n in (1, 2))
    (directory / "image.cue").write_text(f'PERFORMER "Ana"\nTITLE "{album}"\nFILE "image.flac" WAVE\n{tracks}')


def test_a_cue_image_is_stored_as_tracks_and_backed_up_whole(new_node, tmp_path):
    (friend, node), music = Cluster(new_node).grow(2), tmp_path / "Music"
    write_cue_image(music, "Live")
    (music / "encore.tta").write_bytes(b"a format that Kadenza refuses")
    add_folder(node, music)
    wait_until(lambda: coverage(node) == {"exact": 3}, "all files are backed up")
    assert collection.albums(node) == [("Ana", "Live", 0, ["Part 1", "Part 2"])]
    before = tree(music)
    shutil.rmtree(music)
    assert folder(friend, "restore", music)["restored"] == 3 and tree(music) == before

    folder(node, "scan")
    (music / "image.cue").unlink()
    folder(node, "scan")
    wait_until(lambda: coverage(node) == {"exact": 2, "deleted": 1}, "the image is backed up as one song")
    assert node.json("/trash")["items"] == []


def test_only_the_host_adds_folders_and_bad_ones_are_explained(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    assert_problem(node.request("POST", "/folders", json={"path": str(music)}), 405, "method_not_allowed")
    assert folder(node, "add", tmp_path / "none", expect=1)["error"]["code"] == "not_found"
    assert "data folder" in folder(node, "add", node.data / "blobs", expect=1)["error"]["detail"]
    assert "nobody" in folder(node, "add", music, "--owner", "nobody", expect=1)["error"]["detail"]
    assert folder(node, "list")["folders"] == []
    folder(node, "add", music)
    for overlapping in (music / "Ana", tmp_path):
        assert str(music) in folder(node, "add", overlapping, expect=1)["error"]["detail"]

    def scans():
        return node.json("/folders")["folders"][0]["completed"]

    before = scans()
    assert node.request("POST", "/folders/scan").status_code == 202
    wait_until(lambda: scans() == before + 1, "the scan has ended")
    secret = node.request("POST", "/app-passwords", json={"label": "app"}).json()["password"]
    login = {"u": "admin", "p": secret, "v": "1.16.1", "c": "test", "f": "json"}
    assert node.http.get(f"{node.url}/rest/startScan", params=login).json()["subsonic-response"]["status"] == "ok"
    wait_until(lambda: scans() == before + 2, "the scan has ended")
    spanish = node.cli("folder", "status", "--data", node.data, env={"LANGUAGE": "es"})
    assert "Aún sin copia de seguridad" in spanish.stdout


@pytest.mark.timeout(600)
def test_friends_back_up_a_folder_and_a_new_machine_restores_it(hosts, tmp_path):
    lan, anas, bens = hosts.lan(), tmp_path / "ana", tmp_path / "ben"
    ben, ana = start_cluster(hosts, lan, [BINARY] * 2)
    retagged, moved, deleted = (
        write_album(anas, name, 10 * n, seconds=40) for n, name in enumerate(("One", "Two", "Three"))
    )
    (anas / os.fsdecode(b"caf\xe9.mp3")).write_bytes(mp3.tune(99, title="Latin", artist="Ana"))
    (anas / "letter.odt").write_text("private")
    (bens_file,) = write_album(bens, "Other", 50, 1, artist="Ben")
    ana.host.limit_uplink(2e6)
    add_folder(ben, bens)
    add_folder(ana, anas)

    def estimate():
        return folder(ana, "status")["folders"][0]["backup"]["seconds_left"]

    wait_until(estimate, "the backup has an estimate")
    assert ana.audio(wait_song(ana, "Other 1")["id"]).content == bens_file.read_bytes()
    song = wait_song(ben, "Three 2")
    ben.finds(song, "three")
    assert ben.audio(song["id"]).content == deleted[1].read_bytes()
    wait_until(lambda: coverage(ana) == {"exact": 7, "not_covered": 1}, "the folder is backed up", 180)
    assert ana.host.sent_bytes() > sum(map(len, tree(anas).values()))

    ids = [wait_song(ben, title)["id"] for title in ("One 1", "Two 1", "Three 1")]
    for one in ids:
        assert ben.request("PUT", f"/songs/{one}/star").ok
    playlist = ben.request("POST", "/playlists", json={"name": "Mix", "songs": ids}).json()["id"]
    gone = {path.relative_to(anas): path.read_bytes() for path in deleted}
    for path in retagged:
        collection.retag(path, album="Uno")
    moved[0].parent.rename(anas / "Moved")
    shutil.rmtree(deleted[0].parent)
    folder(ana, "scan")
    wait_until(lambda: coverage(ana) == {"exact": 5, "not_covered": 1, "deleted": 2}, "all is backed up again", 180)
    wait_until(lambda: collection.songs(ben)["One 1"]["album"] == "Uno", "the retag has arrived")
    entries = ben.json(f"/playlists/{playlist}")["entries"]
    assert [entry["song"]["id"] for entry in entries] == ids
    assert all(ben.json("/me/annotations")["songs"][one]["starred"] for one in ids)
    assert folder(ana, "prune")["removed"] == 0

    kept = {path: content for path, content in tree(anas).items() if path.suffix == ".mp3"}
    modified = retagged[0].stat().st_mtime_ns
    ana.kill()
    shutil.rmtree(anas)
    shutil.rmtree(ana.data)
    new = add_node(hosts, lan, ben)
    wait_until(lambda: len(collection.songs(new)) == 8, "the new machine has the catalogue")
    others = wait_until(lambda: len(found := folder(new, "list")["others"]) == 2 and found, "it lists both folders")
    (lost,) = (other for other in others if other["path"] == str(anas))
    assert folder(new, "restore", anas, "--dry-run")["restored"] == 7 and not anas.exists()
    assert folder(new, "restore", anas, "--skip-deleted")["restored"] == 5
    assert tree(anas) == kept and retagged[0].stat().st_mtime_ns == modified

    retagged[1].write_bytes(b"newer work")
    report = folder(new, "restore", lost["id"], expect=1)
    assert (report["restored"], report["present"], report["failed"]) == (2, 4, 1)
    assert tree(anas) == kept | gone | {retagged[1].relative_to(anas): b"newer work"}

    retagged[1].write_bytes(kept[retagged[1].relative_to(anas)])
    assert folder(new, "add", anas, "--id", lost["id"])["scan"]["added"] == 0
    assert [other["path"] for other in folder(new, "list")["others"]] == [str(bens)]


def test_a_restore_does_not_wait_for_files_that_were_never_backed_up(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ben, ana = cluster.grow(2)
    _, retagged = write_album(music, "One", 0)
    before = tree(music)
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    ben.stop()
    collection.retag(retagged, title="Renamed")
    write_album(music, "Two", 10, 1)
    folder(ana, "scan")
    shutil.rmtree(music)
    folder(ana, "scan", expect=1)
    ben.start()
    wait_song(ben, "Renamed")
    wait_song(ben, "Two 1")

    def preview():
        return ben.cli("folder", "restore", music, "--dry-run", "--data", ben.data).stdout

    wait_until(lambda: "2 not restorable" in preview(), "the friend has the file list")

    def restores_the_backup(node):
        target = tmp_path / node.name
        report = folder(node, "restore", music, "--to", target, "--other-rips", expect=1)
        return tree(target) == before and [
            (problem["path"], "No online node" in problem["detail"]) for problem in report.get("problems", [])
        ] == [("Ana/Two/01.mp3", True)]

    wait_until(lambda: restores_the_backup(ana), "the node with the dead disk restores")
    ana.stop()
    wait_until(lambda: restores_the_backup(ben), "the friend restores")

    assert "node1" in folder(ben, "remove", music, "--forget", expect=1)["error"]["detail"]
    music.mkdir()
    folder(ben, "add", music)
    assert "give its id" in folder(ben, "restore", music, expect=1)["error"]["detail"]


def test_a_friend_backs_up_long_paths_and_songs_over_its_upload_limit(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ben, ana = cluster.add("--upload-limit", "100kB"), cluster.add()
    write_album(music.joinpath(*["Пластинка" * 12] * 17), "Deep", 0, 1)
    write_album(music, "Long", 10, 1, seconds=60)
    assert all(len(bytes(path)) > 3500 or len(audio) > 100_000 for path, audio in tree(music).items())
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    ana.stop()
    ana.start()
    cluster.wait_complete()
    assert folder(ana, "scan", "--full")["folders"][0]["scan"]["files"] == 2
    ana.kill()
    assert folder(ben, "restore", music, "--to", tmp_path / "out")["restored"] == 2
    assert tree(tmp_path / "out") == tree(music)


def test_the_old_node_cannot_forget_a_folder_that_another_has_taken_over(new_node, tmp_path):
    cluster, music, moved = Cluster(new_node), tmp_path / "Music", tmp_path / "Moved"
    ben, ana = cluster.grow(2)
    write_album(music, "One", 0)
    add_folder(ana, music)
    (listed,) = wait_until(lambda: folder(ben, "list")["others"], "the folder is listed")
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    music.rename(moved)
    assert "problem" not in folder(ben, "add", moved, "--id", listed["id"])
    ana.stop()
    ana.start()
    folder(ana, "scan", expect=1)

    def refusal():
        return folder(ana, "remove", music, "--forget", expect=1)["error"]["detail"]

    wait_until(lambda: "node0 now reads" in refusal(), "the old node knows of the new one")
    assert "has taken this folder over" in folder(ana, "erase", music / "Ana", "--yes", expect=1)["error"]["detail"]
    folder(ana, "remove", music)
    assert "node0" in folder(ana, "prune", listed["id"], "--all", expect=1)["error"]["detail"]


@pytest.mark.parametrize("removed", [False, True])
@pytest.mark.parametrize("clustered", [False, True])
def test_an_upload_of_a_folders_file_outlives_that_file(new_node, tmp_path, clustered, removed):
    node, music = Cluster(new_node).grow(1)[0] if clustered else new_node(), tmp_path / "Music"
    path, _ = write_album(music, "One", 0)
    content = path.read_bytes()
    wait_until(lambda: "problem" not in folder(node, "add", music), "the folder is scanned")
    if removed:
        assert node.cli("song", "remove", wait_song(node, "One 1")["id"]).returncode == 0
    assert node.cli("upload", path, *["--restore"] * removed).returncode == 0
    path.unlink()
    folder(node, "scan")
    assert node.audio(wait_song(node, "One 1")["id"]).content == content


def test_a_friends_upload_outlives_the_prune_and_the_retag_of_the_same_bytes(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    deleted, retagged = write_album(music, "One", 0)
    content, size = deleted.read_bytes(), retagged.stat().st_size
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up", 120)
    assert ben.cli("upload", music).returncode == 0
    deleted.unlink()
    collection.retag(retagged, title="Renamed")
    folder(ana, "scan")
    song = wait_song(ben, "Renamed")
    folder(ana, "prune", music, "--all")
    alternates = wait_until(lambda: ana.json(f"/songs/{song['id']}/alternates")["items"], "the upload is held", 120)
    assert [file["size"] for file in alternates] == [size]
    wait_until(lambda: coverage(ana) == {"exact": 1}, "the retag is backed up", 120)
    emptied = json.loads(ana.cli("trash", "empty", "--yes", "--json").stdout)
    assert (emptied["files"], emptied["bytes"]) == (2, 0)
    assert ben.audio(wait_song(ana, "One 1")["id"]).content == content


def test_a_prune_spares_uploaded_cue_images_and_retagged_copies(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    write_album(music, "Present", 10, 1)
    (path,) = write_album(music / "Old", "One", 0, 1)
    content = path.read_bytes()
    write_cue_image(music / "Old/Uploaded", "Uploaded")
    write_cue_image(music / "Old/Scanned", "Scanned", 5)
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 6}, "the folder is backed up", 120)
    shutil.copy(path, copy := tmp_path / "copy.mp3")
    collection.retag(copy, genre="Folk")
    ben.cli_json("upload", copy, music / "Old/Uploaded")
    shutil.rmtree(music / "Old")
    folder(ana, "scan")
    assert folder(ana, "prune", "--all")["removed"] == 2
    assert sorted(album[1] for album in collection.albums(ana)) == ["One", "Present", "Uploaded"]
    ana.cli_json("trash", "empty", "--yes")
    assert ben.audio(wait_song(ben, "One 1")["id"]).content == content


def test_a_retagged_copy_of_an_offline_folders_file_is_kept(new_node, tmp_path):
    (node,), music = Cluster(new_node).grow(1), tmp_path / "Music"
    (path,) = write_album(music, "One", 0, 1)
    add_folder(node, music)
    shutil.copy(path, copy := tmp_path / "copy.mp3")
    collection.retag(copy, genre="Folk")
    music.rename(tmp_path / "Unplugged")
    node.cli_json("upload", copy)
    alternates = node.json(f"/songs/{wait_song(node, 'One 1')['id']}/alternates")["items"]
    assert [node.blobs()[file["hash"]].read_bytes() for file in alternates] == [copy.read_bytes()]


def test_the_trash_drops_a_version_that_was_never_copied_after_a_restart(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    (path,) = write_album(music, "One", 0, 1)
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 1}, "the folder is backed up", 120)
    ben.stop()
    for title in ("Second", "Third"):
        collection.retag(path, title=title)
        folder(ana, "scan")
        wait_song(ana, title)
    wait_until(lambda: len(ana.json("/trash")["items"]) == 2, "both earlier versions are listed")
    ana.stop()
    ana.start()
    ben.start()
    wait_until(lambda: len(ana.json("/trash")["items"]) == 1, "only the copied version is listed", 150)


def test_a_live_folder_that_a_friend_has_forgotten_is_listed_again(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    write_album(music, "One", 0)
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    folder(ben, "remove", folder(ana, "list")["folders"][0]["id"], "--forget")
    wait_until(lambda: coverage(ana) == {"exact": 2} and not ben.json("/trash")["items"], "it is held again", 120)
    folder(ana, "scan")
    folder(ben, "restore", music, "--to", tmp_path / "out")
    assert tree(tmp_path / "out") == tree(music)


@pytest.mark.timeout(420)
def test_emptying_the_trash_makes_space_for_a_retag_at_a_full_friend(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    (path,) = write_album(music, "One", 0, 1, seconds=250)
    ana = cluster.add()
    ben = cluster.add("--capacity", "3MB")
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 1}, "the folder is backed up", 120)
    collection.retag(path, title="Renamed")
    song = wait_song(ben, "Renamed")
    wait_until(lambda: ben.json("/trash")["items"], "the earlier version is in the trash")
    assert coverage(ana) == {"pending": 1}
    (last_backup,) = ana.cli_json("trash", "empty", "--yes")["skipped"]
    wait_until(lambda: ana.cli("trash", "empty", last_backup["id"], "--yes").returncode == 0, "the trash is emptied")
    wait_until(lambda: coverage(ana) == {"exact": 1}, "the new version is backed up", 180)
    assert ben.json(f"/songs/{song['id']}/alternates")["items"] == []


def test_a_scan_waits_for_its_file_list(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ben, ana = cluster.add(), cluster.add("--no-replicas")
    deleted, _ = write_album(music, "One", 0)
    add_folder(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    ben.stop()
    ana.stop()
    deleted.unlink()
    ana.start()
    ana.cli("folder", "scan", "--data", ana.data)
    ben.start()
    wait_until(lambda: ana.cli("folder", "scan", "--data", ana.data).returncode == 0, "a scan succeeds")
    wait_until(lambda: coverage(ana) == {"exact": 1, "deleted": 1}, "the deletion is noted")


def test_prune_leaves_what_another_account_uploaded(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    theirs, own, _ = write_album(music, "One", 0, 3)
    account(node, "add", "ben", "--role", "uploader", password="password of ben")
    token = log_in(node, "ben", "password of ben").json()["token"]
    assert as_user(node, token, "POST", "/songs", data=theirs.read_bytes()).ok
    folder(node, "add", music)
    theirs.unlink()
    own.unlink()
    pruned = folder(node, "prune", "--all")
    assert pruned["removed"] == 1 and "One 1" in pruned["warnings"][0]["detail"]
    assert sorted(collection.songs(node)) == ["One 1", "One 3"]


def test_a_read_only_mount_inside_a_folder_goes_offline_by_itself(new_node, new_disk, tmp_path):
    node, disk, music = new_node(), new_disk(), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    (path,) = write_album(disk.path, "Two", 10, 1)
    (music / "nas").symlink_to(disk.path)
    disk.set_read_only(True)
    assert folder(node, "add", music)["scan"]["added"] == 2
    disk.unplug()
    (scanned,) = folder(node, "scan")["folders"]
    assert scanned["scan"]["deleted"] == 0 and "nas" in scanned["warnings"][0]["detail"]
    assert folder(node, "prune")["removed"] == 0
    disk.plug_in()
    assert folder(node, "scan")["folders"][0]["warnings"] == []
    assert node.audio(collection.songs(node)["Two 1"]["id"]).content == path.read_bytes()
