# SPDX-License-Identifier: AGPL-3.0-or-later
"""A cluster of any release comes up complete when its nodes are upgraded at once, also if one follows a week later.
Until then that node is refused. Only the previous release shares a cluster with this one."""
import json

import pytest
from cluster import Cluster, at_node, id_of, usable_members
from compatibility import RELEASES
from disks import problems
from kadenza import BINARY, wait_until
from machines import check_shared, members_report, refusal, wait_connected, warnings
from retention.world import wait_for_none
from routers import found, invited, wait_relays
from test_folders import add_folder, write_album
from test_rolling_upgrade import write_personal_data

OUTDATED = "member_release_outdated"

pytestmark = pytest.mark.timeout(900, func_only=True)


def fill(world, binary, next_tune):
    """Forms a cluster of three. Returns [(song, its bytes)], and a function that checks a node's personal data."""
    first, *_ = [world.join(binary=binary) for _ in range(3)]
    songs = world.upload(first, [next_tune() for _ in range(4)])
    has_personal_data = first.get("/playlists").status_code != 404
    unchanged = write_personal_data(world, songs, next_tune) if has_personal_data else lambda node: True
    for node in world.nodes:
        wait_serves(node, songs)
        unchanged(node)
    world.wait_replicated([first.json(f"/songs/{song['id']}") for song, _ in songs])
    return songs, unchanged


def wait_serves(node, songs):
    """Until it lists, finds and plays these songs, and lists no other."""
    def differences():
        listed = {song["id"] for song in node.get("/songs").json().get("items", [])}
        return (listed ^ {song["id"] for song, _ in songs}
                or [song["title"] for song, tune in songs if node.audio(song["id"]).content != tune])

    wait_for_none(differences, f"{node.name} lists and plays the songs")
    for song in node.json("/songs")["items"]:
        node.finds(song, song["title"])


def upload(node, tune):
    """A node that has just started may count as offline, and an upload then lacks its quorum."""
    return wait_until(lambda: node.upload(tune), f"{node.name} accepts an upload").json()["song"], tune


def upgrade_others(world, late):
    world.away = late  # the network is whole, but the nodes are not expected to reach it
    world.upgrade(*world.others(late))


def wait_named(node, late):
    """Until `doctor` and `status` name the outdated node and the remedy. Returns the warning."""
    warning = wait_until(lambda: problems(node).get(OUTDATED), f"doctor on {node.name} warns", 90)
    assert warning.startswith(f"{late.name} runs ") and f"needs 0.9.0 or later. Upgrade {late.name}:" in warning
    wait_until(lambda: warning in " ".join(at_node(node, "status").stdout.split()), f"status on {node.name} warns", 90)
    assert "nothing to do" not in " ".join(at_node(node, "status").stdout.split())
    return warning


def wait_not_named(node):
    wait_until(lambda: OUTDATED not in problems(node) and not warnings(node, "old_release")
               and "0.9.0 or later" not in " ".join(at_node(node, "status").stdout.split()),
               f"the warning on {node.name} ends", 90)


def member_ids(node):
    return {member["id"] for member in members_report(node)["members"]}


def check_complete(world, songs, unchanged):
    for node in world.nodes:
        wait_serves(node, songs)
        unchanged(node)
        wait_not_named(node)
        assert member_ids(node) == set(map(id_of, world.nodes))
    world.wait_replicated(world.nodes[0].json("/songs")["items"])


def test_a_cluster_is_upgraded_at_once(world, each_released_binary, next_tune):
    songs, unchanged = fill(world, each_released_binary, next_tune)

    world.upgrade()

    songs += [upload(node, next_tune()) for node in world.nodes]
    check_complete(world, songs, unchanged)


@pytest.mark.parametrize("number", [0, 2], ids=["founder", "member"])
@pytest.mark.parametrize("each_released_binary", [str(RELEASES[0]), "0ea14cc"], indirect=True)
def test_a_node_that_is_upgraded_a_week_late_loses_nothing(world, each_released_binary, next_tune, number):
    old_songs, unchanged = fill(world, each_released_binary, next_tune)
    late, new_songs = world.nodes[number], []
    stored = {node: set(node.blobs()) for node in world.nodes}
    upgrade_others(world, late)

    for days in (0, 2, 5):
        if days:
            world.pass_days(days)
        new_songs += [upload(node, next_tune()) for node in world.others(late)]
        for node in world.others(late):
            wait_named(node, late)
            node.settle()
            wait_serves(node, old_songs + new_songs)
            unchanged(node)
            assert id_of(late) in member_ids(node) - usable_members(node)
        wait_serves(late, old_songs)
        assert not [song["title"] for song, _ in new_songs if late.holds(song)]
        assert all(files <= set(node.blobs()) for node, files in stored.items())

    world.heal()
    world.upgrade(late)
    check_complete(world, old_songs + new_songs, unchanged)


def test_a_refused_node_returns_with_the_previous_release(world, pre_zones_released_binary, previous_released_binary,
                                                          next_tune):
    songs, unchanged = fill(world, pre_zones_released_binary, next_tune)
    first, _, late = world.nodes
    upgrade_others(world, late)
    assert "runs Kadenza 0.8.0," in wait_named(first, late)
    songs.append(upload(first, next_tune()))

    world.heal()
    world.upgrade(late, binary=previous_released_binary)

    songs.append(upload(late, next_tune()))
    check_complete(world, songs, unchanged)


def test_a_refused_node_behind_nat_returns_with_the_previous_release(internet, pre_zones_released_binary,
                                                                     previous_released_binary, next_tune):
    public = found(internet.host(), binary=pre_zones_released_binary)
    late = invited(internet.router().host(), public)
    late.binary = pre_zones_released_binary
    wait_relays(late.start())
    assert public.stop() == 0
    public.binary = BINARY
    wait_named(public.start(), late)

    assert late.stop() == 0
    late.binary = previous_released_binary
    late.start()

    wait_not_named(public)
    wait_connected([public, late])
    check_shared([public, late], next_tune)


def test_a_friend_who_has_not_upgraded_is_neither_used_nor_given_up(new_node, pre_zones_released_binary, tmp_path):
    cluster = Cluster(lambda *options, **more: new_node(*options, **{"binary": pre_zones_released_binary} | more))
    ana, ben = cluster.grow(2)
    write_album(tmp_path / "Music", "One", 0, 2)
    assert ana.stop() == 0
    ana.binary = BINARY
    add_folder(ana.start(), tmp_path / "Music")

    wait_named(ana, ben)

    assert [one["http"] for one in ana.json("/network")["nodes"] if one["name"] == ben.name] == [[]]
    removal = at_node(ana, "cluster", "remove", ben.name)
    assert removal.returncode != 0 and "Upgrade it first" in " ".join(removal.stderr.split())
    token = json.loads(at_node(ana, "cluster", "invite", "--replace", ben.name, "--yes", "--json").stdout)["token"]
    successor = cluster.add(start=False, token=token)
    successor.binary = BINARY
    assert "still running" in refusal(successor)
    assert id_of(ben) in member_ids(ana)


def test_a_node_of_the_previous_release_joins_a_new_cluster(new_node, previous_released_binary, next_tune):
    cluster = Cluster(new_node)
    founder, newcomer = cluster.add(), cluster.add(start=False)
    song = founder.stored(next_tune())
    newcomer.binary = previous_released_binary
    newcomer.start()
    cluster.wait_complete()

    cluster.wait_replicated([song], copies=2)
    check_shared(cluster.nodes, next_tune)
    assert OUTDATED not in problems(founder)
