# SPDX-License-Identifier: AGPL-3.0-or-later
"""The stored data of two nodes in named zones: fetched lyrics and artists, an index of lyrics, a playlist whose removed
song another copy replaces, and what a listener hides.
"""
import contextlib
import time

import compatibility
from fixtures import mp3
from kadenza import wait_until
from machines import wait_connected
from metadata_services import MetadataServices, png
from released_attic import as_listener
from released_pair import started_pair, wait_analysed, write_archive
from test_lyrics_search import with_lyrics
from test_metadata import BIOGRAPHIES, LRC, RED, info_of, lyrics_of

ZONES = {"owner": "home", "friend": "studio"}
HIDDEN = {"only_mine": False, "people": ["bob"], "folders": []}
SEARCHES = ("/search?q=ferry+leaves&in=lyrics", "/search?q=1990s")


@contextlib.contextmanager
def configured(nodes):
    """Gives the nodes their zones, and the first one empty stand-ins for the public services on its own loopback."""
    with nodes[0].host.call(MetadataServices) as services:
        nodes[0].options += services.options()
        for node in nodes:
            node.options += ["--zone", ZONES[node.name]]
        yield services


def zones(node):
    return {card["name"]: card.get("zone") for card in node.json("/safety")["nodes"]}


def observe(nodes, paths):
    def served(user):
        wait_until(lambda: all(user.get(path)["songs"] for path in SEARCHES), "the indexes are open")
        return {path: compatibility.content(user, path) for path in (*paths, *SEARCHES)}

    wait_connected(nodes)
    return {node.name: as_listener(node, served) for node in nodes}


def write_songs(node):
    """Two copies of an album, and a song with lyrics in its tags."""
    def copy(artist, seed):
        return [node.stored(mp3.tune(seed + track, 2, title=title, artist=artist, album="Uno", track=track))
                for track, title in enumerate(("Tren", "Sal", "Mar"), 1)]

    node.stored(with_lyrics(mp3.tune(30, title="Crossing", artist="Cy", year=1994), "Oh\nThe ferry leaves at dawn"))
    return copy("Aña", 10), copy("Ana", 20)


def write_listener(user, removed, copy, hidden):
    """Returns the paths that show what it has fetched and changed."""
    playlist = user.new_playlist("Replaced", [removed])
    for song in (copy, hidden):
        lyrics_of(user, song)
    for language in BIOGRAPHIES:
        info_of(user, copy, lang=language)
    user.do("PUT", f"/songs/{hidden['id']}/fetched-lyrics/hidden")
    assert user.do("PATCH", "/me/hidden", HIDDEN) == HIDDEN
    artist = f"/artists/{copy['artist_id']}"
    return [f"/playlists/{playlist['id']}", "/me/hidden", f"{artist}/fetched-picture",
            *(f"{artist}/fetched-info?lang={language}" for language in BIOGRAPHIES),
            *(f"/songs/{song['id']}/fetched-lyrics" for song in (copy, hidden))]


def record(hosts, binary, archive_path):
    """Writes the archive; returns the section of the record."""
    owner, friend = nodes = started_pair(hosts, binary, "--friend", "bob")
    with configured(nodes) as services:
        for title in ("Tren", "Sal"):
            services.add_lyrics(title, "Ana", 2, synced=LRC)
        services.add_artist("Ana", ["Uno"], BIOGRAPHIES, picture=png(RED))
        for node in nodes:
            assert node.stop() == 0
            node.start()
        wait_connected(nodes)
        (removed, *_), (copy, hidden, _) = write_songs(owner)
        assert owner.request("POST", "/users", json=compatibility.USER).ok
        paths = as_listener(owner, lambda user: write_listener(user, removed, copy, hidden))
        assert owner.request("DELETE", f"/songs/{removed['id']}").ok
        wait_until(lambda: friend.request("POST", "/session", json=compatibility.USER).ok, "the friend knows the user")
        wait_until(lambda: friend.json("/totals")["songs"] == 6, "the friend knows of the removal")
        wait_until(lambda: zones(owner) == zones(friend) == ZONES, "the zones are known")
        wait_analysed(nodes)
        section = {"paths": paths, "served": observe(nodes, paths), "time": int(time.time())}
        for served in section["served"].values():
            assert [entry["song"]["id"] for entry in served[paths[0]]["entries"]] == [copy["id"]]
            assert [served[path]["state"] for path in paths[3:]] == ["found", "found", "found", "hidden"]
        write_archive(nodes, archive_path)
    return section
