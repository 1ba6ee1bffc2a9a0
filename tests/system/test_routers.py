# SPDX-License-Identifier: AGPL-3.0-or-later
"""Clusters whose nodes are behind home routers that nobody has configured."""
import base64
import json
import socket
import time

import pytest
from cluster import id_of, raw_id
from hosts import RPC_PORT
from kadenza import wait_until
from machines import check_shared, operate, refusal, token_of, wait_connected
from routers import (connectivity, found, invited, join, seen_by, song_only_on, wait_path, wait_reachability,
                     wait_reconnected, wait_relays)


def check_stored_everywhere(nodes, next_tune):
    """Every node uploads, stores its share of the three replicas, and plays."""
    wait_connected(nodes)
    check_shared(nodes, next_tune)
    wait_until(lambda: sum(len(node.blobs()) for node in nodes) >= min(3, len(nodes)) * len(nodes),
               "every song has all its replicas", 90)


def play_through(listener, holder, holders_router, fault):
    """Plays a song that only `holder` has, in one HTTP request, and causes the fault after its first bytes."""
    song, tune = song_only_on(holder, 3_000_000)
    wait_path(listener, holder, "relayed")
    # Not on the holder's own interface: there, TCP Small Queues gives a new connection a tenth of the link while the
    # other uploads are being handed over.
    holders_router.box.limit_uplink(4e6, queue_ms=50)
    listener.finds(song, song["title"])
    pieces = listener.get(f"/songs/{song['id']}/audio", stream=True).iter_content(65536)
    heard = next(pieces)
    fault()
    heard += b"".join(pieces)
    assert len(heard) == len(tune), "the response was cut short"
    assert heard == tune


@pytest.mark.timeout(600)
def test_friends_behind_routers_upload_store_and_serve(internet, next_tune):
    public = found(internet.host())
    ana, ben = join(public, internet.router().host(), internet.router(random_ports=True).host())
    check_stored_everywhere([public, ana, ben], next_tune)

    wait_reachability(public, "reachable")
    for node in (ana, ben):
        wait_reachability(node, "unreachable")
        assert connectivity(node)["relays"] == [id_of(public)]
        wait_path(public, node, "direct")
        wait_path(node, public, "direct")
    wait_path(ana, ben, "relayed")
    assert seen_by(ana, ben)["relay"] == id_of(public)
    assert connectivity(public)["relayed_bytes"] > 0
    wait_until(lambda: connectivity(ana)["port_mapping"]["state"] == "failed", "the search for a router ends")
    shown = ana.cli("network").stdout
    assert f"through relays: {public.name}" in shown
    assert [line for line in shown.splitlines() if ben.name in line and f"relayed through {public.name}" in line]


@pytest.mark.timeout(600)
def test_double_nat_and_blocked_udp(internet, next_tune):
    public = found(internet.host())
    nodes = [public, *join(public, internet.double_nat().host(), internet.router(udp=False).host())]
    check_stored_everywhere(nodes, next_tune)
    traffic = nodes[2].json("/network")["traffic"]
    assert traffic["datagrams_in"] == 0 and traffic["replies_received"] > 0
    nearest = nodes[2].json(f"/network/lookup/{id_of(public)}")["nearest"]
    assert {contact["id"] for contact in nearest} == {id_of(public), id_of(nodes[1])}


@pytest.mark.real_timeouts
@pytest.mark.timeout(600)
def test_a_song_keeps_playing_when_its_relay_dies(internet):
    first = found(internet.host(), "--replicas", 1)
    router = internet.router()
    second, holder, listener = join(first, internet.host(), router.host(), internet.router().host())
    wait_connected([first, second, holder, listener])
    wait_relays(holder, 2)
    wait_relays(listener, 2)
    wait_path(second, holder, "direct")
    relays = {id_of(node): node for node in (first, second)}
    play_through(listener, holder, router, lambda: relays.pop(seen_by(listener, holder)["relay"]).kill())
    assert [seen_by(listener, holder)["relay"]] == list(relays)


@pytest.mark.real_timeouts
@pytest.mark.timeout(600)
@pytest.mark.parametrize("fault", [
    lambda holders, listeners: holders.change_address(),
    lambda holders, listeners: listeners.change_address(),
    lambda holders, listeners: holders.reboot(),
    lambda holders, listeners: listeners.reboot(),
], ids=["holder_address", "listener_address", "holder_reboot", "listener_reboot"])
def test_a_song_keeps_playing_through_a_router_fault(internet, next_tune, fault):
    public = found(internet.host(), "--replicas", 1)
    routers = internet.router(), internet.router()
    holder, listener = join(public, *(router.host() for router in routers))
    wait_connected([public, holder, listener])
    play_through(listener, holder, routers[0], lambda: fault(*routers))
    wait_reconnected([public, holder, listener])
    check_shared([public, holder, listener], next_tune)


