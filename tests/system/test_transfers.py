# SPDX-License-Identifier: AGPL-3.0-or-later
"""Each byte crosses the link once, and when its owner allows: deltas, local copies, seeding and uplink limits."""
import contextlib
import hashlib
import io
import os
import random
import re
import shutil
import time
import wave
from pathlib import Path

import pytest
from cluster import Cluster, base32
from fixtures import collection, mp3
from kadenza import wait_until
from mutagen import flac, id3, mp4
from PIL import Image
from test_folder_backup import add, causes, said, status, wait_backed_up, wait_check_passes
from test_folders import folder, tree, wait_song, write_album

CHATTER = 150_000  # rows, file lists and comparisons during one step


@pytest.fixture
def pair(new_node):
    with contextlib.closing(Cluster(new_node)) as cluster:
        yield cluster.grow(2, through_a_way=True)


@contextlib.contextmanager
def traffic(nodes, at_most, at_least=0):
    before = sum(node.way.relayed_bytes for node in nodes)
    yield
    sent = sum(node.way.relayed_bytes for node in nodes) - before
    print(f"{sent} bytes were sent; {at_most:.0f} and the chatter are allowed")
    assert at_least <= sent <= at_most + CHATTER


def uplink(node, *arguments, expect=0):
    return node.cli_json("uplink", *arguments, "--data", node.data, expect=expect)


def size(root):
    return sum(path.stat().st_size for path in root.rglob("*") if path.is_file())


def digest(path):
    with path.open("rb") as file:
        return base32(hashlib.file_digest(file, "sha256").digest())


def wait_stored(node, root, seconds=120):
    wanted = {digest(path) for path in root.rglob("*") if path.is_file()}
    wait_until(lambda: wanted <= set(node.blobs()), f"{node.name} stores the files", seconds)


def noisy_picture(seed, side=400):
    out = io.BytesIO()
    Image.frombytes("RGB", (side, side), random.Random(seed).randbytes(3 * side * side)).save(out, "PNG")
    return out.getvalue()


def noisy_song(path, seconds, *options):
    """No block of it repeats, so that only the right basis makes a delta small."""
    path.parent.mkdir(parents=True, exist_ok=True)
    source = path.with_suffix(".wav")
    with wave.open(str(source), "wb") as file:
        file.setparams((2, 2, 44100, 0, "NONE", ""))
        file.writeframes(random.Random(path.name).randbytes(seconds * 44100 * 4))
    collection.convert(source, path, *options)
    source.unlink()
    return collection.retag(path, title=path.stem, artist="Ana", album="Noise")


def embed(path, picture):
    if path.suffix == ".mp3":
        collection.add_frames(path, id3.APIC(mime="image/png", type=3, data=picture))
    elif path.suffix == ".m4a":
        file = mp4.MP4(path)
        file["covr"] = [mp4.MP4Cover(picture, mp4.MP4Cover.FORMAT_PNG)]
        file.save()
    else:
        file, block = flac.FLAC(path), flac.Picture()
        block.mime, block.type, block.data = "image/png", 3, picture
        file.add_picture(block)
        file.save()


