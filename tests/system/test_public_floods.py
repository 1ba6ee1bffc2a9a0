# SPDX-License-Identifier: AGPL-3.0-or-later
"""A node whose port is open to the internet, here a LAN of namespaces with addresses that are not private."""
import contextlib
import socket

from kadenza import wait_until


def is_served(connection):
    with contextlib.suppress(ConnectionError):
        connection.sendall(b"GET /healthz HTTP/1.1\r\nHost: node\r\n\r\n")
        return connection.recv(4096).startswith(b"HTTP/1.1 200")
    return False


def test_idle_connections_of_one_address_do_not_stop_another(hosts):
    internet = hosts.lan(subnet="203.0.113")
    server, flooder, listener = (hosts.host(internet) for _ in range(3))
    server.node("--insecure-http", "--http", "0.0.0.0:4747").start()
    with contextlib.ExitStack() as stack:
        def connect(host):
            return stack.enter_context(host.call(socket.create_connection, (server.addresses[0], 4747), 60))

        idle = []
        while is_served(connection := connect(flooder)):
            idle.append(connection)
            assert len(idle) <= 256
        assert is_served(connect(listener))

        visitor = connect(listener)
        visitor.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert visitor.recv(4096).startswith(b"HTTP/1.1 401")
        idle.pop().close()
        wait_until(lambda: is_served(connect(flooder)), "a closed connection makes room")
