# SPDX-License-Identifier: AGPL-3.0-or-later
"""Whose music is shown, and what radios and mixes offer while friends come and go."""
import shutil
from types import SimpleNamespace

import pytest
from cluster import Cluster, id_of, invite, usable_members
from fixtures import mp3
from kadenza import wait_until
from listening import User, ids
from retention.world import wait_for_none
from subsonic import ACCOUNT_PASSWORD, new_app, wait_signed_in
from test_account_identity import stores
from test_folders import folder
from test_grouping import SEEDS, app_albums, rip

SHOWN = {"grouped": "true", "shown": "true"}
LISTS_SECONDS = 240  # a node rereads the folders' lists after 50 times as long as the last reading took


def paged(user, path, **params):
    """Two at a time, so that hidden items lie between the pages."""
    page = user.get(path, limit=2, **SHOWN, **params)
    items = page["items"]
    while page["next"]:
        page = user.get(path, limit=2, cursor=page["next"], **SHOWN, **params)
        items += page["items"]
    return items


def values(items, *names):
    return sorted(tuple(item[name] for name in names) if names[1:] else item[names[0]] for item in items)


def hide(user, **change):
    return user.do("PATCH", "/me/hidden", {"only_mine": False, "people": [], "folders": []} | change)


def scan(user, root, *options):
    wait_until(lambda: "problem" not in folder(user.node, "add", root, "--owner", user.name, *options), "a scan")


def wait_songs(users, count):
    wait_until(lambda: all(user.get("/totals")["songs"] == count for user in users), f"all nodes list {count} songs")


def stored_mixes(user, nodes):
    """A request gives up storing them after two seconds, and the next one makes them anew."""
    def once_stored():
        is_stored = all(stores(node, '"library_songs"') for node in nodes)
        mixes = user.get("/me/mixes")
        return is_stored and mixes

    return wait_until(once_stored, "the day's mixes are stored")


def own_album(root, artist, album, tracks=3, **tags):
    """Its titles are on no other album."""
    (root / artist / album).mkdir(parents=True)
    for track in range(1, tracks + 1):
        tune = mp3.tune(next(SEEDS), 4, title=f"{album} {track}", artist=artist, album=album, track=track, **tags)
        (root / artist / album / f"{track}.mp3").write_bytes(tune)


@pytest.fixture(scope="module")
def world(new_module_node, tmp_path_factory):
    """Bob comes first. Ana has another version of one of his albums, and the very files of half of another."""
    root = tmp_path_factory.mktemp("folders")
    hers, his, extras = root / "ana", root / "bob", root / "extras"
    rip(his, "Bjork", "Tides (Deluxe Edition)", 4, 5, genre="Pop")
    own_album(his, "Bjork", "Glacier", genre="Pop")
    own_album(his, "Cobalt", "Shared", 4, genre="Rock", year=1999)
    own_album(his, "Drums", "Loud", genre="Metal")
    own_album(extras, "Eagles", "Nest", genre="Country")
    rip(hers, "Björk", "Tides", genre="Pop", year=1993)
    own_album(hers, "Anvils", "Quiet", genre="Folk", year=2001)
    for name in ("1.mp3", "2.mp3"):
        (hers / "Cobalt" / "Shared").mkdir(parents=True, exist_ok=True)
        shutil.copy(his / "Cobalt" / "Shared" / name, hers / "Cobalt" / "Shared")
    for name, place in (("Solo", hers), ("Stray", his)):
        (place / f"{name}.mp3").write_bytes(mp3.tune(next(SEEDS), 4, title=f"{name} tune", artist=name))
    nodes = Cluster(new_module_node).grow(2)
    ana, bob = (User.create(node, name, "uploader") for node, name in zip(nodes, ("ana", "bob")))
    scan(bob, his)
    scan(bob, extras, "--browsable", "--label", "Extras")
    wait_songs((ana, bob), 18)
    scan(ana, hers)
    wait_songs((ana, bob), 25)
    lone = User.create(new_module_node(standalone=True), "ana", "uploader")
    scan(lone, shutil.copytree(hers, root / "lone"))
    hide(ana, only_mine=True)
    wait_until(lambda: ana.get("/totals", **SHOWN)["songs"] == 9, "her folder's list has been read", LISTS_SECONDS)
    return SimpleNamespace(ana=ana, bob=bob, lone=lone)