def flip_a_bit(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.chmod(0o600)
    path.write_bytes(content)


def write_albums_with_covers(root):
    for path in write_album(root, "Embedded", 0, 3, seconds=20):
        embed(path, noisy_picture(1))
    write_album(root, "Beside", 10, 4, seconds=20)[0].with_name("cover.png").write_bytes(noisy_picture(2))


@pytest.mark.timeout(420)
def test_retags_travel_as_deltas_and_every_version_comes_back(pair, tmp_path):
    (ben, ana), music = pair, tmp_path / "Music"
    songs = [noisy_song(music / "Noise" / "one.flac", 28),
             noisy_song(music / "Noise" / "two.mp3", 20, "-b:a", "320k", "-compression_level", "9"),
             noisy_song(music / "Noise" / "three.m4a", 14, "-c:a", "alac"),
             noisy_song(music / "Noise" / "four.m4a", 6, "-c:a", "alac", "-movflags", "faststart")]
    (music / "Phone").mkdir()  # only holds name this copy and the image
    songs.append(collection.convert(songs[0], music / "Phone" / "one.mp3", "-b:a", "256k", "-compression_level", "9"))
    image = noisy_song(music / "Live" / "image.flac", 6)
    tracks = "".join(f'TRACK 0{n} AUDIO\nTITLE "Live {n}"\nINDEX 01 00:0{3 * n - 3}:00\n' for n in (1, 2))
    image.with_suffix(".cue").write_text(f'PERFORMER "Ana"\nTITLE "Live"\nFILE "image.flac" WAVE\n{tracks}')
    add(ana, music)
    wait_backed_up(ana)
    versions = {time.time(): tree(music)}

    with traffic(pair, size(music) / 50):  # the owner's node may fetch the old versions
        for path in [*songs, image]:
            collection.retag(path, genre="Drone")
        folder(ana, "scan")
        wait_stored(ben, music)
    wait_backed_up(ana)
    versions[time.time()] = tree(music)

    picture = noisy_picture(3, 180)
    with traffic(pair, size(music) / 50 + len(songs) * len(picture), at_least=len(picture)):
        ana.stop()
        for path in songs:
            embed(collection.retag(path, title=f"New {path.stem}", album="Renamed"), picture)
            path.rename(path.with_stem(f"new {path.stem}"))
        folder(ana.start(), "scan")
        wait_stored(ben, music)
    wait_backed_up(ana)
    versions[time.time()] = tree(music)

    ana.kill()
    for then, files in versions.items():
        folder(ben, "restore", music, "--at", f"@{then}", "--skip-deleted", "--to", tmp_path / str(then))
        assert tree(tmp_path / str(then)) == files


def test_a_replaced_upload_travels_as_a_delta_or_whole_if_the_old_copy_is_corrupt(pair, tmp_path):
    (ben, ana), path = pair, noisy_song(tmp_path / "Music" / "one.flac", 8)
    song = ana.stored(path.read_bytes())
    for node in pair:
        node.settle()
    with traffic(pair, 0):
        ana.cli_json("song", "replace", song["id"], collection.retag(path, genre="Drone"))
        wait_stored(ben, path.parent)
    flip_a_bit(ben.blobs()[digest(path)])
    ana.cli_json("song", "replace", song["id"], collection.retag(path, genre="Ambient"))
    wait_stored(ben, path.parent)
    assert ben.blobs()[digest(path)].read_bytes() == path.read_bytes()


@pytest.mark.full
@pytest.mark.timeout(1800)
def test_the_delta_of_a_2_gb_file_takes_little_memory(new_node, tmp_path):
    music, path = tmp_path / "Music", tmp_path / "Music" / "concert.dat"

    def write(header):
        noise = random.Random(1).randbytes(1 << 20)
        with (tmp_path / "new").open("wb") as file:
            file.write(header)
            for number in range(2100):
                file.write(noise.translate(bytes(random.Random(number).sample(range(256), 256))))
        os.renames(tmp_path / "new", path)

    with contextlib.closing(Cluster(new_node)) as cluster:
        ben, ana = nodes = [cluster.add("--capacity", "10GB", through_a_way=True) for _ in range(2)]
        uplink(ben, "pause")
        uplink(ana, "pause")
        write(b"")
        add(ana, music, "--all-files", "--no-wait")
        wait_until(lambda: status(ana)["backup"]["bytes_left"], "the file is read", 600)
        seed = ("folder", "seed", music, "--data", ben.data)
        wait_until(lambda: ben.cli(*seed, timeout=600).returncode == 0 and ben.blobs(), "it is seeded", 600)
        uplink(ana, "resume")
        with traffic(nodes, size(music) / 100):
            write(b"new tags")
            folder(ana, "scan", "--no-wait")
            wait_stored(ben, music, 900)
        for node in nodes:
            peak_kb = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1])
            print(f"{node.name}: {peak_kb} kB")
            assert peak_kb < 250_000


def test_covers_are_sent_once(pair, tmp_path):
    (ben, ana), music = pair, tmp_path / "Music"
    write_albums_with_covers(music)
    with traffic(pair, 1.02 * size(music), at_least=size(music)):
        add(ana, music)
        wait_stored(ben, music)
    wait_backed_up(ana)
    ana.kill()
    for title, seed in (("Embedded 2", 1), ("Beside 3", 2)):
        assert collection.cover(ben, wait_song(ben, title)) == noisy_picture(seed)


def test_files_that_both_have_are_not_sent(pair, tmp_path):
    write_albums_with_covers(tmp_path / "Music")
    for node in pair:
        uplink(node, "pause")
    for node in pair:
        add(node, shutil.copytree(tmp_path / "Music", tmp_path / node.name))
    with traffic(pair, 0):
        for node in pair:
            uplink(node, "resume")
        for node in pair:
            wait_stored(node, tmp_path / "Music")
    for node in pair:
        wait_backed_up(node)


def test_a_paused_backup_is_seeded_from_a_disk(pair, tmp_path):
    (ben, ana), music, empty = pair, tmp_path / "Music", tmp_path / "empty"
    write_albums_with_covers(music)
    disk = shutil.copytree(music, tmp_path / "disk")
    (disk / "Ana/Embedded/01.mp3").rename(disk / os.fsdecode(b"any name \xff"))
    flip_a_bit(damaged := disk / "Ana/Beside/01.mp3")
    (disk / "stranger.mp3").write_bytes(mp3.tune(99, title="Stranger", artist="Cy"))
    (disk / "loop").symlink_to(disk)
    os.mkfifo(disk / "pipe")
    empty.mkdir()
    uplink(ana, "pause")
    add(ana, music)
    wait_until(lambda: folder(ben, "seed", empty)["bytes_left"] == size(music), "the friend knows every file")
    assert folder(ana, "seed", disk)["files_taken"] == 0
    folder(ben, "seed", tmp_path / "unmounted", expect=2)

    left = damaged.stat().st_size
    with traffic(pair, left):
        assert folder(ben, "seed", disk) == {"files_taken": 7, "bytes_taken": size(music) - left, "files_left": 1,
                                             "bytes_left": left, "failed": 0}
        assert "Files taken: 0 (0 B). Left to copy from other nodes: 1 " in said(ben, "folder", "seed", disk)
        assert status(ana)["backup"]["bytes_left"] == left
        shutil.rmtree(disk)
        uplink(ana, "resume")
        wait_stored(ben, music)
    wait_backed_up(ana)
    ana.kill()
    folder(ben, "restore", music, "--to", empty)
    assert tree(empty) == tree(music) and collection.cover(ben, wait_song(ben, "Embedded 1")) == noisy_picture(1)


