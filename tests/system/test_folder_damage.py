# SPDX-License-Identifier: AGPL-3.0-or-later
"""Damage that could pass for an edit or a move never replaces a folder's good copy."""
import os
import random
import shutil
import stat

import pytest
from cluster import Cluster
from fixtures import collection, mp3
from fuse_mirror import FuseMirror
from kadenza import wait_until
from retention.pool import flac
from test_folder_backup import add, status, wait_backed_up, write_collection
from test_folders import folder, tree, wait_song, write_album


def rot(path, offset):
    content, times = bytearray(path.read_bytes()), path.stat()
    content[offset] ^= 4
    path.write_bytes(content)
    os.utime(path, ns=(times.st_atime_ns, times.st_mtime_ns))


def wait_suspect(node, *paths):
    def named():
        return sorted(os.path.basename(file["path"]) for file in status(node)["suspect"]["files"])

    folder(node, "scan")
    wait_until(lambda: named() == sorted(path.name for path in paths), f"{len(paths)} files are suspect")


def repaired(node, music):
    wait_until(lambda: node.cli("folder", "repair", "--data", node.data).returncode == 0, "all files are repaired")
    wait_suspect(node)
    return {path: content for path, content in tree(music).items() if path.suffix != ".damaged"}


@pytest.fixture
def pair(new_node, tmp_path):
    return *Cluster(new_node).grow(2), tmp_path / "Music"


def test_damage_outside_the_audio_changes_nothing_and_is_repaired(pair):
    _, ana, music = pair
    write_collection(music, "Ana")
    file, noise = {path.name: path for path in music.rglob("*")}, random.Random(1).randbytes(90_000)
    cover, covered = file["cover.jpg"].read_bytes(), music / "covered.mp3"
    covered.write_bytes(mp3.tune(1, cover=cover, title="Covered", artist="Ana"))
    file["encore.tta"].write_bytes(noise)
    add(ana, music)
    wait_backed_up(ana)

    def library():
        covers = {title: collection.cover(ana, song) for title, song in collection.songs(ana).items()}
        return covers, ana.json("/playlists")["items"][0]["song_count"]

    before, listed = tree(music), library()
    ana.stop()
    rot(covered, covered.read_bytes().index(cover) + len(cover) - 5)
    rot(file["image.cue"], file["image.cue"].read_text().index("Ana 1"))
    rot(file["Favourites.m3u"], 1)
    for name in ("encore.tta", "back.png"):
        os.truncate(file[name], file[name].stat().st_size // 2)
    os.truncate(file["booklet.pdf"], 0)
    file["cover.jpg"].write_bytes(noise[::-1])
    file["rip.log"].write_text("Edited")
    ana.start()
    names = "image.cue", "Favourites.m3u", "encore.tta", "back.png", "booklet.pdf", "cover.jpg"
    wait_suspect(ana, covered, *(file[name] for name in names))
    assert library() == listed
    assert repaired(ana, music) == before | {file["rip.log"].relative_to(music): b"Edited"}


def test_a_rotten_copy_or_a_move_cut_short_does_not_replace_the_original(pair):
    _, ana, music = pair
    moved, replaced = write_album(music, "One", 0, seconds=12)
    original, uploaded = music / "Copied.flac", music / "Uploaded.flac"
    for seed, path in ((4, original), (1, uploaded)):
        path.write_bytes(flac(seed, 30, track=seed, title=path.stem, artist="Ana"))
    good = {path.name: path.read_bytes() for path in (moved, original, uploaded)}
    ana.stored(uploaded)
    rot(uploaded, uploaded.stat().st_size // 2)  # a first scan decodes only the start and the end
    add(ana, music)
    assert ana.audio(wait_song(ana, "Uploaded")["id"]).content == good[uploaded.name]
    copy = shutil.copy(original, music.with_name("copy.flac"))
    rot(copy, copy.stat().st_size // 2)
    copy = copy.rename(music / copy.name)
    wait_backed_up(ana)
    assert all("song" in file for file in folder(ana, "status", "--files")["folders"][0]["files"])

    ana.stop()
    original.unlink()
    replaced.unlink()
    (music / replaced.name).write_bytes(mp3.tune(9, 11, title="One 2", artist="Ana", album="One", track=2))  # a new rip
    moved = moved.rename(music / moved.name)
    os.truncate(moved, moved.stat().st_size // 3)
    ana.start()
    wait_suspect(ana, copy, moved)
    assert [song["title"] for song in folder(ana, "prune", "--all")["songs"]] == ["One 2"]  # the earlier rip
    repaired(ana, music)
    assert (copy.read_bytes(), moved.read_bytes()) == (good[original.name], good[moved.name])


def test_a_file_that_rots_before_its_retag_is_copied_gets_its_earlier_tags_back(pair):
    ben, ana, music = pair
    path = collection.track(music / "a.flac", "Song", "Ana")
    add(ana, music)
    wait_backed_up(ana)
    before = tree(music)
    ben.stop()
    collection.retag(path, genre="Folk")
    folder(ana, "scan")
    rot(path, -100)
    wait_suspect(ana, path)
    ben.start()
    assert repaired(ana, music) == before
    wait_backed_up(ana)


def test_a_file_with_read_errors_is_suspect_while_they_last(pair, tmp_path, request):
    _, ana, music = pair
    disk = FuseMirror(tmp_path / "disk", music)
    request.addfinalizer(disk.close)
    disk.mount()
    broken, passing = write_album(disk.source, "One", 0)
    add(ana, music)
    wait_backed_up(ana)
    for path in (broken, passing):
        path.chmod(0o644 | stat.S_ISVTX)
    folder(ana, "scan", "--full")
    wait_suspect(ana, broken, passing)
    passing.chmod(0o644)
    wait_suspect(ana, broken)
    assert folder(ana, "repair")["repaired"] == 1
    wait_suspect(ana)
    assert (music / broken.relative_to(disk.source)).read_bytes() == broken.with_suffix(".mp3.damaged").read_bytes()
