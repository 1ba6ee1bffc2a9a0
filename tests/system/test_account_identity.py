# SPDX-License-Identifier: AGPL-3.0-or-later
"""Accounts that share a name stay apart, and a removed one leaves no data."""
import contextlib
import sqlite3

import pytest
from cluster import Cluster
from kadenza import wait_until
from machines import operate, token_of, wait_problem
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


def stores(node, text):
    with contextlib.closing(sqlite3.connect(f"file:{node.data}/library.db?mode=ro", uri=True)) as database:
        return any(text.encode() in state for state, in database.execute("SELECT state FROM documents"))


def test_removal_erases_a_users_data_but_not_that_of_the_next_with_the_name(new_node):
    node = new_node(standalone=True)  # a cluster never reuses a name
    first = new_user(node, "ana", "the first password")
    for visibility in ("private", "shared"):
        new_playlist(node, first, "Diary", visibility)
    assert stores(node, "Diary")
    account(node, "remove", "ana")
    second = new_user(node, "ana", "the second password")
    new_playlist(node, second, "Summer", "shared")
    wait_until(lambda: not stores(node, "Diary"), "the first account's playlists are erased")
    assert playlist_names(node, second) == playlist_names(node, node.token) == ["Summer"]


def test_the_command_line_keeps_its_data_when_the_first_admin_is_removed(new_node):
    node = new_node()
    new_playlist(node, node.token, "Summer")
    new_playlist(node, new_user(node, "ana", "the first password"), "Diary")
    assert node.request("POST", "/users", json={"user": "ben", "password": "a long password", "role": "admin"}).ok
    account(node, "remove", "admin")
    account(node, "remove", "ana")
    wait_until(lambda: not stores(node, "Diary"), "the removals have been carried out")
    assert playlist_names(node, node.token) == ["Summer"]


def test_a_removal_that_a_rejoin_drops_erases_nothing_on_other_nodes(cluster):
    one, leaver = cluster.grow(2)
    ana = new_user(one, "ana", "the first password")
    new_playlist(one, ana, "Diary")
    new_playlist(one, ana, "Summer", "shared")
    wait_until(lambda: len(account(leaver, "list")["users"]) == 2, "both nodes have the user")
    one.stop()
    account(leaver, "remove", "ana")
    wait_until(lambda: not stores(leaver, "Diary") and not stores(leaver, "Summer"), "her playlists are erased")
    leaver.stop()
    one.start()
    operate(one, "cluster", "remove", leaver.name, "--yes")

    leaver.start()
    wait_problem(leaver, "own_node_removed")
    refused = leaver.cli("account", "invite", "--data", leaver.data)
    assert refused.returncode != 0 and "was removed" in refused.stderr
    leaver.stop()
    leaver.options[-1] = token_of(one)
    leaver.start()
    for node in (leaver, one):
        wait_until(lambda: playlist_names(node, ana) == ["Diary", "Summer"], "she has her playlists")
        wait_until(lambda: playlist_names(node, node.token) == ["Summer"], "the shared one is listed")


def test_a_node_that_joins_again_without_its_membership_file_keeps_its_new_users(cluster):
    one, other = cluster.grow(2)
    one.stop()
    dora = new_user(other, "dora", "the first password")
    assert "membership" in wait_problem(other, "no_member_responds")
    other.stop()
    one.start()
    (other.data / "membership").unlink()
    other.options[-1] = token_of(one)
    other.options[other.options.index("--name") + 1] = "renamed"
    other.start()
    wait_until(lambda: as_user(one, dora, "GET", "/session").ok, "the other node knows her")
    assert other.log().count(f" as {other.name}\n") == 2, "it keeps the name by which its folders are listed"


def test_a_node_that_was_off_erases_a_removed_users_data(cluster):
    one, other, absent = cluster.grow(3)
    token = new_user(one, "ana", "the first password")
    new_playlist(one, token, "Diary")
    shared = new_playlist(one, token, "Diary", "shared")
    new_playlist(one, one.token, "Summer", "shared")
    wait_until(lambda: stores(absent, "Diary"), "the third node has a replica")
    absent.stop()
    account(one, "remove", "ana")
    absent.start()
    wait_until(lambda: not any(stores(node, "Diary") for node in cluster.nodes), "no node has her playlists")
    wait_until(lambda: playlist_names(absent, absent.token) == ["Summer"], "only the other playlist is listed")
    assert as_user(other, other.token, "GET", f"/playlists/{shared}").status_code == 404
