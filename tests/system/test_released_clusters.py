# SPDX-License-Identifier: AGPL-3.0-or-later
"""Clusters that release 0a10bda created, or left stuck, on separate hosts."""
import time

from kadenza import BINARY, wait_until
from machines import check_shared, first_node, next_node, operate, refusal, root_of, trusts, wait_connected


def upgrade(node):
    node.stop()
    node.binary = BINARY
    return node.start()


def test_a_stuck_cluster_recovers_and_rotates_its_authority(hosts, first_released_binary, next_tune):
    lan = hosts.lan()
    first = first_node(hosts.host(lan), binary=first_released_binary).start()
    second = next_node(hosts.host(lan), first, first_released_binary)
    assert "There is no certificate" in refusal(second)
    old_root = root_of(first)

    upgrade(first).stored(next_tune())
    nodes = [first, upgrade(second)]
    wait_connected(nodes)
    check_shared(nodes, next_tune)
    assert all(trusts(first.host, old_root, node.host.addresses[0]) for node in nodes)
    assert "--rotate" in operate(second, "cluster", "ca").stderr
    wait_until(lambda: "must be rotated first" in second.log(), "the root key is not handed out")
    assert not (second.data / "web-authority.key").exists()

    new_root = operate(first, "cluster", "ca", "--rotate").stdout
    wait_until(lambda: all(trusts(first.host, new_root, node.host.addresses[0]) for node in nodes), "rotated", 90)
    assert "--rotate" not in operate(second, "cluster", "ca").stderr


def test_a_cluster_created_in_1970_can_be_joined(hosts, first_released_binary, next_tune):
    lan = hosts.lan()
    host = hosts.host(lan)
    host.set_clock(86400 - time.time())
    first = first_node(host, binary=first_released_binary).start()
    wait_connected([first])
    upgrade(first)
    host.set_clock(0)
    wait_until(lambda: trusts(host, root_of(first), host.addresses[0]), "HTTPS recovers", 60)
    nodes = [first, next_node(hosts.host(lan), first).start()]
    wait_connected(nodes)
    check_shared(nodes, next_tune)
