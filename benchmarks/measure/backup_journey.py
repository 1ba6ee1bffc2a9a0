# SPDX-License-Identifier: AGPL-3.0-or-later
"""Two small nodes go through a first backup, a retag over a slow link, a restart and a restore, and play music."""
import collections
import contextlib
import random
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import requests
from kadenza import wait_until
from measure import backup, music_files
from measure.backup_costs import at_most
from measure.folders import folder_seconds, let_settle
from measure.homes import HOME_RATE, HomeNode, Homes, progress
from measure.table import Row, number
from retention.world import control

SONGS = 50_000
MEMORY_CAP_MB = 512
SLOW_RATE = 2e6
SAMPLED_FILES = 200
REPORT_SECONDS = 20


class Journey:
    def __init__(self, bench: Any) -> None:
        self.music, self.songs = backup.scratch_folder(bench, "journey"), backup.scaled(SONGS)
        self.homes = Homes(bench)
        self.nodes = self.homes.start_nodes()
        self.owner, self.friend = self.nodes
        self.step = "first backup"
        self.peaks = dict.fromkeys(self.nodes, 0.0)
        self.sample: list[dict[str, str]] = []
        self.playlist: list[dict[str, Any]] = []
        self.plays: collections.Counter[str] = collections.Counter()
        self.failed_plays: collections.Counter[str] = collections.Counter()
        self.status_times: list[float] = []
        self.trash_times: list[float] = []
        self.stop = threading.Event()
        pool = bench.exit.enter_context(ThreadPoolExecutor(3))
        bench.exit.callback(self.stop.set)
        self.watchers: list[Future[None]] = [
            pool.submit(self.repeat, work, pause)
            for work, pause in ((self.enforce_cap, 1), (self.play, 1), (self.report, REPORT_SECONDS))]

    def repeat(self, work: Callable[[], None], pause: float) -> None:
        while not self.stop.wait(pause):
            work()

    def check_watchers(self) -> None:
        for watcher in filter(Future.done, self.watchers):
            watcher.result()

    def enforce_cap(self) -> None:
        for node in self.nodes:
            with contextlib.suppress(OSError, IndexError):  # it is restarting
                self.peaks[node] = max(self.peaks[node], node.counter("status", "VmHWM") / 1000, node.memory())
            if self.peaks[node] > MEMORY_CAP_MB:
                progress(problem := f"{node.name} is killed with {self.peaks[node]:.0f} MB, in the {self.step}")
                node.destroy()
                raise MemoryError(problem)

    def play(self) -> None:
        """As the player does, it turns to the other node when one fails."""
        step = self.step
        if step == "first backup":
            with contextlib.suppress(requests.RequestException):
                listed = self.owner.get("/songs", params={"order": "random", "seed": self.plays[step], "limit": 5})
                self.playlist += listed.json()["items"] if listed.ok else []
        if not self.playlist:
            return
        song = random.choice(self.playlist)
        self.plays[step] += 1
        errors = []
        for node in random.sample(self.nodes, 2):
            if not (error := play_error(node, song)):
                return
            errors.append(error)
        self.failed_plays["restart" if self.step == "restart" else step] += 1
        progress(f"{song['title']} does not play in the {step}: {errors}")

    def copied(self) -> float:
        return float(sum(map(self.friend.holds, self.sample)) / max(1, len(self.sample)))

    def memory_text(self) -> str:
        return f"owner {number(self.peaks[self.owner])} MB; friend {number(self.peaks[self.friend])} MB"

    def report(self) -> None:
        progress(f"{self.step}: the friend has {self.copied():.0%} of the files; peaks: {self.memory_text()}; "
                 f"{number(self.homes.sent_bytes() / 1e6)} MB sent; {self.plays.total()} plays")

    def write(self, genre: str) -> None:
        self.sample = []
        paths = music_files.write_small_songs(self.music, range(self.songs), genre)
        self.sample = [music_files.as_song(path) for path in random.sample(paths, min(SAMPLED_FILES, len(paths)))]

    def time_requests_until(self, done: Callable[[], bool]) -> None:
        due, deadline = 0.0, time.monotonic() + backup.BACKUP_SECONDS_MAX
        while not due or not done():
            self.check_watchers()
            assert time.monotonic() < deadline, f"the {self.step} does not end"
            if time.monotonic() >= due:
                self.status_times.append(folder_seconds(self.owner, "status")[0])
                self.trash_times.append(backup.seconds(
                    lambda: self.owner.get("/trash", params={"limit": 50}, timeout=600).raise_for_status()))
                progress(f"status {self.status_times[-1]:.2f} s, trash page {self.trash_times[-1]:.2f} s")
                due = time.monotonic() + max(REPORT_SECONDS, 5 * (self.status_times[-1] + self.trash_times[-1]))
            time.sleep(0.5)

    def retag(self) -> None:
        self.homes.owner.limit_uplink(SLOW_RATE)
        self.write("Progressive rock")
        ticket = control(self.owner, "folder.scan")["folders"][0]["requested"]
        self.time_requests_until(lambda: self.copied() >= 0.1 or
                                 control(self.owner, "folder.progress")["folders"][0]["completed"] >= ticket)
        self.step = "restart"
        self.report()
        for node in (self.friend, self.owner):
            self.enforce_cap()
            node.kill()
            node.launch()
            wait_until(node.is_ready, "the node is back", 600)
            node.http.headers["Authorization"] = f"Bearer {node.token}"  # a play may have read the old one
        self.step = "retag"
        self.homes.owner.limit_uplink(HOME_RATE)
        self.time_requests_until(lambda: self.copied() == 1)
        folder_seconds(self.owner, "scan")
        backup.wait_backed_up(self.owner)

    def restore(self, aside: Path, target: Path) -> None:
        self.music.rename(aside)
        folder_seconds(self.owner, "restore", self.music, "--to", target)
        subprocess.run(["diff", "-r", aside, target], check=True)

    def run(self, step: str, work: Callable[[], None]) -> Row:
        self.step = step
        took = backup.seconds(work)
        self.enforce_cap()
        self.check_watchers()
        return Row(f"{step} of {self.songs:,} songs of 35 kB", "s", [took], peer=f"peak so far: {self.memory_text()}")


