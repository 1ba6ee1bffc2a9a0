# SPDX-License-Identifier: AGPL-3.0-or-later
"""Distinct, valid songs for the backup groups, written without an encoder run or a process for each."""
import array
import base64
import functools
import hashlib
import io
import random
import struct
import tempfile
from pathlib import Path

import mutagen
from fixtures import formats, mp3
from mutagen.flac import FLAC, Picture
from mutagen.mp4 import MP4, MP4Cover
from PIL import Image

AUDIO_BYTES, SMALL_AUDIO_BYTES = 9_000_000, 33 << 10
TRACKS = 10
BLOCK = 4096  # samples in a frame of FLAC or ALAC
WITHOUT_SYNC = bytes(range(255)) + b"\0"


def mp3_audio(seed: int, size: int) -> bytes:
    """Silent frames at 320 kbit/s and 32 kHz, filled with random ancillary data."""
    head, frame = b"\xff\xfb\xe8\xc0" + bytes(17), 1440
    noise = random.Random(seed).randbytes(size + frame).translate(WITHOUT_SYNC)
    return b"".join(head + noise[at:at + frame - len(head)] for at in range(0, size, frame))


def crc(data: bytes, polynomial: int, bits: int) -> bytes:
    value = 0
    for byte in data:
        value ^= byte << (bits - 8)
        for _ in range(8):
            value = value << 1 ^ (polynomial if value >> (bits - 1) else 0)
    return value.to_bytes(bits // 8, "big")


@functools.cache
def flac_head(number: int) -> bytes:
    """A verbatim frame up to its first sample. That sample sets the CRC back to zero, so any body can follow."""
    header = b"\xff\xf8\xc9\x08" + chr(number).encode()
    head = header + crc(header, 0x107, 8) + b"\2"
    return head + crc(head, 0x18005, 16)


@functools.cache
def flac_body(seed: int) -> bytes:
    samples = random.Random(seed).randbytes(2 * BLOCK - 2).translate(WITHOUT_SYNC)
    return samples + crc(samples, 0x18005, 16)


def flac_audio(seed: int) -> bytes:
    bodies = random.Random(seed).choices(range(32), k=AUDIO_BYTES // (2 * BLOCK))
    frames = [flac_head(number) + flac_body(body) for number, body in enumerate(bodies)]
    samples = array.array("h", b"".join(frame[-2 * BLOCK - 2:-2] for frame in frames))
    samples.byteswap()
    info = struct.pack(">HH6xQ", BLOCK, BLOCK, 44100 << 44 | 15 << 36 | len(samples))
    return b"fLaC\x80\0\0\x22" + info + hashlib.md5(samples).digest() + b"".join(frames)


@functools.cache
def m4a_template() -> bytes:
    """Uncompressed ALAC, whose frames have one size and no checksum. The tags precede the audio."""
    with tempfile.TemporaryDirectory() as scratch:
        path = Path(scratch, "template.m4a")
        source = f"anullsrc=r=44100:cl=stereo,atrim=end_sample={AUDIO_BYTES // (4 * BLOCK) * BLOCK}"
        formats.ffmpeg("-f", "lavfi", "-i", source, "-c:a", "alac", "-sample_fmt", "s16p", "-compression_level", "0",
                       "-movflags", "+faststart", path)
        return path.read_bytes()


def m4a_audio(seed: int) -> bytes:
    content, noise = bytearray(m4a_template()), random.Random(seed)
    first = content.index(b"mdat") + 4
    frame = (len(content) - first) // (AUDIO_BYTES // (4 * BLOCK))
    for at in range(first, len(content), frame):
        content[at + 8:at + frame - 4] = noise.randbytes(frame - 12)
    return bytes(content)


@functools.lru_cache(1)
def cover(album: int) -> bytes:
    """About 1 MB."""
    side, jpeg = 1050, io.BytesIO()
    Image.frombytes("RGB", (side, side), random.Random(album).randbytes(3 * side**2)).save(jpeg, "JPEG", quality=90)
    return jpeg.getvalue()


def names(index: int) -> dict[str, str]:
    return {"title": f"Song {index}", "artist": f"Artist {index // (4 * TRACKS)}", "album": f"Album {index // TRACKS}"}


def new_path(folder: Path, index: int, suffix: str) -> Path:
    album = folder / names(index)["artist"] / names(index)["album"]
    album.mkdir(parents=True, exist_ok=True)
    return album / f"{index % TRACKS + 1:02}.{suffix}"


def write_real_songs(folder: Path, songs: int) -> int:
    """FLAC, MP3 and M4A in turn, of 10 MB with their album's cover. Returns the size of all."""
    for index in range(songs):
        path, jpeg = new_path(folder, index, ("flac", "mp3", "m4a")[index % 3]), cover(index // TRACKS)
        if path.suffix == ".mp3":
            path.write_bytes(mp3.tag(jpeg) + mp3_audio(index, AUDIO_BYTES))
        elif path.suffix == ".flac":
            path.write_bytes(flac_audio(index))
            flac, picture = FLAC(path), Picture()
            picture.type, picture.mime, picture.data = 3, "image/jpeg", jpeg
            flac.add_picture(picture)
            flac.save()
        else:
            path.write_bytes(m4a_audio(index))
            m4a = MP4(path)
            m4a["covr"] = [MP4Cover(jpeg)]
            m4a.save()
        file = mutagen.File(path, easy=True)
        file.update(names(index), tracknumber=str(index % TRACKS + 1))
        file.save(padding=lambda _: 1024)
    return sum(path.stat().st_size for path in files_in(folder))


def retag_and_rename(folder: Path, shift: bool) -> None:
    """The new title fits in the padding, unless it is to `shift` the audio."""
    for path in files_in(folder):
        file = mutagen.File(path, easy=True)
        file["title"] = file["title"][0] + " again"
        file.save(padding=lambda old: old.padding + (777 if shift else 0))
        path.rename(path.with_stem(path.stem + " again"))


def write_small_songs(folder: Path, indexes: range, genre: str = "Rock") -> list[Path]:
    """MP3 files just over 32 KiB. Writing them again with another genre retags them."""
    paths = [new_path(folder, index, "mp3") for index in indexes]
    for index, path in zip(indexes, paths):
        tag = mp3.tag(**names(index), track=index % TRACKS + 1, genre=genre)
        path.write_bytes(tag + mp3_audio(index, SMALL_AUDIO_BYTES))
    return paths


def files_in(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file())


def as_song(path: Path) -> dict[str, str]:
    """For Node.holds()."""
    return {"audio_hash": base64.b32encode(hashlib.sha256(path.read_bytes()).digest()).decode().rstrip("=").lower()}
