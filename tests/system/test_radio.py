# SPDX-License-Identifier: AGPL-3.0-or-later
"""Radio by sound, daily mixes and friends' pages."""
import itertools
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from cluster import Cluster
from fixtures import collection, mp3
from kadenza import wait_until
from listening import User, ids
from subsonic import new_app, wait_signed_in
from test_analysis import DEBUG, decodes, facts

# Two of Debian's game soundtracks, as two friends' collections.
SOUNDTRACKS = {"ana": Path("/usr/share/scummvm/drascula/audio"), "bob": Path("/usr/share/games/singularity/music")}
CLIPS = 12
DAY_MS = 86_400_000


def neighbours(app, song, count=500):
    return [match["entry"] for match in app.getSonicSimilarTracks(id=song["id"], count=count)["sonicMatch"]]


def autoplay(user, seed, count):
    queue = [seed]
    while len(queue) < count:
        more = user.items(f"/songs/{queue[-1]['id']}/similar", limit=3, heard=",".join(ids(queue[-50:])))
        assert more, f"stopped after {len(queue)} songs"
        queue += more
    return queue


@pytest.fixture(scope="module")
def world(new_module_node, tmp_path_factory):
    cluster, clips, users = Cluster(new_module_node), tmp_path_factory.mktemp("clips"), {}
    nodes = cluster.grow(2)
    for node, (name, soundtrack) in zip(nodes, SOUNDTRACKS.items()):
        users[name] = User.create(node, name, "uploader")
        for number, track in enumerate(sorted(soundtrack.glob("*.ogg"), key=lambda path: -path.stat().st_size)[:CLIPS]):
            clip = collection.convert(track, clips / f"{name} {number}.wav",
                                      "-ss", "30", "-t", "20", "-map_metadata", "-1")
            tags = {"title": clip.stem, "artist": f"{name} band {number // 2}", "album": f"{name} album {number // 2}"}
            assert users[name].request("POST", "/songs", data=clip.read_bytes(), params=tags).ok
    entry = cluster.add("--no-replicas")
    app = new_app(nodes[0], "eva")
    wait_signed_in(app, [entry])
    app = app.at(entry.url)
    wait_until(lambda: len(collection.songs(entry)) == 2 * CLIPS, "the third node lists all songs")
    songs = list(collection.songs(entry).values())
    wait_until(lambda: len(neighbours(app, songs[0])) == len(songs) - 1, "it has all vectors", 180)
    return SimpleNamespace(entry=entry, app=app, songs=songs, clips=clips, **users)


def test_a_node_without_audio_plays_what_sounds_alike(world):
    def same_soundtrack(choose):
        pairs = [(song, other) for song in world.songs for other in choose(song) if other["artist"] != song["artist"]]
        return sum(song["title"][:3] == other["title"][:3] for song, other in pairs) / len(pairs)

    app, ana = world.app, world.ana.at(world.entry)
    assert not world.entry.blobs()
    assert same_soundtrack(lambda song: neighbours(app, song, 3)) > 0.65  # chance is 0.45
    assert same_soundtrack(lambda song: app.getSimilarSongs2(id=song["id"], count=2)["similarSongs2"]["song"]) > 0.55
    assert same_soundtrack(lambda song: ana.items(f"/albums/{song['album_id']}/similar-albums", limit=2)) > 0.65
    assert ana.items(f"/artists/{world.songs[0]['artist_id']}/similar-artists")
    queue = autoplay(ana, world.songs[0], 70)
    assert len(set(ids(queue[:len(world.songs)]))) == len(world.songs)
    assert all(one["artist"] != other["artist"] for one, other in itertools.pairwise(queue[:18]))


def test_an_app_that_does_not_scrobble_gets_no_loop(world):
    queue = world.songs[:1]
    for _ in range(12):
        queue += world.app.getSimilarSongs2(id=queue[-1]["id"], count=1)["similarSongs2"]["song"]
    assert len(set(ids(queue))) == 13


