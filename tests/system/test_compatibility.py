# SPDX-License-Identifier: AGPL-3.0-or-later
"""What the last release stored, served and accepted still works. Additions are allowed."""
import json
import tarfile

import compatibility
import pytest
from cluster import Cluster
from compatibility import differences

RECORD = json.loads(compatibility.RECORD.read_text())
# Artists are no longer ordered by their leading articles.
ARTISTS = RECORD["library"]["/artists"]["items"]
ARTISTS[:2] = ARTISTS[1::-1]


@pytest.fixture(params=["standalone", "cluster"])
def released_library(request, new_node):
    node = new_node(start=False) if request.param == "standalone" else Cluster(new_node).add(start=False)
    with tarfile.open(compatibility.LIBRARY) as archive:
        archive.extractall(node.data)
    return node.start()


def test_a_library_of_the_release_opens_whole(released_library):
    node = released_library
    for _ in ("after the migrations", "after a restart"):
        for song in RECORD["library"]["/songs?order=title"]["items"]:
            node.finds(song, song["title"])
        served = {path: compatibility.content(node, path) for path in RECORD["library"]}
        assert list(differences(RECORD["library"], served)) == []
        assert node.stop() == 0
        node.start()
    assert node.request("POST", "/session", json=compatibility.USER).status_code == 201


def test_a_library_of_the_release_recognises_its_songs_and_takes_new_ones(released_library, next_tune):
    node = released_library
    for song in RECORD["library"]["/songs?order=title"]["items"]:
        again = node.upload(node.audio(song["id"]).content).json()
        assert (again["added"], again["same_audio"], again["song"]["id"]) == (False, True, song["id"])
    added = node.stored(next_tune(title="Part 4", artist="The Fixtures", album="Released", track=4, year=1999))
    assert [song["track"] for song in node.json(f"/albums/{added['album_id']}")["songs"]] == [1, 2, 3, 4]


def test_routes_and_commands_keep_their_status_and_fields(new_node):
    now = compatibility.responses(new_node)
    for name, old in RECORD["responses"].items():
        new = now[name]["fields"]
        # Null on either side says nothing about the type: some values are measured a moment later.
        new.update({path: kind for path, kind in old["fields"].items() if path in new and None in (kind, new[path])})
    assert list(differences(RECORD["responses"], now)) == []


def test_commands_keep_their_flags(node):
    now = compatibility.flags(node)
    assert [f"{name} {flag}" for name, flags in RECORD["flags"].items() for flag in flags
            if flag not in now.get(name, [])] == []


def test_configuration_keys_are_still_known(node):
    assert [key for key in RECORD["settings"] if not compatibility.knows_setting(node, key)] == []
    assert not compatibility.knows_setting(node, "serve.no-such-key")


@pytest.mark.parametrize("new, count", [
    ({"a": [{"b": 1, "added": 2}]}, 0), ({"a": [{"renamed": 1}]}, 1), ({"a": [{"b": "1"}]}, 1), ({"a": []}, 1)])
def test_the_comparison_allows_only_added_fields(new, count):
    assert len(list(differences({"a": [{"b": 1}]}, new))) == count
