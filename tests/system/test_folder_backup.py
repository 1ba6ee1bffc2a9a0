# SPDX-License-Identifier: AGPL-3.0-or-later
"""A library folder comes back whole, and its status and restore say what is true."""
import json
import os
import shlex
import shutil
import subprocess
import time

import pytest
from cluster import Cluster, invite
from fixtures import collection
from kadenza import wait_until
from test_folders import add_folder, coverage, folder, tree, wait_song, write_album


def status(node):
    return folder(node, "status")["folders"][0]


def causes(node):
    return [cause["kind"] for cause in status(node)["causes"]]


def said(node, *arguments, **options):
    result = node.cli(*arguments, "--data", node.data, **options)
    return result.stdout + result.stderr


def add(node, music, *options):
    add_folder(node, music, *options)
    return folder(node, "list")["folders"][0]["id"]


def wait_backed_up(node):
    folder(node, "scan")
    wait_until(lambda: status(node)["verdict"] == "backed_up", "the folder is backed up", 180)


def wait_check_passes(node):
    """Files that were just written are read again soon, and the backup is in progress meanwhile."""
    wait_until(lambda: node.cli("folder", "status", "--check", "--data", node.data).returncode == 0, "the check passes")


def gauge(node, name):
    (line,) = (line for line in node.get("/metrics").text.splitlines() if line.startswith(f"kadenza_folder_{name}{{"))
    return float(line.split()[-1])


def with_times(root):
    return {path: (content, (root / path).stat().st_mtime_ns) for path, content in tree(root).items()}


def write_collection(root, name):
    album, live, phone = root / name / "Debut", root / name / "Live", root / "Phone"
    flac = collection.track(album / "01.flac", f"Song of {name}", name, "Debut")
    collection.picture(album / "cover.jpg", "red")
    collection.picture(album / "Scans" / "back.png", "blue")
    (album / "booklet.pdf").write_text(f"%PDF-1.4 {name}")
    (album / "rip.log").write_text("No errors occurred")
    (album / "notes.txt").touch()
    collection.wav(live / "image.wav", 4)
    tracks = "".join(f'TRACK 0{n} AUDIO\nTITLE "{name} {n}"\nINDEX 01 00:0{2 * n - 2}:00\n' for n in (1, 2))
    (live / "image.cue").write_text(f'PERFORMER "{name}"\nTITLE "Live"\nFILE "image.wav" WAVE\n{tracks}')
    (live / "encore.tta").write_text(f"a format that Kadenza refuses, of {name}")
    phone.mkdir()
    collection.convert(flac, phone / "01.mp3")
    (root / "Favourites.m3u").write_text(f"{name}/Debut/01.flac\n")


@pytest.mark.timeout(600)
@pytest.mark.parametrize("dead", [0, 1])
def test_either_of_two_overlapping_collections_comes_back_whole(new_node, tmp_path, dead):
    cluster, roots = Cluster(new_node), [tmp_path / "Ana's music", tmp_path / "Ben's music"]
    nodes = list(cluster.grow(2))
    for root, name in zip(roots, ("Ana", "Ben")):
        write_collection(root, name)
        write_album(root, "Same", 0, artist="Both")
        write_album(root, "Later", 10, artist="Both")
        for path in write_album(root, "Tagged", 20, artist="Both"):
            collection.retag(path, genre=name)
    lossless = collection.track(roots[0] / "Both" / "single.flac", "Single", "Both", "Formats")
    collection.convert(lossless, roots[1] / "Both" / "single.ogg")
    ids = [add(node, root) for node, root in zip(nodes, roots)]
    wait_backed_up(nodes[0])
    for path in (roots[0] / "Both" / "Later").iterdir():
        collection.retag(path, album="Retagged")
    for node in nodes:
        wait_backed_up(node)
        wait_check_passes(node)

    nodes[dead].kill()
    lost = roots[dead].rename(tmp_path / "lost")
    new = cluster.add(token=invite(nodes[1 - dead]))
    restore = ("folder", "restore", ids[dead], "--data", new.data)
    wait_until(lambda: new.cli(*restore).returncode == 0, "the new machine has restored the folder", 120)
    subprocess.run(["diff", "-r", lost, roots[dead]], check=True)
    assert with_times(roots[dead]) == with_times(lost)

    assert "--id" not in new.cli(*restore).stdout
    nodes[1 - dead].cli_json("cluster", "remove", nodes[dead].name, "--yes", "--data", nodes[1 - dead].data)
    wait_until(lambda: "--id" in new.cli(*restore).stdout, "a takeover is advised")
    advice = shlex.split(new.cli(*restore).stdout.split("kadenza ")[-1])
    assert "unencrypted" in new.cli(*advice).stdout and status(new)["id"] == ids[dead]


