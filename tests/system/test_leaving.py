# SPDX-License-Identifier: AGPL-3.0-or-later
"""Members that leave or die, and what their removal would cost."""
import shutil

import pytest
from cluster import Cluster, at_node
from disks import problems
from kadenza import BINARY, wait_until
from machines import (check_shared, form_cluster, members_report, next_node, operate, refusal, root_of,
                      token_of, trusts, wait_connected, wait_problem, wait_web_authority_copied)

DAY = 86400


def refused_removal(node, member):
    result = node.cli("cluster", "remove", member.name, "--data", node.data)
    assert result.returncode == 1 and "--yes" in result.stderr, result.stdout + result.stderr
    assert member.name in [one["name"] for one in members_report(node)["members"]]
    return result.stderr


@pytest.mark.timeout(600)
def test_songs_that_only_one_node_has_stop_its_removal_and_return_with_it(new_node, next_tune):
    cluster = Cluster(new_node)
    founder = cluster.add()
    tunes = [next_tune() for _ in range(8)]
    songs = [founder.stored(tune) for tune in tunes]
    friends = [cluster.add("--capacity", int(2.5 * len(tunes[0]))) for _ in range(2)]
    cluster.wait_complete()
    wait_until(lambda: all(len(friend.blobs()) == 2 for friend in friends), "the friends are full")
    assert "free space" in at_node(founder, "node", "drain").stderr
    operate(founder, "node", "drain", "--cancel")
    alone = [song for song in songs if cluster.holders(song) == [founder]]
    assert f"store: {len(alone)} (" in refused_removal(friends[0], founder)

    founder.stop()
    assert f"store: {len(alone)} (" in refused_removal(friends[0], founder)
    operate(friends[0], "cluster", "remove", founder.name, "--yes")

    founder.start()
    assert "--join TOKEN" in wait_problem(founder, "own_node_removed")
    assert "member_not_responding" not in problems(founder)
    assert "was removed" in founder.upload(next_tune(seconds=0.2)).text
    refused = founder.request("PUT", f"/songs/{songs[0]['id']}/star", headers={"Prefer": "respond-async"})
    assert refused.status_code == 503 and "was removed" in refused.text
    assert founder.json("/health")["unavailable"]["count"] == 0
    wait_until(lambda: "This node was removed" in founder.log(), "the log says so")
    founder.stop()
    key = (founder.data / "node.key").read_bytes()
    founder.options += ["--join", "kadenza-join-mistyped"]
    assert "needs a new token" in refusal(founder)
    assert (founder.data / "node.key").read_bytes() == key
    founder.options[-1] = token_of(friends[1])
    founder.start()
    for song, tune in zip(songs, tunes):
        wait_until(lambda: friends[0].audio(song["id"]).content == tune, "the song plays again", 90)


def test_a_minority_needs_confirmation(new_node):
    first, second, third = Cluster(new_node).grow(3)
    second.kill()
    third.kill()
    assert "No majority" in refused_removal(first, second)
    third.start()
    wait_until(lambda: at_node(first, "cluster", "remove", second.name).returncode == 0, "two of three suffice")


@pytest.mark.timeout(600)
def test_a_node_that_knows_no_living_member_returns_with_a_token(new_node, next_tune):
    cluster = Cluster(new_node)
    first, sleeper = cluster.grow(2)
    sleeper.stop()
    heir = cluster.add()
    cluster.wait_complete([first, heir])
    first.kill()
    operate(heir, "cluster", "remove", first.name, "--yes")
    sleeper.options[-1] = token_of(heir)
    sleeper.start()
    cluster.wait_complete([sleeper, heir])
    check_shared([sleeper, heir], next_tune)


@pytest.mark.timeout(900)
@pytest.mark.parametrize("days", [0, 400])
def test_a_released_cluster_whose_only_issuer_died_recovers(hosts, second_released_binary, next_tune, days):
    lan = hosts.lan()
    machines = [hosts.host(lan) for _ in range(4)]
    for host in machines:
        host.set_clock(0)
    founder, *survivors = nodes = form_cluster(machines[:3], second_released_binary)
    tune = next_tune()
    song = founder.stored(tune)
    wait_until(lambda: all(node.holds(song) for node in nodes), "all have the song")
    founder.kill()
    shutil.rmtree(founder.data)
    for host in machines:
        host.set_clock(days * DAY)
    for node in survivors:
        node.stop()
    for node in survivors:
        node.binary = BINARY
        node.launch()
        wait_until(node.is_ready, f"{node.name} is ready", 90)
    wait_connected(survivors)

    assert "web authority" in refused_removal(survivors[0], founder)
    operate(survivors[0], "cluster", "remove", founder.name, "--yes")
    nodes = [*survivors, next_node(machines[3], survivors[1]).start()]
    wait_connected(nodes)
    assert nodes[2].audio(song["id"]).content == tune
    check_shared(nodes, next_tune)
    wait_until(lambda: len({root_of(node) for node in nodes}) == 1, "all use one web authority", 120)
    wait_until(lambda: not any(map(problems, nodes)), "doctor finds nothing", 120)


@pytest.mark.timeout(600)
def test_a_rotated_web_authority_outlives_its_creator(hosts):
    lan = hosts.lan()
    first, second = nodes = form_cluster([hosts.host(lan), hosts.host(lan)])
    wait_web_authority_copied(nodes)
    assert first.name in second.cli("cluster", "ca", "--rotate", "--data", second.data).stderr
    root = operate(first, "cluster", "ca", "--rotate").stdout
    wait_web_authority_copied(nodes)
    wait_until(lambda: trusts(first.host, root, second.host.addresses[0]), "the certificate is from the new authority")
    removal = wait_until(lambda: (said := second.cli("cluster", "remove", first.name, "--data", second.data))
                         .returncode == 0 and said, "the copy is published")
    assert "still has a copy of the web authority" in removal.stderr
    third = next_node(hosts.host(lan), second).start()
    assert all(trusts(second.host, root, node.host.addresses[0]) for node in (second, third))


def test_removal_counts_personal_data_and_restorable_songs_without_another_copy(new_node, next_tune):
    cluster = Cluster(new_node)
    first = cluster.add("--replicas", 1)
    second = cluster.grow(2)[1]
    song = second.stored(next_tune(**cluster.tags_placed_on(second)))
    assert second.request("DELETE", f"/songs/{song['id']}").ok
    wait_until(lambda: first.json("/removed")["items"], "the removal has spread")
    for number in range(24):
        assert first.request("POST", "/playlists", json={"name": str(number)}).ok
    said = refused_removal(first, second)
    assert "personal data" in said and "store: 1 (" in said


def test_a_drain_goes_on_once_a_full_node_has_space(new_node, next_tune):
    cluster = Cluster(new_node)
    leaving = cluster.add("--replicas", 1)
    tunes = [next_tune() for _ in range(3)]
    songs = [leaving.stored(tune) for tune in tunes]
    friend = cluster.add("--capacity", int(1.5 * len(tunes[0])))
    cluster.wait_complete()
    wait_until(lambda: "free space" in at_node(leaving, "node", "drain").stderr, "the drain is stuck")
    friend.stop()
    friend.options[friend.options.index("--capacity") + 1] = "1GB"
    friend.start()
    wait_until(lambda: all(map(friend.holds, songs)), "the drain goes on", 120)
