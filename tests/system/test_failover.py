# SPDX-License-Identifier: AGPL-3.0-or-later
"""The music plays on: listeners on one node while others die, hang, lose their network or their bits.

Every byte must arrive while the fault lasts. Stalls are bounded in virtual time by replication_test, and measured by
`./bench --only failover`.
"""
import threading

import pytest
from cluster import PIECE, Cluster, Listener, Stopped, play_all
from faults import Cut, Rotten, Slow
from fixtures import mp3
from kadenza import wait_until

LISTENERS = 50
SONGS = 10


def long_tunes(count, megabytes, first_seed):
    seconds = megabytes * 25  # at 320 kbit/s
    return [mp3.tune(first_seed + number, seconds, 320, title=f"Long Way {first_seed + number}", artist="The Survivors",
                     album="Failover") for number in range(count)]


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def entry_and_songs(cluster, songs):
    """The node that holds the fewest of the songs, and those that it does not hold."""
    for song, _ in songs:
        cluster.wait_placed(song)

    def remote(node):
        return [pair for pair in songs if node not in cluster.holders(pair[0])]
    entry = max(cluster.nodes, key=lambda node: len(remote(node)))
    assert remote(entry), "no song is remote to any node"
    return entry, remote(entry)


def busiest_holder(cluster, songs, *but):
    return max(cluster.others(*but), key=lambda node: sum(node in cluster.holders(song) for song, _ in songs))


def wait_played(listeners, position):
    wait_until(lambda: all(listener.error or len(listener.received) >= position for listener, _ in listeners),
               f"all listeners have reached byte {position}", 60)


def finish(listeners):
    for listener, _ in listeners:
        listener.release()
    for listener, audio in listeners:
        listener.join(120)
        listener.check(audio)


@pytest.mark.real_timeouts
def test_fifty_listeners_do_not_notice_that_two_nodes_are_killed(cluster):
    nodes = cluster.grow(5)
    songs = cluster.upload(nodes[0], long_tunes(SONGS, 3, first_seed=1))
    entry, remote = entry_and_songs(cluster, songs)
    played = remote + [pair for pair in songs if pair not in remote]
    listeners = [(Listener(entry, song, 200_000, piece=PIECE if number // SONGS % 2 else None, hold=True), audio)
                 for number, (song, audio) in enumerate((played * LISTENERS)[:LISTENERS])]
    for listener, _ in listeners:
        listener.start()
    for position in (400_000, 800_000):
        wait_played(listeners, position)
        victim = busiest_holder(cluster, remote, entry, *[node for node in nodes if node.process.poll() is not None])
        victim.kill()
    assert all(listener.is_alive() for listener, _ in listeners), "the kills came while all listened"
    finish(listeners)
    play_all(entry, songs)


@pytest.mark.real_timeouts
@pytest.mark.parametrize("fault", [Stopped, Cut, Slow, Rotten])
def test_a_bad_replica_is_not_felt(cluster, fault):
    nodes = cluster.grow(5, through_a_way=True)
    songs = cluster.upload(nodes[0], long_tunes(SONGS, 2, first_seed=100))
    entry, remote = entry_and_songs(cluster, songs)
    warm, fresh = remote[:1], remote[1:] or remote
    play_all(entry, warm)
    bad = busiest_holder(cluster, fresh, entry)
    with fault(bad):
        play_all(entry, fresh)
        others = [node for node in cluster.others(entry, bad)]
        for node in others:
            play_all(node, songs[:3])
    if fault is Slow:
        assert bad.way.throttled_bytes < len(fresh[0][1]) / 2, "the slow replica was not bypassed"


def test_a_rotten_disk_of_the_node_that_is_asked_is_not_felt(cluster):
    nodes = cluster.grow(4)
    songs = cluster.upload(nodes[0], long_tunes(4, 2, first_seed=300))
    rotten = busiest_holder(cluster, songs)
    assert rotten.stop() == 0
    with Rotten(rotten):
        rotten.start()
        cluster.wait_complete()
        play_all(rotten, songs)


@pytest.mark.real_timeouts
def test_seeks_anywhere_while_a_replica_hangs(cluster):
    nodes = cluster.grow(5)
    songs = cluster.upload(nodes[0], long_tunes(6, 4, first_seed=400))
    entry, remote = entry_and_songs(cluster, songs)
    bad = busiest_holder(cluster, remote, entry)
    with Stopped(bad):
        for song, audio in remote:
            for at in (len(audio) - 100, 1_999_999, 65_536, 3_000_001):
                answer = entry.audio(song["id"], Range=f"bytes={at}-{at + 99_999}")
                assert answer.content == audio[at:at + 100_000]


def test_listeners_and_uploads_together(cluster, next_tune):
    nodes = cluster.grow(4)
    songs = cluster.upload(nodes[0], long_tunes(4, 1, first_seed=600))
    listeners = [(Listener(node, song, 250_000), audio) for node in nodes for song, audio in songs]
    for listener, _ in listeners:
        listener.start()
    refused, stop = [], threading.Event()

    def keep_uploading(node):
        while not stop.is_set():
            answer = node.upload(next_tune(artist="Beside", seconds=30))
            if answer.status_code != 201:
                refused.append(answer.text)

    uploaders = [threading.Thread(target=keep_uploading, args=(node,)) for node in nodes[:2]]
    for uploader in uploaders:
        uploader.start()
    for listener, audio in listeners:
        listener.join(60)
        listener.check(audio)
    stop.set()
    for uploader in uploaders:
        uploader.join()
    assert not refused, refused[0]
