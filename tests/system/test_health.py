# SPDX-License-Identifier: AGPL-3.0-or-later
"""`kadenza health`, and what the doctor, the metrics and playback say about songs without a copy."""
from cluster import Cluster, at_node
from disks import health, problems
from fixtures import formats
from kadenza import assert_problem, wait_until


def titles(songs):
    return sorted(song["title"] for song in songs)


def test_missing_and_corrupt_files_of_a_standalone_node(new_node, next_tune):
    node = new_node(standalone=True)
    tunes = [next_tune() for _ in range(4)]
    deleted, corrupt, removed, _ = songs = [node.stored(tune) for tune in tunes]
    assert health(node)["copies"] == [{"copies": 0, "songs": 0}, {"copies": 1, "songs": 4}]

    files = node.blobs()
    files[deleted["audio_hash"]].unlink()
    files[corrupt["audio_hash"]].write_bytes(bytes(corrupt["size"]))
    assert node.json(f"/audio/{corrupt['audio_hash']}")["song"] is None, "this reads the file"
    assert node.request("DELETE", f"/songs/{removed['id']}").ok
    files[removed["audio_hash"]].unlink()
    report = health(node)
    assert (report["songs"], titles(report["lost"]["songs"])) == (3, titles([deleted, corrupt]))
    assert node.json("/health")["lost"] == report["lost"]
    assert f"{deleted['id']}  {deleted['title']}" in at_node(node, "health").stdout
    assert "songs_lost" in problems(node)
    assert "kadenza_health_lost_songs 2" in node.get("/metrics").text

    for tune in tunes[:2]:
        node.stored(tune)
    assert health(node)["lost"]["count"] == 0
    assert node.audio(songs[1]["id"]).content == tunes[1]


def test_a_song_whose_cover_is_missing_is_not_lost(new_node, next_tune):
    node = new_node()
    song = node.stored(next_tune(cover=formats.cover_jpeg()))
    next(path for digest, path in node.blobs().items() if digest != song["audio_hash"]).unlink()
    assert node.json(f"/audio/{song['audio_hash']}")["song"] is None
    assert health(node)["lost"]["count"] == 0


def test_songs_of_a_dead_node_are_unavailable_until_its_removal_and_then_lost(new_node, next_tune):
    cluster = Cluster(new_node)
    first = cluster.add("--replicas", "1", "--write-quorum", "1", "--capacity", "1MB")
    second = cluster.add()
    cluster.wait_complete()
    songs = [second.stored(next_tune(), **cluster.tags_placed_on(second))]
    wait_until(lambda: health(first)["songs"] == 1, "the catalogue has the song")
    alone = {node["name"]: titles(node["only_here"]["songs"]) for node in health(first)["nodes"]}
    assert alone == {"node0": [], "node1": titles(songs)}
    assert health(second)["nodes"][0]["free_bytes"] == 1_000_000

    second.kill()
    report = health(first)
    assert (titles(report["unavailable"]["songs"]), report["lost"]["count"]) == (titles(songs), 0)
    assert report["nodes"][1]["status"] == "offline"
    assert "songs_unavailable" in problems(first)

    assert at_node(first, "cluster", "remove", "node1", "--yes").returncode == 0
    assert titles(health(first)["lost"]["songs"]) == titles(songs)
    assert assert_problem(first.audio(songs[0]["id"]), 404, "not_found")["message_id"] == "song_lost"


def test_the_metrics_ask_for_no_more_copies_than_there_are_nodes(new_node, next_tune):
    node = new_node()
    node.stored(next_tune())
    assert node.json("/health")["under_replicated"] == 1
    assert "kadenza_health_under_replicated_songs 0" in node.get("/metrics").text
