# SPDX-License-Identifier: AGPL-3.0-or-later
"""What each release stored, served and accepted still works. Additions are allowed."""
import copy
import json
import tarfile

import compatibility
import pytest
import released_attic
import released_friends
import released_member
import released_pair
import released_zones
from attics import attic
from compatibility import differences
from importing import added
from kadenza import wait_until
from machines import operate
from sessions import Player
from test_analysis import DEBUG, decodes
from test_folder_backup import status
from test_folders import folder
from test_restoring import wait_restored

RECORDS = {release: json.loads(release.record.read_text()) for release in compatibility.RELEASES}
LAST = RECORDS[compatibility.RELEASES[-1]]
# Since the first release, artists are no longer ordered by their leading articles.
ARTISTS = RECORDS[compatibility.RELEASES[0]]["library"]["/artists"]["items"]
ARTISTS[:2] = ARTISTS[1::-1]


@pytest.fixture(params=compatibility.RELEASES, ids=str)
def release(request):
    return request.param


@pytest.fixture
def record(release):
    return RECORDS[release]


@pytest.fixture(params=["standalone", "cluster"])
def released_library(request, release, new_node):
    node = new_node(start=False, standalone=request.param == "standalone")
    with tarfile.open(release.library) as archive:
        archive.extractall(node.data)
    return node.start()


def changed_shapes(recorded, now):
    now = copy.deepcopy(now)
    for name, old in recorded.items():
        new = now[name]["fields"]
        # Null on either side says nothing about the type: some values are measured a moment later.
        new.update({path: kind for path, kind in old["fields"].items() if path in new and None in (kind, new[path])})
    return list(differences(recorded, now))


def test_a_library_of_the_release_opens_whole(released_library, record):
    node = released_library
    for _ in ("after the migrations", "after a restart"):
        for song in record["library"]["/songs?order=title"]["items"]:
            node.finds(song, song["title"])
        served = {path: compatibility.content(node, path) for path in record["library"]}
        assert list(differences(record["library"], served)) == []
        if "personal" in record:
            assert compatibility.personal_differences(node, record["personal"], record["fixture"]["app_password"]) == []
        assert node.stop() == 0
        node.start()
    assert node.request("POST", "/session", json=compatibility.USER).status_code == 201


def test_a_library_of_the_release_recognises_its_songs_and_takes_new_ones(released_library, record, next_tune):
    node = released_library
    for song in record["library"]["/songs?order=title"]["items"]:
        if song.get("corrected") or song.get("generation"):
            continue  # its file has other names
        again = node.upload(node.audio(song["id"]).content).json()
        assert (again["added"], again["same_audio"], again["song"]["id"]) == (False, True, song["id"])
    added = node.stored(next_tune(title="Part 4", artist="The Fixtures", album="Released", track=4, year=1999))
    assert [song["track"] for song in node.json(f"/albums/{added['album_id']}")["songs"]] == [1, 2, 3, 4]


@pytest.mark.parametrize("release", [one for one in RECORDS if "member" in RECORDS[one]], ids=str)
def test_a_folder_a_smart_playlist_an_import_and_a_domain_of_the_release_open_whole(internet, release, record):
    node = released_member.restored(internet, release.member, record["member"])
    for _ in ("after the migrations", "after a restart"):
        assert list(differences(record["member"]["served"], released_member.observe(node))) == []
        assert added(released_member.import_itunes(node)) == {}
        assert node.stop() == 0
        node.start()


@pytest.mark.parametrize("release", [one for one in RECORDS if "pair" in RECORDS[one]], ids=str)
def test_holds_trash_a_suspect_file_and_a_session_of_the_release_open_whole(hosts, release, record, tmp_path):
    pair = record["pair"]
    owner, friend = nodes = released_pair.restored(hosts, release.pair, pair)
    for restart in (False, True):
        for node in nodes:
            assert not restart or node.stop() == 0
            node.start()
        assert list(differences(pair["served"], released_pair.observe(*nodes))) == []
        assert set(pair["stored"]) <= {released_pair.digest(file.read_bytes()) for file in friend.blobs().values()}

    operate(friend, "folder", "restore", f"{released_member.MOUNT}/Music", "--to", tmp_path / "backup")
    assert released_pair.digests(tmp_path / "backup") == pair["backup"]
    operate(owner, "folder", "repair", f"{released_member.MOUNT}/Music/suspect.mp3")
    assert pair["backup"].items() <= released_pair.digests(released_pair.music_of(owner)).items()
    for entry in pair["served"]["friend"]["trash"]:
        operate(friend, "trash", "restore", entry["id"], "--to", tmp_path / entry["id"])
        assert list(released_pair.digests(tmp_path / entry["id"]).values()) == [entry["hash"]]
    Player.sign_in(friend, "listener").command("repeat", repeat="all")
    wait_until(lambda: owner.json("/listening/listener")["timeline"]["repeat"] == "all", "the session goes on")


