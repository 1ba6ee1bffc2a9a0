# SPDX-License-Identifier: AGPL-3.0-or-later
"""A cluster decodes each recording once for its loudness and waveform."""
import io
import struct

import pytest
from cluster import Cluster
from fixtures import collection
from kadenza import wait_until
from mutagen.ogg import OggPage
from test_folder_versions import wait_backed_up
from test_folders import add_folder, wait_song, write_album

DEBUG = ("--log-level", "debug")


def decodes(*nodes):
    return sum(node.log().count("decoding song ") for node in nodes)


def facts(node, song):
    return wait_until(lambda: node.get(f"/songs/{song['id']}/waveform"), "the song is analysed").json()


def recording(tmp_path, suffix):
    collection.wav(tmp_path / "long.wav", 20, rate=8000)
    return collection.convert(tmp_path / "long.wav", tmp_path / f"long.{suffix}").read_bytes()


def test_a_backup_and_a_retag_decode_nothing_again(new_node, tmp_path):
    cluster, music = Cluster(new_node), tmp_path / "Music"
    ben, ana = cluster.add(*DEBUG), cluster.add(*DEBUG)
    cluster.wait_complete()
    paths = write_album(music, "One", 0, 3, seconds=12)
    add_folder(ana, music)

    def results(name):
        songs = [wait_song(ana, f"{name} {track}") for track in (1, 2, 3)]
        wait_backed_up(ana)
        return [[facts(node, song) for song in songs] for node in (ana, ben)]

    first = results("One")
    assert first[0] == first[1] and decodes(ana, ben) == 3
    assert ana.stop() == 0
    for track, path in enumerate(paths, 1):
        collection.retag(path, title=f"Renamed {track}")
    ana.start()
    assert results("Renamed") == first and decodes(ana, ben) == 3


def test_a_new_node_takes_the_results_of_the_others(new_node, next_tune):
    cluster = Cluster(new_node)
    old = cluster.add(*DEBUG)
    songs = [old.stored(next_tune()) for _ in range(6)]
    expected = [facts(old, song) for song in songs]
    new = cluster.add(*DEBUG)
    wait_until(lambda: new.json("/network")["repair"]["songs"] == len(songs), "the songs are copied", 120)
    assert [facts(new, song) for song in songs] == expected and decodes(new) == 0


def test_a_flac_with_the_same_md5_and_other_packets_is_decoded(new_node, tmp_path):
    node, whole = new_node(*DEBUG, standalone=True), recording(tmp_path, "flac")
    middle = len(whole) // 2
    assert not facts(node, node.stored(whole, title="Whole", artist="Ana"))["damaged"]
    broken = whole[:middle] + bytes(200) + whole[middle + 200:]
    assert facts(node, node.stored(broken, title="Broken", artist="Ben"))["damaged"]


def test_an_opus_file_with_another_output_gain_is_decoded(new_node, tmp_path):
    node, loud = new_node(*DEBUG, standalone=True), recording(tmp_path, "opus")
    page = OggPage(io.BytesIO(loud))
    page.packets[0] = page.packets[0][:16] + struct.pack("<h", -6 * 256) + page.packets[0][18:]
    versions = {"Ana": loud, "Ben": page.write() + loud[page.size:]}
    first, second = (facts(node, node.stored(audio, title=name, artist=name))["loudness"]
                     for name, audio in versions.items())
    assert first["integrated_lufs"] - second["integrated_lufs"] == pytest.approx(6, abs=0.1)


def test_a_corrupt_cache_is_replaced(new_node, next_tune):
    node = new_node(standalone=True)
    (node.data / "analysis.db").write_bytes(b"garbage" * 1000)
    assert facts(node, node.stored(next_tune(seconds=12)))["waveform"]
    assert (node.data / "analysis.db").read_bytes().startswith(b"SQLite")