@pytest.mark.parametrize("change", [{"only_mine": True}, {"people": ["bob"]}])
def test_only_mine_is_what_a_lone_node_lists(world, change):
    ana, lone = world.ana, world.lone
    hide(ana, **change)
    for path, names, queries in [
        ("/albums", ("id", "title"), [{"order": order} for order in ("newest", "title", "artist", "year", "random")]),
        ("/albums", ("id",), [{"genre": "Pop"}, {"genre": "Metal"}, {"order": "year", "from": 1990, "to": 2000}]),
        ("/songs", ("title",), [{"order": order} for order in ("newest", "title", "random")]),
        ("/songs", ("title",), [{"genre": "Pop"}, {"genre": "Rock", "order": "random"}]),
        ("/artists", ("album_count", "song_count"), [{}, {"album_artists": "true"}]),
        ("/genres", ("name", "album_count", "song_count"), [{}]),
    ]:
        for query in queries:
            hers, alone = (values(paged(user, path, **query), *names) for user in (ana, lone))
            assert hers == alone, (path, query)
    assert values(paged(ana, "/albums"), "title") == ["Quiet", "Shared", "Tides"]
    counts = ("songs", "albums", "artists", "genres", "contributors")
    assert values([ana.get("/totals", **SHOWN)], *counts) == values([lone.get("/totals")], *counts)
    assert ana.get("/genres/Rock", **SHOWN)["song_count"] == 2
    [tides] = ana.items("/albums", genre="Pop", **SHOWN)
    artist = ana.get(f"/artists/{tides['artist_id']}", **SHOWN)
    assert (ids(artist["albums"]), artist["song_count"]) == ([tides["id"]], 3)
    assert values(paged(ana, "/songs", artist=artist["id"]), "title") == ["Harbour", "Lantern", "Meadow"]


def test_suggestions_have_only_shown_music(world):
    ana = world.ana
    hide(ana, only_mine=True)
    mine = set(values(paged(ana, "/songs"), "title"))
    [loud] = ana.items("/albums", genre="Metal")
    assert set(values(ana.items("/me/shuffle"), "title")) == mine
    assert set(values(ana.items(f"/albums/{loud['id']}/similar"), "title")) == mine
    mixes = ana.items("/me/mixes")
    assert mixes and all(mix["kind"] != "friend" and set(values(mix["songs"], "title")) <= mine for mix in mixes)
    assert ana.items("/me/unplayed-albums") == []
    hide(ana)
    assert "friend" in values(ana.items("/me/mixes"), "kind") and ana.items("/me/unplayed-albums")


def test_search_offers_the_other_hits_separately(world):
    ana = world.ana
    hide(ana, only_mine=True)
    wait_until(lambda: len(ana.get("/search", q="shared")["songs"]) == 4, "the songs are indexed")
    found = ana.get("/search", q="shared", **SHOWN)
    assert values(found["songs"], "title") == ["Shared 1", "Shared 2"]
    assert values(found["hidden"]["songs"], "title") == ["Shared 3", "Shared 4"]
    found = ana.get("/search", q="bjork", albums=1, **SHOWN)
    assert (values(found["albums"], "title"), values(found["hidden"]["albums"], "title")) == (["Tides"], ["Glacier"])
    assert "hidden" not in ana.get("/search", q="bjork")
    assert "hidden" not in world.bob.get("/search", q="bjork", **SHOWN)


