# SPDX-License-Identifier: AGPL-3.0-or-later
"""Invitations for a friend and for a dead node's successor, and joins in which the inviter dials."""
import re
import shutil

import pytest
from cluster import Cluster, at_node, id_of, invite
from hosts import RPC_PORT
from kadenza import wait_until
from machines import check_shared, logs_in, members_report, operate, refusal, wait_connected
from routers import found, join, seen_by, wait_path, wait_reachability, wait_relays

pytestmark = pytest.mark.timeout(600)


@pytest.fixture
def cluster(new_node):
    return Cluster(new_node)


def add_playlist(node, name):
    wait_until(lambda: node.request("POST", "/playlists", json={"name": name}).ok, "the playlist is stored")


def wait_playlists(node, *names):
    def listed():
        answer = node.get("/playlists")
        return answer.ok and {one["name"] for one in answer.json()["items"]} == set(names)

    wait_until(listed, f"the host's commands see exactly {names}")


def printed_login(node):
    return wait_until(lambda: re.search(r"log in as (\S+) with the password (\S+)", node.log()), "a login").groups()


def member_ids(node):
    return {member["name"]: member["id"] for member in members_report(node)["members"]}


def is_successor(node):
    return "kadenza folder restore" in node.log()


def test_a_friend_gets_an_account_and_his_successor_keeps_it(cluster):
    ana = cluster.add()
    add_playlist(ana, "Hers")
    assert "another machine of yours" in at_node(ana, "cluster", "invite").stderr
    bob = cluster.add(token=ana.request("POST", "/network/invitations", json={"friend": "bob"}).json()["token"])
    cluster.wait_complete()
    user, password = printed_login(bob)
    assert user == "bob" and logs_in(bob, user, password) and not is_successor(bob)
    add_playlist(bob, "His")
    wait_playlists(bob, "His")
    wait_playlists(ana, "Hers")
    assert '"user":"bob"' in operate(bob, "account", "link", "--json").stdout

    token, spare = (invite(ana, "--replace", bob.name, "--yes") for _ in range(2))
    assert "still running" in refusal(cluster.add(token=token, start=False))
    assert member_ids(ana) == {ana.name: id_of(ana), bob.name: id_of(bob)}
    bob.kill()
    assert "No majority" in at_node(ana, "cluster", "invite", "--replace", bob.name).stderr
    new = cluster.add(token=token)
    assert member_ids(ana) == {ana.name: id_of(ana), bob.name: id_of(new)}
    wait_playlists(new, "His")
    assert is_successor(new) and "log in as" not in new.log() and logs_in(new, user, password)
    assert "already replaced" in refusal(cluster.add(token=spare, start=False))

    operate(new, "account", "remove", "bob")
    assert at_node(new, "account", "link").returncode != 0, "it does not fall back on her account"
    assert "Hers" not in new.get("/playlists").text


def test_invitations_that_cannot_work_are_refused(cluster):
    ana = cluster.add()
    assert ana.request("POST", "/users", json={"user": "eve", "password": "a long password", "role": "listener"}).ok
    for options, reason in ((("--friend", "eve"), "enabled admin"), (("--friend", "EVE"), "already a user"),
                            (("--friend", ""), "name"), (("--replace", ana.name), "own successor"),
                            (("--replace", "nobody"), "cluster members"), (("--yes",), "--replace"),
                            (("--replace", "x", "--friend", "y"), "--friend"),
                            (("--address", "localhost"), "port is missing"),
                            (("--address", "x" * 300 + ":1"), "255")):
        result = at_node(ana, "cluster", "invite", *options)
        assert result.returncode != 0 and reason in result.stderr and not result.stdout, (options, result.stderr)
    assert "existing user admin" in at_node(ana, "cluster", "invite", "--friend", "admin").stderr


def test_a_node_without_replicas_says_why_it_cannot_take_an_upload(cluster, next_tune):
    home, laptop = cluster.add(), cluster.add("--no-replicas")
    laptop.stored(next_tune())
    home.kill()
    answer = laptop.request("POST", "/songs", data=next_tune(), headers={"Prefer": "respond-async"})
    assert "even with --allow-unreplicated" in answer.text and "1 nodes" not in answer.text, answer.text