def test_a_friends_mix_has_their_loose_songs_and_none_of_mine(new_node):
    node = new_node(standalone=True)
    ana, bob = (User.create(node, name, "uploader") for name in ("ana", "bob"))
    for number, (user, album) in enumerate([(ana, "Big"), (ana, None), (ana, None), (bob, "Big")]):
        tune = mp3.tune(number, title=f"Tune {number}", artist="Band", album=album)
        assert user.request("POST", "/songs", data=tune).ok
    mixes = bob.items("/me/mixes")
    assert sorted(song["title"] for song in mixes[0]["songs"]) == ["Tune 0", "Tune 1", "Tune 2"]
    bob.play(collection.songs(node)["Tune 3"], int(time.time() * 1000))
    assert set(ids(mixes)) < set(ids(bob.items("/me/mixes"))), "a first play adds a mix, and removes none"
    bob.do("PATCH", "/me/profile", {"name": "Ana"})
    assert [one["name"] for one in ana.items("/people")] == ["ana", "Ana (bob)"]


def test_a_path_joins_two_songs(world):
    first, last = world.songs[0]["id"], world.songs[-1]["id"]
    matches = world.app.findSonicPath(startSongId=first, endSongId=last, count=6)["sonicMatch"]
    path = [match["entry"]["id"] for match in matches]
    assert (path[0], path[-1], len(set(path)), matches[0]["similarity"]) == (first, last, 6, 1)


def test_a_quieter_mp3_finds_its_original_and_odd_files_break_nothing(world, new_node, tmp_path):
    node = new_node(standalone=True)
    app, clips = new_app(node, "eva"), sorted(world.clips.iterdir())[::3]
    silence = collection.convert(clips[0], tmp_path / "silence.flac", "-af", "volume=0")
    odd = [node.stored(silence, title="Silence", artist="Odd"), node.stored(mp3.tune(1, title="Short", artist="Odd"))]
    originals = [node.stored(clip, title=clip.stem, artist="Original") for clip in clips]
    copies = [node.stored(collection.convert(clip, tmp_path / "copy.mp3", "-af", "volume=-9dB"),
                          title=clip.stem, artist="Copy") for clip in clips]
    assert not any(facts(node, song)["damaged"] for song in odd + originals + copies)
    assert [neighbours(app, copy, 1)[0]["id"] for copy in copies] == ids(originals)
    for song in odd:
        assert neighbours(app, song) == [] and app.getSimilarSongs2(id=song["id"])["similarSongs2"]["song"]
        assert len(app.findSonicPath(startSongId=song["id"], endSongId=copies[0]["id"])["sonicMatch"]) == 2


def test_mixes_are_the_same_on_every_node_and_all_day(world):
    bob, now = world.bob, int(time.time() * 1000)
    assert [mix["kind"] for mix in bob.items("/me/mixes")] == ["friend", "discover", "discover"]
    hers = [song for song in world.songs if song["title"].startswith("ana")]
    for song in hers[:4]:
        bob.play(song, *(now - days * DAY_MS for days in (100, 101, 102)))
    today = bob.get("/me/mixes")
    mixes = {mix["kind"]: mix for mix in today["items"]}
    assert list(mixes) == ["around", "friend", "forgotten"] and mixes["friend"]["user"] == "ana"
    assert set(ids(mixes["friend"]["songs"])) == set(ids(hers[4:]))
    assert set(ids(mixes["forgotten"]["songs"])) == set(ids(hers[:4]))
    for song in (hers[0], hers[5]):
        bob.play(song, int(time.time() * 1000))
        bob.do("PUT", f"/songs/{song['id']}/star")
    for user in (bob, bob.at(world.entry)):
        again = user.get("/me/mixes")
        assert again == today or again["day"] != today["day"]


