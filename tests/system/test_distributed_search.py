# SPDX-License-Identifier: AGPL-3.0-or-later
"""Search through nodes that index only a part of the library."""
import itertools
import json
import random
import re
import shutil
from pathlib import Path

import pytest
from cluster import Cluster, Stopped
from kadenza import wait_until
from subsonic import new_app, wait_signed_in

SHARDS = 256
PARTIAL = ("--search-index", "0")
# Tiers that join or split words by each node's own vocabulary: docs/guides/search.md.
RESPACED_RANKS = {56, 55, 54, 13, 12, 11}


def index_of(node):
    return node.json("/network")["search"]


def wait_sharded(nodes, replicas):
    def settled():
        indexes = [index_of(node) for node in nodes]
        return (all(0 < index["indexed"] < SHARDS and not index["building"] for index in indexes)
                and sum(index["indexed"] for index in indexes) == replicas * SHARDS)

    wait_until(settled, "each shard is indexed by its own nodes alone", 180)


def complete(node, words, **parameters):
    """On a busy machine a node can miss the deadline, which makes the results partial."""
    return wait_until(lambda: not (page := node.search(words, **parameters))["partial"] and page,
                      f"{node.name} has complete results for {words!r}")


def all_pages(nodes, words, limit):
    """Each page through the next node."""
    hits, cursor = [], {}
    for node in itertools.cycle(nodes):
        page = complete(node, words, limit=limit, **cursor)
        hits += [(hit["score"], hit["id"], hit["highlights"]) for hit in page["songs"]]
        if not page["next"]:
            return hits
        cursor = {"cursor": page["next"]}


def finds_exactly(nodes, words, songs):
    ids = sorted(song["id"] for song in songs)
    for node in nodes:
        wait_until(lambda node=node: sorted(hit[1] for hit in all_pages([node], words, 5)) == ids,
                   f"{node.name} finds {len(songs)} songs for {words!r}")


@pytest.mark.real_timeouts
def test_two_nodes_with_half_an_index_each(new_node, next_tune):
    cluster = Cluster(new_node)
    first = cluster.add(*PARTIAL, "--replicas", "1", "--write-quorum", "1")
    second = cluster.add(*PARTIAL)
    nodes = [first, second]
    wait_sharded(nodes, replicas=1)
    songs = [first.stored(next_tune(title=f"Heron {number}", artist="Copper Finch")) for number in range(24)]
    for words in ("heron", "herom", "her cop", "heron zzqx", "copperfinch"):
        finds_exactly(nodes, words, songs)
    assert all_pages(nodes, "heron", 5) == all_pages([first], "heron", 100)
    assert [artist["name"] for artist in complete(first, "finch", songs=0)["artists"]] == ["Copper Finch"]

    shares = {node.name: index_of(node)["indexed"] for node in nodes}
    assert {node["name"]: node["shards"] for node in complete(first, "heron")["nodes"]} == shares
    wait_until(lambda: second.name in first.cli("search", "--nodes", "heron").stdout, "the command names it")
    assert f"{shares[first.name]} of 256 shards" in first.cli("network").stdout
    wait_until(lambda: {node["name"]: node["search_shards"] for node in first.json("/network")["nodes"]} == shares,
               "the other node's share is shown")

    app = new_app(first, "ana")
    with Stopped(second):
        page = first.search("heron", limit=100)
        assert (page["partial"], page["partial_reason"]) == (True, "nodes_unavailable")
        assert len(page["songs"]) == index_of(first)["songs"]
        own = {hit["id"] for hit in page["songs"]}
    theirs = [song for song in songs if song["id"] not in own]
    finds_exactly(nodes, "heron", songs)

    corrected, removed = (theirs or songs)[0], (theirs or songs)[-1]
    assert first.request("PATCH", f"/songs/{corrected['id']}", json={"title": "Quokka"}).ok
    assert corrected["id"] not in [hit["id"] for hit in first.search("heron", limit=100)["songs"]]
    finds_exactly(nodes, "quokka", [corrected])
    assert first.request("DELETE", f"/songs/{removed['id']}").ok
    finds_exactly(nodes, "heron", [song for song in songs if song not in (corrected, removed)])

    second.kill()
    assert app.search3(query="heron")["searchResult3"]["partialReason"] == "nodes_unavailable"


