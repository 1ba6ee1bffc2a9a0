# SPDX-License-Identifier: AGPL-3.0-or-later
"""Library folders on a lone node: first scan, rescan, a new file, and the disk space that they take."""
import itertools
import json
import os
import statistics
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from fixtures import mp3
from kadenza import Node, wait_until
from measure import datasets, memory, reupload
from measure.load import in_turn, median_ratio
from measure.table import Row, number

LARGE_SONGS = 100
MANY_FILES = 200_000
# Of MANY_FILES. A rescan does the same for every file, but adding 200,000 songs first would take many minutes.
FILES_PER_SONG = 4
ANALYSED_SONGS = 2000
LARGE_ALBUM_TRACKS = 300
TREE_SONGS, WIDE_SONGS = 50_000, 10_000


def folder_seconds(node: Node, *arguments: object) -> tuple[float, Any]:
    started = time.perf_counter()
    result = node.cli("folder", *arguments, "--data", node.data, "--json", timeout=3600)
    assert result.returncode == 0, result.stdout + result.stderr
    return time.perf_counter() - started, json.loads(result.stdout)


def is_found(node: Node, title: str) -> bool:
    return any(song["title"] == title for song in node.search(title)["songs"])


def seconds_until_searchable(node: Node, folder: Path, songs: int, last_title: str) -> float:
    started = time.perf_counter()
    report = folder_seconds(node, "add", folder)[1]
    assert report["scan"]["added"] == songs, report
    wait_until(lambda: is_found(node, last_title), "the last song is searchable")
    return time.perf_counter() - started


def let_settle() -> None:
    """A scan waits for files that were written in the last second."""
    os.sync()
    time.sleep(1)


def write_songs(folder: Path, songs: int, files_per_song: int = 1) -> None:
    for index in range(songs):
        album = folder / f"Artist {index // 40}" / f"Album {index // 10}"
        album.mkdir(parents=True, exist_ok=True)
        track = index % 10 + 1
        (album / f"{track:02}.mp3").write_bytes(
            mp3.tune(index, title=f"Song {index}", artist=album.parent.name, album=album.name, track=track)
        )
        for other in range(1, files_per_song):
            (album / f"{track:02}-{other}.log").touch()
    let_settle()


def disk_bytes(folder: Path) -> int:
    return sum(path.lstat().st_blocks * 512 for path in folder.rglob("*") if path.name != "ballast")


def large_album_row(bench: Any) -> Row:
    """Each commit regroups the albums that it touches."""
    def scan(tracks: int) -> float:
        music, node = bench.scratch / f"albums-of-{tracks}", datasets.standalone(bench, f"album-scan-{next(runs)}")
        for index in range(0 if music.exists() else 3 * LARGE_ALBUM_TRACKS):
            album, track = music / f"Album {index // tracks}", index % tracks + 1
            album.mkdir(parents=True, exist_ok=True)
            (album / f"{track:03}.mp3").write_bytes(
                mp3.tune(index, title=f"Song {index}", artist="Artist", album=album.name, track=track))
        let_settle()
        before = memory.busy_seconds(node)
        folder_seconds(node, "add", music)
        busy = memory.busy_seconds(node) - before
        node.kill()
        return float(1000 * busy / (3 * LARGE_ALBUM_TRACKS))

    runs = itertools.count()
    large, small = in_turn(lambda: scan(LARGE_ALBUM_TRACKS), lambda: scan(10), bench.rounds)
    ratio = median_ratio(large, small)
    return Row(f"CPU time to scan a song of an album of {LARGE_ALBUM_TRACKS}", "ms", large,
               peer=f"albums of 10: {number(statistics.median(small))}; ratio {ratio:.2f}",
               target="≤ 1.2 × albums of 10", reached=ratio <= 1.2)


def new_file_seconds(node: Node, folder: Path, index: int) -> float:
    title = f"Newcomer {index}"
    (folder / "Artist 0" / "Album 0" / f"new {index}.mp3").write_bytes(
        mp3.tune(MANY_FILES + index, title=title, artist="Artist 0", album="Album 0", track=50 + index)
    )
    started = time.perf_counter()
    wait_until(lambda: is_found(node, title), "the new file is searchable")
    return time.perf_counter() - started


def small_rows(node: Node, folder: Path) -> Iterator[Row]:
    songs = reupload.SONGS
    reupload.write_albums(folder)
    let_settle()
    before = memory.busy_seconds(node)
    rate = songs / seconds_until_searchable(node, folder, songs, f"Song {songs - 1}")
    yield Row(
        "folder of 20,000 small files until searchable",
        "files/s",
        [rate],
        peer=f"{number((memory.busy_seconds(node) - before) * 1000 / songs)} ms of CPU time per file",
        target="≥ 1,500",
        reached=rate >= 1500,
    )
    waits = [new_file_seconds(node, folder, index) for index in range(5)]
    yield Row("a new file until searchable", "s", waits, p99=max(waits), target="≤ 3", reached=max(waits) <= 3)
    again = [folder_seconds(node, "scan")[0] for _ in range(5)]
    yield Row(
        "scan of 20,000 unchanged files",
        "s",
        again,
        p99=max(again),
        target="≤ 0.3",
        reached=statistics.median(again) <= 0.3,
        note="while the songs are being analysed",
    )


