# SPDX-License-Identifier: AGPL-3.0-or-later
"""The playlist files of library folders."""
import pytest
from fixtures import collection
from test_folders import folder, write_album


def playlists(node):
    """The titles in each, sorted."""
    found = (node.json(f"/playlists/{one['id']}") for one in node.json("/playlists")["items"])
    return sorted([entry["song"]["title"] for entry in one["entries"]] for one in found)


def write_playlist(path, *titles):
    lines = [f"Ana/{album}/0{track}.mp3" for album, track in map(str.split, titles)]
    path.write_text("\n".join([*lines, "http://radio.invalid/stream"]))


def edit(node, **changes):
    (playlist,) = node.json("/playlists")["items"]
    assert node.request("PATCH", f"/playlists/{playlist['id']}", json=changes).ok


@pytest.fixture
def music(tmp_path):
    root = tmp_path / "Music"
    write_album(root, "One", 0, 3)
    write_album(root, "Two", 10)
    write_playlist(root / "Mix.m3u", "One 1", "One 2", "Two 1")
    return root


def test_a_playlist_follows_its_songs_and_keeps_what_was_done_in_the_player(new_node, music):
    node = new_node()
    folder(node, "add", music)
    edit(node, name="Mine", add=[collection.songs(node)["One 3"]["id"]], at=1)
    (music / "Ana" / "One").rename(music / "Ana" / "1999 One")
    folder(node, "scan", "--full")
    assert playlists(node) == [["One 1", "One 3", "One 2", "Two 1"]]

    write_playlist(music / "Mix.m3u", "Two 1", "One 1", "Two 2")
    folder(node, "scan")
    assert playlists(node) == [["Two 1", "One 1", "One 3", "Two 2"]]

    edit(node, songs=[collection.songs(node)[title]["id"] for title in ("Two 2", "One 1")])
    write_album(music, "Three", 20, 1)
    write_playlist(music / "Mix.m3u", "Two 1", "One 1", "Two 2", "Three 1")
    folder(node, "scan")
    (music / "Mix.m3u").rename(music / "Ana" / "Mix.m3u")
    folder(node, "scan")
    assert playlists(node) == [["Two 2", "Three 1", "One 1"]]
    assert "Music" not in node.json("/playlists")["items"][0]["comment"]


def test_a_playlist_loses_nothing_when_its_folder_moves_without_the_scan_cache(new_node, music):
    node = new_node()
    added = folder(node, "add", music)
    folder(node, "remove", music)
    (music / "Ana" / "One").rename(music / "Ana" / "1999 One")
    folder(node, "add", music.rename(music.with_name("New")), "--id", added["id"])
    assert playlists(node) == [["One 1", "One 2", "Two 1"]]


def test_an_upload_and_a_folder_share_a_playlist_and_a_removed_song_does_not_block_it(new_node, music):
    node = new_node()
    node.cli_json("upload", music)
    folder(node, "add", music)
    node.cli_json("upload", music)
    assert node.request("DELETE", f"/songs/{collection.songs(node)['One 2']['id']}").ok
    write_playlist(music / "Mix.m3u", "One 2", "Two 1", "Two 2")
    assert not folder(node, "scan")["folders"][0]["warnings"]
    assert playlists(node) == [["Two 1", "Two 2"]]


def test_a_playlist_of_the_last_release_is_continued(new_node, music):
    node = new_node()
    folder(node, "add", music)
    edit(node, comment=f"{music}/Mix.m3u #wxyz2345")
    folder(node, "scan", "--full")
    (playlist,) = node.json("/playlists")["items"]
    assert playlist["song_count"] == 3 and "Music" not in playlist["comment"]


def test_a_friends_playlist_at_the_same_path_is_another_playlist(world, music, tmp_path):
    mine, friend = world.join(), world.join()
    folder(mine, "add", music)
    folder(mine, "remove", music)
    music.rename(tmp_path / "Mine")
    write_album(music, "His", 30, 1)
    write_playlist(music / "Mix.m3u", "His 1")
    folder(friend, "add", music)
    world.wait_same_catalogue(mine)
    assert playlists(mine) == [["His 1"], ["One 1", "One 2", "Two 1"]]