@pytest.mark.timeout(600)
def test_routers_that_forget_after_30_seconds(internet, next_tune):
    public = found(internet.host())
    routers = [internet.router(timeout=30, random_ports=True) for _ in range(2)]
    nodes = [public, *join(public, *(router.host() for router in routers))]
    check_stored_everywhere(nodes, next_tune)
    time.sleep(70)
    check_shared(nodes, next_tune)


@pytest.mark.timeout(600)
def test_two_nodes_in_a_home_without_hairpin(internet, next_tune):
    home = internet.router()
    forwarded = home.host()
    home.forward(forwarded)
    first = found(forwarded, "--advertise", f"{home.address}:{RPC_PORT}")
    [sibling] = join(first, home.host())
    [friend] = join(first, internet.router().host())
    check_stored_everywhere([first, sibling, friend], next_tune)
    wait_path(sibling, first, "direct")
    wait_path(first, sibling, "direct")
    wait_path(friend, sibling, "relayed")


@pytest.mark.timeout(600)
def test_joining_an_issuer_behind_nat(internet, next_tune):
    public = found(internet.host())
    [issuer] = join(public, internet.router().host())
    wait_relays(issuer)
    wait_connected([public, issuer])
    operate(public, "cluster", "issuer", "add", issuer.name)
    [friend] = join(issuer, internet.router().host())
    check_stored_everywhere([public, issuer, friend], next_tune)

    late = invited(internet.router().host(), issuer)
    issuer.stop()
    assert "the issuer is not connected" in refusal(late)


@pytest.mark.timeout(600)
def test_a_library_joins_through_a_relay(internet, next_tune):
    public = found(internet.host())
    [issuer] = join(public, internet.router().host())
    wait_relays(issuer)
    operate(public, "cluster", "issuer", "add", issuer.name)
    friend = found(internet.router().host())
    song = friend.stored(next_tune())
    friend.stop()
    friend.options += ["--join", token_of(issuer)]
    friend.start()
    wait_until(lambda: issuer.holds(song), "the song is replicated", 120)


@pytest.mark.timeout(600)
def test_without_a_reachable_member_the_errors_say_so(internet, next_tune):
    alone = found(internet.router().host())
    assert "No member of the cluster is reachable" in refusal(invited(internet.router().host(), alone))

    public = found(internet.host())
    ana, ben = join(public, internet.router().host(), internet.router().host())
    wait_path(ana, ben, "relayed")
    wait_reachability(ana, "unreachable")
    wait_until(lambda: seen_by(ana, ben)["reachability"] == "unreachable", "the record has spread", 90)
    public.kill()
    wait_relays(ana, 0)
    assert "no member of the cluster is reachable" in ana.cli("network").stdout
    wait_until(lambda: "no member of the cluster is reachable" in ana.cli(
        "rpc", ben.name, "Node.Describe", "--data", ana.data).stderr, "a request fails with the reason", 90)
    wait_until(lambda: "no member of the cluster is reachable" in ana.log(), "the log has the reason", 90)
    wait_until(lambda: "No member of the cluster is reachable" in ana.upload(next_tune()).text,
               "an upload says why", 90)
    public.start()
    wait_path(ana, ben, "relayed")


@pytest.mark.timeout(600)
def test_a_relay_serves_members_and_few_joiners_only(internet):
    public = found(internet.host())
    [member] = join(public, internet.router().host())
    wait_relays(member)
    stranger = internet.host()

    def answer_to(preamble):
        with stranger.call(socket.create_connection, (public.host.addresses[0], RPC_PORT), 60) as connection:
            connection.sendall(preamble)
            return connection.recv(1)

    assert answer_to(b"KDZT" + bytes(16)) == b"", "an unknown ticket"
    assert answer_to(b"KDZJ" + bytes(16)) == b"\1", "an unknown issuer"

    wait_connected([public, member])
    operate(public, "cluster", "issuer", "add", member.name)
    authority = raw_id(token_of(member).removeprefix("kadenza-join-"))[9:25]
    wait_until(lambda: answer_to(b"KDZJ" + authority) == b"\0", "the relay knows the issuer")
    assert b"\2" in [answer_to(b"KDZJ" + authority) for _ in range(13)], "at most 6 in a minute"

    request = json.dumps({"target": base64.b64encode(raw_id(id_of(member))).decode()})
    assert "ticket" in operate(public, "rpc", public.name, "Relay.Open", request).stdout
    operate(public, "cluster", "remove", member.name)
    assert "only to members" in public.cli("rpc", public.name, "Relay.Open", request, "--data", public.data).stderr
