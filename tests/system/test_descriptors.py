# SPDX-License-Identifier: AGPL-3.0-or-later
"""A member under a hard limit of open files."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster import Cluster
from kadenza import wait_until


@pytest.mark.parametrize("limit", [256, 1024])
def test_more_partly_played_remote_songs_than_descriptors(new_node, next_tune, limit):
    cluster = Cluster(new_node)
    store = cluster.add("--replicas", "1")
    tunes = [next_tune(seconds=10) for _ in range(limit + 20)]
    with ThreadPoolExecutor(4) as pool:
        songs = list(pool.map(store.stored, tunes))
    limited = cluster.add("--capacity", "1kB", start=False)
    limited.command_prefix = ["prlimit", f"--nofile={limit}:{limit}"]
    limited.start()
    wait_until(lambda: limited.json("/totals")["songs"] == len(songs), "it has the catalogue")
    for song, tune in zip(songs, tunes):
        assert len(tune) > 65536
        assert limited.audio(song["id"], Range="bytes=0-999").content == tune[:1000]
    assert not limited.blobs()
    assert limited.is_ready(), "a new connection is served"
    assert limited.audio(songs[0]["id"]).content == tunes[0]
