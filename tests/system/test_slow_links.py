# SPDX-License-Identifier: AGPL-3.0-or-later
"""Uploads and backups over slow links. Long transfers and outages are unit tests in virtual time."""
import pytest
from cluster import QUORUM, Cluster, id_of, order, raw_id
from fixtures import mp3
from kadenza import BINARY, wait_until
from slow_link import start_cluster, write_album
from test_folder_backup import add


@pytest.mark.real_timeouts
def test_an_upload_does_not_wait_for_a_replica_behind_a_slow_downlink(hosts):
    lan = hosts.lan()
    cluster = Cluster(None)
    # Two fast nodes, since one that stalls during its trial is not tried again.
    cluster.nodes = slow, entry, *_ = start_cluster(hosts, lan, (BINARY,) * 4)
    tags = cluster.tags_placed_on(slow)
    lan.run("tc qdisc replace dev port1 root tbf rate 500kbit burst 16k latency 400ms")

    song = entry.stored(mp3.tune(1, 50, 320, **tags))

    holders = cluster.holders(song)
    assert slow not in holders and entry in holders and len(holders) >= QUORUM
    lan.run("tc qdisc del dev port1 root")
    wait_until(lambda: slow.holds(song), "the slow replica gets its copy")


@pytest.mark.real_timeouts
def test_a_library_folder_crosses_its_uplink_once(hosts, tmp_path):
    nodes = start_cluster(hosts, hosts.lan(), (BINARY,) * 5)
    home = nodes[0]
    # The four files of a replica that stalls are sent again, which must fit the budget.
    album = write_album(tmp_path / "album", songs=16, song_bytes=800_000)
    home.host.limit_uplink(16e6)
    before = home.host.sent_bytes()

    add(home, tmp_path / "album")

    def backed_up():
        songs = home.json("/songs")["items"]
        return len(songs) == len(album) and all(
            node.holds(song) for song in songs for node in order(raw_id(song["id"]), members)[:3] if node is not home)

    members = {raw_id(id_of(node)): node for node in nodes}
    wait_until(backed_up, "the replicas have every song", 120)
    times = (home.host.sent_bytes() - before) / sum(map(len, album.values()))
    print(f"the folder crossed the uplink {times:.2f} times")
    assert times < 1.4
