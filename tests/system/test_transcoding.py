# SPDX-License-Identifier: AGPL-3.0-or-later
"""GET /songs/{id}/transcode, checked by decoding its output with the ffmpeg program."""
import array
import json
import math
import os
import signal
import subprocess
from pathlib import Path

import pytest
import requests
import test_music_files
from cluster import Cluster
from fixtures import formats
from kadenza import assert_problem, size_of, wait_until
from listening import User
from subsonic import new_app

# format: (content type, codec)
OUTPUTS = {
    "opus": ("audio/ogg", "opus"),
    "mp3": ("audio/mpeg", "mp3"),
    "aac": ("audio/aac", "aac"),
    "flac": ("audio/flac", "flac"),
    "opus-mp4": ("audio/mp4", "opus"),
    "flac-mp4": ("audio/mp4", "flac"),
}


def decoded(audio, *options):
    result = subprocess.run(
        ["ffmpeg", "-v", "error", "-i", "-", *options, "-f", "s32le", "-"], input=audio, capture_output=True, check=True
    )
    assert result.stderr == b""
    return result.stdout


def mono(audio):
    """Samples at 8 kHz."""
    return array.array("i", decoded(audio, "-ac", "1", "-ar", "8000"))


def loudness(samples):
    return math.sqrt(sum(sample * sample for sample in samples) / len(samples))


def stream_of(audio):
    result = subprocess.run(
        ["ffprobe", "-v", "error", "-show_streams", "-of", "json", "-"], input=audio, capture_output=True, check=True
    )
    return json.loads(result.stdout)["streams"][0]


def transcode(node, song, headers=None, stream=False, **params):
    return node.get(f"/songs/{song['id']}/transcode", params=params, headers=headers, stream=stream)


def transcoded(node, song, **params):
    answer = transcode(node, song, **params)
    assert answer.status_code == 200, answer.text
    return answer.content


def noise(path, seconds, *options, rate=44100):
    formats.ffmpeg(
        "-f",
        "lavfi",
        "-i",
        f"anoisesrc=d={seconds}:a=0.5:seed=1:r={rate}",
        "-ac",
        "2",
        "-sample_fmt",
        "s16",
        *options,
        "-metadata",
        f"title={path.parent.name} {path.name}",
        "-metadata",
        "artist=Transcoding",
        path,
    )
    return path.read_bytes()


def cache_bytes(node):
    return size_of(node.data.glob("transcodes/*"))


@pytest.fixture(scope="module")
def server(new_module_node):
    return new_module_node()


@pytest.fixture(scope="module")
def long_audio(tmp_path_factory):
    """Its FLAC transcode is larger than all socket buffers on the way."""
    return noise(tmp_path_factory.mktemp("long") / "long.wav", 420)


@pytest.mark.parametrize("name", OUTPUTS)
def test_every_output_format(server, tmp_path, name):
    source = formats.make(tmp_path / "a.flac", formats.FORMATS[1], {"title": name, "artist": "Outputs"}, seconds=5)
    answer = transcode(server, server.stored(source), format=name)
    assert (answer.headers["Content-Type"], stream_of(answer.content)["codec_name"]) == OUTPUTS[name]
    samples = mono(answer.content)
    assert len(samples) == pytest.approx(5 * 8000, abs=500)
    assert loudness(samples) == pytest.approx(loudness(mono(source.read_bytes())), rel=0.1)


@pytest.mark.parametrize("name", [*test_music_files.ENCODED, *test_music_files.OTHERS, *formats.TAGS])
def test_every_accepted_format_plays_and_seeks(server, tmp_path, name):
    if name in formats.TAGS:
        source = next(one for one in formats.FORMATS if one.name == name)
        song = server.stored(formats.make(tmp_path / f"a.{source.suffix}", source, formats.TAGS[name], seconds=6))
    else:
        song = server.stored(test_music_files.make(tmp_path / name))
    for output, offset_ms in (("opus", 0), ("flac", 4000)):
        samples = mono(transcoded(server, song, format=output, offset_ms=offset_ms))
        assert len(samples) / 8 == pytest.approx(song["duration_ms"] - offset_ms, abs=100)
        assert loudness(samples) > 2**31 / 1000


