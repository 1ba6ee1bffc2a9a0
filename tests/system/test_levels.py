# SPDX-License-Identifier: AGPL-3.0-or-later
"""The loudness and gains that the player and Subsonic apps get."""

import pytest
from cluster import Cluster
from fixtures import formats
from kadenza import wait_until
from subsonic import new_app


def tone(tmp_path, title, channels=2, volume=0.5, **tags):
    """Every channel has the same samples."""
    path = tmp_path / f"{title}.flac"
    tags = {"title": title, "artist": "Levels", "album": title} | tags
    metadata = [part for name, value in tags.items() for part in ("-metadata", f"{name}={value}")]
    source = "|".join(channels * [f"{volume}*sin(2*PI*1000*t)"])
    formats.ffmpeg("-f", "lavfi", "-i", f"aevalsrc={source}:d=3", "-sample_fmt", "s16", *metadata, path)
    return path.read_bytes()


def loudness(node, song):
    return wait_until(lambda: node.get(f"/songs/{song['id']}/waveform"), "the song is analysed").json()["loudness"]


def album_loudness(node, song):
    return wait_until(lambda: node.get(f"/albums/{song['album_id']}/loudness"), "the album is analysed").json()


@pytest.mark.timeout(240)
def test_a_mono_album_is_as_loud_as_the_same_sound_in_stereo_on_every_node(new_node, tmp_path):
    cluster = Cluster(new_node)
    nodes = cluster.grow(4)
    mono, stereo = (nodes[0].stored(tone(tmp_path, f"Channels {count}", count)) for count in (1, 2))
    cluster.wait_replicated([mono, stereo])
    wait_until(lambda: len(cluster.holders(mono)) == 3, "a node is without a copy")
    for node in nodes:
        assert loudness(node, stereo)["integrated_lufs"] == pytest.approx(-6, abs=0.1)
        assert loudness(node, mono)["integrated_lufs"] == pytest.approx(-9, abs=0.1)  # as measured
        assert album_loudness(node, mono) == pytest.approx(album_loudness(node, stereo), abs=0.02)


def test_apps_get_the_measured_gain_of_songs_without_tags(new_node, tmp_path):
    node = new_node()
    app = new_app(node, "ana")
    loud, quiet, silent = (
        node.stored(tone(tmp_path, title, channels, volume, album="Measured", track=number))
        for number, (title, channels, volume) in enumerate([("Loud", 2, 0.5), ("Quiet", 1, 0.25), ("Silent", 2, 0)], 1)
    )
    tagged = node.stored(tone(tmp_path, "Tagged", replaygain_track_gain="+1.50 dB"))
    songs = [loud, quiet, silent, tagged]
    for song in songs:
        loudness(node, song)
    ids = [song["id"] for song in songs]
    gains = [{"trackGain": -12, "trackPeak": 0.5}, {"trackGain": -6, "trackPeak": 0.25}, {}, {"trackGain": 1.5}]

    app.star(id=ids)
    app.savePlayQueue(id=ids)
    for listed in (
        [app.getSong(id=song)["song"] for song in ids],
        app.search3(query="", songCount=10)["searchResult3"]["song"],
        app.getStarred2()["starred2"]["song"],
        app.getPlayQueue()["playQueue"]["entry"],
        app.createPlaylist(name="Levels", songId=ids)["playlist"]["entry"],
    ):
        by_id = {song["id"]: song["replayGain"] for song in listed}
        assert [by_id[song] for song in ids] == [pytest.approx(gain, abs=0.05) for gain in gains]

    measured = album_loudness(node, loud)
    album = {"albumGain": measured["album_gain_db"], "albumPeak": measured["album_peak"]}
    listed = app.getAlbum(id=app.getSong(id=loud["id"])["song"]["albumId"])["album"]["song"]
    assert [song["replayGain"] for song in listed] == [pytest.approx(gain | album, abs=0.05) for gain in gains[:3]]
