# SPDX-License-Identifier: AGPL-3.0-or-later
"""Audio from a position: a line for the decoder, and the stored bytes from a frame on."""
import array
import json
import os
import subprocess

import mutagen
import pytest
from cluster import Cluster
from fixtures import collection
from mutagen.flac import Picture
from mutagen.id3 import APIC
from mutagen.mp4 import MP4Cover

SECONDS = 24
SAMPLES = SECONDS * 48000 - 29  # no whole number of frames or milliseconds
COVER_BYTES = 300_000
FORMATS = {"flac": (), "mp3": ("-q:a", "2"), "plain.mp3": ("-q:a", "2", "-write_xing", "0"), "m4a": (),
           "front.m4a": ("-movflags", "+faststart"), "opus": (), "ogg": (),
           "fragments.m4a": ("-frag_duration", "2000000", "-movflags", "+empty_moov+default_base_moof")}


def make(folder, suffix):
    """Loud noise in its middle third makes the bit rate vary. Large tags stand for a cover."""
    path = folder / f"song.{suffix}"
    signal = f"aevalsrc='0.2*sin(900*t)+between(t,8,16)*0.5*(random(0)-0.5)':d={SECONDS}:s=48000"
    signal += f",atrim=end_sample={SAMPLES}"
    subprocess.check_call(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", signal, *FORMATS[suffix], path])
    file = mutagen.File(path)
    filler = os.urandom(COVER_BYTES)
    if suffix == "flac":
        picture = Picture()
        picture.data = filler
        file.add_picture(picture)
    elif suffix.endswith("mp3"):
        file.tags.add(APIC(data=filler))
    elif suffix.endswith("m4a"):
        file["covr"] = [MP4Cover(filler)]
    else:
        file["filler"] = filler.hex()[:COVER_BYTES]
    file.save()
    return path


def decoded_samples(path):
    command = ["ffmpeg", "-nostdin", "-v", "error", "-i", path, "-map", "0:a", "-f", "s16le", "-"]
    return len(array.array("h", subprocess.run(command, check=True, capture_output=True).stdout))


def segment(node, song, **at):
    response = node.get(f"/songs/{song['id']}/audio", params=at)
    assert response.headers["Content-Type"] == "application/vnd.kadenza.segment", response.text[:200]
    line, _, audio = response.content.partition(b"\n")
    return json.loads(line), audio


@pytest.mark.parametrize("suffix", FORMATS)
def test_a_segment_has_stored_frames_from_the_position_and_no_tags(node, tmp_path, suffix):
    path = make(tmp_path, suffix)
    stored = path.read_bytes()
    song = node.stored(stored, title=suffix, artist="Segments")

    head, audio = segment(node, song, at_ms=0)
    rate = head["sample_rate"]
    assert (head["sample"], head["audio_hash"], head["stored"], rate) == (0, song["audio_hash"], 1, 48000)
    # These two do not say what the encoder has added.
    if suffix in ("plain.mp3", "fragments.m4a"):
        assert 0 <= decoded_samples(path) - head["samples"] < 1024
    else:
        assert head["samples"] == SAMPLES
    assert head["end"] - head["first"] <= len(stored) - COVER_BYTES
    start = head["first"]
    while head["next"] < head["end"]:
        head, more = segment(node, song, at_byte=head["next"])
        audio += more
        assert sum(map(abs, head.get("packets", [len(more)]))) == len(more)
    assert audio == stored[start:head["end"]]

    head, audio = segment(node, song, at_ms=19_000)
    assert 17.5 < (head["sample"] - head["delay"]) / rate <= 19
    assert audio == stored[head["first"]:head["next"]]
    if suffix.endswith("mp3"):
        (tmp_path / "rest.mp3").write_bytes(stored[head["first"]:])
        (tmp_path / "all.mp3").write_bytes(stored[start:])
        assert decoded_samples(tmp_path / "all.mp3") - decoded_samples(tmp_path / "rest.mp3") == head["sample"]


def test_a_segment_can_be_resumed_at_any_byte(node, tmp_path):
    song = node.stored(make(tmp_path, "flac").read_bytes(), title="Resumed", artist="Segments")
    path = f"/songs/{song['id']}/audio?at_ms=9000"
    whole = node.get(path)
    line = whole.content.index(b"\n")
    for first, last in ((3, 20), (3, line), (3, line + 1), (line + 1, line + 9), (line + 500, len(whole.content) - 1)):
        part = node.get(path, headers={"Range": f"bytes={first}-{last}"})
        assert (part.status_code, part.headers["ETag"]) == (206, whole.headers["ETag"])
        assert part.content == whole.content[first:last + 1]


def test_without_a_table_or_a_frame_the_client_is_told_to_read_the_file(node, tmp_path):
    collection.wav(tmp_path / "song.wav", 1)
    wav = node.stored((tmp_path / "song.wav").read_bytes(), title="Wave", artist="Segments")
    flac = node.stored(make(tmp_path, "flac").read_bytes(), title="Frames", artist="Segments")
    for song, at in ((wav, "at_ms=0"), (flac, "at_byte=7")):
        response = node.get(f"/songs/{song['id']}/audio?{at}")
        assert (response.status_code, response.json()["message_id"]) == (404, "audio_segment_missing")
    assert node.get(f"/songs/{flac['id']}/audio?at_ms=soon").status_code == 400
    head, _ = segment(node, flac, at_ms=10 * SECONDS * 1000)
    assert head["next"] == head["end"]


def test_a_song_that_was_analysed_before_gets_its_table_without_being_decoded(new_node, tmp_path):
    node = new_node("--log-level", "debug")
    song = node.stored(make(tmp_path, "flac").read_bytes(), title="Earlier", artist="Segments")
    node.settle()
    assert node.stop() == 0
    (node.data / "seek.db").write_bytes(b"garbage" * 1000)
    decodes = node.log().count("decoding song ")
    node.start().settle()
    assert segment(node, song, at_ms=5000)[0]["sample"] > 0
    assert node.log().count("decoding song ") == decodes


def test_a_node_without_the_song_reads_neither_its_tags_nor_earlier_audio(new_node, tmp_path):
    cluster = Cluster(new_node)
    replica, entry = cluster.add(), cluster.add("--no-replicas")
    song = replica.stored(make(tmp_path, "flac").read_bytes(), title="Remote", artist="Segments")
    cluster.settle()
    (own, audio), (fetched, same) = (segment(one, song, at_ms=19_000) for one in (replica, entry))
    assert (fetched, same) == (own | {"stored": 0}, audio)
    cached = sum(path.stat().st_blocks * 512 for path in (entry.data / "cache").rglob("*") if path.is_file())
    assert cached < len(audio) + 3 * 65536 < own["first"]