@pytest.mark.parametrize(
    "name,rate,options",
    [
        ("16.flac", 44100, ()),
        ("24.flac", 96000, ("-sample_fmt", "s32")),
        ("six.wav", 48000, ("-ac", "6")),
        ("mono.wav", 8000, ("-ac", "1")),
    ],
)
def test_flac_is_exact_to_the_sample_and_lossy_formats_adapt(server, tmp_path, name, rate, options):
    audio = noise(tmp_path / name, 8, *options, rate=rate)
    song, original = server.stored(audio), decoded(audio)
    whole = transcoded(server, song, format="flac")
    assert decoded(whole) == original
    assert stream_of(whole)["duration_ts"] == 8 * rate
    for seconds in (1, 6):
        assert (
            decoded(transcoded(server, song, format="flac", offset_ms=seconds * 1000))
            == original[len(original) * seconds // 8:]
        )
    for output in ("opus", "mp3", "aac"):
        assert len(mono(transcoded(server, song, format=output, offset_ms=7000))) == pytest.approx(8000, abs=500)


@pytest.mark.parametrize("layout", ["3.0", "2.1", "quad", "4.0"])
def test_flac_keeps_the_speakers(server, tmp_path, layout):
    audio = noise(tmp_path / "a.flac", 1, "-ac", "3" if layout in ("3.0", "2.1") else "4", "-channel_layout", layout)
    assert stream_of(audio)["channel_layout"] == layout
    output = transcoded(server, server.stored(audio), format="flac")
    assert stream_of(output)["channel_layout"] == layout
    assert decoded(output) == decoded(audio)


@pytest.mark.parametrize("name", ["a.mp3", "a.ogg", "a.aac", "a.wma", "a.mka", "a.wv", "fast.flac"])
def test_flac_states_no_wrong_length(server, tmp_path, name):
    codec = ("-c:a", "flac") if name == "a.mka" else ()
    source = f"sine=d=3.0107:r={384_000 if name == 'fast.flac' else 44_100}"
    formats.ffmpeg("-f", "lavfi", "-i", source, "-ac", "2", *codec, tmp_path / name)
    song = server.stored((tmp_path / name).read_bytes(), title=name, artist="Lengths")
    for offset_ms in (0, 1001):
        output = transcoded(server, song, format="flac", offset_ms=offset_ms)
        stated = int.from_bytes(output[21:26], "big") % 2**36
        assert stated in (0, len(decoded(output)) // 8)
        assert stated or name not in ("a.wv", "fast.flac")


@pytest.mark.parametrize(
    "name,asked,kbit", [("mp3", 64, 64), ("mp3", 150, 128), ("mp3", 9999, 320), ("opus", 48, 48), ("aac", 96, 96)]
)
def test_the_bit_rate(server, tmp_path, name, asked, kbit):
    song = server.stored(noise(tmp_path / "a.flac", 5))
    assert len(transcoded(server, song, format=name, bitrate=asked)) * 8 / 5000 == pytest.approx(kbit, rel=0.12)


def test_bad_requests(server, next_tune):
    song = server.stored(next_tune())
    for params in ({"format": "wav"}, {"bitrate": "-1"}, {"offset_ms": "soon"}, {"offset_ms": 5000}):
        assert_problem(transcode(server, song, **params), 400, "invalid_argument")
    assert_problem(transcode(server, {"id": "a" * 52}), 404, "not_found")
    assert requests.get(f"{server.url}/api/v1/songs/{song['id']}/transcode", timeout=60).status_code == 401


def test_it_is_seekable_once_cached(new_node, next_tune):
    node = new_node()
    song = node.stored(next_tune(seconds=3))
    first = transcode(node, song, {"Range": "bytes=100-"})
    assert (first.status_code, first.headers["Transfer-Encoding"], first.headers["Accept-Ranges"]) == (
        200,
        "chunked",
        "none",
    )
    node.stop()
    node.start()
    etag = transcode(node, song).headers["ETag"]
    part = transcode(node, song, {"Range": "bytes=100-", "If-Range": etag})
    assert (part.status_code, part.content) == (206, first.content[100:])
    other = transcode(node, song, {"Range": "bytes=100-", "If-Range": '"of another node"'})
    assert (other.status_code, other.content) == (200, first.content)
    assert transcode(node, song, {"If-None-Match": etag}).status_code == 304
    assert transcode(node, song, {"Range": "bytes=9999999-"}).status_code == 416
    assert "ETag" not in transcode(node, song, bitrate=64).headers

    for file in node.data.glob("transcodes/*"):
        os.truncate(file, 10)
    assert transcoded(node, song) == first.content


def test_the_cache_evicts_the_least_recently_used(new_node, next_tune):
    node = new_node("--transcode-cache", "90kB")
    a, b, c = songs = [node.stored(next_tune(seconds=1.5)) for _ in range(3)]  # about 37 kB each
    for song in (a, b, a, c, node.stored(next_tune(seconds=6)), a, c):
        transcoded(node, song, format="mp3")
        assert 0 < cache_bytes(node) <= 90_000
    tags = [node.request("HEAD", f"/songs/{song['id']}/transcode?format=mp3").headers["ETag"] for song in songs]
    assert [any(node.data.glob(f"transcodes/*-{tag[-53:-1]}")) for tag in tags] == [True, False, True]


def test_a_full_node_says_when_to_retry_and_a_leaving_listener_frees_the_slot(new_node, long_audio, next_tune):
    node = new_node("--transcodes", "1", "--transcode-cache", "1MB")  # no room to run ahead
    song, short = node.stored(long_audio), node.stored(next_tune())
    with transcode(node, song, format="flac", stream=True) as playing:
        assert playing.raw.read(4) == b"fLaC"
        refused = transcode(node, short)
        assert_problem(refused, 429, "too_many_requests")
        assert int(refused.headers["Retry-After"]) > 0
    wait_until(lambda: transcode(node, short).status_code == 200, "the slot is free")
    assert len(list(node.data.glob("transcodes/*"))) == 1


def test_visitors_leave_transcoders_to_users_and_a_busy_node_answers_apps_in_their_format(new_node, long_audio):
    node = new_node("--transcodes", "2", "--transcode-cache", "1kB")  # no room to run ahead or to share
    song, app = node.stored(long_audio), new_app(node, "ana")
    token = User(node, node.token).share("song", song["id"])["token"]

    def visit(address):
        return User(node).request("GET", f"/shared/songs/{song['id']}/transcode", stream=True,
                                  params={"token": token, "format": "flac"}, headers={"X-Forwarded-For": address})

    with visit("203.0.113.1") as visitor:
        assert visitor.status_code == 200
        assert [visit(address).status_code for address in ("203.0.113.1", "203.0.113.2")] == [429, 429]
        with transcode(node, song, format="flac", stream=True) as playing:
            assert playing.status_code == 200
            busy = app.raw("stream", id=song["id"], format="opus", f="json")
            assert (busy.status_code, "Retry-After" in busy.headers) == (429, True)
            assert "transcoded" in busy.json()["subsonic-response"]["error"]["message"]


def test_a_worker_that_dies_breaks_the_connection(new_node, long_audio):
    node = new_node()
    song = node.stored(long_audio)
    with transcode(node, song, format="opus", stream=True) as playing:
        media = next(
            pid for pid in node.processes() if Path(f"/proc/{pid}/stat").read_text().split()[3] == str(node.process.pid)
        )
        os.kill(media, signal.SIGKILL)
        with pytest.raises(requests.exceptions.ChunkedEncodingError):
            len(playing.content)
    wait_until(lambda: not list(node.data.glob("transcodes/*")), "the partial transcode is deleted")
    assert transcoded(node, song, offset_ms=419_000).startswith(b"OggS")


@pytest.mark.timeout(240)
def test_a_song_on_other_nodes_gives_the_same_bytes(new_node, tmp_path):
    cluster = Cluster(new_node)
    nodes = cluster.grow(4)
    audio = noise(tmp_path / "a.wav", 20)
    song = nodes[0].stored(audio)
    cluster.wait_replicated([song])
    wait_until(lambda: len(cluster.holders(song)) == 3, "a node is without a copy")
    holder, remote = cluster.holders(song)[0], cluster.others(*cluster.holders(song))[0]
    assert decoded(transcoded(remote, song, format="flac", offset_ms=15_000)) == decoded(audio)[15 * 44100 * 8:]
    assert transcoded(remote, song, format="opus") == transcoded(holder, song, format="opus")
