# SPDX-License-Identifier: AGPL-3.0-or-later
"""Networks that stop working in part: a dead relay, a firewall between two members, an MTU black hole."""
import pytest
from disks import problems
from hosts import RPC_PORT
from kadenza import wait_until
from machines import check_shared, operate, wait_connected, wait_problem
from routers import found, join, seen_by, wait_path, wait_reachability, wait_relays


def drop(host, match):
    """Silently drops the arriving packets that match."""
    host.run("nft add table inet faults")
    host.run("nft add chain inet faults input { type filter hook input priority 0 ; }")
    host.run(f"nft add rule inet faults input {match} drop")


@pytest.mark.timeout(600)
@pytest.mark.parametrize("new_address", [False, True])
def test_a_forwarded_port_replaces_the_only_reachable_node(internet, next_tune, new_address):
    public = found(internet.host())
    home = internet.router()
    ana, ben = join(public, home.host(), internet.router().host())
    for node, other in ((ana, ben), (ben, ana)):
        wait_until(lambda: seen_by(node, other).get("reachability") == "unreachable", "the record has spread", 90)
    public.kill()
    assert "forward the RPC port" in wait_problem(ana, "nat_no_reachable_member")

    home.forward(ana.host)
    if new_address:
        home.change_address()
        ben.stop()
        ben.options += ["--bootstrap", f"{home.address}:{RPC_PORT}"]
        ben.start()
    wait_relays(ben)
    wait_reachability(ana, "reachable")
    wait_connected([ana, ben])
    check_shared([ana, ben], next_tune)


@pytest.mark.timeout(600)
def test_reachable_members_that_cannot_dial_each_other_use_a_relay(internet, next_tune):
    first = found(internet.host())
    ana, ben = nodes = join(first, internet.host(), internet.host())
    for node, other in ((ana, ben), (ben, ana)):
        wait_until(lambda: seen_by(node, other).get("reachability") == "reachable", "the record has spread", 90)
    drop(ana.host, f"ip saddr {ben.host.addresses[0]}")
    wait_path(ana, ben, "relayed")
    wait_path(ben, ana, "relayed")
    wait_connected([first, *nodes])
    check_shared(nodes, next_tune)


def without_offload(*hosts):
    """Virtual links otherwise carry segments of 64 kB, whatever their MTU."""
    for host in hosts:
        host.run("ip link set dev eth0 gso_max_segs 1")
    return hosts


@pytest.mark.real_timeouts
def test_a_path_that_drops_large_packets(internet, next_tune):
    here, there = without_offload(internet.host(), internet.host())
    for host in (here, there):
        drop(host, "iifname eth0 meta length > 1280")
    first = found(here)
    nodes = [first, *join(first, there)]
    wait_connected(nodes)
    check_shared(nodes, next_tune)


@pytest.mark.real_timeouts
@pytest.mark.timeout(600)
def test_doctor_names_an_mtu_black_hole(internet, next_tune):
    here, there = without_offload(internet.host(), internet.host())
    first = found(here)
    [second] = join(first, there)
    wait_until(lambda: seen_by(first, second).get("reachability") == "reachable", "the record has spread", 90)
    for host in (here, there):
        drop(host, "iifname eth0 meta length > 1000")
    assert "MTU" in wait_problem(first, "member_connection_stalled")

    here.run("ip link set dev eth0 mtu 1000")
    wait_until(lambda: "member_connection_stalled" not in problems(first), "the path works")
    wait_connected([first, second])
    check_shared([first, second], next_tune)


def test_an_invitation_says_when_it_works_only_at_home(internet):
    at_home = operate(found(internet.router().host()), "cluster", "invite").stderr
    assert "only in this node's local network" in at_home
    assert "--http 0.0.0.0:4747 --https" in at_home
    assert "Warning" not in operate(found(internet.host()), "cluster", "invite").stderr