def play_error(node: HomeNode, song: dict[str, Any]) -> str:
    try:
        reply = node.audio(song["id"])
    except (requests.RequestException, FileNotFoundError) as error:  # the token is written at each start
        return type(error).__name__
    if not reply.ok:
        return f"{reply.status_code} {reply.json()['detail']}"
    audio = music_files.mp3_audio(int(song["title"].split()[1]), music_files.SMALL_AUDIO_BYTES)
    assert reply.content.endswith(audio), f"{song['title']} has the wrong audio"
    return ""


def rows(bench: Any) -> Iterator[Row]:
    journey = Journey(bench)
    journey.write("Rock")
    let_settle()
    yield journey.run("first backup", lambda: backup.back_up(journey.owner, journey.music))
    yield journey.run("retag", journey.retag)
    for name, times in (("`folder status`", journey.status_times), ("page of the trash", journey.trash_times)):
        yield Row(f"{name} during that retag", "s", times, p99=max(times), target="p99 ≤ 1", reached=max(times) <= 1)
    aside, target = (backup.scratch_folder(bench, name) for name in ("aside", "target"))
    yield journey.run("restore", lambda: journey.restore(aside, target))
    yield at_most("peak memory of a node", "MB", max(journey.peaks.values()), 250, journey.memory_text())
    assert journey.plays, "nothing was played"
    down = journey.failed_plays.pop("restart", 0)
    yield at_most(f"of {journey.plays.total():,} plays, failed on both nodes", "", journey.failed_plays.total(), 0,
                  f"and {down} while a node was down")
