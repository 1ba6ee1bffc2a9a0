# SPDX-License-Identifier: AGPL-3.0-or-later
"""An encoder runs ahead of its listeners, and an MP3 transcode has a length and ranges from the first request on."""

import contextlib
import http.client
import os
from urllib.parse import urlencode

import pytest
from fixtures import mp3
from kadenza import wait_until
from subsonic import new_app
from test_transcoding import decoded, noise, transcode, transcoded

NO_ROOM = ("--transcode-cache", "100kB")


@pytest.fixture(scope="module")
def server(new_module_node):
    return new_module_node()


@pytest.fixture(scope="module")
def minute(tmp_path_factory):
    """Its FLAC transcode is larger than a slow listener's socket buffers."""
    return noise(tmp_path_factory.mktemp("minute") / "minute.wav", 60, rate=96_000)


@pytest.fixture(scope="module")
def hours():
    """Its encoder does not finish during a test."""
    return mp3.tune(1, 3 * 3600, 32, title="Hours", artist="Transcoding")


def slow_listener(node, song, **params):
    """A response of which the node can send little until it is read."""
    connection = http.client.HTTPConnection("127.0.0.1", node.port)
    connection.sock = node.connect(receive_buffer=16384)
    query = urlencode(params | {"access_token": node.token})
    connection.request("GET", f"/api/v1/songs/{song['id']}/transcode?{query}", headers={"Connection": "close"})
    return connection.getresponse()


def files(node):
    return sorted(path.name for path in node.data.glob("transcodes/*"))


def unlinked_files(node):
    links = []
    for descriptor in os.scandir(f"/proc/{node.process.pid}/fd"):
        with contextlib.suppress(OSError):
            links.append(os.readlink(descriptor))
    return [link for link in links if "/transcodes/" in link and link.endswith("(deleted)")]


@pytest.mark.timeout(300)
def test_thirty_slow_listeners_of_one_user_all_play(new_node, minute):
    node = new_node()
    song = node.stored(minute)
    listeners = [slow_listener(node, song, format="flac", offset_ms=offset) for offset in range(30)]
    assert [listener.status for listener in listeners] == 30 * [200]
    for offset, listener in enumerate(listeners):
        audio = listener.read()
        assert int.from_bytes(audio[21:26], "big") % 2**36 == 96 * (60_000 - offset)
        assert len(audio) > len(minute) / 4


@pytest.mark.parametrize("offset_ms", [0, 1000])
def test_the_slot_is_free_when_the_encoder_ends(new_node, minute, next_tune, offset_ms):
    node = new_node("--transcodes", "1")
    song, short = node.stored(minute), node.stored(next_tune())
    listener = slow_listener(node, song, format="flac", offset_ms=offset_ms)
    wait_until(lambda: transcode(node, short).status_code == 200, "the slot is free")
    assert decoded(listener.read()) == decoded(minute)[96 * offset_ms * 8:]
    wait_until(lambda: not unlinked_files(node), "the temporary file is closed")
    assert len(files(node)) == (1 if offset_ms else 2)


def test_listeners_share_an_encoder_that_stops_after_the_last(new_node, hours):
    node = new_node("--transcodes", "1")
    song = node.stored(hours)
    first, second = (slow_listener(node, song, format="opus") for _ in range(2))
    assert (first.status, second.status) == (200, 200)
    start = first.read(100_000)
    first.close()
    assert second.read(500_000).startswith(start)
    second.close()
    wait_until(lambda: not files(node), "the encoder has stopped")


def test_an_encoder_waits_for_the_next_range_unless_its_slot_is_needed(new_node, hours, next_tune):
    node = new_node("--transcodes", "1")
    song, short = node.stored(hours), node.stored(next_tune())

    def probe(byte_range):
        assert transcode(node, song, {"Range": f"bytes={byte_range}"}, format="mp3").status_code == 206
        return files(node)

    assert len(partial := probe("0-1")) == 1
    assert probe("100000-100001") == partial
    wait_until(lambda: not files(node), "the encoder has stopped")
    probe("0-1")
    assert transcode(node, short).status_code == 200