def test_ids_playlists_apps_and_other_listeners_ignore_it(world):
    ana, app = world.ana, new_app(world.ana.node, "eva")
    hide(ana, only_mine=True)
    [loud] = ana.items("/albums", genre="Metal")
    songs = ana.get(f"/albums/{loud['id']}", **SHOWN)["songs"]
    assert len(ana.playlist(ana.new_playlist("His", songs))["entries"]) == 3
    assert ids(ana.get(f"/artists/{loud['artist_id']}", **SHOWN)["albums"]) == [loud["id"]]
    assert len(paged(ana, "/songs", artist=loud["artist_id"])) == 3
    assert loud["id"] in ids(paged(ana, "/albums", added_by="bob"))
    assert len(ana.items("/albums", grouped="true")) == len(paged(world.bob, "/albums")) == 6

    def in_app():
        return (ids(app_albums(app)), len(app.getRandomSongs(size=500)["randomSongs"]["song"]),
                len(app.getSimilarSongs2(id=songs[0]["id"], count=500)["similarSongs2"]["song"]))

    before = in_app()
    eva = User(ana.node, User(ana.node).do("POST", "/session", {"user": "eva", "password": ACCOUNT_PASSWORD})["token"])
    hide(eva, only_mine=True)
    assert paged(eva, "/albums") == [] and eva.items("/me/shuffle") == [] and in_app() == before


def test_a_browsable_folder_is_hidden_alone_and_on_every_node(world):
    ana = world.ana
    [extras] = wait_until(lambda: ana.items("/directories"), "the folder is browsable")
    hidden = hide(ana, folders=[extras["id"]])
    assert hidden == {"only_mine": False, "people": [], "folders": [extras["id"]]}
    assert ana.do("PATCH", "/me/hidden", {"only_mine": True})["folders"] == hidden["folders"]
    ana.do("PATCH", "/me/hidden", {"only_mine": False})
    for user in (ana, ana.at(world.bob.node)):
        wait_until(lambda: values(paged(user, "/albums"), "title")  # noqa: B023
                   == ["Glacier", "Loud", "Quiet", "Shared", "Tides (Deluxe Edition)"], "only that folder is hidden",
                   LISTS_SECONDS)
    for wrong in ({"people": ["a\nb"]}, {"people": [""]}, {"people": "bob"}, {"folders": ["Extras"]}, {"only_mine": 1},
                  {"people": [f"person{number}" for number in range(200)]}, {"albums": []}):
        assert ana.request("PATCH", "/me/hidden", json=wrong).status_code == 400, wrong
    assert ana.get("/me/hidden") == hidden


def test_new_and_removed_songs_show_at_once(new_node):
    node = new_node(standalone=True)
    ana, bob = (User.create(node, name, "uploader") for name in ("ana", "bob"))
    hide(ana, only_mine=True)
    assert paged(ana, "/songs") == []
    songs = [user.request("POST", "/songs", data=mp3.tune(number, title=f"Tune {number}", artist="Band")).json()["song"]
             for number, user in enumerate([ana, bob, ana])]
    assert values(paged(ana, "/songs"), "title") == ["Tune 0", "Tune 2"]
    ana.do("DELETE", f"/songs/{songs[2]['id']}")
    assert bob.request("POST", "/songs", data=mp3.tune(9, title="Tune 9", artist="Band")).ok
    assert values(paged(ana, "/songs"), "title") == ["Tune 0"] and values(paged(ana, "/artists"), "song_count") == [1]


