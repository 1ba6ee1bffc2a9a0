# SPDX-License-Identifier: AGPL-3.0-or-later
"""The install guide's commands for a cluster of several machines, run on test hosts."""
import json
import re
import shlex
import socket
import ssl

from disks import problems
from hosts import HTTP_PORT
from kadenza import BINARY, REPOSITORY, wait_until

PASSWORD = "a long password"


def guide_commands():
    """The words of each command that has `--data DIR`, without that and the program's name."""
    guide = (REPOSITORY / "docs/guides/install.md").read_text()
    lines = re.findall(r"^kadenza (.*--data DIR.*)$", guide, re.MULTILINE)
    return [shlex.split(line.replace("--data DIR", ""), comments=True) for line in lines]


SERVE_FIRST, INVITE, SERVE_NEXT, ADD_ACCOUNT, SERVE_IPV6 = guide_commands()


def operate(node, *arguments, **options):
    """Runs an operator's command that must succeed."""
    result = node.cli(*arguments, "--data", node.data, **options)
    assert result.returncode == 0, result.stdout + result.stderr
    return result


def token_of(issuer, *options):
    return operate(issuer, *INVITE, *options).stdout.strip()


def first_node(host, command=SERVE_FIRST, binary=BINARY):
    return host.node(*command[1:], "--name", host.name, binary=binary)


def next_node(host, issuer, binary=BINARY):
    words = [token_of(issuer) if word.startswith("kadenza-join-") else word for word in SERVE_NEXT]
    return first_node(host, words, binary)


def form_cluster(machines, binary=BINARY, options=()):
    nodes = []
    for host in machines:
        node = next_node(host, nodes[0], binary) if nodes else first_node(host, binary=binary)
        node.options += options
        nodes.append(node.start())
    wait_connected(nodes)
    return nodes


def wait_connected(nodes):
    def connected(node):
        online = {member["name"] for member in node.json("/network")["nodes"] if member["healthy"] and member["http"]}
        return {other.name for other in nodes} <= online

    wait_until(lambda: all(map(connected, nodes)), "all nodes see each other", 90)


def members_report(node):
    return json.loads(operate(node, "cluster", "members", "--json").stdout)


def warnings(node, code):
    return [warning["detail"] for warning in members_report(node)["warnings"] if warning["code"] == code]


def wait_problem(node, message_id):
    return wait_until(lambda: problems(node).get(message_id), f"doctor on {node.name} reports {message_id}", 90)


def wait_web_authority_copied(nodes):
    files = [node.data / "web-authority.key" for node in nodes]
    wait_until(lambda: all(file.exists() for file in files) and len({file.read_text() for file in files}) == 1,
               "all have the same web authority")


def refusal(node):
    """The output of a start that must fail."""
    node.log_file.unlink(missing_ok=True)
    assert node.launch().process.wait(90) == 1, node.log()
    return node.log()


def root_of(node):
    return operate(node, "cluster", "ca").stdout


def trusts(host, root, address):
    """Whether a device on `host` with only this root installed accepts the HTTPS server at `address`."""
    context = ssl.create_default_context(cadata=root)
    with host.call(socket.create_connection, (address, HTTP_PORT), 60) as plain:
        try:
            context.wrap_socket(plain, server_hostname=address).close()
        except ssl.SSLCertVerificationError:
            return False
    return True


def logs_in(node, user, password=PASSWORD):
    status = node.request("POST", "/session", json={"user": user, "password": password}).status_code
    assert status in (200, 201, 401)
    return status != 401


def check_shared(nodes, next_tune):
    """A song uploaded through each node plays on all."""
    for entry in nodes:
        tune = next_tune()
        song = entry.stored(tune)
        for node in nodes:
            assert node.audio(song["id"]).content == tune
