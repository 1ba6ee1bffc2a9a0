# SPDX-License-Identifier: AGPL-3.0-or-later
"""A Subsonic app behind `kadenza proxy` while nodes stall and die."""
import contextlib
import http.client
import http.server
import json
import re
import socket
import subprocess
import threading
import urllib.parse
from xml.etree import ElementTree

import pytest
from cluster import Cluster
from fixtures import mp3
from kadenza import wait_until
from proxy import Proxy
from subsonic import App, new_app, wait_signed_in


@pytest.fixture
def new_proxy(tmp_path):
    made = []

    def make(servers):
        made.append(Proxy(tmp_path, servers, "--log-level", "debug"))
        return made[-1]

    yield make
    assert not any([proxy.stop() for proxy in made]), made[0].log()


@pytest.mark.timeout(600)
def test_a_posted_stream_survives_the_only_node_that_the_proxy_was_given(new_node, new_proxy):
    cluster = Cluster(new_node)
    nodes = cluster.grow(3)
    [(song, audio)] = cluster.upload(
        nodes[0], [mp3.tune(9600, 1000, 320, title="Long", artist="Proxied", album="Away")]
    )
    app = new_app(nodes[0], "ana")
    wait_signed_in(app, nodes)
    proxy = new_proxy([nodes[0].url])
    app = app.at(proxy.url)
    playlist = app.createPlaylist(name="Long", songId=[song["id"]] * 500)["playlist"]["id"]
    wait_until(lambda: all(node.url in proxy.log() for node in nodes[1:]), "the proxy has learnt the other nodes")

    form = urllib.parse.urlencode(app.parameters(id=song["id"]))
    answer = http.client.HTTPResponse(
        proxy.connect(
            f"POST /rest/stream.view HTTP/1.1\r\nHost: x\r\nContent-Length: {len(form)}\r\n\r\n{form}".encode()
        )
    )
    answer.begin()
    received = answer.read(100_000)
    serving = re.findall(r"stream.view: 200 from (\S+)", proxy.log())[-1]
    next(node for node in nodes if node.url == serving).kill()
    assert received + answer.read() == audio
    assert "resuming at byte" in proxy.log()
    app.updatePlaylist(playlistId=playlist, songIndexToRemove=0)
    assert [one["songCount"] for one in app.getPlaylists()["playlists"]["playlist"]] == [499]
    assert app.password not in proxy.log()


@pytest.mark.timeout(600)
@pytest.mark.parametrize("name", ["opus", "mp3"])
def test_a_real_transcode_survives_its_node(new_node, new_proxy, name):
    cluster = Cluster(new_node)
    nodes = cluster.grow(3)
    [(song, _)] = cluster.upload(nodes[0], [mp3.tune(9601, 1000, title="Encoded", artist="Proxied", album="Away")])
    app = new_app(nodes[0], "ana")
    wait_signed_in(app, nodes)
    proxy = new_proxy([node.url for node in nodes])
    query = urllib.parse.urlencode(app.parameters(id=song["id"], format=name, maxBitRate=256, timeOffset=1))
    answer = http.client.HTTPResponse(proxy.connect(f"GET /rest/stream?{query} HTTP/1.1\r\nHost: x\r\n\r\n".encode()))
    answer.begin()
    received = answer.read(100_000)
    serving = re.findall(r"stream: 200 from (\S+)", proxy.log())[-1]
    next(node for node in nodes if node.url == serving).kill()
    received += answer.read()
    assert "resuming at byte" in proxy.log()
    assert received == app.at(proxy.url).raw("stream", id=song["id"], format=name, maxBitRate=256, timeOffset=1).content


class FakeNode(http.server.ThreadingHTTPServer):
    """Passes requests for /rest, but for those of the proxy itself, to `answer`."""

    def __init__(self, answer):
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                if self.path.startswith("/rest/") and "getKadenzaNetwork" not in self.path:
                    self.close_connection = True
                    with contextlib.suppress(ConnectionError):
                        answer(self)
                    return
                self.send_response(200 if self.path.endswith("z") else 401)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


@pytest.fixture
def behind_proxy(new_proxy):
    nodes = []

    def make(answer):
        nodes.extend(FakeNode(answer) for _ in range(2))
        return App(new_proxy([node.url for node in nodes]).url, apiKey="key")

    yield make
    for node in nodes:
        node.shutdown()


def test_a_write_by_get_is_never_sent_twice(behind_proxy):
    seen = []
    app = behind_proxy(lambda request: seen.append(request.path))  # and closes without a response
    assert app.raw("createPlaylist", name="Once").status_code == 502
    assert len(seen) == 1


