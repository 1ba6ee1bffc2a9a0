# SPDX-License-Identifier: AGPL-3.0-or-later
"""Editing, removing and restoring songs and albums over REST, on a standalone node and in a cluster."""
import io
import itertools
import shutil

import pytest
from cluster import Cluster, Partition, upload_at_once
from fixtures import formats, mp3
from kadenza import BINARY, assert_problem, wait_until
from PIL import Image
from test_account import account, as_user, log_in
from test_repair import stored_at_last

NUMBERS = itertools.count(70_000)
LRC = "[ar:Someone]\n[offset:+100]\n[00:02.50][00:09.00]Chorus\n[00:01.10]<00:01.10>First <b>line</b>\n"


@pytest.fixture(scope="module", params=["standalone", "cluster"])
def nodes(request, new_module_node):
    """With four nodes, one has no replica of a given song."""
    return [new_module_node(standalone=True)] if request.param == "standalone" else Cluster(new_module_node).grow(4)


@pytest.fixture
def tune():
    """Makes tracks of an album and artist that no other test has."""
    number = next(NUMBERS)
    names = {"artist": f"Artist{number}", "album": f"Album{number}"}
    return lambda title, seed=None, **more: mp3.tune(seed or next(NUMBERS), title=title, **(names | more))


def call(node, method, path, status=200, **options):
    answer = node.request(method, path, **options)
    assert answer.status_code == status, answer.text
    return answer.json() if answer.content else None


def everywhere(nodes, condition):
    for node in nodes:
        wait_until(lambda node=node: condition(node), f"{node.url} has caught up")


def titles(node, album):
    return [song["title"] for song in node.get(f"/albums/{album}").json().get("songs", [])]


def found(node, words):
    return [song["id"] for song in node.search(words)["songs"]]


def rebuild_database(node):
    assert node.stop() == 0
    for file in node.data.glob("library.db*"):
        file.unlink()
    shutil.rmtree(node.data / "search")
    node.start()


def held_records(node):
    return len(list((node.data / "blobs" / "records").rglob("*.pb")))


def test_a_corrected_song_keeps_its_id_and_is_found_by_both_names(nodes, tune):
    node, audio = nodes[0], tune("Mistaeke", year=1990)
    song = node.stored(audio)
    path = f"/songs/{song['id']}"
    fixed = call(node, "PATCH", path, json={"title": "Quokka", "year": None, "genres": ["Folk", "Ska"]})
    assert (fixed["id"], fixed["title"], fixed["year"]) == (song["id"], "Quokka", None)
    assert fixed["corrected"] == ["genres", "title", "year"]
    assert found(node, f"quokka {song['artist']}") == [song["id"]]
    assert found(node, "mistaeke") == []
    everywhere(nodes, lambda each: each.json(path) == fixed and each.audio(song["id"]).content == audio)
    for again in (audio, tune("Quokka")):
        answer = nodes[-1].upload(again).json()
        assert (answer["added"], answer["song"], answer["differences"]) == (False, fixed, [])
    really_so_named = nodes[-1].stored(tune("Mistaeke", seconds=6))
    assert really_so_named["id"] != song["id"] and really_so_named["title"] == "Mistaeke"


def test_bad_corrections_change_nothing(nodes, tune):
    node = nodes[0]
    one, two = node.stored(tune("One")), node.stored(tune("Two"))
    path = f"/songs/{two['id']}"
    taken = node.request("PATCH", path, json={"title": "ONE"})
    assert_problem(taken, 409, "conflict")
    assert one["id"] in taken.json()["detail"]
    for body in ({}, {"title": " "}, {"artist": None}, {"year": "1990"}, {"year": -1}, {"track": 70000}, {"id": "x"},
                 {"removed": "1"}, {"genres": "Rock"}, {"genres": ["x"] * 17}, {"title": "x" * 1025}, []):
        assert_problem(node.request("PATCH", path, json=body), 400, "invalid_argument")
    assert node.request("PUT", f"{path}/cover", data=b"not a picture").status_code == 415
    assert node.request("PUT", f"{path}/cover", data=b"\xff\xd8\xff broken").status_code in (415, 422)
    assert node.request("PUT", f"{path}/lyrics", data=b"\xff\xfe").status_code == 400
    assert node.request("PUT", f"{path}/lyrics", data=b"la " * 90_000).status_code == 413
    assert node.request("POST", f"{path}/revert-audio").status_code == 409
    assert node.request("DELETE", f"/songs/{'a' * 51}q").status_code == 404
    assert node.json(path) == two


