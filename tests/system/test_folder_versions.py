# SPDX-License-Identifier: AGPL-3.0-or-later
"""Which versions of a folder's files a friend keeps: damaged, restless and erased ones."""
import base64
import hashlib
import os
import pty
import re
import shutil
import subprocess

from cluster import Cluster
from fixtures import collection
from kadenza import of_existing, wait_until
from test_folders import add_folder, coverage, files, folder, tree, wait_song, write_album


def back_up(new_node, music):
    ben, ana = Cluster(new_node).grow(2)
    add_folder(ana, music)
    wait_backed_up(ana)
    return ana, ben


def wait_backed_up(node):
    wait_until(lambda: set(coverage(node)) == {"exact"}, "the folder is backed up", 120)


def stores(node, content):
    def has_it(path):
        return path.stat().st_size == len(content) and path.read_bytes() == content

    return any(of_existing(has_it, node.data_files()).values())


def test_a_retag_does_not_hide_a_flacs_damage(new_node, tmp_path):
    music = tmp_path / "Music"
    music.mkdir()
    collection.wav(tmp_path / "long.wav", 20, rate=8000)
    path = collection.convert(tmp_path / "long.wav", music / "long.flac")
    collection.retag(path, title="Long", artist="Ana")
    good = path.read_bytes()
    ana, ben = back_up(new_node, music)
    ben.stop()
    damaged = bytearray(good)
    damaged[len(good) // 2] ^= 1
    (tmp_path / "new.flac").write_bytes(damaged)
    collection.retag(tmp_path / "new.flac", title="Renamed")
    (tmp_path / "new.flac").rename(path)
    folder(ana, "scan")
    assert files(ana)["long.flac"]["reason"]["message_id"] == "folder_damage_undecodable"
    ben.start()
    wait_until(lambda: stores(ben, path.read_bytes()), "the damaged version is backed up too", 120)
    assert folder(ana, "prune", "--all")["removed"] == 0 and ana.json("/trash")["items"] == []
    assert all(node.audio(wait_song(node, "Long")["id"]).content == good for node in (ana, ben))

    (tmp_path / "new.flac").write_bytes(good)
    collection.retag(tmp_path / "new.flac", title="Renamed")
    (tmp_path / "new.flac").rename(path)
    wait_song(ben, "Renamed")


def test_the_scrub_of_a_lone_node_finds_a_change_that_no_event_reports(new_node, tmp_path):
    node, music = new_node("--scrub-every", "2s"), tmp_path / "Music"
    write_album(music, "One", 0, 1)
    (music / "Ana" / "notes.txt").write_text("first")
    (tmp_path / "link").hardlink_to(music / "Ana" / "notes.txt")
    folder(node, "add", music)
    before = (tmp_path / "link").stat()
    (tmp_path / "link").write_text("First")
    os.utime(tmp_path / "link", ns=(before.st_atime_ns, before.st_mtime_ns))
    wait_until(lambda: files(node)["Ana/notes.txt"].get("suspect"), "the file is suspect")


def test_a_restless_file_is_backed_up_once_a_day(new_node, tmp_path):
    music = tmp_path / "Music"
    log = write_album(music, "One", 0, 1)[0].with_name("rip.log")
    ana, ben = back_up(new_node, music)
    for lines in range(1, 14):
        (tmp_path / "next").write_text("line\n" * lines)
        (tmp_path / "next").rename(log)
        folder(ana, "scan")
        if lines == 11:
            wait_backed_up(ana)
    assert files(ana)["Ana/One/rip.log"]["reason"]["message_id"] == "folder_file_postponed"
    folder(ben, "restore", music, "--to", tmp_path / "out")
    assert b"line\n" * 11 in tree(tmp_path / "out").values()
    assert folder(ana, "accept", log)["accepted"] == 1
    wait_until(lambda: stores(ben, log.read_bytes()), "the accepted version is backed up", 120)


def test_held_files_are_not_served_and_erased_ones_leave_every_node(new_node, tmp_path):
    music = tmp_path / "Music"
    diary, _ = write_album(music, "One", 0)
    passport = diary.with_name("passport.pdf")
    passport.write_bytes(b"first page")
    ana, ben = back_up(new_node, music)
    secrets = [diary.read_bytes(), passport.read_bytes()]

    digest = hashlib.sha256(passport.read_bytes()).digest()
    holder = f"kadenza folder hold {folder(ana, 'list')['folders'][0]['id']}".encode()
    hold = base64.b32encode(digest[:3] + hashlib.sha256(holder + 2 * digest).digest()[3:]).decode().lower().strip("=")
    for node in (ana, ben):
        for route in ("", "/audio", "/cover", "/lyrics", "/waveform", "/transcode?format=mp3"):
            assert node.get(f"/songs/{hold}{route}").status_code == 404, route

    passport.write_bytes(b"second page")
    collection.retag(diary, title="Diary")
    folder(ana, "scan")
    wait_backed_up(ana)
    assert hold in [entry["id"] for entry in ana.json("/trash")["items"]]
    secrets += [diary.read_bytes(), passport.read_bytes()]
    assert all(stores(ben, secret) for secret in secrets)
    transcode = ana.get(f"/songs/{wait_song(ana, 'Diary')['id']}/transcode?format=opus").content
    wait_until(lambda: stores(ana, transcode), "the transcode is cached")
    for path in (diary, passport):
        erased = folder(ana, "erase", path, "--yes")
        assert (erased["erased"], erased["still_held"]) == (2, [])
    assert not stores(ana, transcode)
    wait_until(lambda: not any(stores(node, one) for node in (ana, ben) for one in secrets), "they are deleted", 120)
    folder(ana, "scan")
    assert list(collection.songs(ben)) == ["One 2"] and list(files(ana)) == ["Ana/One/02.mp3"]


def test_erasing_a_file_leaves_another_encoding_of_its_song_in_the_trash(new_node, tmp_path):
    music = tmp_path / "Music"
    lossy, _ = write_album(music, "One", 0)
    lossless = collection.convert(lossy, lossy.with_suffix(".flac"))
    kept, erased = lossless.read_bytes(), lossy.read_bytes()
    ana, ben = back_up(new_node, music)
    lossy.unlink()
    lossless.unlink()
    folder(ana, "scan")
    folder(ana, "prune", "--all")
    assert folder(ana, "erase", lossy, "--yes")["erased"] == 1
    wait_until(lambda: not stores(ben, erased), "the erased file is deleted", 120)
    assert stores(ben, kept)


def test_erasing_a_renamed_document_says_how_to_delete_its_older_versions(new_node, tmp_path):
    music = tmp_path / "Music"
    scan = write_album(music, "One", 0, 1)[0].with_name("scan.pdf")
    ana, ben = back_up(new_node, music)

    def save(path, content):
        path.write_bytes(content)
        wait_until(lambda: stores(ben, content), "this version is backed up", 120)

    def rename(path, name):
        renamed = path.rename(path.with_name(name))
        wait_until(lambda: f"Ana/One/{name}" in files(ana), "the rename is found")
        return renamed

    older = [b"visa", b"visa, filled in"]
    for content in older:
        save(scan, content)
    draft = rename(scan, "draft.pdf")
    save(draft, b"visa, signed")
    save(scan, b"booklet")
    save(scan, b"booklet, both pages")
    erased = ana.cli("folder", "erase", rename(draft, "visa.pdf"), "--yes", "--data", ana.data)
    assert erased.returncode == 0 and str(scan) in erased.stdout and str(draft) in erased.stdout, erased
    wait_until(lambda: not stores(ben, b"visa, signed"), "the erased file is deleted", 120)
    assert all(stores(ben, content) for content in older)

    advice = re.findall(r"run: kadenza (.*)", erased.stdout)
    assert len(advice) == 2
    for command in advice:
        emptied = ana.cli(*command.split(), "--yes")
        assert emptied.returncode == 0, emptied
    wait_until(lambda: not any(stores(node, one) for node in (ana, ben) for one in older), "they are deleted", 120)
    assert stores(ben, b"booklet") and stores(ben, b"booklet, both pages")


def test_a_whole_restore_has_a_vanished_duplicate_but_no_former_name(new_node, tmp_path):
    music = tmp_path / "Music"
    first, second = write_album(music, "One", 0)
    (music / "Best").mkdir()
    shutil.copy(first, music / "Best" / "hit.mp3")
    shutil.copy(second, music / "Best" / "old name.mp3")
    ana, ben = back_up(new_node, music)
    (music / "Best" / "old name.mp3").rename(music / "Best" / "new name.mp3")
    wait_until(lambda: "Best/new name.mp3" in files(ana), "the move is found")
    before = tree(music)
    (music / "Best" / "hit.mp3").unlink()
    wait_until(lambda: files(ana)["Best/hit.mp3"]["coverage"] == "deleted", "the deletion is found")
    folder(ana, "scan")
    folder(ben, "restore", music, "--to", tmp_path / "all")
    folder(ben, "restore", music, "--skip-deleted", "--to", tmp_path / "present")
    assert tree(tmp_path / "all") == before and tree(tmp_path / "present") == tree(music)


def test_forgetting_a_folder_asks_at_a_terminal(new_node, tmp_path):
    node, music = new_node(standalone=True), tmp_path / "Music"
    write_album(music, "One", 0)
    folder(node, "add", music)
    for answer, code in ((b"n\n", 1), (b"y\n", 0)):
        keyboard, terminal = pty.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb"):
            keys.write(answer)
            result = subprocess.run([node.binary, "folder", "remove", music, "--forget", "--data", node.data],
                                    env=node.environment(), stdin=terminal, capture_output=True, text=True)
        assert result.returncode == code and f"backup of {music} on " in result.stderr
        assert len(folder(node, "list")["folders"]) == code
