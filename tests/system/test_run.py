# SPDX-License-Identifier: AGPL-3.0-or-later
"""`./run`, as a newcomer meets it; web/tests/e2e/run.test.ts opens its link in a browser."""
import itertools
import json
import re
import shutil
import signal
import socket
import subprocess
from pathlib import Path

import pytest
import requests
from fixtures import mp3
from kadenza import BINARY, REPOSITORY, is_free, own_ports, switches, wait_until


@pytest.fixture
def run(tmp_path):
    """Starts ./run with a home of its own; what it says is in the file `said`."""
    started = []

    def start(*options, isolated=False, script=REPOSITORY / "run"):
        prefix = [REPOSITORY / "scripts/isolate"] if isolated else []
        with open(tmp_path / "said", "wb") as said:
            started.append(subprocess.Popen(
                [*prefix, script, "--data", tmp_path / "data", *options], stdin=subprocess.DEVNULL, stdout=said,
                stderr=subprocess.STDOUT, env={"PATH": "/usr/bin:/bin", "HOME": str(tmp_path), "KADENZA_BIN": str(BINARY.resolve()),
                                               "ASAN_OPTIONS": "detect_stack_use_after_return=0", **switches()}))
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


def instructions(process, tmp_path):
    """All that ./run has said, once it is ready."""
    said = tmp_path / "said"
    wait_until(lambda: "Ctrl-C stops" in said.read_text() or process.poll() is not None, "it runs", 120)
    assert process.poll() is None, said.read_text()
    return said.read_text()


def stop(process):
    process.send_signal(signal.SIGTERM)
    assert process.wait(60) == 130


def commands_of(readme):
    blocks = re.findall(r"```sh\n(.*?)```", (REPOSITORY / readme).read_text(), re.DOTALL)
    return [[line.partition("#")[0].strip() for line in block.splitlines()] for block in blocks]


def test_the_readme_uploads_searches_and_plays_while_a_node_is_killed(run, tmp_path):
    port, said = low_port(), tmp_path / "said"
    # The commands remember for ten minutes that the node at this address was alone.
    process = run("--nodes", "1", "--empty", "--http", f"127.0.0.1:{port}")
    instructions(process, tmp_path)
    subprocess.run([BINARY, "network", "--server", f"http://127.0.0.1:{port}"], env={"HOME": str(tmp_path)}, check=True)
    stop(process)
    process = run("--nodes", "2", "--empty", "--http", f"127.0.0.1:{port}")
    printed = instructions(process, tmp_path)
    kill = re.search(r"Kill: +(kill -9 \d+)\n", printed)[1]
    set_path, upload, search, play = commands_of("README.md")[1]
    tune = mp3.tune(1, 1500, title="Long", artist="Band", album="Singularity")  # more than the sockets buffer
    (tmp_path / "Music").mkdir()
    (tmp_path / "Music/long.mp3").write_bytes(tune)
    programs = tmp_path / "build/release/bin"
    programs.mkdir(parents=True)
    (programs / "kadenza").symlink_to(BINARY.resolve())
    (programs / "ffplay").write_text("#!/bin/sh\nexec cat\n")
    (programs / "ffplay").chmod(0o755)
    terminal = {"cwd": tmp_path, "env": {"PATH": "/usr/bin:/bin", "HOME": str(tmp_path),
                                         "KADENZA_SERVER": f"http://127.0.0.1:{port}"}}

    def shell(command):
        return ["bash", "-o", "pipefail", "-c", f"{set_path}; {command}"]

    def output(command):
        return subprocess.check_output(shell(command), timeout=120, **terminal)

    output(upload)
    song = wait_until(lambda: re.search(r"\b[a-z2-7]{52}\b", output(search).decode()), "the song is found")[0]
    play = play.replace("ID", song)
    with subprocess.Popen(shell(play), stdout=subprocess.PIPE, **terminal) as playing:
        heard = playing.stdout.read(100_000)
        output(kill)
        heard += playing.stdout.read()
    assert (playing.returncode, heard == tune) == (0, True)
    wait_until(lambda: is_free(port + 1000, socket.SOCK_DGRAM), "the entry node is the one that was killed")
    wait_until(lambda: song in output(search).decode(), "the other node finds it")
    assert output(play) == tune

    assert process.poll() is None and "Killed" not in said.read_text()
    assert "no quorum" in printed
    stop(process)
    assert is_free(port + 1001, socket.SOCK_DGRAM), "./run waits for the other node to stop"


def inside(process, tmp_path, command):
    """Starts a shell command in the network namespace of an isolated ./run."""
    enter = ["nsenter", f"--target={process.pid}", "--net"]
    return subprocess.Popen([*enter, "bash", "-c", command], stdout=subprocess.PIPE,
                            env={"PATH": "/usr/bin:/bin", "HOME": str(tmp_path), "KADENZA_SERVER": "http://127.0.0.1:4747",
                                 **switches()})