@pytest.mark.parametrize("release", [one for one in RECORDS if "friends" in RECORDS[one]], ids=str)
def test_an_original_a_restore_and_two_collections_of_the_release_open_whole(hosts, release, record, tmp_path):
    friends = record["friends"]
    ana, bob = nodes = released_pair.restored(hosts, release.friends, friends)
    for restart in (False, True):
        for node in nodes:
            assert not restart or node.stop() == 0
            node.start()
        assert list(differences(friends["served"], released_friends.observe(*nodes))) == []
        assert "restore" in folder(bob, "prune", "--all", expect=1)["error"]["detail"]

    folder(bob, "restore", status(bob)["id"], "--to", released_friends.MUSIC)
    assert released_pair.digests(released_pair.music_of(bob)) == friends["bob"]
    wait_restored(bob)
    anas = status(ana)["id"]
    folder(bob, "restore", anas, "--to", tmp_path / "backup")
    assert released_pair.digests(tmp_path / "backup") == friends["ana"]
    folder(ana, "restore", anas, "--originals", "--to", tmp_path / "originals")
    assert list(released_pair.digests(tmp_path / "originals").values()) == [friends["original"]]


@pytest.mark.parametrize("release", [one for one in RECORDS if "attic" in RECORDS[one]], ids=str)
def test_an_attic_journals_groups_vectors_and_a_profile_of_the_release_open_whole(hosts, release, record, tmp_path):
    kept = copy.deepcopy(record["attic"])
    for served in kept["served"].values():
        served["similar"] = sorted(set(served["similar"]))  # 0.8.0 listed every copy of a track
    ana, bob = nodes = released_pair.restored(hosts, release.attic, kept)
    for node in nodes:
        node.options += DEBUG
    for restart in (False, True):
        for node in nodes:
            assert not restart or node.stop() == 0
            node.start()
        assert list(differences(kept["served"], released_attic.observe(ana, bob, kept["app_password"]))) == []
        assert sorted(attic(bob)) == kept["attic"]

    folder(ana, "restore", kept["folder"], "--at", f"@{kept['then']:.3f}", "--to", tmp_path / "then")
    assert released_pair.digests(tmp_path / "then") == kept["before"]
    assert decodes(ana, bob) == 0, "the sound vectors are the stored ones"


@pytest.mark.parametrize("release", [one for one in RECORDS if "zones" in RECORDS[one]], ids=str)
def test_zones_lyrics_fetched_metadata_and_a_replacement_of_the_release_open_whole(hosts, release, record):
    kept = record["zones"]
    owner, friend = nodes = released_pair.restored(hosts, release.zones, kept)
    with released_zones.configured(nodes) as services:
        owner.start()
        wait_until(lambda: released_zones.zones(owner) == released_zones.ZONES, "the absent friend's zone is known")
        friend.start()
        assert list(differences(kept["served"], released_zones.observe(nodes, kept["paths"]))) == []
        for node in nodes:
            assert node.stop() == 0
            node.start()
        assert list(differences(kept["served"], released_zones.observe(nodes, kept["paths"]))) == []
        assert services.count() == 0, "the answers are the stored ones"


def test_routes_and_commands_keep_their_status_and_fields(new_node):
    now = compatibility.responses(new_node)
    for release, record in RECORDS.items():
        assert changed_shapes(record["responses"], now) == [], release


def test_the_routes_of_the_last_release_keep_their_status_and_fields(new_node):
    assert changed_shapes(LAST["routes"], compatibility.table_routes(new_node, LAST["routes"])) == []


def test_subsonic_endpoints_are_still_known(node):
    assert [name for name in LAST["subsonic"] if not compatibility.has_endpoint(node, name)] == []
    assert not compatibility.has_endpoint(node, "getNothing")


def test_commands_keep_their_flags(node):
    now = compatibility.flags(node)
    for release, record in RECORDS.items():
        assert [f"{name} {flag}" for name, flags in record["flags"].items() for flag in flags
                if flag not in now.get(name, [])] == [], release


def test_configuration_keys_are_still_known(node):
    keys = {key for record in RECORDS.values() for key in record["settings"]}
    assert [key for key in keys if not compatibility.knows_setting(node, key)] == []
    assert not compatibility.knows_setting(node, "serve.no-such-key")


@pytest.mark.parametrize("new, count", [
    ({"a": [{"b": 1, "added": 2}]}, 0), ({"a": [{"renamed": 1}]}, 1), ({"a": [{"b": "1"}]}, 1), ({"a": []}, 1)])
def test_the_comparison_allows_only_added_fields(new, count):
    assert len(list(differences({"a": [{"b": 1}]}, new))) == count