def labelled_library():
    """The tags and queries of the relevance test, and other songs that share their words."""
    source = (Path(__file__).parents[1] / "unit/services/search/relevance_test.cpp").read_text()
    table = source.partition("kLabelledSongs[] = {")[2].partition("\n};")[0]
    songs, queries = [], []
    for entry in re.findall(r"\{(.*?)\},", table, re.DOTALL):
        title, artist, album, genre, composer, year, typed = json.loads("[" + re.sub(r'"\s+"', "", entry) + "]")
        songs.append({"title": title, "artist": artist, "album": album, "genre": genre, "year": year,
                      "composers": [composer] if composer else []})
        queries += typed.split("|")
    chance = random.Random(1)
    words = "Night Paper River Road Love The Copper Tin Prelude Seven Summer Part 2 3 Wake Live Bridge Песня".split()
    for song in list(songs):
        for _ in range(3):
            songs.append(song | {"title": " ".join(chance.sample(words, 3)), "composers": []})
    return songs, [*queries, "night", "r", "rivr", "the", "love road zzqx"]


def listed(app, words):
    def attempt():
        result = app.search3(query=words, songOffset=2, songCount=50)["searchResult3"]
        return "partialReason" not in result and [result.get("song", [])]

    return [song["id"] for song in wait_until(attempt, f"complete results for {words!r}")[0]]


def assert_like_one_index(nodes, whole, queries, app):
    differing = []
    for number, words in enumerate(queries):
        turn = nodes[number % len(nodes):] + nodes[:number % len(nodes)]
        expected = all_pages([whole], words, 100)
        found = all_pages(turn, words, 7)
        if found != expected:
            differing.append(words)
            assert any(hit[0] >> 44 in RESPACED_RANKS for hit in found + expected), words
            assert ([hit for hit in found if hit[0] >> 44 > max(RESPACED_RANKS)]
                    == [hit for hit in expected if hit[0] >> 44 > max(RESPACED_RANKS)]), words
        elif number % 5 == 0:
            assert listed(app.at(turn[0].url), words) == [hit[1] for hit in expected[2:52]], words
    assert len(differing) <= len(queries) // 20, differing


@pytest.mark.timeout(900)
def test_ten_partial_indexes_answer_like_one_while_two_nodes_die_and_one_joins(new_node, next_tune):
    cluster = Cluster(new_node)
    nodes = [cluster.add(*PARTIAL) for _ in range(10)]
    whole = cluster.add("--no-replicas")  # nobody asks a node that stores nothing
    wait_sharded(nodes, replicas=3)
    songs, queries = labelled_library()
    for tags in songs:
        song = nodes[0].stored(next_tune(title=tags["title"], artist=tags["artist"], album=tags["album"]))
        credits = {"year": tags["year"], "genres": [tags["genre"]], "composers": tags["composers"]}
        assert nodes[0].request("PATCH", f"/songs/{song['id']}", json=credits).ok

    def rows(node):
        return {song["id"]: song for song in node.json("/songs", limit=500)["items"]}

    for node in cluster.nodes:
        wait_until(lambda node=node: rows(node) == rows(nodes[0]), f"{node.name} has every row")
    app = new_app(nodes[0], "ana")
    wait_signed_in(app, nodes)
    assert_like_one_index(nodes, whole, queries, app)
    assert index_of(whole)["indexed"] == SHARDS

    nodes.pop().kill()
    nodes.pop().kill()
    nodes.append(cluster.add(*PARTIAL))
    wait_signed_in(app, nodes[-1:])
    assert_like_one_index(nodes, whole, queries, app)


def test_a_node_without_its_index_searches_through_the_others(new_node, next_tune):
    cluster = Cluster(new_node)
    first = cluster.add("--replicas", "1", "--write-quorum", "1")
    second = cluster.add(*PARTIAL)
    songs = [first.stored(next_tune(title=f"Heron {number}")) for number in range(12)]
    finds_exactly([second], "heron", songs)
    assert second.stop() == 0
    shutil.rmtree(second.data / "search")
    finds_exactly([second.start()], "heron", songs)
    wait_until(lambda: first.search("heron")["nodes"] == [], "the whole index needs no other node")
