# SPDX-License-Identifier: AGPL-3.0-or-later
"""`./run`, as a newcomer meets it; web/tests/e2e/run.test.ts opens its link in a browser."""
import itertools
import re
import signal
import socket
import subprocess
from pathlib import Path

import pytest
import requests
from kadenza import BINARY, REPOSITORY, is_free, own_ports, wait_until


@pytest.fixture
def run(tmp_path):
    """Starts ./run with a home of its own; what it says is in the file `said`."""
    started = []

    def start(*options):
        with open(tmp_path / "said", "wb") as said:
            started.append(subprocess.Popen(
                [REPOSITORY / "run", "--data", tmp_path / "data", *options], stdin=subprocess.DEVNULL, stdout=said,
                stderr=subprocess.STDOUT, env={"PATH": "/usr/bin:/bin", "HOME": str(tmp_path), "KADENZA_BIN": str(BINARY.resolve()),
                                               "ASAN_OPTIONS": "detect_stack_use_after_return=0"}))
        return started[-1]

    yield start
    for process in started:
        process.send_signal(signal.SIGTERM)
        process.wait(60)


# ./run also takes the next port, and both 1000 higher. So these lie below the ports of all other tests, and each
# worker has its own.
RUN_PORTS = itertools.cycle(16000 + 2 * (port - 20000) for port in own_ports() if port < 20500)


def low_port():
    """A port that is free, as are those that ./run derives from it for two nodes."""
    def all_free(port):
        return all(is_free(port + above, kind) for above in (0, 1, 1000, 1001) for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM))

    return next(filter(all_free, RUN_PORTS))


def test_a_port_of_another_program(new_node, run, tmp_path):
    node = new_node(port=low_port())
    before = node.json("/songs")
    assert run("--nodes", "1", "--http", f"127.0.0.1:{node.port}").wait(120) == 1
    said = (tmp_path / "said").read_text()
    assert str(node.port) in said and "--http" in said, said
    assert "playing at" not in said and "#code=" not in said
    assert node.json("/songs") == before


def test_a_port_that_only_the_second_node_needs(run, tmp_path):
    port = low_port()
    with socket.create_server(("127.0.0.1", port + 1)):
        assert run("--nodes", "2", "--empty", "--http", f"127.0.0.1:{port}").wait(120) == 1
    assert str(port + 1) in (tmp_path / "said").read_text()


def test_started_again_at_other_ports_the_nodes_find_each_other(run, tmp_path):
    for _ in range(2):
        process = run("--nodes", "2", "--empty", "--http", f"127.0.0.1:{low_port()}")
        wait_until(lambda: "is playing at" in (tmp_path / "said").read_text() or process.poll() is not None, "it ran", 120)
        assert process.poll() is None, (tmp_path / "said").read_text()
        process.send_signal(signal.SIGTERM)
        process.wait(60)


def test_its_link_signs_in_once(run, tmp_path):
    process = run("--nodes", "1", "--empty", "--http", f"127.0.0.1:{low_port()}")

    def link():
        said = (tmp_path / "said").read_text()
        assert process.poll() is None, said
        return re.search(r"Open: +(http:\S+)/#code=(\S+)", said)

    url, code = wait_until(link, "./run prints its link", 60).groups()
    answers = [requests.post(f"{url}/api/v1/session", json={"code": code}, timeout=20) for _ in range(2)]
    assert [answer.status_code for answer in answers] == [201, 401]
    assert answers[0].json()["role"] == "admin"


def test_the_password_is_shown_and_no_secret_is_left_to_other_users(run, tmp_path):
    port = low_port()
    process = run("--nodes", "2", "--empty", "--http", f"127.0.0.1:{port}")
    said = tmp_path / "said"
    wait_until(lambda: "is playing at" in said.read_text() or process.poll() is not None, "it runs", 120)
    password = re.search(r"with the password (\S+) \(", said.read_text())[1]
    login = {"user": "admin", "password": password}
    assert requests.post(f"http://127.0.0.1:{port}/api/v1/session", json=login, timeout=60).status_code == 201
    for folder in (tmp_path / "data/node1", tmp_path / "data/node2"):
        log = folder / "kadenza.log"
        assert password not in log.read_text()
        assert (folder.stat().st_mode | log.stat().st_mode) & 0o077 == 0
    children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
    assert len(children) >= 2
    assert not any("kadenza-join" in Path(f"/proc/{pid}/cmdline").read_text() for pid in children)


def test_a_password_in_an_old_log_is_shown_and_removed(run, tmp_path):
    log = tmp_path / "data/kadenza.log"
    log.parent.mkdir(0o755)
    log.write_text("kept\nFirst start: log in as admin with the password old-secret (it is not shown again).\n")
    log.chmod(0o644)
    run("--nodes", "1", "--empty", "--http", f"127.0.0.1:{low_port()}")
    wait_until(lambda: "is playing at" in (tmp_path / "said").read_text(), "it runs", 120)
    assert "old-secret" in (tmp_path / "said").read_text()
    assert log.read_text().startswith("kept\n") and "old-secret" not in log.read_text()
    assert (log.parent.stat().st_mode | log.stat().st_mode) & 0o077 == 0