def test_no_list_offers_a_copy_or_a_song_that_cannot_be_played(new_node, tmp_path):
    hers, his = tmp_path / "ana", tmp_path / "bob"
    rip(hers, "Björk", "Tides", genre="Pop")
    own_album(hers, "Björk", "Quiet", genre="Pop")
    rip(hers, "Björk", "Hits", 1, genre="Pop")
    rip(his, "Bjork", "Tides (Deluxe Edition)", 4, 5, genre="Pop")
    own_album(his, "Bjork", "Glacier", 60, genre="Pop")
    cluster = Cluster(new_node)
    cluster.add("--capacity", "30000")  # room for no song of his
    nodes = cluster.grow(2)
    ana, bob = (User.create(node, name, "uploader") for node, name in zip(nodes, ("ana", "bob")))
    scan(bob, his)
    scan(ana, hers)
    wait_songs((ana, bob), 71)
    app = new_app(ana.node, "eva")
    wait_signed_in(app, nodes)
    seed, end = (next(song for song in ana.items("/songs", limit=500) if (song["title"], song["album"]) == names)
                 for names in (("Harbour", "Tides"), ("Quiet 3", "Quiet")))

    def sonic(count):
        return [match["entry"] for match in app.getSonicSimilarTracks(id=seed["id"], count=count)["sonicMatch"]]

    def lists(count):
        """Those that follow the seed, and the others."""
        path = app.findSonicPath(startSongId=seed["id"], endSongId=end["id"], count=100)["sonicMatch"]
        return ({"sonic": sonic(count), "path": [match["entry"] for match in path[1:]],
                 "app radio": app.getSimilarSongs2(id=seed["id"], count=count)["similarSongs2"]["song"],
                 "radio": ana.items(f"/songs/{seed['id']}/similar", limit=count)},
                {"app shuffle": app.getRandomSongs(size=count)["randomSongs"]["song"],
                 "app genre": app.getRandomSongs(size=count, genre="Pop")["randomSongs"]["song"],
                 "app top": app.getTopSongs(artist="Björk", count=count)["topSongs"]["song"],
                 "shuffle": ana.items("/me/shuffle", limit=count),
                 "top": ana.items(f"/artists/{seed['artist_id']}/top", limit=count),
                 "random": ana.items("/songs", order="random", limit=500)})

    def differences():
        return {name: values(songs, "title") for expected, found in zip((titles - {"Harbour"}, titles), lists(500))
                for name, songs in found.items() if values(songs, "title") != sorted(expected)}

    wait_until(lambda: len(set(values(sonic(500), "title")) - {"Harbour"}) == 66, "all songs are analysed", 180)
    titles = set(values(ana.items("/songs", limit=500), "title"))
    wait_for_none(differences, "his node counts as online, and each list has every track once")
    mixes = stored_mixes(ana, nodes)

    bob.node.kill()
    left = {"Harbour", "Lantern", "Meadow", "Quiet 1", "Quiet 2", "Quiet 3"}
    wait_until(lambda: len(ana.items("/me/shuffle", limit=500)) == len(left), "her node notices")
    for expected, found in zip((left - {"Harbour"}, left), lists(6)):
        for name, songs in found.items():
            assert values(songs, "title") == sorted(expected), name
            assert all(ana.node.audio(song["id"]).ok for song in songs), name
    assert all(ana.node.audio(song["id"]).ok for mix in ana.items("/me/mixes") for song in mix["songs"])

    bob.node.start()
    wait_until(lambda: len(ana.items("/me/shuffle", limit=500)) == len(titles), "his songs are back")

    def has_same_mixes():
        again = ana.get("/me/mixes")
        return ids(again["items"]) == ids(mixes["items"]) or again["day"] != mixes["day"]

    wait_until(has_same_mixes, "the stored mixes are back")
    his.rename(tmp_path / "unplugged")
    bob.node.cli("folder", "scan", "--data", bob.node.data)
    wait_until(lambda: set(values(ana.items("/me/shuffle", limit=500), "title")) == left, "his disk is missed")


def test_a_node_without_audio_offers_what_an_online_replica_has(new_node, tmp_path):
    own_album(tmp_path / "bob", "Bjork", "Glacier")
    cluster = Cluster(new_node)
    replica, source = cluster.grow(2)
    bob = User.create(source, "bob", "uploader")
    scan(bob, tmp_path / "bob")
    entry = cluster.add("--no-replicas")
    bob = bob.at(entry)
    wait_until(lambda: bob.request("GET", "/songs").ok, "the entry node has caught up")
    wait_until(lambda: len(replica.blobs()) >= 3 and len(bob.items("/me/shuffle")) == 3, "the songs have a replica")
    gone = id_of(source)
    replica.stored(mp3.tune(next(SEEDS), title="Upload", artist="Band"))
    source.kill()
    wait_until(lambda: gone not in usable_members(entry), "the entry node notices")
    wait_until(lambda: len(bob.items("/me/shuffle")) == 4, "all four play from the replica")
    replica.kill()
    wait_until(lambda: bob.items("/me/shuffle") == [], "no node has them")