def disk_rows(node: Node, folder: Path) -> Iterator[Row]:
    songs = min(ANALYSED_SONGS, reupload.SONGS)
    write_songs(folder, songs)
    node.stop()
    audio, empty = sum(path.stat().st_size for path in folder.rglob("*.mp3")), disk_bytes(node.data)
    node.start()
    seconds_until_searchable(node, folder, songs, f"Song {songs - 1}")
    wait_until(lambda: memory.analysed(node), "all songs are analysed", 600)
    memory.settle(node)
    node.stop()
    extra = (disk_bytes(node.data) - empty - audio / 1000) / songs / 1000
    yield Row(
        "extra disk a song, beyond 0.1 % of the audio",
        "kB",
        [extra],
        target="≤ 10",
        reached=extra <= 10,
        note=f"of {songs:,} analysed songs without covers",
    )


def openssl_seconds(files: list[Path]) -> float:
    started = time.perf_counter()
    halves = [
        subprocess.Popen(["openssl", "dgst", "-sha256", *files[first::2]], stdout=subprocess.DEVNULL)
        for first in (0, 1)
    ]
    assert [process.wait() for process in halves] == [0, 0]
    return time.perf_counter() - started


def large_rows(node: Node, folder: Path) -> Iterator[Row]:
    files = [folder / f"Album {index // 10}" / f"{index:03}.mp3" for index in range(LARGE_SONGS)]
    for index, path in enumerate(files):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(mp3.tune(index, 250, 320, title=f"Long {index}", artist="Large", album=path.parent.name))
    let_settle()
    megabytes = sum(path.stat().st_size for path in files) / 1e6
    theirs = statistics.median(openssl_seconds(files) for _ in range(3))
    ours = seconds_until_searchable(node, folder, LARGE_SONGS, f"Long {LARGE_SONGS - 1}")
    yield Row(
        "folder of 100 songs of 10 MB until searchable",
        "MB/s",
        [megabytes / ours],
        peer=f"openssl on two cores {number(megabytes / theirs)}; ratio {theirs / ours:.2f}",
        target="≥ 0.25 × openssl",
        reached=theirs / ours >= 0.25,
    )


def many_rows(node: Node, folder: Path) -> Iterator[Row]:
    songs = MANY_FILES // FILES_PER_SONG
    write_songs(folder, songs, FILES_PER_SONG)
    seconds_until_searchable(node, folder, songs, f"Song {songs - 1}")
    node.stop()
    node.start()
    again = [folder_seconds(node, "scan")[0] for _ in range(4)][1:]
    name = f"scan of {MANY_FILES:,} unchanged files, {songs:,} of them songs"
    yield Row(name, "s", again, target="≤ 3", reached=statistics.median(again) <= 3)
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    peak = int(status.split("VmHWM:")[1].split()[0]) / 1000
    yield Row("peak memory of the node during those scans", "MB", [peak], target="≤ 150", reached=peak <= 150)


def request_ms(node: Node, path: str, **parameters: object) -> float:
    started = time.perf_counter()
    assert node.get(path, params=parameters).ok
    return (time.perf_counter() - started) * 1000


def tree_rows(node: Node, folder: Path) -> Iterator[Row]:
    (folder / "Singles").mkdir(parents=True)
    for index in range(TREE_SONGS - WIDE_SONGS, TREE_SONGS):
        (folder / "Singles" / f"{index}.mp3").write_bytes(mp3.tune(index, title=f"Song {index}", artist="Singles"))
    write_songs(folder, TREE_SONGS - WIDE_SONGS)
    folder_seconds(node, "add", folder, "--browsable")
    before = node.memory()
    (root,) = node.json("/directories")["items"]
    first = request_ms(node, f"/directories/{root['id']}")
    yield Row(f"first listing of a folder of {TREE_SONGS:,} songs", "ms", [first])
    yield Row("memory of its tree", "MB", [node.memory() - before])
    titles = {"an album's directory": "Song 0", f"500 of {WIDE_SONGS:,} entries": f"Song {TREE_SONGS - 1}"}
    for name, title in titles.items():
        song = next(song for song in node.search(title)["songs"] if song["title"] == title)
        (directory,) = node.json(f"/songs/{song['id']}/directories")["items"]
        times = [request_ms(node, f"/directories/{directory['id']}", limit=500) for _ in range(200)]
        yield Row(f"listing {name}", "ms", times, target="≤ 10", reached=statistics.median(times) <= 10,
                  note="while the songs are being analysed")


def measured(bench: Any, name: str, part: Any) -> Iterator[Row]:
    node = Node(bench.scratch / f"folders-{name}-node", "--log-level", "warning", standalone=True).start()
    try:
        yield from part(node, bench.scratch / f"folders-{name}")
    finally:
        node.destroy()


def rows(bench: Any) -> Iterator[Row]:
    yield from measured(bench, "small", small_rows)
    yield from measured(bench, "large", large_rows)
    yield from measured(bench, "disk", disk_rows)
    yield large_album_row(bench)


def many_files_rows(bench: Any) -> Iterator[Row]:
    yield from measured(bench, "many", many_rows)


def browsing_rows(bench: Any) -> Iterator[Row]:
    yield from measured(bench, "tree", tree_rows)
