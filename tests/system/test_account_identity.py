# SPDX-License-Identifier: AGPL-3.0-or-later
"""Accounts that share a name stay apart."""
import pytest
from cluster import Cluster
from kadenza import wait_until
from test_account import account, as_user, log_in


@pytest.fixture
def cluster(new_node):
    made = Cluster(new_node)
    yield made
    made.close()


def new_user(node, name, password):
    account(node, "add", name, password=password)
    return log_in(node, name, password).json()["token"]


def new_playlist(node, token, name, visibility="private"):
    made = as_user(node, token, "POST", "/playlists", json={"name": name, "visibility": visibility})
    assert made.status_code == 201, made.text
    return made.json()["id"]


def playlist_names(node, token):
    answer = as_user(node, token, "GET", "/playlists")
    return [playlist["name"] for playlist in answer.json()["items"]] if answer.ok else None


def test_two_people_who_choose_one_name_get_two_accounts(cluster):
    one, other, third = cluster.grow(3)
    third.stop()
    first = new_user(one, "ana", "the first password")
    diary = new_playlist(one, first, "Diary")
    one.stop()
    other.stop()
    third.start()
    second = new_user(third, "ana", "the second password")
    one.start()
    other.start()
    wait_until(lambda: all(len(account(node, "list")["users"]) == 3 for node in cluster.nodes), "all have both")

    renamed = as_user(one, second, "GET", "/session").json()
    assert renamed["renamed_from"] == "ana" and renamed["user"].startswith("ana-")
    assert as_user(third, first, "GET", "/session").json() == {"user": "ana", "role": "listener"}
    assert log_in(other, "ana", "the second password").json()["user"] == renamed["user"]
    wait_until(lambda: playlist_names(third, first) == ["Diary"], "the first keeps her playlist")
    wait_until(lambda: playlist_names(one, second) == [], "the second has none")
    assert as_user(one, second, "GET", f"/playlists/{diary}").status_code == 404

    assert as_user(one, second, "POST", "/app-passwords", json={"label": "phone"}).status_code == 201
    assert account(one, "app-password", "list", "ana")["app_passwords"] == []
    assert len(account(one, "app-password", "list", renamed["user"])["app_passwords"]) == 1