def test_a_friend_has_a_name_and_a_page(world):
    for wrong in ({"name": "x" * 65}, {"name": "two\nlines"}, {"skipped_genres": ["x" * 600]}, {"role": "admin"}):
        assert world.ana.request("PATCH", "/me/profile", json=wrong).status_code == 400
    world.ana.do("PATCH", "/me/profile", {"name": "Ana Sofía"})
    wait_until(lambda: [one["name"] for one in world.bob.items("/people")] == ["Ana Sofía", "bob"], "the name arrives")
    page = world.bob.get("/people/ana")
    assert (page["only_theirs"]["total"], page["shared"]["total"], page["recent"][0]["title"]) == (6, 0, "ana album 5")
    assert world.bob.request("GET", "/people/eva").status_code == 404


def test_seasonal_music_and_spoken_word_need_such_a_seed(new_node):
    node = new_node(standalone=True)
    genres = {"Blue": "Jazz", "Green": "Jazz", "Sleigh": "Holiday", "Bells": "Holiday",
              "Preface": "Audiobook", "Bad": "Jazz"}
    songs = {title: node.stored(mp3.tune(number, title=title, artist="Trio", genre=genre))
             for number, (title, genre) in enumerate(genres.items())}
    ana = User.create(node, "ana")
    ana.do("PUT", f"/songs/{songs['Bad']['id']}/rating", {"rating": 1})

    def titles(path):
        return {song["title"] for song in ana.items(path)}

    assert [song["title"] for song in autoplay(ana, songs["Blue"], 6)] == ["Blue", "Green"] * 3
    assert titles("/me/shuffle") == {"Blue", "Green"}
    assert {song["genre"] for song in new_app(node, "eva").getRandomSongs()["randomSongs"]["song"]} == {"Jazz"}
    assert titles(f"/songs/{songs['Sleigh']['id']}/similar") == {"Bells", "Blue", "Green"}
    assert ana.items(f"/artists/{songs['Blue']['artist_id']}/top", played="true") == []
    ana.do("PATCH", "/me/profile", {"skipped_genres": ["jazz"]})
    assert titles("/me/shuffle") == {"Sleigh", "Bells"}
    assert "Holiday" in ana.do("PATCH", "/me/profile", {"skipped_genres": None})["skipped_genres"]


def test_the_songs_of_an_older_release_are_analysed_once(new_node, pre_groups_released_binary):
    cluster = Cluster(new_node)
    for _ in range(2):
        node = cluster.add(*DEBUG, start=False)
        current, node.binary = node.binary, pre_groups_released_binary
        node.start()
    cluster.wait_complete()
    songs = [node.stored(mp3.tune(number, 5, title=f"Tune {number}", artist="Band")) for number in range(1, 7)]
    app = new_app(node, "eva")
    wait_signed_in(app, cluster.nodes)
    assert all(facts(node, song) for node in cluster.nodes for song in songs)
    before = decodes(*cluster.nodes)
    for node in cluster.nodes:
        assert node.stop() == 0
    for node in cluster.nodes:
        node.binary = current
        app = app.at(node.start().url)
        assert len(app.getSimilarSongs2(id=songs[0]["id"])["similarSongs2"]["song"]) == 5
        wait_until(lambda: len(neighbours(app, songs[0])) == 5, "the node has all vectors")  # noqa: B023
    assert decodes(*cluster.nodes) - before == len(songs)


def test_deleted_vectors_come_from_a_neighbour_or_are_computed_once(new_node):
    cluster = Cluster(new_node)
    nodes = [cluster.add(*DEBUG) for _ in range(2)]
    cluster.wait_complete()
    songs = [nodes[0].stored(mp3.tune(number, 5, title=f"Tune {number}", artist="Band")) for number in range(1, 5)]
    app = new_app(nodes[0], "eva")
    wait_signed_in(app, nodes)
    assert all(facts(node, song) for node in nodes for song in songs)
    for emptied, expected in (([], 0), (nodes[:1], 0), (nodes, len(songs))):
        before = decodes(*nodes)
        for node in emptied:
            assert node.stop() == 0
            for path in node.data.glob("sound-*"):
                path.unlink()
        for node in nodes:
            if node in emptied:
                node.start()
            wait_until(lambda: len(neighbours(app.at(node.url), songs[0])) == 3, "it has all vectors")  # noqa: B023
        assert decodes(*nodes) - before == expected