@pytest.mark.timeout(300)
def test_a_pause_stops_only_the_backup(pair, tmp_path):
    (ben, ana), music = pair, tmp_path / "Music"
    (first,) = write_album(music, "Before", 0, 1)
    add(ana, music)
    wait_backed_up(ana)
    since = uplink(ana, "pause")
    uplink(ben, "pause")
    wait_check_passes(ana)
    for node in pair:
        node.stop()
    flip_a_bit(ben.blobs()[digest(first)])
    (waiting,) = write_album(music, "After", 10, 1)
    for node in pair:
        node.start()
    folder(ana, "scan")
    assert uplink(ana, "pause")["paused_since_ms"] == since["paused_since_ms"]
    wait_until(lambda: causes(ana) == ["paused"], "the status names the pause")
    shown = said(ana, "folder", "status")
    assert "Backup paused" in shown and since["paused_since"] in shown and "uplink resume" in said(ana, "doctor")
    folder(ana, "status", "--check", expect=1)

    assert ben.audio(wait_song(ben, "After 1")["id"]).content == waiting.read_bytes()
    assert ben.audio(wait_song(ben, "Before 1")["id"]).content == first.read_bytes()
    wait_until(lambda: ben.blobs()[digest(first)].read_bytes() == first.read_bytes(), "the copy is repaired", 90)
    assert ben.holds(ana.stored(mp3.tune(50, title="Uploaded", artist="Ana")))
    restore = ("folder", "restore", music, "--to", tmp_path / "copy", "--data", ben.data)
    wait_until(lambda: ben.cli(*restore).returncode == 0 and tree(tmp_path / "copy") == tree(music), "it is restored")
    wait_until(lambda: ben.json("/network")["repair"]["copies_failed"], "the friend has been refused", 90)
    assert digest(waiting) not in ben.blobs()
    ana.cli_json("node", "drain", "--data", ana.data)
    assert digest(waiting) in ben.blobs()


def test_the_rate_and_the_hours_limit_a_backup(pair, tmp_path):
    (ben, ana), music = pair, tmp_path / "Music"
    noisy_song(music / "one.flac", 5)

    def hours(*from_now):
        return "-".join(time.strftime("%H:%M", time.localtime(time.time() + 3600 * hour)) for hour in from_now)

    bad_hours = ("1:00", "1:00-1:00", "1:60-3:00", "25:00-3:00", "ab:cd-3:00")
    for wrong in ("", "--rate fast", "--rate 1kB", "--rate 1bit", "--rate 0", "--hours 1:00-2:00", "--hours-rate 1MB",
                  *(f"--hours {text} --hours-rate 1MB" for text in bad_hours)):
        uplink(ana, "set", *wrong.split(), expect=2)
    assert "unlimited" in said(ana, "uplink", "resume", env={"KADENZA_DATA": str(tmp_path)})
    assert uplink(ana, "set", "--rate", "0", "--hours", hours(4, 6), "--hours-rate", "8Mbit/s")["current_rate"] == 0
    ana.stop()
    assert uplink(ana.start())["hours_rate"] == 1_000_000
    add(ana, music)
    wait_until(lambda: ben.json("/network")["repair"]["copies_failed"], "the friend has been refused", 90)
    waiting = status(ana)
    assert waiting["verdict"] == "in_progress" and [notice["kind"] for notice in waiting["notices"]] == ["uplink"]
    assert 2.5 * 3600 < waiting["backup"]["seconds_left"] < 5.5 * 3600 and not ben.blobs()

    def sent():
        return sum(node.way.relayed_bytes for node in pair)

    # Only the transfer is timed: on a busy host, the friend's back-off and fsyncs alone can take as long.
    began, before = time.monotonic(), sent()

    def has_crossed():
        nonlocal began
        now, crossed = time.monotonic(), sent() - before
        if crossed < CHATTER:
            began = now
        return crossed >= size(music)

    assert uplink(ana, "set", "--hours", hours(-2, 2), "--hours-rate", "100kB")["current_rate"] == 100_000
    wait_until(has_crossed, "the file has crossed the link", 120)
    assert time.monotonic() - began > (size(music) - CHATTER - (256 << 10)) / 100_000
    wait_stored(ben, music)
    assert "hours" not in uplink(ana, "set", "--rate", "unlimited", "--no-hours")
