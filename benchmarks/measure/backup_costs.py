# SPDX-License-Identifier: AGPL-3.0-or-later
"""What a backup costs in traffic, time, writes and CPU, with songs that are too large to be batched."""
import contextlib
import os
import shutil
import signal
import sqlite3
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from kadenza import wait_until
from measure import backup, memory, music_files
from measure.backup import back_up, scaled, scratch_folder, seconds, wait_backed_up
from measure.folders import disk_bytes, folder_seconds, let_settle
from measure.homes import HOME_RATE, HomeNode, Homes, progress
from measure.sync_tools import Rsync, Syncthing
from measure.table import Row, number

REAL_SONGS, LINK_SONGS, SEEDED_SONGS, COUNTED_SONGS = 200, 20, 50, 2000
IDLE_BYTES_PER_SECOND = 5000


def round_seconds() -> int:
    """Long enough for a round of repair, except in a smoke test."""
    return 35 if backup.SCALE >= 0.05 else 3


def sent_when_idle(homes: Homes) -> int:
    """Nodes may go on copying after the folder is backed up."""
    while True:
        sent = homes.sent_bytes()
        time.sleep(round_seconds())
        if homes.sent_bytes() - sent < IDLE_BYTES_PER_SECOND * round_seconds():
            return sent


def at_most(name: str, unit: str, value: float, limit: float, peer: str = "") -> Row:
    return Row(name, unit, [value], peer=peer, target=f"≤ {number(limit)}", reached=value <= limit)


def wait_stored(friend: HomeNode, paths: list[Path]) -> None:
    songs = list(map(music_files.as_song, paths))
    wait_until(lambda: all(map(friend.holds, songs)), "the friend has the files", 600)


class Comparison:
    """One folder for rsync, Syncthing and Kadenza, each with its own two hosts."""

    def __init__(self, bench: Any, songs: int, home_line: bool) -> None:
        self.music = scratch_folder(bench, "real")
        self.music.mkdir()
        self.tools: list[Rsync | Syncthing] = [
            Rsync(Homes(bench, home_line), self.music), Syncthing(Homes(bench, home_line), self.music)]
        self.homes = Homes(bench, home_line)
        self.owner, self.friend = self.homes.start_nodes()
        self.size = music_files.write_real_songs(self.music, max(3, scaled(songs)))
        self.amount = f"{number(self.size / 1e6)} MB"
        self.times: dict[str, float] = {}
        self.sent: dict[str, float] = {}
        let_settle()

    def run_tools(self) -> None:
        for tool in self.tools:
            progress(f"{tool.name} copies {self.amount}")
            before = tool.homes.sent_bytes()
            self.times[tool.name] = seconds(tool.sync)
            self.sent[tool.name] = 100 * (tool.homes.sent_bytes() - before) / self.size
            subprocess.run(["diff", "-r", self.music, tool.copy], check=True)
            os.sync()

    def percent_sent_since(self, before: int) -> float:
        paths = music_files.files_in(self.music)
        wait_stored(self.friend, paths)
        assert self.owner.json("/totals")["songs"] == len(paths) and "is damaged" not in self.owner.log()
        return 100 * (sent_when_idle(self.homes) - before) / self.size


def read_bytes(node: HomeNode, counter: str) -> int:
    """Of all its processes. Linux adds those that have ended to their parent."""
    total = 0
    for pid in node.processes():
        with contextlib.suppress(OSError):
            total += int(Path(f"/proc/{pid}/io").read_text().split(f"{counter}:")[1].split()[0])
    return total


def beside(values: dict[str, float], convert: Callable[[float], float] = float) -> str:
    return "; ".join(f"{name} {number(convert(value))}" for name, value in values.items())


def traffic_rows(bench: Any) -> Iterator[Row]:
    run = Comparison(bench, REAL_SONGS, home_line=False)
    run.run_tools()
    before = run.homes.sent_bytes()
    took = seconds(lambda: back_up(run.owner, run.music))
    name = f"first backup of {run.amount} with covers"
    yield at_most(f"{name}, time", "s", took, run.times["Syncthing"], beside(run.times))
    yield at_most(f"{name}, sent", "%", run.percent_sent_since(before), 102, beside(run.sent))
    for shift, name in ((False, "retag and rename of all files"), (True, "retag that shifts the audio")):
        before, stored = run.homes.sent_bytes(), disk_bytes(run.owner.data)
        run.owner.process.send_signal(signal.SIGSTOP)  # its watcher would give it a head start
        music_files.retag_and_rename(run.music, shift)
        let_settle()
        run.owner.process.send_signal(signal.SIGCONT)
        took = folder_seconds(run.owner, "scan")[0] + seconds(lambda: wait_backed_up(run.owner))
        sent = run.percent_sent_since(before)
        run.run_tools()
        yield at_most(f"{name}, time", "s", took, run.times["Syncthing"], beside(run.times))
        yield at_most(f"{name}, sent", "%", sent, 1, beside(run.sent))
        growth = 100 * (disk_bytes(run.owner.data) - stored) / run.size
        yield at_most(f"{name}, growth of the owner's data folder", "%", growth, 1)