def test_a_days_mixes_stay_when_albums_arrive(new_node):
    nodes = Cluster(new_node).grow(2)
    ana, bob = (User.create(node, name, "uploader") for node, name in zip(nodes, ("ana", "bob")))

    def add(user, artist, album, seconds=4):
        for track in range(1, 4):
            tune = mp3.tune(next(SEEDS), seconds, title=f"{album[:5]} {track}", artist=artist, album=album, track=track)
            assert user.request("POST", "/songs", data=tune).ok

    for name in ("Alder", "Birch", "Cedar", "Elder"):
        add(ana, name, name)
    today = stored_mixes(ana, nodes)
    assert len(today["items"]) == 3

    def check(user):
        """If the stored mixes cannot be read within two seconds, others stand in for that request."""
        wait_until(lambda: (again := user.get("/me/mixes")) == today or again["day"] != today["day"], "the same mixes")

    add(ana, "Hazel", "Hazel")
    add(bob, "Larch", "Larch")
    add(bob, "The Alder", "Alder (Deluxe Edition)", 5)
    wait_songs((ana, bob), 21)
    check(ana)
    check(ana.at(bob.node))
    hide(ana, people=["bob"])
    assert ana.items("/me/mixes")
    hide(ana)
    assert ana.node.stop() == 0
    check(ana.at(ana.node.start()))


def test_every_new_account_has_grouped_apps(new_node):
    cluster = Cluster(new_node)
    first = cluster.add()
    friend = cluster.add(token=invite(first, "--friend", "bob"))
    assert friend.json("/session")["user"] == "bob"
    link = first.request("POST", "/invitations", json={"role": "listener"}).json()
    joined = User(first).do("POST", "/signup", {"code": link["code"], "user": "eva", "password": ACCOUNT_PASSWORD})
    assert first.request("POST", "/users", json={"user": "ida", "password": ACCOUNT_PASSWORD}).ok
    added = User(first).do("POST", "/session", {"user": "ida", "password": ACCOUNT_PASSWORD})
    profiles = [node.json("/me/profile") for node in (first, friend, new_node(standalone=True))]
    profiles += [user.get("/me/profile")
                 for user in (User(first, joined["token"]), User(first, added["token"]), User.create(first, "ana"))]
    assert [profile["grouped"] for profile in profiles] == [True] * 6


def test_it_is_exported_and_imported(world):
    hidden = hide(world.ana, people=["bob"])
    saved = world.ana.get("/me/export")
    eva, ida = (User.create(world.lone.node, name) for name in ("eva", "ida"))
    own = hide(ida, only_mine=True)
    eva.do("POST", "/me/import", saved, dry_run="true")
    assert eva.get("/me/hidden")["people"] == []
    for user in (eva, ida):
        user.do("POST", "/me/import", saved)
    assert (eva.get("/me/hidden"), ida.get("/me/hidden")) == (hidden, own)
    assert eva.request("POST", "/me/import", json=saved | {"hidden": {"people": [1]}}).status_code == 400


def test_homes_played_albums_and_an_artists_top_songs_are_filtered(world):
    ana = world.ana
    songs = {song["title"]: song for song in ana.items("/songs", grouped="true")}
    for title in ("Glacier 1", "Harbour"):
        ana.play(songs[title], 1_700_000_000_000)
    hide(ana, only_mine=True)
    assert len(ana.items("/me/albums", order="recent", grouped="true")) == 2
    assert values(ana.items("/me/albums", order="recent", **SHOWN), "title") == ["Tides"]
    top = ana.items(f"/artists/{songs['Harbour']['artist_id']}/top", played="true", shown="true")
    assert values(top, "title") == ["Harbour"]
