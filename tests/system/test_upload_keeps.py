# SPDX-License-Identifier: AGPL-3.0-or-later
"""After an upload that is not reported as skipped, the library has the recording."""
import random
import re
import wave

import pytest
from fixtures import collection
from listening import User
from retention.pool import digest
from test_cue import sheet
from test_folders import folder
from test_holds import alternates


@pytest.fixture(params=[False, True], ids=["member", "standalone"])
def lone(new_node, request):
    return new_node(standalone=request.param)


def upload(node, *arguments):
    (file,) = node.cli_json("upload", "--verify", *arguments)["files"]
    return file


def damage_blobs(node, damage):
    node.stop()
    for path in node.blobs().values():
        size = path.stat().st_size
        path.unlink()
        if damage != "deleted":
            path.write_bytes(bytes(size if damage == "zeroed" else size // 2))
    node.start()


@pytest.mark.parametrize("damage", ["deleted", "zeroed", "truncated"])
def test_a_song_sent_without_its_cover_replaces_its_lost_bytes(lone, tmp_path, damage):
    retags = {"Same": {}, "Retagged": {"genre": "Folk"}, "Renamed": {"title": "Dusk"}}
    music = tmp_path / "Music"
    paths = {name: collection.track(music / f"{name}.mp3", name, "Ana", "Tides", tracknumber=number)
             for number, name in enumerate(retags, 1)}
    collection.picture(music / "cover.jpg", "red")
    lone.cli_json("upload", music)
    songs = collection.songs(lone)
    assert all(song["cover_hash"] for song in songs.values())
    damage_blobs(lone, damage)
    (music / "cover.jpg").unlink()

    for name, path in paths.items():
        collection.retag(path, **retags[name])
        assert upload(lone, path)["outcome"] == "added", name
        assert lone.audio(songs[name]["id"]).content == path.read_bytes(), name
    assert len(collection.songs(lone)) == len(songs)


def test_a_copy_of_another_users_lost_song_becomes_an_alternate(lone, tmp_path):
    path = collection.track(tmp_path / "1.mp3", "Dawn", "Ana")
    lone.stored(path)
    damage_blobs(lone, "zeroed")
    collection.retag(path, genre="Folk")
    result = User.create(lone, "ben", "uploader").cli("upload", path)
    assert "stored as an alternate" in result.stdout + result.stderr
    assert alternates(lone) == [digest(path.read_bytes())]


@pytest.mark.parametrize("first", ["good", "corrupt"])
def test_the_md5_in_a_flac_header_is_no_proof(lone, tmp_path, first):
    collection.wav(tmp_path / "1.wav", 30, rate=8000)
    path = collection.retag(collection.convert(tmp_path / "1.wav", tmp_path / "1.flac"), title="Dawn", artist="Ana")
    good = path.read_bytes()
    middle = len(good) // 2
    files = {"good": good, "corrupt": good[:middle] + bytes([good[middle] ^ 1]) + good[middle + 1:]}
    path.write_bytes(files.pop(first))
    song = lone.stored(path)
    lone.stored(collection.retag(path, genre="Folk" * 5000))
    assert alternates(lone) == [], "a retag needs no second file"

    (second,) = files.values()
    answer = lone.upload(second)
    assert answer.json()["song"]["audio_hash"] == song["audio_hash"]
    assert ("fails its checksum" in answer.text) == (first == "good")
    assert alternates(lone) == [digest(second)]


@pytest.mark.parametrize("difference", ["second stream", "sample rate"])
def test_equal_packets_are_no_proof(new_node, tmp_path, difference):
    node = new_node()
    collection.wav(first := tmp_path / "1.wav", 1, rate=16000)
    if difference == "sample rate":
        (second := tmp_path / "2.wav").write_bytes(first.read_bytes())
        first.write_bytes(first.read_bytes().replace((16000).to_bytes(4, "little"), (16001).to_bytes(4, "little"), 1))
    else:
        first = collection.convert(first, tmp_path / "1.m4a")
        second = collection.convert(first, tmp_path / "2.m4a", "-map", "0", "-map", "0", "-c", "copy")
    song = node.stored(first, title="Dawn", artist="Ana")
    result = node.cli("upload", "--title", "Dawn", "--artist", "Ana", second)
    advice = re.search("kadenza (song alternate .* --choose)", result.stdout + result.stderr)
    node.cli_json(*advice[1].split())
    assert node.audio(song["id"]).content == second.read_bytes()


def test_an_uploaded_track_of_a_scanned_image_survives_the_prune(lone, tmp_path):
    music, path = tmp_path / "Music", tmp_path / "Shore.flac"
    collection.track(music / "Other" / "1.mp3", "Other", "Ana")
    # Noise, because the client sends a small file without asking for its hash first.
    (music / "Image").mkdir()
    with wave.open(str(music / "Image" / "image.wav"), "wb") as image:
        image.setparams((2, 2, 44100, 0, "NONE", ""))
        image.writeframes(random.Random(1).randbytes(6 << 20))
    (music / "Image" / "image.cue").write_text(sheet("image.wav"))
    folder(lone, "add", music)
    song = collection.songs(lone)["Shore"]
    path.write_bytes(lone.audio(song["id"]).content)
    assert upload(lone, path)["song"]["id"] == song["id"]

    for file in list((music / "Image").iterdir()):
        file.unlink()
    folder(lone, "scan")
    folder(lone, "prune", "--all")
    assert sorted(collection.songs(lone)) == ["Other", "Shore"]


def test_a_lost_song_comes_back_from_a_converted_copy_by_the_advised_command(lone, tmp_path):
    song = lone.stored(collection.track(tmp_path / "1.flac", "Dawn", "Ana", "Tides"))
    converted = tmp_path / "download.mp3"
    converted.write_bytes(lone.get(f"/songs/{song['id']}/transcode?format=mp3").content)
    damage_blobs(lone, "deleted")
    said = lone.cli("upload", "--verify", "--title", "Dawn", "--artist", "Ana", "--album", "Tides", converted).stderr
    assert "skipped" in said and "“kadenza song replace ID FILE”" in said
    lone.cli_json("song", "replace", song["id"], converted)
    assert lone.audio(song["id"]).content == converted.read_bytes()
