# SPDX-License-Identifier: AGPL-3.0-or-later
"""Files as real collections have them: more formats, sloppy writers, odd tags and large covers."""
import io
import random
import struct
import subprocess

import mutagen
import mutagen.apev2
import mutagen.id3
import pytest
from fixtures import formats, mp3
from kadenza import REPOSITORY, assert_problem, wait_until
from PIL import Image

SECONDS = 6
# file name: (format in the API, FFmpeg's options)
ENCODED = {
    "a.wv": ("wavpack", ""),
    "a.wma": ("wma", ""),
    "a.mp2": ("mp2", ""),
    "a.aac": ("adts", "-write_id3v2 1"),
    "a.oga": ("oggflac", "-c:a flac"),
    "opus.webm": ("webm", ""),
    "vorbis.webm": ("webm", "-c:a libvorbis"),
    "live.webm": ("webm", "-live 1"),
    "flac.mka": ("matroska", "-c:a flac"),
    "aac.mka": ("matroska", "-c:a aac"),
    "mp3.wav": ("wav", "-c:a libmp3lame"),
    "adpcm.wav": ("wav", "-c:a adpcm_ms"),
    "fragmented.m4a": ("aac", "-movflags empty_moov -frag_duration 1000000"),
}
OTHERS = {"a.ape": "ape", "a.mpc": "musepack", "a.dsf": "dsf"}
# These do not state their length, so a cut cannot be told from the end.
WITHOUT_LENGTH = {"a.mp2", "a.aac", "live.webm"}


def encode(path, options="", seconds=SECONDS, **tags):
    tags = {"title": f"Año {path.parent.name} {path.name}", "artist": "Formats"} | tags
    metadata = [word for key, value in tags.items() for word in ("-metadata", f"{key}={value}")]
    subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", f"sine=441:duration={seconds}",
                    *options.split(), *metadata, path], check=True)
    return path