def read_rows(bench: Any) -> Iterator[Row]:
    music = scratch_folder(bench, "reads")
    size = music_files.write_real_songs(music, max(3, scaled(LINK_SONGS)))
    owner, _ = Homes(bench).start_nodes()
    os.sync()
    for path in music_files.files_in(music):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    counters = (("rchar", "read", 3), ("read_bytes", "read from the disk", 1.05))
    before = [read_bytes(owner, counter) for counter, _, _ in counters]
    back_up(owner, music)
    wait_analysed([owner])
    for (counter, what, limit), start in zip(counters, before):
        name = f"{what} by the owner to back up and analyse {number(size / 1e6)} MB"
        yield at_most(name, "×", (read_bytes(owner, counter) - start) / size, limit)


def link_rows(bench: Any) -> Iterator[Row]:
    run = Comparison(bench, LINK_SONGS, home_line=True)
    run.run_tools()

    def use(took: float, size: int = run.size) -> float:
        return 100 * size * 8 / HOME_RATE / took

    before = run.homes.owner.sent_bytes()
    took = seconds(lambda: back_up(run.owner, run.music))
    busy = use(took, run.homes.owner.sent_bytes() - before)
    name = f"first backup of {run.amount} over 20 Mbit/s and 40 ms"
    yield Row(f"{name}, use of the link", "%", [busy], target="≥ 94", reached=busy >= 94,
              note="all that the owner sends, with packet headers")
    yield Row(f"{name}, the files' bytes alone", "%", [use(took)], peer=beside(run.times, use))


def uplink(nodes: list[HomeNode], action: str) -> None:
    for node in nodes:
        result = node.cli("uplink", action, "--data", node.data)
        assert result.returncode == 0, result.stdout + result.stderr


def seed_rows(bench: Any) -> Iterator[Row]:
    music, copy = scratch_folder(bench, "seed"), scratch_folder(bench, "seed-copy")
    songs = max(3, scaled(SEEDED_SONGS))
    size = music_files.write_real_songs(music, songs)
    shutil.copytree(music, copy)
    let_settle()
    for command, name in (("seed", "after `folder seed`"), ("add", "when both have them in a library folder")):
        homes = Homes(bench)
        owner, friend = nodes = homes.start_nodes()
        before = homes.sent_bytes()
        uplink(nodes, "pause")
        backup.add_folder(owner, music)
        wait_until(lambda: friend.json("/totals")["songs"] == songs, "the friend knows the songs", 600)
        folder_seconds(friend, command, copy)
        uplink(nodes, "resume")
        for node in nodes if command == "add" else [owner]:
            wait_backed_up(node)
        sent = 100 * (sent_when_idle(homes) - before) / size
        yield at_most(f"sent for {number(size / 1e6)} MB {name}", "%", sent, 1)
        homes.close()


def wait_analysed(nodes: list[HomeNode]) -> None:
    progress("waiting for the loudness of all songs")
    for node in nodes:
        with contextlib.closing(sqlite3.connect(f"file:{node.data}/library.db?mode=ro", uri=True)) as database:
            wait_until(lambda: not database.execute("SELECT 1 FROM unanalysed LIMIT 1").fetchall(),
                       "the songs are analysed", backup.BACKUP_SECONDS_MAX)
    time.sleep(round_seconds())


def write_rows(bench: Any) -> Iterator[Row]:
    music, songs = scratch_folder(bench, "writes"), scaled(COUNTED_SONGS)
    music_files.write_small_songs(music, range(songs))
    let_settle()
    owner, friend = nodes = Homes(bench).start_nodes(count_syncs=True)

    def counts() -> tuple[float, float]:
        return owner.counter("io", "write_bytes") / 1000 / songs, friend.syncs() / songs

    start = counts()
    back_up(owner, music)
    backed_up = counts()
    wait_analysed(nodes)
    rows = (("written by the owner", "kB", 100), ("fsyncs of the friend", "", 3))
    for (name, unit, limit), first, second, last in zip(rows, start, backed_up, counts()):
        yield at_most(f"{name} for each of {songs:,} songs of 35 kB", unit, second - first, limit,
                      f"{number(last - first)} when they are also analysed")


def album_rows(bench: Any) -> Iterator[Row]:
    music, written, costs = scratch_folder(bench, "album"), 0, []
    owner, friend = nodes = Homes(bench).start_nodes()
    small = max(1, scaled(COUNTED_SONGS) // music_files.TRACKS) * music_files.TRACKS
    for songs in (small, 10 * small):
        progress(f"backing up {songs:,} songs")
        music_files.write_small_songs(music, range(written, songs))
        let_settle()
        back_up(owner, music)
        wait_analysed(nodes)
        before, written = sum(map(memory.busy_seconds, nodes)), songs + music_files.TRACKS
        wait_stored(friend, music_files.write_small_songs(music, range(songs, written)))
        time.sleep(round_seconds())
        costs.append(sum(map(memory.busy_seconds, nodes)) - before)
    yield at_most(f"CPU time for one more album with {10 * small:,} songs, against {small:,}", "×", costs[1] / costs[0],
                  1.5, f"{number(costs[1])} s and {number(costs[0])} s on both nodes")
