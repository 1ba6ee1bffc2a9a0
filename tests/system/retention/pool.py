# SPDX-License-Identifier: AGPL-3.0-or-later
"""A few small files whose names collide, one in every format, their companions, and damaged versions of all."""
import dataclasses
import functools
import hashlib
import io
import itertools
import tempfile
from pathlib import Path
from random import Random

from cluster import base32
from fixtures import collection, formats, mp3
from mutagen.flac import FLAC
from PIL import Image

TRACKS = {1: "Ebb", 2: "Slack water"}
# By extension. Kadenza refuses Shorten.
COMPANIONS = {"log": "rip", "pdf": "Scans/booklet", "m3u": "list", "shn": "tape", "jpg": "cover", "txt": "empty"}
# One further track each: its extension, and FFmpeg's options for the good file and for a worse one.
FORMATS = {
    "mp3": ("mp3", "-b:a 320k", "-b:a 96k"),
    "flac": ("flac", "-sample_fmt s16 -ar 16000", "-sample_fmt s16 -ar 8000"),
    "nomd5": ("flac", "-sample_fmt s16 -ar 16000", "-sample_fmt s16 -ar 8000"),
    "aac": ("m4a", "-b:a 160k -aac_coder fast -movflags faststart", "-b:a 48k -aac_coder fast"),
    "vorbis": ("ogg", "-c:a libvorbis -b:a 192k -page_duration 50000", "-c:a libvorbis -b:a 48k"),
    "opus": ("opus", "-b:a 192k -page_duration 50000", "-b:a 32k"),
    "wav": ("wav", "-ar 16000", "-ar 8000"),
}
FLAC_MD5 = slice(26, 42)
SECTOR = 4096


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

    @functools.cached_property
    def audio(self):
        """Equal for files that differ only in their tags; None for what is no recording."""
        if self.extension == "shn":
            return self.hash
        if self.track and self.damage != "-encrypted":
            return self.track, self.recording, self.extension, self.damage
        return None

    @property
    def is_lossless(self):
        return self.extension in ("flac", "wav")

    def sounds_like(self, other):
        return self.audio is not None and self.audio == other.audio

    def completes(self, other):
        """Whether `other` is a truncated FLAC whose MD5 this file's audio matches."""
        return (other.damage == "-cut" and not self.damage and self.is_version_of(other) and self.extension == "flac"
                and self.recording != "nomd5")

    def is_retag_of(self, other):
        """For a companion, an edit."""
        return self != other and self.is_version_of(other) and self.damage == other.damage

    def is_version_of(self, other):
        """Whatever their tags and damage."""
        return (self.track, self.recording, self.extension) == (other.track, other.recording, other.extension)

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
    file.update(tags | {"tracknumber": str(track)})
    content.seek(0)
    file.save(content, padding=lambda _: 0)
    return content.getvalue()


def versions(track):
    names = {"title": TRACKS[track], "artist": "Ana", "album": "Tides", "track": track}
    (other,) = set(TRACKS) - {track}
    taggings = {"": {}, "-genre": {"genre": "Folk"}, "-unknown": {"album": "Unknown Album"},
                "-renamed": {"title": f"Another name for the song called {TRACKS[track]}"},
                "-mistaken": {"title": TRACKS[other], "track": other, "genre": "Mistaken"}}
    # Lengths within 3 s can pass for one recording; the demo's cannot.
    for recording, seconds, extension, retags in (
        ("studio", 1, "mp3", ["-genre", "-renamed"]), ("studio", 1, "flac", ["-genre", "-unknown"]),
        ("live", 3, "mp3", ["-genre", "-mistaken"]), ("demo", 7, "mp3", [])
    ):
        encode, seed = flac if extension == "flac" else mp3.tune, 10 * track + seconds
        for tagging in ("", *retags):
            tags = names | taggings[tagging]
            yield File(track, recording, extension, tagging, encode(seed, seconds, **tags))
            if extension == "mp3":
                yield File(track, recording, extension, tagging, encode(seed, seconds, kbps=32, **tags), "-worse")


