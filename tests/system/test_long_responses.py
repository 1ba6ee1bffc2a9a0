# SPDX-License-Identifier: AGPL-3.0-or-later
"""Transcodes and ZIP files open songs after their response has begun, and survive what has happened since."""
import http.client
import io
import uuid
import zipfile
from concurrent.futures import ThreadPoolExecutor, wait
from urllib.parse import urlencode

import pytest
from cluster import Cluster, at_node
from fixtures import collection, mp3
from subsonic import new_app
from test_folder_versions import wait_backed_up
from test_folders import add_folder, folder, wait_song


@pytest.fixture
def tracks(tmp_path):
    """The first one overfills a connection's buffers, and so does the transcode of a small part of the last one."""
    paths = [tmp_path / f"Music/{number}.mp3" for number in (1, 2, 3)]
    paths[0].parent.mkdir()
    for number, path in enumerate(paths, 1):
        seconds, kbps = (600, 32) if number == 3 else (40, 320)
        path.write_bytes(mp3.tune(number, seconds, kbps, title=f"Tide {number}", artist="Ana", album="Tides"))
    return paths


def begin(node, target):
    """The response, of which the node can send little until it is read."""
    connection = http.client.HTTPConnection("127.0.0.1", node.port)
    connection.sock = node.connect(receive_buffer=16384)
    connection.sock.settimeout(60)
    connection.request("GET", target)
    response = connection.getresponse()
    assert response.status == 200
    return response


def begin_zip(node):
    songs = [wait_song(node, f"Tide {number}") for number in (1, 2, 3)]
    parameters = new_app(node, f"listener-{uuid.uuid4().hex[:8]}").parameters(id=f"al-{songs[0]['album_id']}")
    return begin(node, f"/rest/download.view?{urlencode(parameters)}")


def members(body):
    archive = zipfile.ZipFile(io.BytesIO(body))
    return {archive.read(name) for name in archive.namelist()}


def two_nodes(new_node):
    """Their encoders have no room to run ahead of a response."""
    cluster = Cluster(new_node)
    for _ in range(2):
        cluster.add("--transcode-cache", "1kB")
    return cluster.grow(2)


def begin_transcode(node):
    """With an offset, so that it is not cached."""
    parameters = {"format": "flac", "offset_ms": 1, "access_token": node.token}
    return begin(node, f"/api/v1/songs/{wait_song(node, 'Tide 3')['id']}/transcode?{urlencode(parameters)}")


KINDS = pytest.mark.parametrize("start, content", [(begin_zip, members), (begin_transcode, bytes)],
                                ids=["zip", "transcode"])


@KINDS
def test_a_response_waits_for_a_node_that_restarts(new_node, tracks, start, content):
    ben, ana = two_nodes(new_node)
    assert at_node(ana, "uplink", "pause").returncode == 0
    add_folder(ana, tracks[0].parent)
    expected = content(start(ana).read())
    assert ben.audio(wait_song(ben, "Tide 1")["id"]).ok  # cached, so that a ZIP file reaches its second song
    response = start(ben)
    ana.stop()
    assert ben.audio(wait_song(ben, "Tide 2")["id"]).status_code == 503
    with ThreadPoolExecutor() as pool:
        body = pool.submit(response.read)
        assert not wait([body], timeout=3).done, "the response has ended during the outage"
        ana.start()
        assert content(body.result()) == expected


@KINDS
def test_a_response_continues_with_the_file_that_a_retag_has_replaced(new_node, tracks, start, content):
    ben, ana = two_nodes(new_node)
    add_folder(ana, tracks[0].parent)
    wait_backed_up(ana)
    expected = content(start(ana).read())
    responses = [start(ana), start(ben)]
    collection.retag(tracks[2], title="Ebb")
    folder(ana, "scan")
    wait_song(ben, "Ebb")
    wait_backed_up(ana)
    for response in responses:
        assert content(response.read()) == expected
