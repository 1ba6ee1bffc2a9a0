# SPDX-License-Identifier: AGPL-3.0-or-later
"""The commands of docs/guides/kademlia.md, on a host of their own so that its ports are free."""
import hashlib
import re
import subprocess

import pytest
from cluster import base32, raw_id
from fixtures import mp3
from kadenza import BINARY, REPOSITORY, switches, wait_until

GUIDE = (REPOSITORY / "docs/guides/kademlia.md").read_text()
START, EXPORT, NETWORK, UPLOAD, SEARCH, LOOKUP, LISTEN, KILL, LOOKUP_AGAIN, SHOW = (
    line for block in re.findall(r"```sh\n(.*?)```", GUIDE, re.DOTALL) for line in block.splitlines())

# Takes the start of the song, and the rest once the file `go` exists.
PLAYER = """#!/bin/sh
cd "$HOME"
dd bs=1000 count=1 iflag=fullblock status=none >heard
until [ -e go ]; do sleep 0.1; done
cat >>heard
touch ended
"""


class Terminal:
    def __init__(self, host):
        self.host, self.home = host, host.home
        self.words = {"/tmp/ring": self.home / "ring", "$PWD/build/release/bin": BINARY.resolve().parent}

    def start(self, line, output):
        for word, value in self.words.items():
            line = re.sub(rf"(?<![A-Z_]){re.escape(word)}(?![A-Z_])", str(value), line)
        environment = {"PATH": f"{self.home}:/usr/bin:/bin", "HOME": str(self.home), "LC_ALL": "C.UTF-8", "LINE": line,
                       "KADENZA_BIN": str(BINARY.resolve()), "ASAN_OPTIONS": "detect_stack_use_after_return=0",
                       **switches()}
        with open(self.home / output, "wb") as file:
            return subprocess.Popen([*self.host.prefix(), "bash", "-ec", 'cd "$0"; eval "$LINE"', REPOSITORY],
                                    env=environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file)

    def run(self, line):
        code = self.start(f"{EXPORT}; {line}", "said").wait(120)
        said = (self.home / "said").read_text()
        assert code == 0, f"{line}\n{said}"
        return said


@pytest.fixture
def terminal(hosts):
    terminal = Terminal(hosts.host())
    (terminal.home / "ffplay").write_text(PLAYER)
    (terminal.home / "ffplay").chmod(0o755)
    cluster = terminal.start(f"exec env {START}", "run.log")

    def is_ready():
        said = (terminal.home / "run.log").read_text()
        assert cluster.poll() is None, said
        return "is playing at" in said

    try:
        wait_until(is_ready, "./run has started its nodes", 300)
        yield terminal
    finally:
        (terminal.home / "go").touch()
        cluster.terminate()
        cluster.wait(120)


def preference_list(lookup):
    """(name, role, state) of each node."""
    return re.findall(r"^  \d+ +(node\d+) +\w+ +(replica|fallback) +(.+?) *$", lookup, re.MULTILINE)


def replicas_with_copy(lookup):
    return [name for name, *rest in preference_list(lookup) if rest == ["replica", "has a copy"]]


def check_buckets(network):
    own = int.from_bytes(raw_id(re.match(r"Node (\w+)", network)[1]))
    assert "Bucket 0: 0 or more shared bits" in network
    contacts = re.findall(r"^  (\w{52}) .* (\d+) shared bits? ", network, re.MULTILINE)
    assert len(contacts) == 15, network
    for other, bits in contacts:
        assert int(bits) == 256 - (own ^ int.from_bytes(raw_id(other))).bit_length()


def check_key(lookup, song):
    names = [name.encode() for name in re.findall("“(.*?)”", lookup)]
    digest = hashlib.sha256(b"".join(len(name).to_bytes(4) + name for name in names)).digest()
    assert base32(digest) == song
    assert f"{int.from_bytes(digest[:2])}, the first 16 bits" in lookup
    assert f"Lookup of {base32(digest[:2] + bytes(30))}" in lookup


@pytest.mark.timeout(600)
def test_a_song_is_found_outlives_two_replicas_and_is_repaired(terminal):
    audio = mp3.tune(1, 900, 320, title="Nearest  Neighbour", artist="The Buckets", album="XOR")
    (terminal.home / "song.mp3").write_bytes(audio)
    terminal.words |= {"FILE": terminal.home / "song.mp3", "TITLE": "neighbour"}
    check_buckets(terminal.run(NETWORK))

    terminal.run(UPLOAD)
    song = wait_until(lambda: re.search(r"\b[a-z2-7]{52}\b", terminal.run(SEARCH)), "the song is found")[0]
    terminal.words["ID"] = song
    lookup = wait_until(lambda: len(replicas_with_copy(said := terminal.run(LOOKUP))) == 3 and said,
                        "the replicas have the song")
    check_key(lookup, song)
    assert len(preference_list(lookup)) == 16

    doomed = [name for name in replicas_with_copy(lookup) if name != "node1"][:2]
    entry = [name for name, _, state in preference_list(lookup) if state == "–"][-1]
    terminal.words |= {"PORT": 4746 + int(entry.removeprefix("node")), "REPLICA1": doomed[0], "REPLICA2": doomed[1]}
    terminal.run(LISTEN)
    heard = terminal.home / "heard"
    wait_until(lambda: heard.exists() and heard.stat().st_size > 0, "the song plays")
    terminal.run(KILL)
    (terminal.home / "go").touch()
    wait_until((terminal.home / "ended").exists, "the song has ended")
    assert heard.read_bytes() == audio
    log = terminal.home / "ring" / entry / "kadenza.log"
    wait_until(lambda: f"{song}/audio" in log.read_text(), "the node that was named has served it")

    def repaired():
        replicas = replicas_with_copy(terminal.run(LOOKUP_AGAIN))
        if len(replicas) != 3 or set(replicas) & set(doomed):
            return False
        return re.search(r"^stored_on +(.*)$", terminal.run(SHOW), re.MULTILINE)[1].split(", ")[:3] == replicas

    wait_until(repaired, "both commands show three copies again", 180)
