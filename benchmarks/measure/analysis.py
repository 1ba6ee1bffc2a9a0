# SPDX-License-Identifier: AGPL-3.0-or-later
"""The CPU time and the results of analysing real music, in turn with the last release."""
import itertools
import math
import statistics
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kadenza import BINARY, REPOSITORY, wait_until
from measure import datasets, memory, release
from measure.load import in_turn, median_ratio
from measure.table import Row, number

SONG_SECONDS = 240
TOLERANCE_DB = 0.1
# A file's extension and FFmpeg's options. A loud master is the worst case: all of it is oversampled.
VARIANTS = {
    "FLAC": ("flac", ["-sample_fmt", "s16"]),
    "loud MP3": ("mp3", ["-af", "volume=18dB,alimiter", "-b:a", "256k"]),
}


def rows(bench: Any) -> Iterator[Row]:
    fetch = [REPOSITORY / "scripts/fetch_music", REPOSITORY / "build/music"]
    album = sorted(Path(subprocess.check_output(fetch, text=True).strip()).glob("*.ogg"))
    released, numbers = release.program(), itertools.count()

    def analyse(binary: str | Path, file: Path) -> dict[str, float]:
        """On a new node, which has no earlier result to reuse."""
        node = datasets.standalone(bench, f"analysis-{next(numbers)}", binary=binary)
        path = f"/songs/{node.stored(file, title='Song', artist='Artist')['id']}/waveform"
        before = memory.busy_seconds(node)
        wait_until(lambda: node.get(path).ok, "the song is analysed", 600)
        report = {"seconds": memory.busy_seconds(node) - before, **node.json(path)["loudness"]}
        node.kill()
        return report

    pairs = [(analyse(BINARY, file), analyse(released, file)) for file in album[:bench.rounds]]
    for name, (extension, options) in VARIANTS.items():
        file = bench.scratch / f"analysis.{extension}"
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-stream_loop", "-1", "-i", album[0],
                        "-t", str(SONG_SECONDS), "-ar", "44100", *options, file], check=True)
        reports = in_turn(lambda: analyse(BINARY, file), lambda: analyse(released, file), bench.rounds)
        pairs.append((reports[0][0], reports[1][0]))
        ours, theirs = ([report["seconds"] for report in each] for each in reports)
        peer = f"release {release.COMMIT} {number(statistics.median(theirs))}; ratio {median_ratio(ours, theirs):.2f}"
        yield Row(f"CPU time to analyse a {name} of four minutes", "s", ours, peer=peer)

    loudness = max(abs(new["integrated_lufs"] - old["integrated_lufs"]) for new, old in pairs)
    peak = max(abs(20 * math.log10(new["true_peak"] / old["true_peak"])) for new, old in pairs)
    for name, unit, worst in (("loudness", "LU", loudness), ("true peak", "dB", peak)):
        yield Row(f"largest difference from the release in {name}", unit, [worst], n=len(pairs),
                  target=f"≤ {TOLERANCE_DB} {unit}", reached=worst <= TOLERANCE_DB)
