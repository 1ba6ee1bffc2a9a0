# SPDX-License-Identifier: AGPL-3.0-or-later
"""Personal data through different nodes, while they fail."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster import Cluster, wait_held
from kadenza import assert_problem, wait_until
from listening import User, ids, titles


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def upload(cluster, next_tune, letters):
    songs = {letter: cluster.nodes[0].stored(next_tune(title=letter)) for letter in letters}
    cluster.wait_replicated(songs.values())
    for node in cluster.nodes:
        for song in songs.values():
            wait_held(node, song)
    return songs


def test_changes_outlive_the_node_that_took_them(cluster, next_tune):
    cluster.grow(3)
    first, second, third = cluster.nodes
    songs = upload(cluster, next_tune, "ABC")
    ana = User.create(first, "ana")
    elsewhere, last = ana.at(second), ana.at(third)
    assert elsewhere.items("/me/songs") == []

    playlist = ana.new_playlist("Mix", [songs["B"], songs["A"]])
    ana.do("PUT", f"/songs/{songs['A']['id']}/star")
    ana.play(songs["C"], 1_704_100_000_000)
    ana.do("PUT", "/me/queue", {"songs": [songs["C"]["id"]]})
    token = ana.share("song", songs["B"]["id"])["token"]
    first.kill()

    def check(user, wanted):
        assert ids(user.items("/playlists")) == [playlist["id"]]
        assert titles(user.playlist(playlist)) == list(wanted)
        assert ids(user.items("/me/songs")) == [songs["A"]["id"]]
        assert ids(user.items("/me/songs", order="recent")) == ids(user.get("/me/queue")["songs"]) == [songs["C"]["id"]]
        audio = User(user.node).request("GET", f"/shared/songs/{songs['B']['id']}/audio", params={"token": token})
        assert len(audio.content) == songs["B"]["size"]

    check(elsewhere, "BA")
    elsewhere.edit(playlist, add=[songs["C"]["id"]])
    second.kill()
    check(last, "BAC")
    assert_problem(last.request("PUT", f"/songs/{songs['B']['id']}/star"), 503, "unavailable")
    assert_problem(last.request("GET", "/me/export"), 503, "unavailable")


def test_concurrent_edits_of_a_playlist_merge(cluster, next_tune):
    cluster.grow(3)
    songs = upload(cluster, next_tune, "ABCX")
    owner = User.create(cluster.nodes[0], "ana")
    guest = User.create(cluster.nodes[1], "ben")
    editors = [owner, guest, guest.at(cluster.nodes[2])]
    playlist = owner.new_playlist("Party", [songs["X"]] * 6, visibility="collaborative")
    entries = ids(playlist["entries"])

    def edit(number):
        for turn in range(2):
            editors[number].edit(playlist, add=[songs["ABC"[number]]["id"]] * 2, remove=[entries[2 * number + turn]])

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(edit, range(3)))
    [merged] = {tuple(titles(editor.playlist(playlist))) for editor in editors}
    assert sorted(merged) == list("AAAABBBBCCCC")
    wait_until(lambda: all(editor.playlist(playlist) and editor.items("/playlists")[0]["song_count"] == 12
                           for editor in editors), "the lists show the merged playlist")


def test_a_standalone_node_takes_its_data_into_a_cluster(cluster, new_node, next_tune):
    alone = new_node(standalone=True)
    song = alone.stored(next_tune())
    admin = User(alone, alone.token)
    playlist = admin.new_playlist("Before", [song])
    admin.do("PUT", f"/songs/{song['id']}/star")
    alone.stop()
    cluster.add(data=alone.data)
    cluster.grow(2)
    joined = cluster.nodes[1]
    wait_held(joined, song)
    admin = User(joined, joined.token)
    wait_until(lambda: ids(admin.items("/me/songs")) == [song["id"]], "the star is visible through the new node")
    assert len(admin.edit(playlist, add=[song["id"]])["entries"]) == 2
