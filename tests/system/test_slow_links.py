# SPDX-License-Identifier: AGPL-3.0-or-later
"""Uploads through a node behind a slow uplink. Long transfers and outages are unit tests in virtual time."""
from kadenza import wait_until
from slow_link import start_cluster, upload_album, wait_for_replicas, write_album


def test_an_album_crosses_a_slow_uplink_once(hosts, tmp_path):
    nodes = start_cluster(hosts, hosts.lan())
    entry = nodes[0]
    album = write_album(tmp_path / "album", songs=8, song_bytes=300_000)
    entry.host.limit_uplink(2e6)
    before = entry.host.sent_bytes()

    upload_album(entry, tmp_path / "album")

    wait_for_replicas(nodes, len(album))
    assert entry.host.sent_bytes() - before < 1.5 * sum(map(len, album.values()))
    wait_until(lambda: all(len(node.json("/songs")["items"]) == len(album) for node in nodes), "all songs are listed")
    for node in nodes:
        assert {song["title"]: node.audio(song["id"]).content for song in node.json("/songs")["items"]} == album
