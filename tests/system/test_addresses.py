# SPDX-License-Identifier: AGPL-3.0-or-later
"""Nodes whose addresses change, and names that do not resolve."""
import ssl

import pytest
from hosts import RPC_PORT
from kadenza import wait_until
from machines import SERVE_IPV6, check_shared, first_node, form_cluster, root_of, token_of, trusts, wait_connected
from routers import found, join, seen_by, wait_path, wait_reconnected


@pytest.mark.timeout(600)
def test_names_are_resolved_again_after_all_addresses_change(internet, next_tune):
    machines = [internet.host(), internet.host()]

    def update_dns():
        for machine in machines:
            machine.set_names({f"{other.name}.test": other.addresses[0] for other in machines})

    update_dns()
    first = found(machines[0], "--advertise", f"{machines[0].name}.test:{RPC_PORT}")
    [second] = join(first, machines[1], options=["--advertise", f"{machines[1].name}.test:{RPC_PORT}"])
    wait_connected([first, second])
    for node, other in ((first, second), (second, first)):
        wait_until(lambda: seen_by(node, other)["reachability"] == "reachable", "the records have spread", 90)

    for machine in machines:
        machine.change_address(internet.unused_address())
    update_dns()
    wait_path(first, second, "direct")

    def contacts():
        return [contact["endpoint"] for bucket in first.json("/network")["buckets"] for contact in bucket["contacts"]]

    wait_until(lambda: contacts() == [f"{machines[1].addresses[0]}:{RPC_PORT}"], "Kademlia has the new address", 120)
    wait_reconnected([first, second])
    check_shared([first, second], next_tune)


def test_a_node_starts_before_dns_does(internet, next_tune):
    home = internet.router()
    machine, friend = home.host(), internet.router().host()
    home.forward(machine)
    machine.set_names({})
    first = found(machine, "--advertise", f"attic.test:{RPC_PORT}")
    assert "attic.test" in first.log()
    for host in (machine, friend):
        host.set_names({"attic.test": home.address})
    nodes = [first, *join(first, friend)]
    wait_connected(nodes)
    check_shared(nodes, next_tune)


@pytest.mark.timeout(600)
def test_the_https_certificate_and_the_url_follow_the_address(hosts):
    lan = hosts.lan()
    issuer, moving = form_cluster([hosts.host(lan), hosts.host(lan)])
    root = root_of(issuer)

    def wait_served_at(address):
        def trusted():
            try:
                return trusts(issuer.host, root, address)
            except ssl.SSLError:
                return False

        wait_until(trusted, f"the certificate has {address}", 120)
        wait_until(lambda: seen_by(issuer, moving)["http"] == [f"https://{address}:4747"], "the URL is published", 90)

    moving.host.change_address(f"{lan.subnet}.50")
    wait_served_at(f"{lan.subnet}.50")
    moving.stop()
    moving.host.change_address(f"{lan.subnet}.51")
    moving = first_node(moving.host).start()
    wait_served_at(f"{lan.subnet}.51")


@pytest.mark.timeout(600)
def test_an_ipv4_node_and_an_ipv6_node_meet_through_one_that_has_both(hosts, next_tune):
    ipv4, ipv6 = hosts.lan(), hosts.lan(ipv4=False, ipv6=True)
    both = first_node(hosts.host(ipv4, ipv6), SERVE_IPV6).start()
    old, new = (first_node(hosts.host(lan), [*SERVE_IPV6, "--join", token_of(both)]).start() for lan in (ipv4, ipv6))
    for node, other in ((old, new), (new, old)):
        wait_until(lambda: seen_by(node, other).get("reachability") == "reachable", "the records have spread", 90)
        wait_path(node, other, "relayed")
    wait_connected([both, old, new])
    check_shared([both, old, new], next_tune)
