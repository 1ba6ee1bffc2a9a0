# SPDX-License-Identifier: AGPL-3.0-or-later
"""The HTTP server under a low limit of open files."""
import contextlib
import resource

from kadenza import wait_until


def status_of_new_connection(node, stack):
    connection = stack.enter_context(node.connect())
    connection.sendall(node.head("GET", "/session"))
    return int(connection.recv(4096).split()[1])


def test_connections_leave_descriptors_for_the_node(new_node, next_tune):
    node = new_node(command_prefix=["prlimit", "--nofile=512:512"])
    node.json("/totals")  # its connection stays open
    with contextlib.ExitStack() as stack:
        assert {status_of_new_connection(node, stack) for _ in range(520)} == {200, 503}
        tune = next_tune()
        assert node.audio(node.stored(tune)["id"]).content == tune


def test_without_descriptors_clients_are_refused_and_the_node_recovers(new_node, next_tune):
    node = new_node()
    song = node.stored(next_tune())
    wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").ok, "background work has ended", 120)
    limit = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (512, limit[1]))
    with contextlib.ExitStack() as stack:
        assert any(status_of_new_connection(node, stack) == 503 for _ in range(520))
        assert [status_of_new_connection(node, stack) for _ in range(3)] == [503] * 3
    with contextlib.ExitStack() as stack:
        wait_until(lambda: status_of_new_connection(node, stack) == 200, "the node accepts again")
