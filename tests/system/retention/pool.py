# SPDX-License-Identifier: AGPL-3.0-or-later
"""A few small files whose names collide."""
import dataclasses
import functools
import hashlib
import io
import tempfile
from pathlib import Path

from cluster import base32
from fixtures import collection, mp3
from mutagen.flac import FLAC

TRACKS = {1: "Ebb", 2: "Slack water"}


def digest(content):
    return base32(hashlib.sha256(content).digest())


@dataclasses.dataclass(frozen=True, order=True)
class File:
    track: int
    recording: str
    extension: str
    tagging: str
    content: bytes = dataclasses.field(compare=False)

    @functools.cached_property
    def hash(self):
        return digest(self.content)

    def is_retag_of(self, other):
        return self != other and dataclasses.replace(self, tagging=other.tagging) == other

    def __repr__(self):
        return f"{self.recording}{self.track}{self.tagging}.{self.extension}({self.hash[:4]})"


@functools.cache
def untagged_flac(seed, seconds):
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder, "tune.mp3")
        source.write_bytes(mp3.melody(seed, seconds))
        return collection.convert(source, source.with_suffix(".flac"), "-sample_fmt", "s16").read_bytes()


def flac(seed, seconds=1.0, *, track, **tags):
    """The recording of mp3.tune() with the same arguments."""
    content = io.BytesIO(untagged_flac(seed, seconds))
    file = FLAC(content)
    file.update(tags, tracknumber=str(track))
    content.seek(0)
    file.save(content, padding=lambda _: 0)
    return content.getvalue()


def versions(track):
    names = {"title": TRACKS[track], "artist": "Ana", "album": "Tides", "track": track}
    other_title = f"Another name for the song called {TRACKS[track]}"
    taggings = {"": {}, "-genre": {"genre": "Folk"}, "-renamed": {"title": other_title}}
    # Lengths within 3 s can pass for one recording; the demo's cannot.
    for recording, seconds, extension, count in (
        ("studio", 1, "mp3", 3), ("studio", 1, "flac", 2), ("live", 3, "mp3", 2), ("demo", 7, "mp3", 1)
    ):
        encode = flac if extension == "flac" else mp3.tune
        for tagging, tags in list(taggings.items())[:count]:
            yield File(track, recording, extension, tagging, encode(10 * track + seconds, seconds, **names | tags))


@functools.cache
def pool():
    """{hash: file}"""
    files = {file.hash: file for track in TRACKS for file in versions(track)}
    assert len({len(file.content) for file in files.values()}) == len(files), "`folder status` identifies them by size"
    return files