@pytest.mark.timeout(420)
def test_damage_is_repaired_or_accepted_and_a_restore_goes_back(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    rotten, cut, first, second = write_album(music, "One", 0, 4, seconds=8)
    rotten.chmod(0o640)
    add(ana, music)
    wait_backed_up(ana)
    before, then, good, times = with_times(music), time.time(), rotten.read_bytes(), rotten.stat()

    rotten.write_bytes(bytes(len(good)))
    os.utime(rotten, ns=(times.st_atime_ns, times.st_mtime_ns))
    os.truncate(cut, cut.stat().st_size // 4)
    second.rename(first)
    wait_until(lambda: status(ana)["suspect"]["count"] >= 2, "both files are suspect")
    wait_backed_up(ana)
    assert causes(ana) == ["damaged"] and gauge(ana, "suspect_files") == 2
    folder(ana, "status", "--check", expect=1)
    assert "Damaged: Ana/One/01.mp3" in said(ana, "folder", "status") and "Ana/One/01.mp3" in said(ana, "doctor")
    assert ben.audio(wait_song(ben, "One 1")["id"]).content == good

    assert folder(ana, "repair", "--dry-run")["repaired"] == 2 and rotten.read_bytes() != good
    (repaired,) = folder(ana, "repair", rotten)["files"]
    assert rotten.read_bytes() == good and (music / repaired["kept_as"]).read_bytes() == bytes(len(good))
    assert (rotten.stat().st_mode, rotten.stat().st_mtime_ns) == (times.st_mode, times.st_mtime_ns)
    assert folder(ana, "accept", cut)["accepted"] == 1
    wait_backed_up(ana)
    wait_check_passes(ana)

    ana.kill()
    folder(ben, "restore", music, "--at", f"@{then}", "--to", tmp_path / "then")
    assert with_times(tmp_path / "then") == before
    assert "first scan" in folder(ben, "restore", music, "--at", "2001-02-03 04:05", expect=1)["error"]["detail"]
    for wrong in ("2026-02-30", "soon", "@nan"):
        folder(ben, "restore", music, "--at", wrong, expect=2)


def test_files_that_become_unreadable_are_reported_and_keep_their_backup(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ben, ana = cluster.add(), cluster.add(start=False)
    if os.geteuid() == 0:
        dropped = "-dac_override,-dac_read_search"
        ana.command_prefix = ["setpriv", f"--bounding-set={dropped}", f"--inh-caps={dropped}"]
    ana.start()
    cluster.wait_complete()
    song, _ = write_album(music, "One", 0)
    (log := song.with_name("rip.log")).write_text("no errors")
    before = tree(music)
    add(ana, music)
    wait_backed_up(ana)

    for file in (song, log):
        file.chmod(0)
    folder(ana, "scan")
    wait_until(lambda: causes(ana) == ["unreadable"] and coverage(ana) == {"exact": 3}, "status reports them")
    wait_until(lambda: "Ana/One/01.mp3, Ana/One/rip.log" in said(ana, "doctor"), "doctor names them")
    folder(ben, "restore", music, "--to", tmp_path / "out")
    assert tree(tmp_path / "out") == before

    for file in (song, log):
        file.chmod(0o644)
    wait_backed_up(ana)


def test_a_restore_accounts_for_every_file_that_it_does_not_write(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    (song,) = write_album(music, "One", 0, 1)
    private, huge, other = (song.with_name(name) for name in ("passport.pdf", "concert.wav", "taxes.ods"))
    private.write_text("private")
    other.write_text("no companion")
    with huge.open("wb") as sparse:
        sparse.truncate(5 << 30)
    add(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2, "not_covered": 2}, "the rest is backed up")
    assert causes(ana) == ["unreadable"] and gauge(ana, "unreadable_paths") == 1
    assert "--yes" in folder(ana, "erase", private, expect=1)["error"]["detail"]
    assert folder(ana, "erase", private, "--yes")["erased"] == 1 and private.exists()

    report = folder(ben, "restore", music, "--to", tmp_path / "out", expect=1)
    assert (report["restored"], report["left_out"]) == (1, 1)
    assert [problem["path"] for problem in report["problems"]] == ["Ana/One/concert.wav"]
    huge.unlink()
    add(ana, music, "--all-files")
    wait_backed_up(ana)
    assert folder(ben, "restore", music, "--to", tmp_path / "out")["left_out"] == 0
    assert {path.name for path in tree(tmp_path / "out")} == {song.name, other.name}


def test_erased_files_stay_out_when_their_directory_is_renamed(new_node, tmp_path):
    node, music = new_node(), tmp_path / "Music"
    _, memo = write_album(music, "One", 0)
    memo.with_name("passport.pdf").write_text("private")
    add(node, music)
    for path in (memo, memo.with_name("passport.pdf")):
        folder(node, "erase", path, "--yes")
    memo.parent.rename(music / "Renamed")
    assert "Renamed/passport.pdf is left out" in said(node, "folder", "scan")
    assert sum(coverage(node).values()) == 1 and list(collection.songs(node)) == ["One 1"]
    folder(node, "accept", memo)
    wait_song(node, "One 2")


def test_odd_files_are_restored_and_stay_in_the_backup_of_the_next_node(new_node, tmp_path):
    (ben, ana), music, out = Cluster(new_node).grow(2), tmp_path / "Music", tmp_path / "out"
    (song,) = write_album(music, "One", 0, 1)
    os.utime(song, (0, 0))
    (music / "notes").write_text("a file")
    listed = add(ana, music, "--all-files")
    wait_backed_up(ana)
    (music / "notes").unlink()
    (music / "notes").mkdir()
    (music / "notes" / "concerts.ods").write_text("in a directory")
    wait_backed_up(ana)
    folder(ben, "restore", listed, "--to", out)
    assert {path.name for path in tree(out)} == {song.name, "notes.deleted", "concerts.ods"}
    assert (out / song.relative_to(music)).stat().st_mtime < 1
    assert "Every file" in said(ben, "folder", "add", out, "--id", listed)


def test_a_file_that_was_deleted_before_its_backup_is_pruned_after_a_restart(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    add(ana, music)
    wait_backed_up(ana)
    ben.stop()
    (path,) = write_album(music, "Two", 10, 1)
    folder(ana, "scan")
    path.unlink()
    folder(ana, "scan")
    ana.stop()
    ana.start()
    ben.start()
    wait_until(lambda: folder(ana, "prune")["removed"] == 1, "the lost song is pruned")


def test_status_says_why_a_backup_is_stuck(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    (path,) = write_album(music, "One", 0, 1, seconds=250)
    ana = cluster.add()
    ana.stored(path)
    add(ana, music)
    assert causes(ana) == ["no_other_node"] and status(ana)["backup"]["bytes_needed"] == path.stat().st_size
    assert "--release-copies" in said(ana, "folder", "status")
    assert "Do not run it until another node has a backup" in said(ana, "folder", "status")
    assert "takes up to 2.0 MB" in said(ana, "cluster", "invite")

    ben = cluster.add("--capacity", "1MB")
    wait_until(lambda: causes(ana) == ["no_space"], "the friend is known to be full")
    assert status(ana)["backup"]["seconds_left"] is None and gauge(ana, "backup_stuck") == 1
    assert "are free on node1" in said(ana, "doctor")
    ben.kill()
    shutil.rmtree(music)
    folder(ana, "scan", expect=1)
    assert causes(ana) == ["offline", "nodes_offline"] and gauge(ana, "offline") == 1
    assert "--release-copies" not in said(ana, "folder", "status")


def test_a_rename_counts_as_backed_up_only_with_its_list_entry(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    path, _ = write_album(music, "One", 0)
    add(ana, music)
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up")
    ben.stop()
    path.rename(music / "renamed.mp3")  # the friend has its bytes and its hold already
    folder(ana, "scan")
    ben.start()
    wait_until(lambda: coverage(ana) == {"exact": 2}, "the folder is backed up again")
    ana.kill()
    said(ben, "folder", "restore", music, "--to", tmp_path / "out")
    assert tree(tmp_path / "out") == tree(music)


def test_a_held_file_without_a_list_entry_is_recovered(new_node, tmp_path):
    (ben, ana), music = Cluster(new_node).grow(2), tmp_path / "Music"
    path, _ = write_album(music, "One", 0)
    listed = add(ana, music)
    wait_backed_up(ana)
    edit = {"name": f"folder-files/{listed}/1", "steps": [{"removeField": "Ana/One/01.mp3"}]}
    # The edit applies, although the command cannot print a document with binary values.
    ben.cli("rpc", ana.name, "Documents.Edit", json.dumps(edit), "--data", ben.data)
    ana.kill()
    assert folder(ben, "restore", music, "--to", tmp_path / "out", expect=1)["unlisted"] == 1
    (recovered,) = (tmp_path / "out" / "Kadenza recovered").glob("* One 1.mp3")
    assert recovered.read_bytes() == path.read_bytes()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
def test_root_restores_a_missing_folder_for_its_user(new_node, tmp_path):
    node, music, home = new_node(), tmp_path / "Music", tmp_path / "home"
    write_album(music, "One", 0, 1)
    add(node, music)
    home.mkdir()
    os.chown(home, 1234, 1234)
    for target, owner in ((home / "Music", 1234), (tmp_path / "disk", 2345)):
        said(node, "folder", "restore", "--to", target, env={"SUDO_UID": "2345", "SUDO_GID": "2345"})
        assert tree(target) == tree(music) and {path.stat().st_uid for path in (target, *target.rglob("*"))} == {owner}


@pytest.mark.timeout(600)
def test_half_of_the_nodes_restore_what_they_have_and_say_that_it_may_be_stale(new_node, tmp_path):
    (ana, ben, *left), music = Cluster(new_node).grow(4), tmp_path / "Music"
    music.mkdir()
    folder_id = add(ana, music)
    ben.kill()
    write_album(music, "One", 0)
    wait_backed_up(ana)
    ana.kill()
    wait_until(lambda: "warnings" in folder(left[0], "list"), "the node knows that it has no majority", 240)
    assert [other["id"] for other in folder(left[0], "list")["others"]] == [folder_id]
    assert "Too few nodes" in said(left[0], "folder", "restore", folder_id, "--to", tmp_path / "out")
    assert tree(tmp_path / "out") == tree(music)
