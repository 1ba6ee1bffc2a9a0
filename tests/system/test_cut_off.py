# SPDX-License-Identifier: AGPL-3.0-or-later
"""A node that reaches no other keeps its listeners' changes, says so, and makes no claims about what it lacks."""
import functools

import pytest
from cluster import Cluster, Partition, wait_held
from kadenza import assert_problem, wait_until
from listening import User, ids, titles
from proxy import Proxy
from subsonic import new_app, wait_signed_in

ASYNC = {"Prefer": "wait=5, respond-async"}


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def upload(cluster, next_tune, letters):
    songs = [cluster.nodes[0].stored(next_tune(title=letter)) for letter in letters]
    for node in cluster.nodes:
        for song in songs:
            wait_held(node, song)
    return songs


def test_a_lone_node_keeps_changes_and_says_so(cluster, next_tune, tmp_path):
    home, *others = cluster.grow(3)
    a, b = upload(cluster, next_tune, "AB")
    app = new_app(home, "ben")
    wait_signed_in(app, cluster.nodes)
    ana = User.create(home, "ana")
    far = ana.at(others[0])
    playlist = ana.new_playlist("Mix", [a])
    share = ana.share("song", a["id"])
    assert "Kadenza-Replicated" not in ana.request("PUT", f"/songs/{a['id']}/star", headers=ASYNC).headers
    for node in others:
        node.kill()

    assert_problem(ana.request("PUT", f"/songs/{b['id']}/rating", json={"rating": 1}), 503, "unavailable")
    for method, path, body in [
        ("DELETE", f"/songs/{a['id']}/star", None),
        ("PUT", f"/songs/{b['id']}/star", None),
        ("PUT", f"/songs/{a['id']}/rating", {"rating": 4}),
        ("POST", "/me/plays", {"plays": [{"song": a["id"]}]}),
        ("PUT", "/me/queue", {"songs": [b["id"]]}),
        ("PUT", f"/me/bookmarks/{a['id']}", {"position_ms": 100}),
        ("PATCH", f"/playlists/{playlist['id']}", {"add": [b["id"]]}),
        ("DELETE", f"/shares/{share['id']}", None),
    ]:
        answer = ana.request(method, path, json=body, headers=ASYNC)
        assert answer.ok and answer.headers["Kadenza-Replicated"] == "false", f"{path}: {answer.text}"
    scrobbled = app.raw("scrobble", id=a["id"], f="json")
    assert scrobbled.json()["subsonic-response"]["status"] == "ok"
    assert scrobbled.headers["Kadenza-Replicated"] == "false"
    assert app.raw("updatePlaylist", playlistId="a" * 52, name="Unknown").status_code == 503
    unheard_of = "a" * 51 + "q"
    assert app.raw("scrobble", id=unheard_of).status_code == 503
    for path in (f"/songs/{unheard_of}", "/users/carl"):
        assert_problem(home.request("DELETE", path, headers=ASYNC), 503, "unavailable")
    m3u = tmp_path / "Imported.m3u"
    m3u.write_text(ana.cli("playlist", "export", "Mix").stdout)
    imported = ana.cli("playlist", "import", m3u, "--name", "Imported", "--allow-unreplicated")
    assert imported.returncode == 0 and "not replicated" in imported.stderr, imported.stderr

    def has_everything(user):
        marks = user.get("/me/annotations")["songs"]
        return ({song: (bool(mark["starred"]), mark["rating"]) for song, mark in marks.items()}
                == {a["id"]: (False, 4), b["id"]: (True, 0)}
                and len(user.items("/me/plays")) == len(user.items("/me/bookmarks")) == 1
                and ids(user.get("/me/queue")["songs"]) == [b["id"]]
                and titles(user.playlist(playlist)) == ["A", "B"]
                and [one["name"] for one in user.items("/playlists")] == ["Imported", "Mix"]
                and User(user.node).request("GET", "/shared", params={"token": share["token"]}).status_code == 404)

    home.kill()
    home.start()
    assert has_everything(ana)
    for node in others:
        node.start()
    cluster.wait_complete()
    wait_until(lambda: has_everything(far), "the changes have reached the others", 90)
    wait_until(lambda: app.at(others[1].url).getSong(id=a["id"])["song"].get("playCount") == 1, "the play counts")


