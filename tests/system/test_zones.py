# SPDX-License-Identifier: AGPL-3.0-or-later
"""Extra replicas, and what the commands say about them. The burning house and the sleeping laptops are in
tests/unit/distributed/zones/scenarios_test.cpp."""
import json
import os

import pytest
from cluster import Cluster, at_node, id_of
from disks import problems
from kadenza import wait_until
from machines import wait_connected
from routers import found, join
from test_folder_backup import add, wait_backed_up
from test_folders import write_album

# A live node that stalls for a whole grace period is recorded as absent too, for 21 days.
SHORT_GRACE = ("--grace", "20s")


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def status(node):
    return json.loads(at_node(node, "status", "--json").stdout)


def upload(node, next_tune, count):
    return [(node.stored(tune), tune) for tune in (next_tune() for _ in range(count))]


def only_outside(nodes, songs):
    """The songs that none of these nodes has."""
    there = {blob for node in nodes for blob in node.blobs()}
    return [song for song, _ in songs if song["audio_hash"] not in there]


def has_full_member(node):
    return b"\nfull\n" in (node.data / "cluster-document").read_bytes()


def test_status_counts_the_songs_for_which_other_places_lack_room(cluster, next_tune):
    house = [cluster.add("--zone", "Home", "--capacity", "1TB") for _ in range(3)]
    cluster.wait_complete()
    songs = cluster.upload(house[0], [next_tune() for _ in range(8)])
    wait_until(lambda: "All nodes seem to be in one place" in at_node(house[0], "status").stdout, "the remark")
    wait_until(lambda: status(house[0])["verdict"]["state"] == "safe", "the remark is no problem")

    capacity = 4 * max(song["size"] for song, _ in songs)
    friend = cluster.add("--zone", "friend", "--capacity", capacity)
    wait_until(lambda: has_full_member(house[0]), "the node has published that it is full", 90)

    def is_counted():
        left = len(only_outside([friend], songs))
        return (left < len(songs) and f"lack room: {left}." in problems(house[0]).get("songs_in_one_zone", "")
                and status(house[0])["songs_in_one_zone"] == left)

    wait_until(is_counted, "doctor and status count the songs in one place", 90)
    shown = at_node(house[0], "status")
    assert shown.returncode == 1 and "lack room" in shown.stdout and "zone home" in shown.stdout, shown.stdout
    assert len(only_outside([friend], songs)) >= 4

    friend.stop()
    wait_until(lambda: f"checked now: {friend.name}." in problems(house[0]).get("songs_in_one_zone_unchecked", ""),
               "the warning outlasts the full node's absence")
    assert at_node(house[0], "status").returncode == 1

    friend.options[friend.options.index("--capacity") + 1] = "1GB"
    friend.start()
    wait_until(lambda: status(house[0])["verdict"]["state"] == "safe", "the music is safe", 90)
    assert not only_outside([friend], songs)


def test_the_last_node_elsewhere_is_missed_asleep_and_its_drain_waits(cluster, next_tune, tmp_path):
    house = [cluster.add("--zone", "home", "--capacity", "1TB") for _ in range(3)]
    friend = cluster.add("--zone", "friend", "--capacity", "1GB")
    cluster.wait_complete()
    wait_until(lambda: all(card.get("zone") for card in status(house[0])["nodes"]), "the zones are known")
    friend.stop()
    songs = upload(house[0], next_tune, 3)
    remark = f"cannot be checked now ({friend.name}): 3."
    wait_until(lambda: remark in at_node(house[0], "status").stdout, "the remark")
    assert at_node(house[0], "status").returncode == 0

    friend.start()
    cluster.wait_complete()
    wait_until(lambda: not only_outside([friend], songs), "the friend has the songs", 90)
    write_album(tmp_path / "music", "Tides", 900)
    add(house[0], tmp_path / "music")
    wait_backed_up(house[0])
    wait_until(lambda: len(friend.blobs()) == 5, "the friend has the folder too", 90)
    waiting = at_node(friend, "node", "drain")
    assert waiting.returncode == 1 and "only copies outside one place (files: 5)" in waiting.stderr, waiting
    report = json.loads(at_node(friend, "node", "drain", "--json").stdout)
    assert report["leaves_one_zone"] and not report["done"], report
    assert report["songs"] == 5, "a song and its folder's hold are one file"
    drained = at_node(friend, "node", "drain", "--allow-one-zone")
    assert drained.returncode == 0 and "are in one place, so a fire" in drained.stdout, drained
    assert "no longer needed" not in drained.stdout


