# SPDX-License-Identifier: AGPL-3.0-or-later
"""Time to the first transcoded byte of a 40 MB FLAC."""
import statistics
import time
from collections.abc import Iterator
from typing import Any

from measure.table import Row

REQUESTS = 20
TARGET_MS = 30


def first_byte_ms(node: Any, song: str, audio_format: str) -> float:
    """Leaves after the first byte, so nothing is cached."""
    cached = set(node.data.glob("transcodes/*-*"))
    started = time.perf_counter()
    with node.get(f"/songs/{song}/transcode", params={"format": audio_format}, stream=True) as answer:
        assert answer.status_code == 200
        next(answer.iter_content(1))
        took = time.perf_counter() - started
    time.sleep(0.2)  # until the worker has ended and the next one is forked
    assert set(node.data.glob("transcodes/*-*")) <= cached
    return took * 1000


def rows(bench: Any) -> Iterator[Row]:
    song = bench.node.stored(bench.library / "large" / "large 4.flac")["id"]
    first_byte_ms(bench.node, song, "flac")  # starts the media process if it has exited
    for audio_format in ("opus", "mp3", "aac", "flac"):
        samples = [first_byte_ms(bench.node, song, audio_format) for _ in range(REQUESTS)]
        yield Row(f"first transcoded byte, 44.9 MB FLAC to {audio_format}", "ms", samples,
                  target=f"≤ {TARGET_MS} ms", reached=statistics.median(samples) <= TARGET_MS)
