# SPDX-License-Identifier: AGPL-3.0-or-later
"""Idle nodes, nodes without replicas, and changing the replicas and the write quorum of a running cluster."""
import json
import time

import pytest
from cluster import Cluster, at_node, id_of, play_all, usable_members
from kadenza import of_existing, wait_until


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def replication(node, *options):
    result = at_node(node, "cluster", "replication", "--json", *options)
    assert result.returncode == 0, result.stdout + result.stderr
    return json.loads(result.stdout)


def wait_changed(nodes, replicas, write_quorum):
    def done(node):
        shown = node.json("/network")["settings"]
        applied = (shown["replicas"], shown["write_quorum"]) == (replicas, write_quorum)
        return applied and not replication(node)["changing"]
    wait_until(lambda: all(map(done, nodes)), "the change has finished", 120)


def test_a_node_without_replicas_uploads_plays_and_is_not_missed(cluster, next_tune):
    server, laptop = cluster.add(), cluster.add("--no-replicas")
    wait_until(lambda: id_of(server) in usable_members(laptop), "the laptop knows the server")
    wait_until(lambda: replication(laptop)["storing_nodes"] == 1, "only the server counts")
    tunes = [next_tune(), next_tune()]
    songs = [(laptop.stored(tunes[0]), tunes[0]), (server.stored(tunes[1]), tunes[1])]
    wait_until(lambda: laptop.finds(songs[1][0], songs[1][0]["title"]), "the laptop finds the server's song")
    play_all(laptop, songs)
    assert len(server.blobs()) == 2 and not laptop.blobs()
    wait_until(lambda: id_of(laptop) in usable_members(server), "the laptop is shown as online")

    laptop.stop()
    assert server.upload(next_tune()).status_code == 201


def test_a_storing_node_that_restarts_without_replicas_hands_its_songs_over(cluster, next_tune):
    nodes = [cluster.add("--replicas", "1", "--grace", "2s"), cluster.add("--grace", "2s")]
    cluster.wait_complete()
    song = nodes[1].stored(next_tune(), **cluster.tags_placed_on(nodes[1]))
    nodes[1].stop()
    nodes[1].options = [*nodes[1].options, "--no-replicas"]
    nodes[1].start()
    wait_until(lambda: cluster.holders(song) == [nodes[0]], "the only copy has moved", 120)
    assert replication(nodes[0])["storing_nodes"] == 1


def test_a_cluster_cannot_begin_with_a_node_without_replicas(cluster):
    node = cluster.add("--no-replicas", start=False)
    node.launch()
    assert node.process.wait(60) != 0
    assert "--no-replicas needs another node" in node.log()


def test_two_nodes_with_one_off_name_it_and_accept_uploads_after_lowering_the_quorum(cluster, next_tune):
    first, second = cluster.add("--write-quorum", "2"), cluster.add()
    cluster.wait_complete()
    second.stop()
    refused = first.upload(next_tune())
    assert refused.status_code == 503
    assert f"Offline: {second.name}" in refused.text and "kadenza cluster replication --write-quorum 1" in refused.text

    unconfirmed = at_node(first, "cluster", "replication", "--write-quorum", "1")
    assert unconfirmed.returncode == 1 and "--yes" in unconfirmed.stderr
    assert replication(first)["write_quorum"] == 2
    assert replication(first, "--write-quorum", "1", "--yes")["changing"]
    song = first.stored(next_tune())
    wait_until(lambda: replication(first)["not_applied"] == [second.name], "the change waits for the other node")
    assert second.name in at_node(first, "cluster", "replication").stdout

    first.stop()
    first.start()  # with the flag from before the change
    second.start()
    wait_changed([first, second], 3, 1)
    assert second.holds(song)


def test_replicas_are_raised_and_lowered_on_a_running_cluster(cluster, next_tune):
    cluster.add("--replicas", "2", "--grace", "3s")
    nodes = [*cluster.nodes, cluster.add("--grace", "3s"), cluster.add("--grace", "3s")]
    cluster.wait_complete()
    tunes = [next_tune() for _ in range(6)]
    songs = [nodes[0].stored(tune) for tune in tunes]

    for bad in (["--replicas", "17"], ["--write-quorum", "3"], ["--replicas", "0", "--yes"]):
        assert at_node(nodes[1], "cluster", "replication", *bad).returncode != 0
    replication(nodes[1], "--replicas", "3")
    wait_changed(nodes, 3, 2)
    assert all(len(cluster.holders(song)) == 3 for song in songs)

    replication(nodes[2], "--replicas", "1", "--yes")
    wait_changed(nodes, 1, 1)
    wait_until(lambda: all(len(cluster.holders(song)) == 1 for song in songs), "one copy of each song", 120)
    play_all(nodes[0], zip(songs, tunes))


def files_of(node):
    return of_existing(lambda path: path.stat().st_mtime_ns, node.data_files())


@pytest.mark.timeout(600)
@pytest.mark.full
def test_idle_nodes_do_not_write_to_their_disks(cluster, next_tune):
    nodes = cluster.grow(3)
    cluster.upload(nodes[0], [next_tune()])
    time.sleep(60)  # analysis, the search index and the first saved routing table
    before = [files_of(node) for node in nodes]
    time.sleep(150)  # two rounds of every comparison
    assert [files_of(node) for node in nodes] == before
