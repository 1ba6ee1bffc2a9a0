# SPDX-License-Identifier: AGPL-3.0-or-later
"""A cluster of the previous release is upgraded one node at a time, during uploads and playback."""
import contextlib
import functools
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import compatibility
import pytest
import requests
from cluster import PIECE, Cluster, Listener, at_node, id_of, wait_held
from kadenza import BINARY, wait_until


@contextlib.contextmanager
def traffic(nodes, songs, next_tune):
    """Uploads and plays through each node in turn; appends to `songs`. Gives a function that waits for another turn."""
    stop = threading.Event()

    def upload(node, tune):
        response = node.upload(tune)
        # Clients retry a 503: a node that has just restarted may still count as offline.
        assert response.status_code in (200, 201, 503), response.text
        return response.ok and response.json()["song"]

    def run():
        while not stop.wait(0.5):
            for node, other in zip(nodes, reversed(nodes)):
                tune = next_tune(seconds=10)
                song = wait_until(lambda: upload(node, tune), f"{node.name} accepts an upload", 60)
                wait_held(other, song)
                assert other.audio(song["id"]).content == tune
                songs.append((song, tune))

    def wait_for_progress():
        wanted = len(songs) + len(nodes) + 1
        wait_until(lambda: len(songs) >= wanted or running.done(), "uploads continue", 120)

    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        try:
            yield wait_for_progress
        finally:
            stop.set()
        running.result()


def documents(node, method, **request):
    result = at_node(node, "rpc", node.name, f"Documents.{method}", json.dumps({"name": "playlist/upgrade"} | request),
                     "--json")
    return result.returncode == 0 and json.loads(result.stdout)


def write_personal_data(cluster, songs, next_tune):
    """Appends to `songs`. Returns a function that waits until a node serves the data and the corrections as before."""
    first = cluster.nodes[0]
    compatibility.command(first, "account", "add", compatibility.USER["user"], "--password-stdin",
                          text=compatibility.USER["password"]).check_returncode()
    added = cluster.upload(first, [next_tune() for _ in range(5)])
    stored = [song for song, _ in added]
    corrections = compatibility.write_corrections(first, *stored[3:], None)
    songs += [(song, first.audio(song["id"]).content) for song in stored]
    paths, app_password = compatibility.write_personal_data(first, stored[:3])
    user = compatibility.log_in(first)
    personal = {path: compatibility.content(user, path) for path in paths}
    corrected = {path: compatibility.content(first, path) for path in corrections}

    def unchanged(node):
        def found():
            now = {path: compatibility.content(node, path) for path in corrected}
            return [*compatibility.differences(corrected, now),
                    *compatibility.personal_differences(node, personal, app_password)]

        user.at(node)
        with contextlib.suppress(TimeoutError):
            return wait_until(lambda: not found(), f"{node.name} serves the personal data")
        assert found() == []

    return unchanged


@pytest.mark.timeout(600, func_only=True)
@pytest.mark.parametrize("order", [(0, 1, 2), (2, 1, 0)], ids=["issuer_first", "issuer_last"])
def test_three_nodes_are_upgraded_one_by_one(new_node, previous_released_binary, next_tune, order):
    cluster = Cluster(functools.partial(new_node, binary=previous_released_binary))
    nodes = list(cluster.grow(3))
    songs = cluster.upload(nodes[0], [next_tune(seconds=300)])
    long_song, long_tune = songs[0]
    code = nodes[0].request("POST", "/session/code").json()["code"]
    token = requests.post(f"{nodes[0].url}/api/v1/session", json={"code": code}, timeout=60).json()["token"]

    unchanged = write_personal_data(cluster, songs, next_tune)

    for node in (nodes[index] for index in order):
        others = cluster.others(node)
        wait_until(lambda: documents(node, "Edit", steps=[{"addMember": node.name}]), "the playlist is edited", 60)
        listeners = [Listener(other, long_song, 20_000, piece=PIECE, hold=True) for other in others]
        for listener in listeners:
            listener.start()
        with traffic(others, songs, next_tune) as wait_for_progress:
            wait_for_progress()
            assert node.stop() == 0
            wait_for_progress()
            node.binary = BINARY
            node.start()
            assert node.json("/network")["self"] == id_of(node)
            cluster.wait_complete()
            wait_for_progress()
        for listener in listeners:
            listener.release()
            listener.join(60)
            listener.check(long_tune)
        assert all(map(unchanged, nodes))

    cluster.wait_replicated([nodes[0].json(f"/songs/{song['id']}") for song, _ in songs])
    cluster.new_node = new_node
    for node in cluster.grow(4):
        wait_until(lambda: node.json("/totals")["songs"] == len(songs), f"{node.name} lists every song", 60)
        for song, tune in songs:
            assert node.audio(song["id"], Authorization=f"Bearer {token}").content == tune
        assert unchanged(node)
        playlist = wait_until(lambda: documents(node, "Get"), "the playlist is read", 60)
        assert sorted(playlist["document"]["members"]) == [one.name for one in nodes]
