# SPDX-License-Identifier: AGPL-3.0-or-later
"""Smart playlists over REST, Subsonic, the command line and folders. The rules themselves have unit tests."""
import json

import pytest
from cluster import Cluster
from fixtures import mp3
from kadenza import assert_problem, wait_until
from listening import User, titles
from subsonic import App

JAZZ = {"all": [{"is": {"genre": "jazz"}}], "sort": "-title"}
LIBRARY = {"A": "Jazz", "B": "Jazz", "C": "Rock"}


def tunes():
    return {title: mp3.tune(seed, title=title, artist="Ana", album="One", genre=genre)
            for seed, (title, genre) in enumerate(LIBRARY.items())}


@pytest.fixture(scope="module")
def admin(new_module_node):
    node = new_module_node()
    user = User(node, node.token)
    user.songs = {title: node.stored(tune) for title, tune in tunes().items()}
    return user


def test_follows_the_library_and_is_read_only(admin):
    preview = admin.do("POST", "/playlists/preview", {"rules": JAZZ}, limit=1)
    assert (titles(preview), preview["song_count"]) == (["B"], 2)
    playlist = admin.new_playlist("Jazz", rules=JAZZ)
    assert (playlist["smart"], playlist["editable"], playlist["rules"]) == (True, False, JAZZ)
    token = admin.share("playlist", playlist["id"])["token"]

    admin.do("PATCH", f"/songs/{admin.songs['C']['id']}", {"genres": ["Jazz"]})
    admin.do("DELETE", f"/songs/{admin.songs['A']['id']}")
    assert titles(admin.playlist(playlist)) == ["C", "B"]
    assert [song["title"] for song in User(admin.node).get("/shared", token=token)["songs"]] == ["C", "B"]
    admin.do("POST", f"/songs/{admin.songs['A']['id']}/restore")
    admin.do("PATCH", f"/songs/{admin.songs['C']['id']}", {"genres": ["Rock"]})
    assert titles(admin.playlist(playlist)) == ["B", "A"]

    song = admin.songs["C"]["id"]
    assert_problem(admin.request("PATCH", f"/playlists/{playlist['id']}", json={"add": [song]}), 403, "forbidden")
    added = admin.node.cli("account", "app-password", "add", "admin", "--label", "tests", "--data", admin.node.data,
                           "--json")
    app = App(admin.node.url, "admin", json.loads(added.stdout)["password"])
    seen = app.getPlaylist(id=playlist["id"])["playlist"]
    assert (seen["readonly"], [entry["title"] for entry in seen["entry"]]) == (True, ["B", "A"])
    assert app.error("updatePlaylist", playlistId=playlist["id"], songIdToAdd=song) == 50
    app.updatePlaylist(playlistId=playlist["id"], name="Renamed")
    assert admin.playlist(playlist)["name"] == "Renamed"


def test_the_deepest_rules_fit_a_request(admin):
    rules = {"inTheRange": {"year": [0, 1]}}
    for _ in range(6):
        rules = {"all": [rules]}
    assert titles(admin.new_playlist("Deep", rules=rules)) == ["A", "B", "C"]


def test_nsp_files_on_the_command_line(admin, tmp_path):
    user, file = User.create(admin.node, "ben"), tmp_path / "Mine.nsp"
    file.write_text("// Jazz\n" + json.dumps(JAZZ | {"public": True}))
    for _ in range(2):
        (report,) = user.cli_json("playlist", "import", file)["files"]
    assert (report["change"], report["matched"]) == ("unchanged", 2)
    assert (report["playlist"]["name"], report["playlist"]["visibility"]) == ("Mine", "shared")

    exported = json.loads(user.cli("playlist", "export", "Mine", "--nsp").stdout)
    assert exported == JAZZ | {"name": "Mine", "public": True}
    file.write_text(json.dumps(exported | {"limit": 1}))
    assert "--replace" in user.cli("playlist", "import", file).stderr
    assert titles(user.playlist(report["playlist"])) == ["B", "A"]
    user.cli_json("playlist", "import", "--replace", file)
    assert titles(user.playlist(report["playlist"])) == ["B"]

    file.write_text('{"all": [{"is": {"mood": "sad"}}]}')
    refused = user.cli("playlist", "import", file)
    assert refused.returncode != 0 and "“mood”" in refused.stderr