def test_retired_album_and_artist_ids_lead_to_their_successors(nodes, tune):
    node = nodes[0]
    first = node.stored(tune("A", track=1))
    node.stored(tune("B", track=2, artist="A Guest", album_artist=first["artist"]))
    renamed = {"title": f"New {first['album']}", "artist": f"New {first['artist']}", "year": 2001}
    album = call(node, "PATCH", f"/albums/{first['album_id']}", json=renamed)
    assert album["id"] != first["album_id"] and renamed.items() <= album.items()
    assert [song["artist"] for song in album["songs"]] == [renamed["artist"], "A Guest"]
    everywhere(nodes, lambda each: each.get(f"/albums/{first['album_id']}").json() == album)
    assert nodes[-1].json(f"/artists/{first['artist_id']}")["name"] == renamed["artist"]
    assert len(nodes[-1].json("/songs", artist=first["artist_id"])["items"]) == 2
    third = call(node, "PATCH", f"/albums/{first['album_id']}", json={"title": "Third"})
    assert node.json(f"/albums/{album['id']}")["id"] == third["id"]
    assert node.request("PATCH", f"/albums/{third['id']}", json={"track": 1}).status_code == 400


def test_covers_and_lyrics_are_served_by_every_node(nodes, tune):
    node, cover = nodes[0], formats.cover_jpeg(500)
    song = node.stored(tune("A", cover=formats.cover_jpeg(100)))
    path, before = f"/songs/{song['id']}", node.json("/totals")["songs"]
    album = call(node, "PUT", f"/albums/{song['album_id']}/cover", data=cover)
    assert album["cover_hash"] == album["songs"][0]["cover_hash"] != song["cover_hash"]
    call(node, "PUT", f"{path}/lyrics", data=LRC)
    everywhere(nodes, lambda each: each.get(f"{path}/cover").content == cover and each.get(f"{path}/lyrics").ok)
    assert Image.open(io.BytesIO(nodes[-1].get(f"{path}/cover?size=200").content)).size[0] <= 200
    lyrics = nodes[-1].json(f"{path}/lyrics")
    assert lyrics["text"] == LRC and lyrics["synced"]
    assert [(line["start_ms"], line["text"]) for line in lyrics["lines"]] == [
        (1000, "First <b>line</b>"), (2400, "Chorus"), (8900, "Chorus")]
    assert node.json("/totals")["songs"] == before
    for part in ("cover", "lyrics"):
        assert call(node, "DELETE", f"{path}/{part}")[f"{part}_hash"] is None
        assert node.get(f"{path}/{part}").status_code == 404


def test_a_removed_song_is_hidden_until_it_is_restored(nodes, tune):
    node, audio = nodes[0], tune("Wombat", track=1)
    song, _ = node.stored(audio), node.stored(tune("Stays", track=2))
    path = f"/songs/{song['id']}"
    assert node.audio(song["id"]).content == audio
    call(node, "DELETE", path, 204)
    everywhere(nodes, lambda each: titles(each, song["album_id"]) == ["Stays"] and found(each, "wombat") == [])
    for each in nodes:
        assert {each.get(path + part).status_code for part in ("", "/audio", "/cover")} == {404}
    again = nodes[-1].upload(audio).json()
    assert not again["added"] and again["song"]["removed"]
    assert nodes[-1].json("/removed")["items"][0]["id"] == song["id"]
    assert call(nodes[-1], "POST", f"{path}/restore") == song
    everywhere(nodes, lambda each: each.audio(song["id"]).content == audio and found(each, "wombat") == [song["id"]])

    call(node, "DELETE", f"/albums/{song['album_id']}", 204)
    assert node.get(f"/artists/{song['artist_id']}").status_code == 404
    page = node.json("/removed", limit=1)
    assert node.json("/removed", limit=1, cursor=page["next"])["items"][0]["id"] != page["items"][0]["id"]
    assert call(node, "POST", f"/albums/{song['album_id']}/restore")["song_count"] == 2


def test_repeated_titles_all_survive_when_uploaded_at_once(nodes, tune):
    tracks = [tune("Allegro", track=track, disc=disc) for disc, track in ((1, 1), (1, 3), (1, 5), (2, 1))]
    through = (nodes * 4)[:4]
    assert [answer.status_code for answer in upload_at_once(through, tracks)] == [201] * 4
    album = nodes[0].stored(tune("Finale", disc=2, track=2))["album_id"]
    everywhere(nodes, lambda each: titles(each, album) == ["Allegro"] * 4 + ["Finale"])
    assert [nodes[0].audio(song["id"]).content for song in nodes[0].json(f"/albums/{album}")["songs"][:4]] == tracks
    assert [answer.status_code for answer in upload_at_once(through, tracks)] == [200] * 4
    other_format = nodes[0].upload(tune("Allegro", track=3, disc=1)).json()
    assert (other_format["added"], other_format["same_audio"], other_format["song"]["track"]) == (False, False, 3)