def test_a_lone_node_that_was_off_does_not_answer_not_found(cluster, next_tune):
    first, second, stale = cluster.grow(3)
    [song] = upload(cluster, next_tune, "A")
    app = new_app(first, "ben")
    wait_signed_in(app, cluster.nodes)
    ana = User.create(first, "ana")
    there = ana.at(stale)
    stale.stop()
    playlist = ana.new_playlist("Mix", [song])
    ana.do("PUT", f"/songs/{song['id']}/star")
    app.star(id=song["id"])
    first.kill()
    second.kill()
    stale.start()

    for path in ["/playlists", f"/playlists/{playlist['id']}", "/me/songs", "/me/annotations", "/me/export"]:
        assert_problem(there.request("GET", path), 503, "unavailable")
    app = app.at(stale.url)
    assert app.raw("getStarred2").status_code == 503
    assert ids(app.getRandomSongs()["randomSongs"]["song"]) == [song["id"]]
    # What it takes now is not all that there is.
    app.star(artistId=app.getArtists()["artists"]["index"][0]["artist"][0]["id"])
    assert app.raw("getStarred2").status_code == 503


@pytest.mark.real_timeouts
def test_a_command_that_cannot_be_retried_avoids_a_node_that_is_cut_off(cluster, next_tune, tmp_path):
    home, *others = cluster.grow(3, through_a_way=True)
    [song] = upload(cluster, next_tune, "A")
    ana = User.create(home, "ana")
    for node in others:
        ana.at(node)
    listed = tmp_path / "Mix.m3u"
    listed.write_text(f"#EXTINF:1,{song['artist']} - {song['title']}\nA.mp3\n")
    for node in cluster.nodes:
        home.token_file.with_name(node.token_file.name).write_text(ana.token)
    with Partition([home], others):
        wait_until(lambda: ana.request("GET", "/playlists") is not None
                   and ana.request("GET", "/readyz").headers.get("Kadenza-Quorum") == "false", "it is cut off", 90)
        result = home.cli("playlist", "import", listed, "--server", ",".join(node.url for node in cluster.nodes))
        assert result.returncode == 0, result.stderr
        assert [playlist["name"] for playlist in ana.at(others[0]).items("/playlists")] == ["Mix"]


@pytest.mark.real_timeouts
def test_the_proxy_leaves_its_only_given_node_when_that_is_cut_off(cluster, next_tune, tmp_path):
    home, *others = cluster.grow(3, through_a_way=True)
    [song] = upload(cluster, next_tune, "A")
    app = new_app(home, "ben")
    wait_signed_in(app, cluster.nodes)
    with Partition([home], others):
        wait_until(lambda: app.raw("star", id=song["id"]).headers.get("Kadenza-Replicated") == "false", "it is cut off")
        assert User(home).request("GET", "/readyz").headers["Kadenza-Quorum"] == "false"
        proxy = Proxy(tmp_path, [home.url])
        try:
            through = app.at(proxy.url)
            assert through.raw("star", id=song["id"]).headers["Kadenza-Replicated"] == "false"
            wait_until(lambda: "Kadenza-Replicated" not in through.raw("setRating", id=song["id"], rating=3).headers,
                       "the proxy uses a node with a quorum", 90)
        finally:
            proxy.stop()
        assert app.at(others[0].url).getSong(id=song["id"])["song"]["userRating"] == 3


def test_a_shared_playlist_of_the_second_release_stays_listed(new_node, second_released_binary):
    cluster = Cluster(functools.partial(new_node, binary=second_released_binary))
    first, second = cluster.grow(2)
    ana, ben = User.create(second, "ana"), User.create(second, "ben")
    before = ana.new_playlist("Before", visibility="shared")

    def names(user):
        return [playlist["name"] for playlist in user.items("/playlists")]

    cluster.upgrade()
    ana.at(first).new_playlist("After", visibility="shared")
    assert sorted(names(ben)) == sorted(names(ben.at(first))) == ["After", "Before"]
    ana.edit(before, visibility="private")
    assert names(ben.at(first)) == ["After"]
