# SPDX-License-Identifier: AGPL-3.0-or-later
"""How songs are grouped into albums and artists, and what old songs gain from being read again."""
import math

import pytest
from fixtures import mp3
from kadenza import BINARY, wait_until


def tagged(seed, title, seconds=1.0, **frames):
    """An MP3 file with these ID3 frames; a lower-case name is a TXXX description."""
    named = [(name, mp3.text(value)) if name.isupper() else ("TXXX", mp3.text(f"{name}\0{value}"))
             for name, value in frames.items()]
    return mp3.id3([("TIT2", mp3.text(title)), *named]) + mp3.melody(seed, seconds)


def names(node):
    return [artist["name"] for artist in node.json("/artists")["items"]]


def albums(node):
    return sorted((album["title"], album["year"], album["song_count"]) for album in node.json("/albums")["items"])


def test_each_of_several_artists_has_a_page(new_node):
    node = new_node()
    for seed, artist in enumerate(["Edda", "Edda\0Finn", "Edda (feat. Salt & Stone)"]):
        song = node.stored(tagged(seed, f"Song {seed}", TPE1=artist, TALB="Guests"))
    assert albums(node) == [("Guests", None, 3)]
    assert names(node) == ["Edda", "Finn", "Salt & Stone"]
    guest = node.json(f"/artists/{song['artists'][1]['id']}")
    assert (guest["song_count"], guest["albums"]) == (1, [])
    assert [album["title"] for album in guest["appears_on"]] == ["Guests"]
    node.request("DELETE", f"/songs/{song['id']}")
    assert names(node) == ["Edda", "Finn"]


def test_apostrophes_do_not_split_an_artist_or_album(new_node):
    node = new_node()
    for seed, mark in enumerate("'’´"):
        node.stored(tagged(seed, f"Song {seed}", TPE1=f"O{mark}Hara", TALB=f"Winter{mark}s End"))
    assert names(node) == ["O'Hara"] and albums(node) == [("Winter's End", None, 3)]


def test_artists_are_ordered_and_found_by_their_sort_names(new_node):
    node = new_node()
    node.stored(tagged(1, "One", TPE1="Dunlin"))
    node.stored(tagged(2, "Two", TPE1="The Anvils"))
    node.stored(tagged(3, "Three", TPE1="Zora Birch", TSOP="Birch, Zora"))
    song = node.stored(tagged(4, "夜", TPE1="星野かなで", TSOP="Hoshino, Kanade"))
    assert names(node) == ["The Anvils", "Zora Birch", "Dunlin", "星野かなで"]
    hits = node.search("hoshino")
    assert (hits["songs"][0]["id"], hits["artists"][0]["id"]) == (song["id"], song["artist_id"])


@pytest.mark.parametrize("ids", [False, True], ids=["years", "release ids"])
def test_two_releases_of_one_name_stay_apart(new_node, ids):
    node, files = new_node(), []
    for release, year in enumerate((1994, 1994 if ids else 2008)):
        more = {"MusicBrainz Album Id": f"{release}" * 8 + "-0000-0000-0000-000000000000"} if ids else {}
        for track, title in enumerate(["Intro", f"Own {release}", f"Bonus {release}"][:2 + release], 1):
            frames = {"TPE1": "Band", "TALB": "Band", "TDRC": year, "TRCK": track} | more
            files.append(tagged(len(files), title, 1 + 5 * release, **frames))
    assert [node.upload(file).status_code for file in files * 2] == [201] * 5 + [200] * 5
    assert albums(node) == [("Band", 1994, 2), ("Band", 1994 if ids else 2008, 3)]


def test_years_alone_do_not_split_an_album(new_node):
    node = new_node()
    for track in range(1, 5):
        node.stored(tagged(track, f"Hit {track}", TPE1="Band", TALB="Best Of", TDRC=1990 + track, TRCK=track))
    assert albums(node) == [("Best Of", 1994, 4)]


def test_album_gain_covers_all_songs(node):
    songs = [node.stored(tagged(900 + track, f"Part {track}", 4 * track, TPE1="Gain", TALB="Gain")) for track in (1, 2)]
    path = f"/albums/{songs[0]['album_id']}/loudness"
    album = wait_until(lambda: node.get(path).ok and node.json(path), "the songs are analysed")
    tracks = [node.json(f"/songs/{song['id']}/waveform")["loudness"] for song in songs]
    energy = sum(10 ** (track["integrated_lufs"] / 10) * song["duration_ms"] for track, song in zip(tracks, songs))
    lufs = 10 * math.log10(energy / sum(song["duration_ms"] for song in songs))
    assert album["album_gain_db"] == pytest.approx(-18 - lufs, abs=0.01)
    assert album["album_peak"] == max(track["true_peak"] for track in tracks)


@pytest.mark.parametrize("standalone", [True, False])
def test_songs_of_the_first_release_are_read_again_and_keep_their_ids(new_node, first_released_binary, standalone):
    node = new_node(start=False, standalone=standalone)
    node.binary = first_released_binary
    node.start()
    files = [tagged(1, "Duet", TPE1="Edda\0Finn", TALB="Edda’s", TSST="Side One", replaygain_track_gain="-3.50 dB"),
             mp3.id3([("TIT2", b"\0" + "Canción".encode()), ("TPE1", b"\0Trio"), ("USLT", b"\3eng\0la la")])
             + mp3.melody(2),
             tagged(3, "From the file", TPE1="Zora Birch", TSOP="Birch, Zora", TDRC=1990)]
    old = [node.stored(files[0]), node.stored(files[1]), node.stored(files[2], title="From the user", year=1991)]
    assert old[1]["title"] != "Canción"
    node.stop()
    node.binary = BINARY
    node.start()

    def read_again():
        songs = [node.json(f"/songs/{song['id']}") for song in old]
        return songs[0]["disc_subtitle"] and songs[1]["lyrics_hash"] and songs[2]["artist_sort"] and songs

    duet, decoded, overridden = wait_until(read_again, "the songs are read again")
    assert ([artist["name"] for artist in duet["artists"]], duet["track_gain_db"]) == (["Edda", "Finn"], -3.5)
    assert decoded["title"] == "Canción" and decoded["corrected"] == []
    assert (overridden["title"], overridden["year"], overridden["owner"]) == ("From the user", 1991, "")
    assert node.json(f"/albums/{old[0]['album_id']}")["id"] == duet["album_id"]
    assert node.json(f"/artists/{old[0]['artist_id']}")["name"] == "Edda"
    assert [node.upload(file).json()["song"]["id"] for file in files] == [song["id"] for song in old]