def forwarded_host(home):
    """A new machine, to which the router now forwards the RPC port."""
    home.load_rules()
    home.forget_connections()
    host = home.host()
    home.forward(host)
    return host


def friends_of(ana, internet, count):
    friends = join(ana, *(internet.double_nat().host() for _ in range(count)))
    wait_connected([ana, *friends])
    for friend in friends:
        wait_reachability(friend, "unreachable")
        wait_until(lambda: seen_by(friend, ana)["reachability"] == "reachable", "her address is known")  # noqa: B023
    return friends


def join_on(host, token, *options):
    node = host.node("--rpc", f"0.0.0.0:{RPC_PORT}", "--name", host.name, "--join", token, *options).launch()
    wait_until(node.is_ready, "the new node is ready", 120)
    return node


def check_reconnected(reachable, friend, next_tune):
    """After a restart, the node behind NAT has to connect before the other can call it."""
    wait_path(reachable, friend, "direct")
    check_shared([reachable, friend], next_tune)


def test_the_only_reachable_node_is_replaced(internet, next_tune):
    home = internet.router()
    ana = found(forwarded_host(home), "--advertise", f"{home.address}:{RPC_PORT}")
    bob, carl = friends_of(ana, internet, 2)
    add_playlist(ana, "Hers")
    ana.kill()
    token = invite(bob, "--replace", ana.name, "--yes")
    bob.kill()
    bob.start()

    new = join_on(forwarded_host(home), token)
    new.name = ana.name
    wait_connected([new, bob, carl])
    assert member_ids(carl)[ana.name] == id_of(new) and is_successor(new)
    wait_playlists(new, "Hers")
    wait_reachability(new, "reachable")
    for node in (carl, bob, new):
        node.kill()
    new.options = new.options[:2]
    wait_connected([new.start(), bob.start()])
    check_reconnected(new, bob, next_tune)


def test_removing_and_inviting_replaces_it_too(internet, next_tune):
    home = internet.router()
    home.offer_port_mapping(nat_pmp=True)
    ana = found(home.host(), "--port-mapping", "--https")
    wait_until(lambda: len(home.mappings()) == 2, "the port is mapped")
    [bob] = friends_of(ana, internet, 1)
    ana.kill()
    home.reboot()
    operate(bob, "cluster", "remove", ana.name, "--yes")
    wait_relays(bob, 0)
    new = join_on(home.host(), invite(bob), "--port-mapping", "--https")
    new.stop()  # as kadenza-setup does
    wait_connected([new.start(), bob])
    check_reconnected(new, bob, next_tune)
    assert not is_successor(new)


def test_the_advice_for_an_unreachable_inviter_works_with_a_library(internet, next_tune):
    home = internet.router()
    bob, ana = found(internet.double_nat().host()), found(forwarded_host(home))
    song = ana.stored(next_tune())
    add_playlist(ana, "Hers")
    ana.stop()
    ana.options += ["--join", invite(bob, "--friend", "ana")]
    assert "--address HOST:PORT" in refusal(ana)
    ana = join_on(ana.host, invite(bob, "--friend", "ana", "--address", f"{home.address}:{RPC_PORT}"))
    wait_until(lambda: bob.holds(song), "her song is replicated", 120)
    wait_playlists(ana, "Hers")
    wait_playlists(bob)


@pytest.mark.full
def test_a_third_node_finds_a_successor_at_a_new_address_as_the_manual_says(internet):
    ana = found(internet.host())
    bob, carl = friends_of(ana, internet, 2)
    ana.kill()
    host = internet.host()
    new = join_on(host, invite(bob, "--replace", ana.name, "--yes", "--address", f"{host.addresses[0]}:{RPC_PORT}"))
    new.name = ana.name
    wait_connected([new, bob])
    carl.stop()
    shutil.copy(bob.data / "cluster-document", carl.data)
    wait_connected([new, bob, carl.start()])