@pytest.mark.parametrize("options", [(), NO_ROOM], ids=["room", "no room"])
@pytest.mark.parametrize("offset_ms", [0, 7001])
def test_mp3_has_a_length_and_ranges_from_the_first_request(new_node, tmp_path, options, offset_ms):
    node = new_node(*options)
    song = node.stored(noise(tmp_path / "a.flac", 30))
    wanted = {"format": "mp3", "bitrate": 128, "offset_ms": offset_ms}
    head = node.request("HEAD", f"/songs/{song['id']}/transcode", params=wanted).headers
    assert head["Accept-Ranges"] == "bytes"
    size, etag = int(head["Content-Length"]), head["ETag"]
    assert transcode(node, song, {"If-None-Match": etag}, **wanted).status_code == 304
    assert transcode(node, song, {"Range": f"bytes={size}-"}, **wanted).status_code == 416
    assert not files(node)

    ranges = [(0, 1), (size - 128, size - 1), (40_000, 200_000), (0, size - 1)]
    parts = [transcode(node, song, {"Range": f"bytes={a}-{b}", "If-Range": etag}, **wanted) for a, b in ranges]
    whole = transcode(node, song, **wanted)
    assert (whole.status_code, whole.headers["ETag"], len(whole.content)) == (200, etag, size)
    for (a, b), part in zip(ranges, parts):
        assert (part.status_code, part.headers["ETag"]) == (206, etag)
        assert (part.headers["Content-Range"], part.content) == (f"bytes {a}-{b}/{size}", whole.content[a:b + 1])
    assert 0 <= len(decoded(whole.content)) / 8 / 44.1 - (30_000 - offset_ms) < 80

    node.stop()
    node.start()
    again = transcode(node, song, **wanted)
    assert again.content == whole.content
    assert (again.headers["ETag"] == etag) == (not options and not offset_ms), "only a cached file keeps its tag"


@pytest.mark.parametrize(
    "seconds, rate, channels", [(1.152, 48_000, 2), (1.1493, 44_100, 1), (2, 8000, 1), (2, 88_200, 2), (0.1, 32_000, 2)]
)
def test_the_mp3_length_holds_the_whole_song_in_whole_frames(server, tmp_path, seconds, rate, channels):
    """The first two end at a frame's end, so a silent frame follows."""
    song = server.stored(noise(tmp_path / "a.flac", seconds, "-ac", str(channels), rate=rate))
    for kbit in (32, 150, 320):
        answer = transcode(server, song, format="mp3", bitrate=kbit)
        assert int(answer.headers["Content-Length"]) == len(answer.content)
        assert 0.025 <= len(decoded(answer.content, "-ac", "1", "-ar", "8000")) / 4 / 8000 - seconds < 0.06


def test_no_other_node_has_the_tag_of_an_mp3(server, new_node, next_tune):
    audio, other = next_tune(), new_node()
    first = transcode(server, server.stored(audio), format="mp3")
    resuming = {"Range": "bytes=100-", "If-Range": first.headers["ETag"]}
    rest = transcode(other, other.stored(audio), resuming, format="mp3")
    assert rest.status_code == 200 and rest.headers["ETag"] != first.headers["ETag"]


def test_apps_get_ranges_of_a_fresh_mp3(server, tmp_path):
    app, song = new_app(server, "ana"), server.stored(noise(tmp_path / "a.flac", 5))
    part = app.raw("stream", id=song["id"], maxBitRate=64, timeOffset=1, headers={"Range": "bytes=1000-"})
    whole = app.raw("stream", id=song["id"], maxBitRate=64, timeOffset=1, estimateContentLength="true")
    assert (part.status_code, part.content) == (206, whole.content[1000:])


def test_listeners_go_on_at_their_own_pace_when_the_file_runs_out_of_room(server, new_node, minute):
    node = new_node("--transcode-cache", "800kB")
    song = node.stored(minute)
    listeners = [slow_listener(node, song, format="opus") for _ in range(3)]
    assert [listener.read() for listener in listeners] == 3 * [transcoded(server, server.stored(minute))]
    wait_until(lambda: not files(node), "the partial file is deleted")


def test_a_node_stops_while_an_encoder_waits_for_a_listener(new_node, hours):
    node = new_node()
    assert transcode(node, node.stored(hours), {"Range": "bytes=0-1"}, stream=True, format="mp3").status_code == 206
    assert node.stop() == 0
    assert not files(node)