def test_the_printed_commands_listen_through_the_killed_node_and_work_without_it(run, tmp_path, hosts):
    process = run("--empty", isolated=True)
    printed = instructions(process, tmp_path)

    def output(command):
        with inside(process, tmp_path, command) as shell:
            said = shell.stdout.read().decode()
        assert shell.returncode == 0, command
        return said

    tunes = [mp3.tune(number, 1500, title=f"Long {number}", artist="Band", album="Singularity") for number in (1, 2)]
    (tmp_path / "Music").mkdir()
    (tmp_path / "Music/1.mp3").write_bytes(tunes[0])
    upload, search, listen, kill = (re.search(rf"{step}: +([^|\n]+)", printed)[1] for step in ("Upload", "Search", "Listen", "Kill"))
    output(upload)
    song = wait_until(lambda: re.search(r"\b[a-z2-7]{52}\b", output(search)), "the song is found")[0]
    cache = tmp_path / ".local/state/kadenza/nodes.json"
    cache.write_text(re.sub(r'(4747","round_trip_us":)\d+', r"\g<1>400000", cache.read_text()))  # node1 is not the quickest

    def listens_through_node1():
        """The command also asks node2 if node1 is slow to answer. Nothing is killed then."""
        with inside(process, tmp_path, "exec env " + listen.replace(" ID ", f" {song} ")) as playing:
            heard = playing.stdout.read(100_000)
            peers = [line.split()[4] for line in output("ss -Htnp").splitlines() if f"pid={playing.pid}," in line]
            if is_node1 := peers == ["127.0.0.1:4747"]:
                output(kill)
            heard += playing.stdout.read()
        assert (playing.returncode, heard == tunes[0]) == (0, True)
        return is_node1

    wait_until(listens_through_node1, "the song starts at node1")

    (tmp_path / "Music/2.mp3").write_bytes(tunes[1])
    advice = re.findall(r"one: (.* account .*)\)", printed)
    assert len(advice) == 2 and "no quorum" not in printed
    for command in (advice[0], f"echo a-new-long-password | {advice[1]} --password-stdin", upload):
        output(command)


@pytest.mark.parametrize("host, link, victim", [("0.0.0.0", "192.168.250.2", "node2"), ("[::]", "[::1]", "node1")])
def test_the_node_of_the_link_is_killed_only_if_the_browser_can_fail_over(run, tmp_path, hosts, host, link, victim):
    printed = instructions(run("--nodes", "2", "--empty", "--http", f"{host}:4747", "--insecure-http", isolated=True), tmp_path)
    pid = re.search(r"kill -9 (\d+)", printed)[1]
    assert f"http://{link}:4747/#code=" in printed and f"ends {victim}" in printed
    assert f"--name\0{victim}\0" in Path(f"/proc/{pid}/cmdline").read_text()
    assert f"data/{victim})" not in printed


def test_started_again_it_uploads_once_all_members_are_usable(run, tmp_path, hosts):
    """A copy of ./run, whose album is small, and whose fetch records what each node sees just before the upload."""
    (tmp_path / "scripts").mkdir()
    (tmp_path / "scripts/fetch_music").write_text(f"""#!/bin/sh
        for port in $(seq 4747 4751); do
          XDG_STATE_HOME=/dev/null "$KADENZA_BIN" network --json --server http://127.0.0.1:$port
        done >seen
        echo {tmp_path}/album""")
    (tmp_path / "scripts/fetch_music").chmod(0o755)
    (tmp_path / "album").mkdir()
    for number in range(16):
        (tmp_path / f"album/{number}.mp3").write_bytes(mp3.tune(number, 2, title=f"Song {number}", artist="Band"))
    for added in (16, 0):
        process = run("--nodes", "5", isolated=True, script=shutil.copy(REPOSITORY / "run", tmp_path))
        assert f"\n{added} added" in instructions(process, tmp_path)
        seen = [json.loads(line)["nodes"] for line in (tmp_path / "seen").read_text().splitlines()]
        assert [sum(member["healthy"] for member in members) for members in seen] == [5] * 5
        stop(process)


def test_the_spanish_readme_has_the_same_commands_links_and_tables():
    def outline(readme, words):
        text, commands = (REPOSITORY / readme).read_text(), str(commands_of(readme))
        for spanish, english in words.items():
            commands = commands.replace(spanish, english)
        return (commands, re.findall(r"\]\(((?:docs/(?!images)|SECURITY|CONTRIBUTING).*?)\)", text),
                re.findall(r"^(?:#+|-|\|) ", text, re.MULTILINE))

    words = {"Música": "Music"}
    assert outline("README.es.md", words) == outline("README.md", {})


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