def encodings():
    """Of a second of noise, which no encoder can shrink to less than a few sectors. Starting FFmpeg costs the most."""
    with tempfile.TemporaryDirectory() as folder:
        inputs, outputs, paths = [], [], {}
        for number, (name, (extension, good, worse)) in enumerate(FORMATS.items()):
            track = len(TRACKS) + 1 + number
            inputs += ["-f", "lavfi", "-i", f"anoisesrc=d=1:a=0.3:seed={track}"]
            for tagging, damage in itertools.product(("", "-genre"), ("", "-worse")):
                path = Path(folder, f"{len(paths)}.{extension}")
                paths[File(track, name, extension, tagging, b"", damage)] = path
                for tag in (f"title=Surf {name}", "artist=Ana", "album=Formats", f"track={track}",
                            f"genre={tagging and 'Folk'}"):
                    outputs += ["-metadata", tag]
                outputs += ["-map", number, *(worse if damage else good).split(), "-bitexact",
                            "-metadata_header_padding", 0, path]
        formats.ffmpeg(*inputs, *outputs)
        for file, path in paths.items():
            content = bytearray(path.read_bytes())
            if file.recording == "nomd5":
                content[FLAC_MD5] = bytes(16)
            yield dataclasses.replace(file, content=bytes(content))


@functools.cache
def encoded():
    return [*(file for track in TRACKS for file in versions(track)), *encodings()]


def tunes():
    """Those whose names collide."""
    return [file for file in encoded() if file.track in TRACKS and not file.damage]


def every_format():
    return [file for file in encoded() + companions()
            if file.audio and file.track not in TRACKS and not file.tagging and not file.damage]


@functools.cache
def companions():
    files = [File(0, "empty", "txt", "", b"")]
    for lines, tagging in ((20, ""), (40, "-edited")):
        contents = {extension: f"{COMPANIONS[extension]}\n".encode() * lines for extension in ("log", "pdf")}
        Image.new("RGB", (lines, lines)).save(picture := io.BytesIO(), "JPEG")
        contents |= {"jpg": picture.getvalue(), "m3u": b"1.mp3\n2.flac\n" * (lines // 20),
                     "shn": b"ajkg" + bytes(Random(lines).choices(range(128), k=3 * SECTOR + lines))}
        files += [File(0, COMPANIONS[extension], extension, tagging, contents[extension]) for extension in contents]
    return files


def with_flipped_bit(content, at):
    return content[:at] + bytes([content[at] ^ 1]) + content[at + 1:]


def with_damage(file, contents):
    return [dataclasses.replace(file, damage=damage, content=content) for damage, content in contents.items()]


@functools.cache
def damaged(file):
    """Versions that Kadenza must find suspect. Only a rotten file keeps its size and its time."""
    if file.damage or not file.content:
        return []
    contents = {"-rotten": with_flipped_bit(file.content, len(file.content) * 3 // 4)}
    if file.track:
        contents["-encrypted"] = b"LOCKED" + file.content.translate(bytes(byte % 26 + 97 for byte in range(256)))
    if file.recording in ("live", "demo") or file.extension == "flac":
        contents["-cut"] = file.content[:len(file.content) // 4]
    return with_damage(file, contents)


@functools.cache
def degraded(file):
    """Versions that come with a new date, and so can pass for edits."""
    if file.damage or not file.audio:
        return []
    content, third = file.content, len(file.content) // 3
    contents = {"-zeros": content[:third] + bytes(SECTOR) + content[third + SECTOR:],
                "-flipped": with_flipped_bit(content, len(content) * 7 // 8)}
    worse = dataclasses.replace(file, damage="-worse")
    return with_damage(file, contents) + [one for one in encoded() if one == worse]


def retags(file):
    return [one for one in encoded() + companions() if one.is_retag_of(file)]


@functools.cache
def pool():
    """{hash: file}"""
    return {one.hash: one for file in encoded() + companions() for one in (file, *damaged(file), *degraded(file))}