def test_audio_is_replaced_and_reverted(nodes, tune):
    node, cover = nodes[0], formats.cover_jpeg(100)
    old, better = tune("A", track=4, cover=cover), mp3.tune(next(NUMBERS), 3)
    song = node.stored(old)
    path = f"/songs/{song['id']}"
    call(node, "PATCH", path, json={"year": 1984})
    answer = node.upload(better, replace=song["id"])
    new = answer.json()["song"]
    assert answer.json()["updated"] and new["size"] == len(better)
    assert (new["id"], new["title"], new["track"], new["year"], new["generation"]) == (song["id"], "A", 4, 1984, 1)
    everywhere(nodes, lambda each: each.audio(song["id"]).content == better and each.json(path) == new)
    assert nodes[-1].get(f"{path}/cover").content == cover
    assert not nodes[-1].upload(old).json()["added"] and node.audio(song["id"]).content == better
    assert call(nodes[-1], "POST", f"{path}/revert-audio")["generation"] == 2
    everywhere(nodes, lambda each: each.audio(song["id"]).content == old)


@pytest.mark.parametrize("retagged, differences", [
    ({"year": 1999, "track": 2, "cover": formats.cover_jpeg(64)}, ["cover", "track", "year"]),
    ({"title": "Right"}, ["title"])], ids=["numbers", "title"])
def test_a_retagged_file_is_recognised_and_updates_on_request(nodes, tune, retagged, differences):
    node, tags = nodes[0], {"seed": next(NUMBERS), "title": "Wrong", "year": 1990, "track": 1}
    song, after = node.stored(tune(**tags)), tune(**tags | retagged)
    seen = node.upload(after).json()
    assert (seen["added"], seen["same_audio"], seen["differences"], seen["song"]) == (False, True, differences, song)
    updated = node.upload(after, update=1).json()
    assert updated["updated"] and updated["song"]["id"] == song["id"] and updated["song"]["corrected"] == differences
    assert node.upload(after).json()["differences"] == []
    call(node, "DELETE", f"/songs/{song['id']}", 204)
    assert node.upload(after, update=1).json()["song"]["removed"]
    assert node.upload(after, restore=1).json()["song"] == node.json(f"/songs/{song['id']}") == updated["song"]


@pytest.mark.parametrize("standalone", [False, True], ids=["cluster_of_one", "standalone"])
def test_only_the_first_uploader_and_admins_may_change_a_song(new_node, tune, standalone):
    node, tokens = new_node(standalone=standalone), {}
    for name, role in (("ana", "uploader"), ("ben", "uploader"), ("lea", "listener")):
        account(node, "add", name, "--role", role, password=f"password of {name}")
        tokens[name] = log_in(node, name, f"password of {name}").json()["token"]

    def status(user, method, path, **options):
        return as_user(node, tokens[user], method, path, **options).status_code

    audio = tune("Hers")
    song = as_user(node, tokens["ana"], "POST", "/songs", data=audio).json()["song"]
    path = f"/songs/{song['id']}"
    assert song["owner"] == "ana" and status("ben", "POST", "/songs", data=audio) == 200
    for user in ("ben", "lea"):
        assert status(user, "PATCH", path, json={"year": 1}) == status(user, "DELETE", path) == 403
        assert status(user, "POST", f"/songs?replace={song['id']}", data=tune("Other")) == 403
        assert status(user, "POST", "/songs?update=1&year=1", data=audio) == 403
    assert status("ben", "POST", "/songs", data=tune("His")) == 201
    assert status("ana", "DELETE", f"/albums/{song['album_id']}") == 403
    assert status("ana", "DELETE", path) == 204
    assert as_user(node, tokens["ben"], "GET", "/removed").json()["items"] == []
    assert len(as_user(node, tokens["ana"], "GET", "/removed").json()["items"]) == 1
    assert status("ben", "POST", f"{path}/restore") == status("ben", "POST", "/songs?restore=1", data=audio) == 403
    account(node, "remove", "ana")
    name = "ana" if standalone else "ana2"  # a cluster never reuses a name
    account(node, "add", name, "--role", "uploader", password="of another ana")
    tokens["ana"] = log_in(node, name, "of another ana").json()["token"]
    assert status("ana", "POST", f"{path}/restore") == 403
    own = as_user(node, tokens["ana"], "POST", "/songs", data=tune("New")).json()["song"]
    assert own["owner"] == name and status("ana", "DELETE", f"/songs/{own['id']}") == 204
    call(node, "POST", f"{path}/restore")


def test_corrections_survive_the_loss_of_the_database(new_node, tune):
    node, cover = new_node(), formats.cover_jpeg(80)
    kept, gone = node.stored(tune("Kept")), node.stored(tune("Gone"))
    call(node, "PATCH", f"/songs/{kept['id']}", json={"title": "Renamed"})
    kept = call(node, "PUT", f"/songs/{kept['id']}/cover", data=cover)
    call(node, "DELETE", f"/songs/{gone['id']}", 204)
    rebuild_database(node)
    assert node.json("/songs")["items"] == [kept]
    assert node.get(f"/songs/{kept['id']}/cover").content == cover
    assert call(node, "POST", f"/songs/{gone['id']}/restore") == gone


