# SPDX-License-Identifier: AGPL-3.0-or-later
"""Stars, ratings, plays and playlist entries follow a song whose file is replaced by another rip or a retagged copy."""
import shutil

import pytest
from cluster import Cluster
from fixtures import collection
from kadenza import wait_until
from listening import PASSWORD, User, ids
from test_account import account, log_in
from test_folders import add_folder, coverage, folder, write_album

PLAYED = ["2021-03-01T10:00:00Z", "2021-03-02T10:00:00Z", "2022-07-01T10:00:00Z"]


class Collection:
    """A folder with the MP3 album One, whose first song a listener has starred, rated, played and listed twice."""

    def __init__(self, nodes, music):
        self.node, self.music = nodes[0], music
        self.files = write_album(music, "One", 0)
        write_album(music, "Other", 10, 1)
        add_folder(self.node, music)
        if len(nodes) > 1:
            wait_until(lambda: coverage(self.node) == {"exact": 3}, "the folder is backed up", 120)
        songs = collection.songs(self.node)
        self.song, self.other = songs["One 1"], songs["Other 1"]
        self.user = User.create(self.node, "lea")
        self.user.do("PUT", f"/songs/{self.song['id']}/star")
        self.user.do("PUT", f"/songs/{self.song['id']}/rating", {"rating": 4})
        self.user.do("PUT", f"/albums/{self.song['album_id']}/star")
        self.user.play(self.song, *PLAYED)
        self.playlist = self.user.new_playlist("Mix", [self.song, self.other, self.song])

    def rip(self, directory, seconds=2, **tags):
        """The album as FLAC files, by default a second longer. Returns the first."""
        for track in (1, 2):
            collection.wav(source := self.music.parent / "rip.wav", seconds)
            flac = collection.convert(source, source.with_suffix(".flac"))
            names = {"title": f"One {track}", "artist": "Ana", "album": "One"} | tags
            collection.retag(flac, tracknumber=track, **names)
            directory.mkdir(parents=True, exist_ok=True)
            flac.rename(directory / f"{track:02}.flac")
        return directory / "01.flac"

    def delete_originals(self):
        for path in self.files:
            path.unlink()

    def song_of(self, path):
        (song,) = [one for one in self.user.items("/songs") if self.node.audio(one["id"]).content == path.read_bytes()]
        return song

    def assert_data_is_on(self, song, plays=3):
        history = self.user.get("/me/plays")
        assert history["total"] == plays and ids(play["song"] for play in history["items"]) == [song["id"]] * plays
        notes = self.user.get("/me/annotations")
        own = notes["songs"][song["id"]]
        assert (bool(own["starred"]), own["rating"], own["plays"]) == (True, 4, plays)
        assert notes["artists"][song["artist_id"]]["plays"] == plays
        entries = self.user.playlist(self.playlist)["entries"]
        assert ids(entry["song"] for entry in entries) == ids([song, self.other, song])

    def assert_prunes_leave_data_on(self, path, plays=3):
        for _ in range(2):
            assert folder(self.node, "prune", self.music, "--all")["in_use"] == []
            self.assert_data_is_on(song := self.song_of(path), plays)
        assert len(self.user.items("/songs")) == 3
        assert ids(self.user.items("/me/albums", order="starred")) == [song["album_id"]]


@pytest.fixture
def lone(new_node, tmp_path):
    return Collection(Cluster(new_node).grow(1), tmp_path / "Music")


@pytest.mark.parametrize("album", ["One", "One (Remastered)"])
def test_a_longer_flac_in_the_place_of_an_mp3(lone, album):
    lone.node.stop()
    lone.delete_originals()
    flac = lone.rip(lone.files[0].parent, album=album)
    lone.node.start()
    lone.assert_prunes_leave_data_on(flac)


def test_a_rip_in_another_library_folder_keeps_its_own_plays_too(lone, tmp_path):
    flac = lone.rip(tmp_path / "Lossless" / "One")
    folder(lone.node, "add", tmp_path / "Lossless")
    lone.user.play(lone.song_of(flac), "2023-01-01T10:00:00Z")
    lone.delete_originals()
    lone.assert_prunes_leave_data_on(flac, plays=4)


def test_a_backed_up_mp3_keeps_its_data_until_it_is_pruned_with_the_friend_off(new_node, tmp_path):
    ana, ben = Cluster(new_node).grow(2)
    pair = Collection([ana, ben], tmp_path / "Music")
    pair.delete_originals()
    folder(ana, "scan")
    flac = pair.rip(pair.music / "New")
    assert folder(ana, "prune")["removed"] == 0
    planned = folder(ana, "prune", "--all", "--dry-run")
    assert (planned["removed"], planned["in_use"]) == (2, [])
    pair.assert_data_is_on(pair.song)

    ben.stop()
    pair.assert_prunes_leave_data_on(flac)
    ben.start()
    pair.user, song = pair.user.at(ben), pair.song_of(flac)
    wait_until(lambda: ids(play["song"] for play in pair.user.items("/me/plays")) == [song["id"]] * 3, "Ben catches up")
    assert pair.user.get("/me/plays")["total"] == 3


def test_copy_retag_delete_also_for_a_disabled_user(lone, tmp_path):
    account(lone.node, "disable", "lea")
    copies = shutil.copytree(lone.files[0].parent, tmp_path / "Uno")
    for track in (1, 2):
        collection.retag(copies / f"{track:02}.mp3", album="Uno", title=f"Uno {track}")
    copies = copies.rename(lone.music / "Uno")
    folder(lone.node, "scan")
    lone.delete_originals()
    folder(lone.node, "scan")
    account(lone.node, "enable", "lea")
    lone.user.token = log_in(lone.node, "lea", PASSWORD).json()["token"]
    lone.assert_data_is_on(lone.song_of(copies / "01.mp3"))
    lone.assert_prunes_leave_data_on(copies / "01.mp3")


def test_other_recordings_of_a_title_inherit_nothing(lone):
    lone.rip(lone.music / "Extended", seconds=6)
    lone.rip(lone.music / "Live", album="Live")
    lone.rip(lone.music / "Tribute", artist="Ben")
    folder(lone.node, "scan")
    lone.delete_originals()
    (lost,) = folder(lone.node, "prune")["in_use"]
    assert (lost["id"], lost["stars"], lost["playlist_entries"]) == (lone.song["id"], 1, 2)
    assert set(lone.user.get("/me/annotations")["songs"]) <= {lone.song["id"]}
