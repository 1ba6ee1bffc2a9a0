# SPDX-License-Identifier: AGPL-3.0-or-later
"""What a listener waits for in the player, in Debian's Chromium."""
import json
import subprocess
from pathlib import Path

from measure.search import queries
from measure.table import Row

WEB = Path(__file__).resolve().parents[2] / "web"
# Node.js alone cannot resolve the script's imports, which have no extensions.
RUN_SCRIPT = "import { runnerImport } from 'vite'; await runnerImport('./tests/bench/player.ts');"
ROUNDS = 30
SEARCHES = ("one word", "two words", "3-letter prefix", "typo")
SCRIPT_MAX = 70_000  # bytes
FIRST_VIEW_MAX = 1000  # ms
PLAYLIST_MAX = 500  # ms


def rows(bench):
    song = bench.large_song
    task = {"url": bench.node.url, "token": bench.node.token, "rounds": ROUNDS, "album": song["album_id"], "title": song["title"],
            "searches": [text for kind in SEARCHES for text in queries()[kind][:25]]}
    ran = subprocess.run(["node", "--input-type=module", "--eval", RUN_SCRIPT], cwd=WEB, input=json.dumps(task), text=True,
                         capture_output=True, timeout=900)
    if ran.returncode:
        raise RuntimeError(f"the browser's part failed:\n{ran.stderr}")
    samples = json.loads(ran.stdout)
    first, scripts = samples["firstView"], max(samples["scriptBytes"])
    beside = f"node with {bench.songs:,} songs"
    yield Row("player: scripts of the first view, compressed", "kB", [scripts / 1000], target="< 70 kB", reached=scripts < SCRIPT_MAX)
    yield Row("player: one-time link opened, nothing cached, until the albums are drawn", "ms", first, peer=beside,
              target="< 1 s", reached=max(first) < FIRST_VIEW_MAX)
    yield Row("player: opened again, from its service worker", "ms", samples["secondView"], peer=beside)
    yield Row("player: last letter typed until the results are shown", "ms", samples["search"],
              note="includes up to 16.7 ms of waiting for the next frame")
    yield Row("player: click on a song until playback starts (10 MB, MP3, local)", "ms", samples["play"])
    yield Row("player: longest silence between the songs of an album", "ms", samples["silence"], target="< 60 ms",
              reached=max(samples["silence"]) < 60)
    yield Row("player: click on a playlist of 10,000 songs until it is drawn", "ms", samples["playlist"],
              target="< 500 ms", reached=max(samples["playlist"]) < PLAYLIST_MAX)
    yield Row("player: click on that playlist until all its songs are loaded", "ms", samples["wholePlaylist"])
    yield Row("player: time between frames while scrolling that playlist", "ms", samples["frames"])
