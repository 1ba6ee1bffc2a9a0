# SPDX-License-Identifier: AGPL-3.0-or-later
"""--port-mapping against Debian's miniupnpd, which runs in the namespace of a test router."""
import pytest
from hosts import RPC_PORT
from kadenza import wait_until
from machines import check_shared, wait_connected
from routers import connectivity, found, join, wait_path, wait_reachability, wait_relays


def wait_mapped(node):
    wait_until(lambda: connectivity(node)["port_mapping"]["state"] == "mapped", f"{node.name} has a mapping", 90)
    return connectivity(node)["port_mapping"]


@pytest.mark.timeout(600)
@pytest.mark.parametrize("protocol", ["NAT-PMP", "UPnP"])
def test_homes_without_a_public_node(internet, next_tune, protocol):
    home = internet.router()
    home.offer_port_mapping(upnp=protocol == "UPnP", nat_pmp=protocol == "NAT-PMP")
    first = found(home.host(), "--port-mapping")
    assert wait_mapped(first) == {"state": "mapped", "protocol": protocol, "address": f"{home.address}:{RPC_PORT}",
                                  "error": None}
    assert home.mappings() == [RPC_PORT] * 2

    sibling, friend = join(first, home.host(), internet.router().host())
    assert wait_mapped(sibling)["address"] == f"{home.address}:{RPC_PORT + 1}"
    wait_connected([first, sibling, friend])
    check_shared([first, sibling, friend], next_tune)
    wait_reachability(first, "reachable")
    wait_path(friend, sibling, "direct")
    wait_path(sibling, first, "direct")

    assert sibling.stop() == 0
    assert home.mappings() == [RPC_PORT] * 2
    home.reboot()
    wait_until(lambda: home.mappings() == [RPC_PORT] * 2, "the mapping is renewed", 120)
    wait_relays(friend)
    assert first.stop() == 0
    assert home.mappings() == []


@pytest.mark.timeout(600)
def test_a_relayed_path_becomes_direct_when_the_router_maps_the_port(internet):
    home = internet.router()
    public = found(internet.host())
    mapped, friend = join(public, home.host(), internet.router().host())
    wait_path(friend, mapped, "relayed")
    wait_until(lambda: "SYN-SENT" not in friend.host.run("ss -tn"), "the first direct attempts have timed out")
    home.offer_port_mapping(upnp=True)
    wait_mapped(mapped)
    wait_path(friend, mapped, "direct")


def test_a_upnp_mapping_follows_the_lan_address(internet):
    home = internet.router()
    home.offer_port_mapping(upnp=True, secure=False)
    node = found(home.host(), "--port-mapping")
    wait_mapped(node)
    assert home.mapped_hosts() == {node.host.addresses[0]}
    node.host.change_address(f"{home.lan.subnet}.77")
    wait_until(lambda: home.mapped_hosts() == {node.host.addresses[0]} and home.mappings() == [RPC_PORT] * 2,
               "the TCP and UDP mappings have moved", 90)


def test_no_router_is_asked_without_the_flag_or_on_loopback(internet):
    home = internet.router()
    home.offer_port_mapping(upnp=True, nat_pmp=True)
    plain = found(home.host())
    local = home.host().node("--rpc", f"127.0.0.1:{RPC_PORT}", "--port-mapping").start()
    for node in (plain, local):
        assert connectivity(node)["port_mapping"]["state"] == "off"
    assert home.mappings() == []