def test_a_backup_keeps_the_rules_and_their_references(admin):
    old, new = User.create(admin.node, "old"), User.create(admin.node, "new")
    old.new_playlist("Heard", [admin.songs["A"]])
    old.new_playlist("Rest", rules={"all": [{"notInPlaylist": {"name": "heard"}}]})
    backup = old.get("/me/export")
    for _ in range(2):
        new.do("POST", "/me/import", backup)
    heard, rest = (playlist for playlist in new.items("/playlists") if playlist["owned"])
    assert new.playlist(rest)["rules"]["all"] == [{"notInPlaylist": {"id": heard["id"]}}]
    assert titles(new.playlist(rest)) == ["B", "C"]


@pytest.mark.parametrize("how", ["upload", "folder"])
def test_nsp_files_among_the_music(new_node, tmp_path, how):
    node, music = new_node(), tmp_path / "Music"
    user = User(node, node.token)
    music.mkdir()
    for title, tune in tunes().items():
        (music / f"{title}.mp3").write_bytes(tune)
    (music / "Z.m3u").write_text("A.mp3\n")

    def synced(rules, *command):
        (music / "Rest.nsp").write_text(json.dumps(rules))
        result = node.cli(*(["upload", music] if how == "upload" else ["folder", *command, "--data", node.data]))
        assert result.returncode == 0, result.stdout + result.stderr
        rest, _ = user.items("/playlists")
        return titles(user.playlist(rest))

    assert synced({"all": [{"notInPlaylist": {"path": "Z.m3u"}}]}, "add", music) == ["B", "C"]
    assert synced(JAZZ, "scan") == ["B", "A"]


@pytest.mark.parametrize("how", ["upload", "folder"])
def test_an_nsp_file_refers_to_a_later_one_and_is_copied(new_node, tmp_path, how):
    node, music = new_node(), tmp_path / "Music"
    user = User(node, node.token)
    music.mkdir()
    for title, tune in tunes().items():
        (music / f"{title}.mp3").write_bytes(tune)
    (music / "a.nsp").write_text(json.dumps({"all": [{"notInPlaylist": {"path": "z.nsp"}}]}))
    (music / "z.nsp").write_text(json.dumps(JAZZ | {"name": "My jazz"}), encoding="utf-16")
    result = node.cli(*(["upload", music] if how == "upload" else ["folder", "add", music, "--data", node.data]))
    assert result.returncode == 0, result.stdout + result.stderr
    made = {playlist["name"]: playlist for playlist in user.items("/playlists")}
    assert {name: titles(user.playlist(one)) for name, one in made.items()} == {"a": ["C"], "My jazz": ["B", "A"]}

    exported = user.get(f"/playlists/{made['My jazz']['id']}/nsp")
    copy = user.do("POST", "/playlists/nsp", exported, name="Copy")["playlist"]
    assert copy["comment"] == "", "with the comment of the original, it would follow that one's file"


def test_a_random_order_is_the_same_through_every_node(new_node, next_tune):
    first, second = Cluster(new_node).grow(2)
    for _ in range(8):
        first.stored(next_tune())
    user, elsewhere = User(first, first.token), User(second, second.token)
    rules = {"all": [], "sort": "random", "limit": 5, "refreshDelay": "1000w"}
    playlist = user.do("POST", "/playlists", {"name": "Shuffled", "rules": rules})
    wait_until(lambda: second.json("/totals")["songs"] == 8, "the second node lists every song")
    assert titles(elsewhere.playlist(playlist)) == titles(user.playlist(playlist))
    assert playlist["song_count"] == 5
