#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Installs each package in a clean Debian root, forms a cluster as docs/guides/install.md says, and plays an album.

Usage, as root: tests/packages/check_install.py kadenza_*+deb12_*.deb kadenza_*+deb13_*.deb
"""
import contextlib
import json
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

subprocess.run([Path(__file__).resolve().parents[2] / "scripts/setup", "install-check"], check=True)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "system"))

from hosts import Hosts  # noqa: E402
from kadenza import REPOSITORY, wait_until  # noqa: E402

SUITES = {"12": "bookworm", "13": "trixie"}
GUIDE = (REPOSITORY / "docs/guides/install.md").read_text()
CREATE, INVITE, JOIN, DOCTOR = re.findall(r"^sudo (kadenza[^#\n]*)", GUIDE, re.MULTILINE)[:4]
ENTER = """mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" &&
exec chroot "$0" env -i HOME=/root PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 sh -c "$1" """


class Machine:
    def __init__(self, host, package):
        self.host, self.root, self.service = host, host.home / "root", None
        self.suite = SUITES[re.search(r"\+deb(\d+)_", package.name)[1]]
        subprocess.run(["mmdebstrap", "--quiet", "--variant=apt", f"--include={package.resolve()}",
                        "--hook-dir=/usr/share/mmdebstrap/hooks/file-mirror-automount", self.suite, self.root],
                       check=True)
        assert not (self.root / "usr/bin/cc").exists()

    def command(self, line):
        return [*self.host.enter, "unshare", "--mount", "sh", "-c", ENTER, self.root, line]

    def run(self, line):
        return subprocess.run(self.command(line), stdout=subprocess.PIPE, check=True).stdout

    def set_up(self, line):
        """There is no systemd in the root, so the command prints how to start the service."""
        printed = self.run(f"{line} --name {self.suite}-{self.host.name}").decode()
        [start] = re.findall(r"^  (runuser .*)", printed, re.MULTILINE)
        self.service = subprocess.Popen(self.command(f"exec {start} --log-level warning"), stdout=subprocess.PIPE)
        assert b"ready" in self.service.stdout.readline()

    def stop(self):
        if self.service:
            self.service.send_signal(signal.SIGTERM)
            self.service.wait()


def check(machines, album):
    first = machines[0]
    first.set_up(CREATE)
    for other in machines[1:]:
        other.set_up(JOIN.replace("TOKEN", first.run(INVITE).decode().strip()))
    shutil.copytree(album, machines[-1].root / "root/album")
    uploaded = json.loads(machines[-1].run("kadenza upload --json /root/album"))["files"]
    assert len(uploaded) == len(list(album.glob("*.ogg")))
    for machine in machines:
        print(machine.run(DOCTOR).decode())
        wait_until(lambda: json.loads(machine.run("kadenza search --json maxstack"))["songs"], "the album is found")
        for file in uploaded:
            original = (album / Path(file["path"]).name).read_bytes()
            assert machine.run(f"kadenza get {file['song']['id']} -o -") == original
    for machine in machines:
        machine.stop()
        machine.run("dpkg --purge kadenza")
        assert any(path.is_file() for path in (machine.root / "var/lib/kadenza/node/blobs/objects").rglob("*"))
    print(f"{len(uploaded)} songs play on {', '.join(machine.suite for machine in machines)}; purging kept them")


def main(packages):
    album = subprocess.run([REPOSITORY / "scripts/fetch_music", REPOSITORY / "build/music"], check=True, text=True,
                           stdout=subprocess.PIPE).stdout.strip()
    with contextlib.ExitStack() as stack:
        hosts = stack.enter_context(contextlib.closing(Hosts(stack.enter_context(tempfile.TemporaryDirectory()), [])))
        lan = hosts.lan()
        machines = [Machine(hosts.host(lan), Path(package)) for package in packages]
        for machine in machines:
            stack.callback(machine.stop)
        check(machines, Path(album))


if __name__ == "__main__":
    main(sys.argv[1:]) if len(sys.argv) > 2 else sys.exit(__doc__)
