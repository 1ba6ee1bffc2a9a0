# SPDX-License-Identifier: AGPL-3.0-or-later
"""Base play counts and dates added: through every node and API, and in backups."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster import Cluster
from fixtures import mp3
from kadenza import wait_until
from listening import User
from subsonic import ACCOUNT_PASSWORD, new_app, wait_signed_in

PLAYED = 1_600_000_000_000
LAST_PLAYED = "2020-09-13T12:26:40.000Z"
ADDED = {"A": "2015-01-01T00:00:00.000Z", "B": "2011-01-01T00:00:00.000Z", "C": "2013-01-01T00:00:00.000Z"}


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def fill(node):
    """One album for each song."""
    return {title: node.stored(mp3.tune(number, title=title, artist="Ana", album=title))
            for number, title in enumerate(ADDED, 1)}


def history_of(songs):
    """B was played 40 times, of which one play is known, and C 7 times."""
    more = {"B": {"plays": [PLAYED], "base_count": {"plays": 40, "included": 1, "last_played": LAST_PLAYED}},
            "C": {"base_count": {"plays": 7, "included": 0, "last_played": None}}}
    return {"format": "kadenza-personal-data", "version": 1, "songs": [
        {"id": song["id"], "title": title, "artist": "Ana", "album": title, "added": ADDED[title]} | more.get(title, {})
        for title, song in songs.items()]}


def admin_of(node):
    return User(node, node.token)


def dates(node):
    return [(song["title"], song.get("date_added")) for song in node.json("/songs", order="newest")["items"]]


def counts(user, kind="songs"):
    return [(item["title"], item["annotation"]["plays"]) for item in user.items(f"/me/{kind}", order="frequent")]


IMPORTED_DATES = [(title, ADDED[title]) for title in "ACB"]


def test_an_import_shows_through_every_node_and_can_be_repeated_there(cluster):
    home, other = cluster.grow(2)
    songs = fill(home)
    history = history_of(songs)
    app = new_app(home, "ben")
    wait_signed_in(app, cluster.nodes)
    ben = User(home, User(home).do("POST", "/session", {"user": "ben", "password": ACCOUNT_PASSWORD})["token"], "ben")

    report = ben.do("POST", "/me/import", history)
    assert (report["play_counts"], report["plays"], report["dates_added"]) == (2, 1, 0)
    assert dates(home) == [(title, None) for title in "CBA"]
    assert admin_of(home).do("POST", "/me/import", history)["dates_added"] == 3
    wait_until(lambda: dates(other) == IMPORTED_DATES, "the other node has the dates")
    assert [album["title"] for album in other.json("/albums", order="newest")["items"]] == list("ACB")
    assert other.json(f"/songs/{songs['B']['id']}")["first_stored"] == songs["B"]["first_stored"]

    far = ben.at(other)
    for user in (far, admin_of(other)):
        report = user.do("POST", "/me/import", history)
        assert (report["play_counts"], report["plays"], report["dates_added"]) == (0, 0, 0)
    assert far.get("/me/plays")["total"] == 1
    far.play(songs["B"], PLAYED + 1000)
    assert counts(far) == counts(ben, "albums") == [("B", 41), ("C", 7)]

    far.do("PUT", f"/songs/{songs['A']['id']}/star")
    assert set(far.get("/me/annotations", played=1)["songs"]) == {songs["A"]["id"], songs["B"]["id"]}

    app = app.at(other.url)
    assert [(album["name"], album["created"], album.get("playCount", 0))
            for album in app.getAlbumList2(type="newest")["albumList2"]["album"]] == [
                ("A", ADDED["A"], 0), ("C", ADDED["C"], 7), ("B", ADDED["B"], 41)]
    song = app.getAlbum(id=app.getAlbumList2(type="frequent")["albumList2"]["album"][0]["id"])["album"]["song"][0]
    assert (song["title"], song["created"], song["playCount"]) == ("B", ADDED["B"], 41)


def test_imports_through_two_nodes_at_once_take_turns(cluster):
    nodes = cluster.grow(2)
    ids = [song["id"] for song in fill(nodes[0]).values()]
    wait_until(lambda: len(dates(nodes[1])) == len(ids), "both nodes have the songs")
    for size in (1, 3):  # the first imports create the playlists, the next ones complete them
        backup = {"format": "kadenza-personal-data", "version": 1, "songs": [{"id": song} for song in ids],
                  "playlists": [{"name": f"List {number}", "songs": ids[:size]} for number in range(10)]}
        with ThreadPoolExecutor(2) as pool:
            imports = [pool.submit(admin_of(node).do, "POST", "/me/import", backup) for node in nodes]
        assert sorted(one.result()["playlists"] for one in imports) == [0, 10]
        assert [one["song_count"] for one in admin_of(nodes[0]).items("/playlists")] == [size] * 10


def lose_database(node):
    assert node.stop() == 0
    for file in node.data.glob("library.db*"):
        file.unlink()
    node.start()


def test_many_dates_share_a_sidecar_from_which_they_are_restored(new_node):
    node = new_node()
    songs = [node.stored(mp3.tune(number, title=str(number), artist="Ana", album="X")) for number in range(1, 41)]
    for month in (3, 2, 1):
        dated = [{"id": song["id"], "added": f"{1991 + index % 30}-{month:02}-{index // 30 + 1:02}T00:00:00Z"}
                 for index, song in enumerate(songs)]
        backup = {"format": "kadenza-personal-data", "version": 1, "songs": dated}
        assert admin_of(node).do("POST", "/me/import", backup)["dates_added"] == len(songs)
        if month == 3:
            [corrupt] = node.data.glob("blobs/dates/*/*")
            assert len(list(node.data.glob("blobs/amendments/*/*"))) <= 1  # of the row that is announced to other nodes
    corrupt.write_bytes(corrupt.read_bytes()[:-1])
    before = dates(node)
    # The first recovery merges the two readable files, and the second has only the result.
    for _ in range(2):
        lose_database(node)
        wait_until(lambda: dates(node) == before, "the dates are restored")
        assert corrupt.exists() and len(list(node.data.glob("blobs/dates/*/*"))) == 2


def test_a_backup_and_a_rebuilt_database_keep_both(new_node):
    home, other = new_node(), new_node()
    admin_of(home).do("POST", "/me/import", history_of(fill(home)))
    fill(other)
    exported = admin_of(home).get("/me/export")
    admin_of(other).do("POST", "/me/import", exported)
    assert admin_of(other).get("/me/export") == exported

    lose_database(other)
    wait_until(lambda: dates(other) == IMPORTED_DATES, "the dates are restored")
    wait_until(lambda: counts(admin_of(other)) == [("B", 40), ("C", 7)], "the counts are restored")