def replace_two_and_remove_one(node, tune):
    """Returns the song that stays and its first file. The files' own tags would make other songs."""
    old = tune("Tagged A")
    kept, gone = node.stored(old, title="Kept"), node.stored(tune("Tagged B"), title="Gone")
    for song in (kept, gone):
        assert node.upload(tune("New"), replace=song["id"]).json()["updated"]
    call(node, "DELETE", f"/songs/{gone['id']}", 204)
    return kept, old


def assert_revertible(node, kept, old):
    wait_until(lambda: held_records(node) == 4, "both songs and their replaced audio have records")
    assert [song["id"] for song in node.json("/songs")["items"]] == [kept["id"]]
    call(node, "POST", f"/songs/{kept['id']}/revert-audio")
    assert node.audio(kept["id"]).content == old


def test_replaced_audio_and_retired_ids_survive_the_loss_of_the_database(new_node, tune):
    node = new_node()
    kept, old = replace_two_and_remove_one(node, tune)
    second = call(node, "PATCH", f"/albums/{kept['album_id']}", json={"title": "Second", "artist": "Two"})
    third = call(node, "PATCH", f"/albums/{second['id']}", json={"title": "Third", "artist": "Three"})
    rebuild_database(node)
    assert_revertible(node, kept, old)
    assert node.json(f"/albums/{second['id']}")["id"] == third["id"]
    assert node.json(f"/artists/{second['artist_id']}")["name"] == "Three"


@pytest.mark.parametrize("rebuilt", [False, True])
def test_what_the_second_release_replaced_stays_revertible(new_node, second_released_binary, tune, rebuilt):
    node = new_node(binary=second_released_binary, standalone=True)
    kept, old = replace_two_and_remove_one(node, tune)
    node.binary = BINARY
    if rebuilt:
        rebuild_database(node)
    else:
        assert node.stop() == 0
        node.start()
    assert_revertible(node, kept, old)


@pytest.mark.timeout(300)
def test_a_node_that_missed_two_renames_serves_the_shared_album(new_node, tune):
    nodes = Cluster(new_node).grow(3)
    song = nodes[0].stored(tune("A"))
    everywhere(nodes, lambda each: titles(each, song["album_id"]) == ["A"])
    assert nodes[2].stop() == 0
    second = call(nodes[0], "PATCH", f"/albums/{song['album_id']}", json={"title": "Second"})
    share = call(nodes[0], "POST", "/shares", 201, json={"items": [{"type": "album", "id": second["id"]}]})
    third = call(nodes[0], "PATCH", f"/albums/{second['id']}", json={"title": "Third"})
    nodes[2].start()
    everywhere(nodes, lambda each: titles(each, third["id"]) == ["A"])
    token = {"token": share["token"]}
    everywhere(nodes, lambda each: len(each.get("/shared", params=token).json().get("songs", [])) == 1)


@pytest.mark.timeout(300)
def test_a_lone_member_reports_unreplicated_corrections_and_refuses_a_restore(new_node, tune):
    nodes = Cluster(new_node).grow(2)
    path = f"/songs/{nodes[0].stored(tune('A'))['id']}"
    assert "Kadenza-Replicated" not in nodes[0].request("PATCH", path, json={"year": 1990}).headers
    assert nodes[1].stop() == 0
    for answer in (nodes[0].request("PATCH", path, json={"year": 1991}), nodes[0].request("DELETE", path)):
        assert answer.ok and answer.headers["Kadenza-Replicated"] == "false"
    assert nodes[0].request("POST", f"{path}/restore").status_code == 503
    nodes[1].start()
    everywhere(nodes, lambda each: [song["year"] for song in each.json("/removed")["items"]] == [1991])


@pytest.mark.timeout(300)
def test_the_track_that_loses_its_id_in_a_partition_is_filed_again(new_node, tune):
    cluster = Cluster(new_node)
    try:
        nodes = cluster.grow(4, through_a_way=True)
        tracks = [tune("Allegro", track=1), tune("Allegro", track=3)]
        with Partition(nodes[:2], nodes[2:]):
            first, second = stored_at_last(nodes[0], tracks[0]), stored_at_last(nodes[2], tracks[1])
            assert first["id"] == second["id"]
            call(nodes[2], "PATCH", f"/songs/{second['id']}", json={"year": 1791})

        def both(node):
            songs = node.get(f"/albums/{first['album_id']}").json()["songs"]
            return [(song["year"], node.audio(song["id"]).content) for song in songs] == [
                (None, tracks[0]), (1791, tracks[1])]

        everywhere(nodes, both)
    finally:
        cluster.close()