def test_the_proxys_own_errors_have_the_subsonic_envelope(new_proxy):
    def refused(line, form=""):
        head = f"{line} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(form)}\r\n\r\n"
        with proxy.connect((head + form).encode()) as connection:
            answer = http.client.HTTPResponse(connection)
            answer.begin()
            return answer.status, answer.read().decode()

    def message(text):
        response = json.loads(text)["subsonic-response"]
        assert (response["status"], response["error"]["code"]) == ("failed", 0)
        return response["error"]["message"]

    with socket.socket() as closed:  # bound, so that nobody else listens there
        closed.bind(("127.0.0.1", 0))
        proxy = new_proxy([f"http://127.0.0.1:{closed.getsockname()[1]}"])
        status, text = refused("GET /rest/ping.view?u=a")
        root = ElementTree.fromstring(text)
        assert root.tag == "{http://subsonic.org/restapi}subsonic-response"
        assert (status, root.get("status")) == (503, "failed")
        assert "No node is responding" in root[0].get("message")
        for request in [("GET /rest/ping?f=json",), ("POST /rest/star", "f=json"), ("POST /rest/stream", "f=json")]:
            assert "No node is responding" in message(refused(*request)[1])
        assert refused("GET /rest/ping?f=jsonp&callback=show")[1].startswith('show({"subsonic-response":')
        assert message(refused("GET /rest/ping?f=jsonp&callback=a(1)")[1])
        status, text = refused("GET /rest/star?f=json" + "&id=1" * 220_000)
        assert (status, message(text)) == (431, "The request header must be at most 1048576 bytes.")
        assert json.loads(refused("GET /api/v1/songs?f=json")[1])["code"] == "unavailable"


@pytest.mark.parametrize("cached", [False, True])
@pytest.mark.parametrize("same_encoder", [True, False])
def test_a_transcode_continues_only_with_the_same_bytes(behind_proxy, cached, same_encoder):
    audio = mp3.melody(1, 60)
    playing = threading.Event()  # until then the proxy may ask both nodes at once

    def transcode(request):
        dies = not playing.is_set()
        request.send_response(200)
        request.send_header("Content-Type", "audio/ogg")
        if dies and cached:
            request.send_header("Content-Length", len(audio))
            request.send_header("ETag", '"cached"')
            request.end_headers()
            request.wfile.write(audio[:100_000])
            return playing.wait(60)
        request.send_header("Transfer-Encoding", "chunked")
        request.end_headers()
        body = audio[:100_000] if dies else audio if same_encoder else mp3.melody(2, 60)
        request.wfile.write(b"%x\r\n%s\r\n%s" % (len(body), body, b"" if dies else b"0\r\n\r\n"))
        playing.wait(60)

    app = behind_proxy(transcode)
    connection = http.client.HTTPConnection(app.url.removeprefix("http://"), timeout=60)
    connection.request("GET", "/rest/stream?id=song&format=opus")
    answer = connection.getresponse()
    playing.set()
    if same_encoder:
        assert answer.read() == audio
    else:
        with pytest.raises(http.client.IncompleteRead) as cut:
            answer.read()
        assert audio.startswith(cut.value.partial)


@pytest.mark.parametrize("container", ["mp3", "adts"])
@pytest.mark.parametrize("rate, estimated, tagged", [(44100, False, False), (22050, False, False), (44100, True, False),
                                                     (44100, True, True)])
def test_a_transcode_of_another_encoder_continues_at_a_time_offset(behind_proxy, container, rate, estimated, tagged):
    playing = threading.Event()

    def ffmpeg(*arguments, **options):
        return subprocess.run(["ffmpeg", *arguments, "-"], capture_output=True, check=True, **options).stdout

    def transcode(request):
        dies, offset = not playing.is_set(), float(urllib.parse.parse_qs(request.path)["timeOffset"][0])
        body = ffmpeg("-f", "lavfi", "-i", f"sine={200 if dies else 300}:r={rate}:d={12 - offset}", "-f", container)
        length = 2_000_000 if dies else len(body) + 100  # the proxy would buffer a small response
        body, end = (body[: len(body) // 2], b"") if dies else (body, b"0\r\n\r\n")
        request.send_response(200)
        request.send_header("Content-Type", "audio/mpeg" if container == "mp3" else "audio/aac")
        if tagged:
            request.send_header("ETag", f'"node-{dies}-{offset}"')
        if estimated:
            request.send_header("Content-Length", length)
            request.end_headers()
            request.wfile.write(body if dies else body.ljust(length, b"\0"))
            return playing.wait(60)
        request.send_header("Transfer-Encoding", "chunked")
        request.end_headers()
        request.wfile.write(b"%x\r\n%s\r\n%s" % (len(body), body, end))
        playing.wait(60)

    answer = behind_proxy(transcode).raw("stream", id="song", timeOffset=2, streamed=True)
    playing.set()
    samples = len(ffmpeg("-i", "-", "-f", "s16le", input=answer.content.rstrip(b"\0"))) / 2
    assert samples / rate == pytest.approx(10, abs=0.3)
