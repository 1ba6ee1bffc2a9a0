# SPDX-License-Identifier: AGPL-3.0-or-later
"""A few small files whose names collide, their companions, and damaged versions of both."""
import dataclasses
import functools
import hashlib
import io
import tempfile
from pathlib import Path

from cluster import base32
from fixtures import collection, mp3
from mutagen.flac import FLAC
from PIL import Image

TRACKS = {1: "Ebb", 2: "Slack water"}
# By extension. Kadenza refuses Shorten.
COMPANIONS = {"log": "rip", "pdf": "Scans/booklet", "m3u": "list", "shn": "tape", "jpg": "cover", "txt": "empty"}


def digest(content):
    return base32(hashlib.sha256(content).digest())


@dataclasses.dataclass(frozen=True, order=True)
class File:
    track: int  # 0 for a companion
    recording: str
    extension: str
    tagging: str
    content: bytes = dataclasses.field(compare=False)
    damage: str = ""

    @functools.cached_property
    def hash(self):
        return digest(self.content)

    def is_retag_of(self, other):
        return self != other and dataclasses.replace(self, tagging=other.tagging) == other

    def is_version_of(self, other):
        """Whatever their tags and damage."""
        return dataclasses.replace(self, tagging=other.tagging, damage=other.damage) == other

    def __repr__(self):
        return f"{self.recording}{self.track}{self.tagging}{self.damage}.{self.extension}({self.hash[:4]})"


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
def tunes():
    return [file for track in TRACKS for file in versions(track)]


@functools.cache
def companions():
    files = [File(0, "empty", "txt", "", b"")]
    for lines, tagging in ((20, ""), (40, "-edited")):
        contents = {extension: f"{COMPANIONS[extension]}\n".encode() * lines for extension in ("log", "pdf", "shn")}
        Image.new("RGB", (lines, lines)).save(picture := io.BytesIO(), "JPEG")
        contents |= {"jpg": picture.getvalue(), "m3u": b"1.mp3\n2.flac\n" * (lines // 20)}
        files += [File(0, COMPANIONS[extension], extension, tagging, contents[extension]) for extension in contents]
    return files


def damaged(file):
    """Only a rotten file keeps its size and its time."""
    if file.damage or not file.content:
        return []
    rotten = bytearray(file.content)
    rotten[len(rotten) * 3 // 4] ^= 1
    contents = {"-rotten": bytes(rotten)}
    if file.track:
        contents["-encrypted"] = b"LOCKED" + bytes(byte % 26 + 97 for byte in file.content)
    if file.recording in ("live", "demo") or file.extension == "flac":
        contents["-cut"] = file.content[:len(file.content) // 4]
    return [dataclasses.replace(file, damage=damage, content=content) for damage, content in contents.items()]


@functools.cache
def pool():
    """{hash: file}"""
    good = tunes() + companions()
    assert len({(file.extension, len(file.content)) for file in good}) == len(good), "`folder status` shows only sizes"
    return {one.hash: one for file in good for one in (file, *damaged(file))}
