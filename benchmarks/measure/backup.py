# SPDX-License-Identifier: AGPL-3.0-or-later
"""A library folder and one friend: scans, the first backup, its status and a restore."""
import itertools
import os
import shutil
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cluster import Cluster
from fixtures import mp3
from kadenza import BINARY, REPOSITORY, Node, wait_until
from measure import datasets, memory
from measure.folders import disk_bytes, folder_seconds, let_settle, seconds_until_searchable, write_songs
from measure.load import in_turn, median_ratio
from measure.peer_servers import Mpd
from measure.release import COMMIT
from measure.table import Row, number
from retention.world import control

SCALE = 1.0
SMALL_FILES, SCANNED_LARGE_FILES, RESTORED_FILES, STATUS_FILES = 20_000, 100, 500, 200_000
BACKUP_SECONDS_MAX = 7200


def scaled(files: int) -> int:
    return max(2, round(files * SCALE))


def seconds(work: Callable[[], object]) -> float:
    started = time.perf_counter()
    work()
    return time.perf_counter() - started


def scratch_folder(bench: Any, name: str) -> Path:
    folder = Path(bench.scratch, f"backup-{name}")
    bench.exit.callback(shutil.rmtree, folder, ignore_errors=True)
    return folder


def write_large_songs(folder: Path, songs: int) -> None:
    for index in range(songs):
        path = folder / f"Album {index // 10}" / f"{index:03}.mp3"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(mp3.tune(index, 250, 320, title=f"Song {index}", artist="Large", album=path.parent.name))
    let_settle()


