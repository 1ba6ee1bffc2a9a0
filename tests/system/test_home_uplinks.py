# SPDX-License-Identifier: AGPL-3.0-or-later
"""Playback from replicas that are slow, corrupt or asleep. These tests count bytes; stalls are checked in virtual time
(tests/unit/distributed/streaming), and measured by `./bench --only streaming`."""
import contextlib
from urllib.parse import urlencode

import pytest
from cluster import Cluster, Stopped, id_of
from faults import flip_a_bit
from home_uplinks import Club, audio_path, play, play_at_once
from kadenza import assert_problem
from subsonic import new_app
from test_folder_backup import add, wait_backed_up
from test_folders import folder, write_album


def feeding(node, song):
    return {source["node"]: source for source in node.json(f"/songs/{song['id']}/sources")["sources"]}


def subsonic_path(node, song):
    return "/rest/stream.view?" + urlencode(new_app(node, "ana").parameters(id=song["id"]))


@pytest.mark.real_timeouts
def test_slow_uplinks_add_up(hosts):
    club = Club(hosts, 4)
    song, audio, replicas, (listener,) = club.add_song(seconds=24)  # a stall is a small part of it
    path = subsonic_path(listener, song)
    for node in replicas:
        node.host.limit_uplink(500e3)
    before = club.sent_bytes(replicas)

    assert play(listener, path).audio == audio

    assert club.sent_bytes(replicas) - before < 2 * len(audio)  # with what new members still exchange
    sources = feeding(listener, song)
    assert sum(source["bytes"] for source in sources.values()) < 1.2 * len(audio)
    assert set(sources) == set(map(id_of, replicas))
    assert all(source["replica"] and source["bytes"] > len(audio) / 8 for source in sources.values())


@pytest.mark.real_timeouts
def test_listeners_feed_each_other(hosts):
    club = Club(hosts, 7)
    song, audio, replicas, listeners = club.add_song(seconds=10)
    for node in replicas:
        node.host.limit_uplink(800e3)

    assert all(one.audio == audio for one in play_at_once(listeners, audio_path(song)))

    wanted = len(listeners) * len(audio)
    sources = [source for node in listeners for source in node.json(f"/songs/{song['id']}/sources")["sources"]]
    assert sum(source["bytes"] for source in sources) < 1.3 * wanted
    assert sum(source["bytes"] for source in sources if source["replica"]) < 0.85 * wanted
    assert set(club.cluster.holders(song)) == set(replicas)


@pytest.mark.real_timeouts
def test_a_play_names_the_nodes_that_are_asleep(hosts):
    club = Club(hosts, 4)
    song, _, replicas, (listener,) = club.add_song(seconds=2)
    for node in replicas:
        node.host.run("ip link set eth0 down")

    answer = listener.audio(song["id"])

    assert_problem(answer, 503, "unavailable")
    assert all(node.name in answer.json()["detail"] for node in replicas)


@pytest.mark.parametrize("at", [1000, 600_000])
def test_get_reports_a_chunk_that_is_corrupt_on_every_replica(new_node, next_tune, tmp_path, at):
    cluster = Cluster(new_node)
    nodes = cluster.grow(4)
    (song, _), = cluster.upload(nodes[0], [next_tune(seconds=120)])
    replicas = cluster.wait_placed(song)
    listener, = cluster.others(*replicas)
    with contextlib.ExitStack() as stopped:  # or one could repair its copy from the next
        for node in replicas:
            stopped.enter_context(Stopped(node))
            flip_a_bit(node.blobs()[song["audio_hash"]], at)

    result = listener.cli("get", song["id"], "-o", tmp_path / "song.mp3", timeout=25)

    assert result.returncode != 0 and "Every copy of this song is corrupt" in result.stderr, result.stderr


def test_corrupt_files_do_not_stop_a_restore(new_node, tmp_path):
    ana, bob = Cluster(new_node).grow(2)
    songs = write_album(tmp_path / "Music", "Album", 0, 8, seconds=30)
    add(ana, tmp_path / "Music")
    wait_backed_up(ana)
    corrupt = {path.read_bytes() for path in songs[:5]}
    with Stopped(ana):  # or she could fetch the deleted files while they are intact
        for path in songs:
            path.unlink()
        for path in bob.blobs().values():
            if path.read_bytes() in corrupt:
                flip_a_bit(path, 100_000)

    report = folder(ana, "restore", "--to", tmp_path / "back", "--yes", expect=1)

    assert (report["restored"], report["failed"]) == (3, 5)
    assert all("corrupt" in problem["detail"] for problem in report["problems"]), report