def house_with_booklets_and_a_full_friend(cluster, music):
    house = [cluster.add("--zone", "home", "--capacity", "1TB") for _ in range(3)]
    friend = cluster.add("--zone", "friend", "--capacity", "500kB")
    cluster.wait_complete()
    album = write_album(music, "Tides", 900)[0].parent
    for number in range(3):
        (album / f"booklet{number}.pdf").write_bytes(b"%PDF-1.4\n" + os.urandom(700_000))
    add(house[0], music)
    wait_until(lambda: "one place only: 3." in problems(house[0]).get("files_in_one_zone", ""), "the warning", 90)
    return house, friend


def test_booklets_for_which_other_places_lack_room_are_reported(cluster, tmp_path):
    house, friend = house_with_booklets_and_a_full_friend(cluster, tmp_path / "music")
    assert status(house[0])["verdict"]["state"] == "attention"

    friend.stop()
    friend.options[friend.options.index("--capacity") + 1] = "1GB"
    friend.start()
    wait_until(lambda: status(house[0])["verdict"]["state"] == "safe", "the music is safe", 90)
    wait_until(lambda: len(friend.blobs()) == 5, "the friend has the booklets")


def test_a_full_node_elsewhere_gets_its_own_music_to_the_house(cluster, next_tune, tmp_path):
    """It is an extra replica of everything, and nobody compares songs with it."""
    tunes = [next_tune() for _ in range(4)]
    friend = cluster.add("--zone", "friend", "--capacity", sum(map(len, tunes)) * 11 // 10)
    songs = [(friend.stored(tune), tune) for tune in tunes]
    wait_until(lambda: has_full_member(friend), "the node is full", 90)
    assert at_node(friend, "uplink", "pause").returncode == 0
    house = [cluster.add("--zone", "home", "--capacity", "1TB") for _ in range(3)]
    cluster.wait_complete()
    wait_until(lambda: all((node.data / "cluster-document").read_bytes().count(b"name home\n") >= 3
                           for node in cluster.nodes), "every node knows the zones", 90)
    friend.stop()  # ends the offers that it made before
    friend.start()
    assert at_node(friend, "uplink", "resume").returncode == 0
    write_album(tmp_path / "music", "Tides", 900)
    add(friend, tmp_path / "music")
    wait_until(lambda: not only_outside(house, songs), "the house has the uploads", 90)
    wait_backed_up(friend)


def test_naming_one_node_of_a_house_names_its_neighbours(internet, next_tune):
    friend = found(internet.host(), "--capacity", "10GB")
    router = internet.router()
    house = join(friend, router.host(), router.host(), options=("--capacity", "1TB"))
    house += join(friend, router.host(), options=("--capacity", "1TB", "--zone", "home"))
    wait_connected([friend, *house])
    wanted = {friend.name: friend.host.addresses[0]} | {node.name: "home" for node in house}
    wait_until(lambda: {card["name"]: card.get("zone") for card in house[0].json("/safety")["nodes"]} == wanted,
               "the router's nodes are one zone", 60)

    songs = upload(house[0], next_tune, 4)
    wait_until(lambda: not only_outside([friend], songs), "every song is in a second place", 90)
    for song, _ in songs:
        roles = {one["name"]: one["role"] for one in house[0].cli_json("lookup", song["id"])["song"]["preference_list"]}
        if roles[friend.name] != "replica":
            assert roles[friend.name] == "extra"
            assert "extra replica" in house[0].cli("lookup", song["id"]).stdout


def test_status_counts_the_songs_for_which_the_nodes_that_stay_on_lack_room(cluster, next_tune):
    tunes = [next_tune() for _ in range(6)]
    steady = cluster.add(*SHORT_GRACE, "--capacity", 2 * len(tunes[0]))
    laptops = [cluster.add(*SHORT_GRACE, "--capacity", "500GB") for _ in range(3)]
    witness = cluster.add(*SHORT_GRACE, "--capacity", 2 * len(tunes[0]))
    cluster.wait_complete()
    for node in laptops:
        node.stop()
    wait_until(lambda: all(f"absent/{id_of(node)}".encode() in (steady.data / "cluster-document").read_bytes()
                           for node in laptops), "the first night has been noticed", 120)
    for node in laptops:
        node.start()
    cluster.wait_complete()
    songs = [(laptops[0].stored(tune), tune) for tune in tunes]

    def is_counted():
        left = len(only_outside([steady, witness], songs))
        return f"are off: {left}. " in problems(steady).get("songs_only_on_absent_nodes", "")

    wait_until(is_counted, "doctor counts the songs that will not play", 90)
    shown = at_node(steady, "status")
    assert shown.returncode == 1 and "will not play" in shown.stdout, shown.stdout