def dsf():
    """A square wave, mono, at 2.8224 MHz."""
    samples = 2822400 * SECONDS
    audio = (b"\x77" * 512 + b"\x11" * 512) * 4 * -(-samples // 8 // 4096)
    return (struct.pack("<4sQQQ", b"DSD ", 28, 92 + len(audio), 0)
            + struct.pack("<4sQ6IQII", b"fmt ", 52, 1, 0, 1, 1, 2822400, 1, samples, 4096, 0)
            + struct.pack("<4sQ", b"data", 12 + len(audio)) + audio)


def with_crc(data, bits, polynomial):
    crc = 0
    for byte in data:
        crc ^= byte << bits - 8
        for _ in range(8):
            crc = crc << 1 ^ (polynomial if crc >> bits - 1 else 0)
    return data + crc.to_bytes(bits // 8, "big")


def flac_without_frame_rates(samples, block):
    """16-bit mono at 8 kHz, uncompressed. Its frames have sample rate code 0, which FFmpeg never writes."""
    flac = struct.pack(">4sIHH6xQ16x", b"fLaC", 0x80000022, block, block, 8000 << 44 | 15 << 36 | len(samples))
    for number, start in enumerate(range(0, len(samples), block)):
        part = samples[start:start + block]
        code = {192: 1, 1152: 3, 4096: 12}.get(len(part), 6 if len(part) <= 256 else 7)
        size = (len(part) - 1).to_bytes(code - 5, "big") if code in (6, 7) else b""
        header = with_crc(bytes([0xFF, 0xF8, code << 4, 0x08]) + chr(number).encode() + size, 8, 0x107)
        flac += with_crc(header + struct.pack(f">B{len(part)}h", 2, *part), 16, 0x18005)
    return flac


def add_ape_tag(path):
    tag = mutagen.apev2.APEv2()
    tag.update({"Title": f"Año {path.name}", "Artist": "Formats",
                "Cover Art (Front)": b"cover.jpg\0" + formats.cover_jpeg(100)})
    tag.save(path)


def make(path):
    if path.name in ENCODED:
        encode(path, ENCODED[path.name][1])
    elif path.suffix == ".ape":  # a sine tone, encoded by JMAC: FFmpeg has no encoder
        path.write_bytes((REPOSITORY / "tests/fixtures/tone.ape").read_bytes())
    elif path.suffix == ".mpc":
        source = encode(path.with_suffix(".wav"), "-bitexact", title="", artist="")
        subprocess.run(["mpcenc", "--silent", source, path], check=True, stdin=subprocess.DEVNULL)
    else:
        path.write_bytes(dsf())
    if path.suffix in (".ape", ".mpc", ".wv"):
        add_ape_tag(path)
    if path.suffix in (".dsf", ".mp2"):
        file = mutagen.File(path)
        file.add_tags()
        file.tags.add(mutagen.id3.TIT2(3, f"Año {path.name}"))
        file.tags.add(mutagen.id3.TPE1(3, "Formats"))
        file.tags.add(mutagen.id3.APIC(3, "image/jpeg", 3, "", formats.cover_jpeg(100)))
        file.save()
    return path.read_bytes()


def cover(node, song, **params):
    answer = node.get(f"/songs/{song['id']}/cover", params=params)
    assert answer.status_code == 200, answer.text
    return answer.content


@pytest.mark.parametrize("name", [*ENCODED, *OTHERS])
def test_a_format_is_stored_and_analysed_unless_truncated(new_node, tmp_path, name):
    node, path = new_node(), tmp_path / name
    audio = make(path)
    song = node.stored(audio)
    assert song["format"] == (OTHERS.get(name) or ENCODED[name][0])
    assert song["title"].startswith("Año") and song["artist"] == "Formats"
    assert song["duration_ms"] == pytest.approx(SECONDS * 1000, abs=120)
    assert node.audio(song["id"]).content == audio
    if path.suffix in (".ape", ".mpc", ".wv", ".dsf", ".mp2"):
        assert cover(node, song) == formats.cover_jpeg(100)
    facts = wait_until(lambda: node.get(f"/songs/{song['id']}/waveform"), "it is analysed").json()
    assert facts["loudness"] and not facts.get("damaged")
    if name not in WITHOUT_LENGTH:
        assert_problem(node.upload(audio[:len(audio) * 4 // 10], title="Cut", artist="Formats"), 422, "damaged_media")


@pytest.mark.parametrize("name", ["a.flac", "a.m4a", "a.ogg", "a.wav"])
@pytest.mark.parametrize("ape", [False, True])
def test_appended_tags_are_no_damage(node, tmp_path, name, ape):
    path = encode(tmp_path / name)
    if ape:
        add_ape_tag(path)
    song = node.stored(path.read_bytes() + b"TAG".ljust(128, b"\0"))
    assert song["duration_ms"] == pytest.approx(SECONDS * 1000, abs=50)


@pytest.mark.parametrize("placeholder", [0, 0x7FFFF000, 0xFFFFFFFF])
def test_a_wav_without_its_length(node, tmp_path, placeholder):
    audio = bytearray(encode(tmp_path / "a.wav").read_bytes())
    struct.pack_into("<I", audio, 4, min(placeholder + 36, 0xFFFFFFFF))
    struct.pack_into("<I", audio, audio.index(b"data") + 4, placeholder)
    assert node.stored(bytes(audio))["duration_ms"] == SECONDS * 1000


@pytest.mark.parametrize("block", [192, 250, 1152, 4096])
def test_a_flac_whose_frames_take_the_sample_rate_from_streaminfo(node, block):
    audio = flac_without_frame_rates(random.Random(block).choices(range(1000), k=SECONDS * 8000), block)
    song = node.stored(audio, title=f"Blocks of {block}", artist="Formats")
    assert (song["duration_ms"], song["sample_rate"]) == (SECONDS * 1000, 8000)
    assert_problem(node.upload(audio[:len(audio) // 2], title="Cut", artist="Formats"), 422, "damaged_media")


def test_a_trimmed_mp3_gets_its_true_length(node, tmp_path):
    audio = encode(tmp_path / "a.mp3", "-b:a 64k", seconds=30).read_bytes()
    assert node.stored(audio[:-20], title="Short frame")["duration_ms"] == pytest.approx(30000, abs=60)
    assert node.stored(audio[:-8000], title="Trimmed")["duration_ms"] == pytest.approx(29000, abs=60)
    assert_problem(node.upload(audio[:-24000]), 422, "damaged_media")


@pytest.mark.parametrize("seconds", [0.3, 0.9, 1])
def test_a_very_short_ogg(node, tmp_path, seconds):
    song = node.stored(encode(tmp_path / "a.ogg", seconds=seconds))
    assert song["duration_ms"] == pytest.approx(seconds * 1000, abs=50)


@pytest.mark.parametrize("name", ["a.flac", "a.mp3", "a.m4a"])
def test_dates_in_any_order(node, tmp_path, name):
    for number, date in enumerate(["20.11.1984", "11/20/1984", "Nov 1984", "© 1984", "19841120", "20111984"]):
        assert node.stored(encode(tmp_path / f"{number}{name}", seconds=1, date=date))["year"] == 1984, date


def test_vinyl_sides_count_as_discs(node, tmp_path):
    for text, position in {"A2": (1, 2), "b-1": (2, 1), "C": (3, 1)}.items():
        song = node.stored(encode(tmp_path / f"{text}.flac", seconds=1, track=text))
        assert (song["disc"], song["track"]) == position


def test_the_album_artist_stands_for_a_missing_artist(node, tmp_path):
    assert node.stored(encode(tmp_path / "a.flac", artist="", album_artist="The Band"))["artist"] == "The Band"


def test_an_mp3_with_its_cover_in_an_ape_tag(node, tmp_path):
    path = tmp_path / "ape.mp3"
    path.write_bytes(mp3.melody(77))
    add_ape_tag(path)
    assert cover(node, node.stored(path)) == formats.cover_jpeg(100)


def test_large_covers_are_scaled(node, next_tune):
    noise = Image.frombytes("RGB", (2400, 2400), random.Random(1).randbytes(2400 * 2400 * 3))
    for picture, kind in ((noise, "BMP"), (Image.new("L", (7500, 7500)), "JPEG")):
        picture.save(encoded := io.BytesIO(), kind)
        song = node.stored(next_tune(cover=encoded.getvalue()))
        assert Image.open(io.BytesIO(cover(node, song, size=256))).size == (256, 256)
