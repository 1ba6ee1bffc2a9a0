# SPDX-License-Identifier: AGPL-3.0-or-later
"""A line of the lyrics finds its song."""
import functools
import io
import shutil

from cluster import Cluster
from kadenza import assert_problem, wait_until
from mutagen.id3 import ID3, USLT
from subsonic import new_app
from test_distributed_search import PARTIAL, complete, wait_sharded

ALONE = ("--replicas", "1", "--write-quorum", "1")


def with_lyrics(tune, text):
    file = io.BytesIO(tune)
    tags = ID3(file)
    tags.add(USLT(encoding=3, lang="eng", text=text))
    file.seek(0)
    tags.save(file)
    return file.getvalue()


def finds_lines(nodes, words, expected):
    """`expected` is {song id: line}."""
    for node in nodes:
        def found(node=node):
            page = node.search(words, **{"in": "lyrics", "songs": 50})
            return not page["partial"] and {hit["id"]: hit["line"] for hit in page["songs"]} == expected

        wait_until(found, f"{node.url} finds {len(expected)} songs for {words!r}")


def verses(node, next_tune, count):
    lines = [f"The ferry leaves at dawn, verse {number}" for number in range(count)]
    return {node.stored(with_lyrics(next_tune(), f"Oh\n{line}\nOh"))["id"]: line for line in lines}


def test_embedded_lyrics_and_lrc_files(new_node, next_tune, tmp_path):
    node = new_node(standalone=True)
    (tmp_path / "a.mp3").write_bytes(with_lyrics(next_tune(title="Embedded"), "Oh\nAñoro the ferry <at> dawn"))
    (tmp_path / "b.mp3").write_bytes(next_tune(title="Beside"))
    (tmp_path / "b.lrc").write_text("[00:00.10]Lanterns on the pier\n[00:00.50]Wait for the ferry\n")
    (tmp_path / "c.mp3").write_bytes(next_tune(title="The Ferry"))
    node.cli_json("upload", tmp_path)
    ids = {song["title"]: song["id"] for song in node.json("/songs")["items"]}
    expected = {ids["Embedded"]: "Añoro the ferry <at> dawn", ids["Beside"]: "Wait for the ferry"}
    finds_lines([node], "the ferry", expected)
    [hit] = node.search("ferry at daw", grouped="true", **{"in": "lyrics"})["songs"]
    assert hit["highlights"] == [{"field": "line", "offset": 10, "length": 15}]

    [named] = wait_until(lambda: node.search("the ferry")["songs"], "the name is found")
    assert (named["title"], "line" in named) == ("The Ferry", False)
    assert named["score"] > hit["score"]
    printed = node.cli("search", "the", "ferry").stdout
    assert printed.index("The Ferry") < printed.index("In the lyrics") < printed.index("Wait for the ferry")
    assert "Left out: zzqx" in node.cli("search", "ferry", "zzqx").stderr
    assert not new_app(node, "ana").search3(query="lanterns on the pier")["searchResult3"].get("song")
    for parameters in ({"in": "covers"}, {"in": "lyrics", "cursor": "x"}):
        assert_problem(node.get("/search", params={"q": "ferry", **parameters}), 400, "invalid_argument")

    assert node.request("PUT", f"/songs/{ids['Beside']}/lyrics", data=b"Gulls above the pier").ok
    assert node.search("lanterns", **{"in": "lyrics"})["songs"] == []
    assert node.request("DELETE", f"/songs/{ids['Embedded']}").ok
    finds_lines([node], "the ferry", {})
    finds_lines([node], "the pier", {ids["Beside"]: "Gulls above the pier"})
    assert node.stop() == 0
    shutil.rmtree(node.data / "search")
    finds_lines([node.start()], "the pier", {ids["Beside"]: "Gulls above the pier"})


def test_a_whole_index_keeps_the_lyrics_of_a_node_that_is_off(new_node, next_tune):
    cluster = Cluster(new_node)
    first, second = cluster.add(*ALONE), cluster.add()
    expected = verses(first, next_tune, 12)
    finds_lines([first, second], "ferry leaves at dawn", expected)
    first.kill()
    page = second.search("ferry leaves at dawn", **{"in": "lyrics"})
    assert {hit["id"]: hit["line"] for hit in page["songs"]} == expected


def test_partial_indexes(new_node, next_tune):
    cluster = Cluster(new_node)
    nodes = first, second = cluster.add(*PARTIAL, *ALONE), cluster.add(*PARTIAL)
    wait_sharded(nodes, replicas=1)
    expected = verses(first, next_tune, 24)
    finds_lines(nodes, "ferry leaves at dawn", expected)
    assert len(complete(first, "ferry leaves", **{"in": "lyrics"})["nodes"]) == 2
    page = complete(first, "ferry leaves", **{"in": "lyrics", "songs": 3})
    assert (len(page["songs"]), page["next"]) == (3, None)
    assert complete(second, "tune zzqx")["dropped"] == ["zzqx"]

    changed = dict.fromkeys(list(expected)[:8], "Gulls above the pier")
    for song, text in changed.items():
        assert second.request("PUT", f"/songs/{song}/lyrics", data=text.encode()).ok
    finds_lines(nodes, "above the pier", changed)
    finds_lines(nodes, "ferry leaves at dawn", {song: expected[song] for song in expected.keys() - changed})
    second.kill()
    assert first.search("ferry leaves", **{"in": "lyrics"})["partial_reason"] == "nodes_unavailable"


def test_partial_indexes_gain_the_lyrics_with_their_upgrade(new_node, next_tune, pre_zones_released_binary):
    cluster = Cluster(functools.partial(new_node, binary=pre_zones_released_binary))
    nodes = [cluster.add(*PARTIAL, *ALONE), cluster.add(*PARTIAL)]
    wait_sharded(nodes, replicas=1)
    expected = verses(nodes[0], next_tune, 24)
    cluster.upgrade()
    finds_lines(nodes, "ferry leaves at dawn", expected)
    for node in nodes:
        wait_until(lambda node=node: len(complete(node, "tune", limit=50)["songs"]) == 24, "names are found")