def file_bytes(folder: Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*.mp3"))


def two_friends(bench: Any, name: str, *options: str) -> list[Node]:
    def new_node(*arguments: str, **_: object) -> Node:
        home = scratch_folder(bench, f"{name}-node{len(cluster.nodes)}")
        node = Node(home, *datasets.QUIET, *options, *arguments)
        bench.exit.callback(node.destroy)
        return node

    cluster = Cluster(new_node)
    return list(cluster.grow(2))


def add_folder(node: Node, music: Path) -> None:
    wait_until(lambda: "problem" not in folder_seconds(node, "add", music)[1], "the folder is scanned")


def back_up(node: Node, music: Path) -> None:
    add_folder(node, music)
    wait_backed_up(node)


def wait_backed_up(node: Node) -> None:
    deadline = time.monotonic() + BACKUP_SECONDS_MAX
    while True:
        took, status = folder_seconds(node, "status")
        if status["folders"][0]["verdict"] == "backed_up":
            return
        assert time.monotonic() < deadline, status
        time.sleep(max(0.2, 5 * took))  # asking must not slow the backup down


def no_slower(name: str, peer: str, ours: Callable[[], float], theirs: Callable[[], float], rounds: int) -> Row:
    our_times, their_times = in_turn(ours, theirs, rounds)
    ratio = median_ratio(our_times, their_times)
    beside = f"{peer} {number(statistics.median(their_times))}; ratio {ratio:.2f}"
    return Row(name, "s", our_times, peer=beside, target=f"≤ {peer}", reached=ratio <= 1)


def first_scan_row(bench: Any, music: Path, songs: int, kind: str, release: str) -> Row:
    runs = itertools.count()

    def first_scan(binary: object) -> float:
        node = datasets.standalone(bench, f"{music.name}-{next(runs)}", binary=binary)
        took = seconds_until_searchable(node, music, songs, f"Song {songs - 1}")
        node.kill()
        return took

    name = f"first scan of {songs:,} {kind} until searchable"
    return no_slower(name, f"release {COMMIT}", lambda: first_scan(BINARY), lambda: first_scan(release), bench.rounds)


def rescan(node: Node) -> None:
    folder = control(node, "folder.scan")["folders"][0]
    requested = folder["requested"]
    while folder["completed"] < requested:
        folder = control(node, "folder.progress", scan=requested)["folders"][0]
    assert "problem" not in folder, folder


def rescan_row(bench: Any, music: Path, songs: int) -> Row:
    node, mpd = datasets.standalone(bench, "backup-rescan"), Mpd(scratch_folder(bench, "mpd"))
    bench.exit.callback(mpd.destroy)
    mpd.open(music)
    mpd.scan()
    seconds_until_searchable(node, music, songs, f"Song {songs - 1}")
    name = f"rescan of {songs:,} unchanged files"
    row = no_slower(name, "MPD", lambda: seconds(lambda: rescan(node)), lambda: seconds(mpd.scan), 5)
    row.note = "both are asked over their sockets, while the node takes its holds and analyses its songs"
    return row


def scan_rows(bench: Any) -> Iterator[Row]:
    release = subprocess.check_output([REPOSITORY / "scripts/build_released"], text=True).strip()
    small, large = scratch_folder(bench, "scan-small"), scratch_folder(bench, "scan-large")
    write_songs(small, scaled(SMALL_FILES))
    write_large_songs(large, scaled(SCANNED_LARGE_FILES))
    yield first_scan_row(bench, small, scaled(SMALL_FILES), "small files", release)
    yield first_scan_row(bench, large, scaled(SCANNED_LARGE_FILES), "files of 10 MB", release)
    yield rescan_row(bench, small, scaled(SMALL_FILES))


def first_backup_rows(bench: Any) -> Iterator[Row]:
    music, songs = scratch_folder(bench, "first"), scaled(SMALL_FILES)
    write_songs(music, songs)
    owner, friend = two_friends(bench, "first")
    friend.stop()
    empty = disk_bytes(friend.data)
    friend.start()
    before = memory.busy_seconds(owner) + memory.busy_seconds(friend)
    rate = songs / seconds(lambda: back_up(owner, music))
    busy = memory.busy_seconds(owner) + memory.busy_seconds(friend) - before
    name = f"first backup of {songs:,} small files, with their scan"
    peer = f"{number(busy * 1000 / songs)} ms of CPU time per file on both nodes"
    yield Row(name, "files/s", [rate], peer=peer, target="≥ 200", reached=rate >= 200)
    friend.stop()
    extra = (disk_bytes(friend.data) - empty - 1.001 * file_bytes(music)) / songs / 1000
    name = "extra disk a file at the friend, beyond its size and 0.1 %"
    yield Row(name, "kB", [extra], target="≤ 15", reached=extra <= 15, note="when the backup has just ended")


def status_rows(bench: Any) -> Iterator[Row]:
    music, songs = scratch_folder(bench, "status"), scaled(STATUS_FILES)
    write_songs(music, songs)
    owner, _ = two_friends(bench, "status")
    back_up(owner, music)
    yield from rows_after_restart(owner, songs)


def rows_after_restart(owner: Node, songs: int) -> Iterator[Row]:
    owner.stop()
    owner.start()
    folder_seconds(owner, "scan")
    times = [folder_seconds(owner, "status")[0] for _ in range(5)]
    name = f"status of {songs:,} backed-up files, after a restart"
    yield Row(name, "s", times, p99=max(times), target="≤ 1", reached=statistics.median(times) <= 1)
    peak = int(Path(f"/proc/{owner.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1000
    yield Row("peak memory of that node", "MB", [peak], target="≤ 150", reached=peak <= 150)


def restore_rows(bench: Any) -> Iterator[Row]:
    music, aside, target = (scratch_folder(bench, name) for name in ("restore", "aside", "target"))
    songs = scaled(RESTORED_FILES)
    write_large_songs(music, songs)
    owner, friend = two_friends(bench, "restore", "--repair-rate", "1GB")
    back_up(owner, music)
    music.rename(aside)

    def speed(write: Callable[[], object]) -> float:
        os.sync()
        took = seconds(write) + seconds(os.sync)
        assert file_bytes(target) == file_bytes(aside)
        shutil.rmtree(target)
        return file_bytes(aside) / 1e6 / took

    # Once, since a second restore would find the files in the node's cache.
    ours = speed(lambda: folder_seconds(owner, "restore", music, "--to", target))
    theirs = speed(lambda: subprocess.run(["cp", "-r", "--reflink=never", aside, target], check=True))
    peer = f"cp -r and sync {number(theirs)}; ratio {ours / theirs:.2f}"
    name = f"restore of {songs:,} files of 10 MB from a friend"
    yield Row(name, "MB/s", [ours], peer=peer, target="≥ 0.7 × cp", reached=ours >= 0.7 * theirs)
    ours = speed(lambda: friend.cli("rescue", friend.data, "--to", target, timeout=BACKUP_SECONDS_MAX))
    yield Row("rescue of a backup from the friend's disk", "MB/s", [ours], peer=f"ratio to cp {ours / theirs:.2f}",
              target="≥ 0.7 × cp", reached=ours >= 0.7 * theirs)
