# SPDX-License-Identifier: AGPL-3.0-or-later
"""Debian's supysonic and MPD. They listen on loopback, announce nothing and contact no service.

They extend Node for its control of processes and its measurement of their memory.
"""
import os
import socket
import subprocess
import time
import urllib.parse
from pathlib import Path

from kadenza import Node

USER, PASSWORD = "listener", "benchmark"
SUPYSONIC_CONFIG = """\
[base]
database_uri = sqlite:///{home}/supysonic.db
[webapp]
cache_dir = {home}/cache
mount_webui = off
[daemon]
socket = {home}/daemon.sock
"""
MPD_CONFIG = """\
music_directory "{home}/music"
db_file "{home}/database"
bind_to_address "127.0.0.1"
port "{port}"
zeroconf_enabled "no"
connection_timeout "3600"
log_level "warning"
audio_output {{
  type "null"
  name "none"
}}
"""


class Server(Node):
    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise RuntimeError(f"{self.command()[0]} ended with {self.process.returncode}:\n{self.log()[-4000:]}")
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


class Supysonic(Server):
    """On SQLite and Gunicorn, with a process for each core."""

    def __init__(self, home: Path, library: Path) -> None:
        super().__init__(home)
        (home / ".supysonic").write_text(SUPYSONIC_CONFIG.format(home=home))
        self.administer("user", "add", USER, "--password", PASSWORD)
        self.administer("folder", "add", "music", str(library))

    def administer(self, *arguments: str) -> None:
        subprocess.run(["supysonic-cli", *arguments], env=self.environment(), stdout=subprocess.DEVNULL, check=True)

    def command(self) -> list[str]:
        address = ["--host", "127.0.0.1", "--port", str(self.port)]
        workers = ["--processes", str(os.cpu_count()), "--threads", "4"]
        return ["supysonic-server", "--server", "gunicorn", *address, *workers]

    def scan(self) -> None:
        self.administer("folder", "scan", "--foreground")

    def path(self, endpoint: str, **parameters: object) -> str:
        common = {"u": USER, "p": PASSWORD, "v": "1.10.2", "c": "bench", "f": "json"}
        return f"/rest/{endpoint}.view?" + urllib.parse.urlencode(common | parameters)


class Mpd(Server):
    def __init__(self, home: Path) -> None:
        super().__init__(home)
        (home / "music").mkdir()
        (home / "mpd.conf").write_text(MPD_CONFIG.format(home=home, port=self.port))

    def command(self) -> list[str]:
        return ["mpd", "--no-daemon", "--stderr", str(self.home / "mpd.conf")]

    def open(self, library: Path) -> None:
        """MPD scans as it starts, so the library is linked in afterwards."""
        self.start()
        self.connection = self.connect()
        assert self.connection.recv(100).startswith(b"OK MPD")
        self.wait_scanned()
        (self.home / "music" / "library").symlink_to(library)

    def call(self, command: str) -> bytes:
        self.connection.sendall(f"{command}\n".encode())
        reply = bytearray(b"\n")
        while not reply.endswith(b"\nOK\n"):
            piece = self.connection.recv(1 << 20)
            if not piece or piece.startswith(b"ACK "):
                raise RuntimeError(f"MPD refused {command}: {piece!r}")
            reply += piece
        return bytes(reply)

    def wait_scanned(self) -> None:
        while b"\nupdating_db:" in self.call("status"):
            time.sleep(0.005)

    def scan(self) -> None:
        self.call("update")
        self.wait_scanned()
