# SPDX-License-Identifier: AGPL-3.0-or-later
"""Debian's rsync and Syncthing, copying a folder from the owner's host to the friend's."""
import contextlib
import os
import signal
import socket
import subprocess
from pathlib import Path
from typing import Any

import requests
from hosts import Host
from kadenza import wait_until
from measure.homes import Homes
from measure.music_files import files_in

SYNC_SECONDS_MAX = 7200
SYNCTHING_CONFIG = """<configuration version="35">
  <folder id="music" path="{folder}" type="sendreceive" rescanIntervalS="0" fsWatcherEnabled="false">
    <device id="{own}"/><device id="{other}"/><markerName>.</markerName>
  </folder>
  <device id="{own}"/>
  <device id="{other}" compression="metadata"><address>tcp://{other_address}:22000</address></device>
  <gui enabled="true" tls="false"><address>127.0.0.1:8384</address><apikey>bench</apikey></gui>
  <options>
    <listenAddress>tcp://{address}:22000</listenAddress>
    <globalAnnounceEnabled>false</globalAnnounceEnabled><localAnnounceEnabled>false</localAnnounceEnabled>
    <relaysEnabled>false</relaysEnabled><natEnabled>false</natEnabled><stunKeepaliveStartS>0</stunKeepaliveStartS>
    <urAccepted>-1</urAccepted><crashReportingEnabled>false</crashReportingEnabled>
    <autoUpgradeIntervalH>0</autoUpgradeIntervalH><startBrowser>false</startBrowser>
    <setLowPriority>false</setLowPriority>
  </options>
</configuration>
"""


def start_daemon(homes: Homes, host: Host, port: tuple[str, int], *command: object) -> None:
    process = subprocess.Popen([*host.prefix(), *map(str, command)], stdin=subprocess.DEVNULL,
                               stdout=subprocess.DEVNULL, start_new_session=True,
                               env={"PATH": os.environ["PATH"], "HOME": str(host.home)})
    homes.exit.callback(process.wait)
    homes.exit.callback(os.killpg, process.pid, signal.SIGKILL)

    def listens() -> bool:
        with contextlib.suppress(ConnectionError), host.call(socket.create_connection, port):
            return True
        return False

    wait_until(listens, f"{command[0]} listens")


class Rsync:
    """To a daemon, so without encryption."""

    name = "rsync"

    def __init__(self, homes: Homes, music: Path) -> None:
        self.homes, self.music, self.copy = homes, music, homes.friend.home / "copy"
        self.copy.mkdir()
        config, address = homes.friend.home / "rsyncd.conf", homes.friend.addresses[0]
        config.write_text(f"address = {address}\nreverse lookup = no\nlog file = {homes.friend.home}/log\n[music]\n"
                          f"path = {self.copy}\nread only = no\nuid = {os.getuid()}\ngid = {os.getgid()}\n")
        start_daemon(homes, homes.friend, (address, 873), "rsync", "--daemon", "--no-detach", f"--config={config}")

    def sync(self) -> None:
        target = f"rsync://{self.homes.friend.addresses[0]}/music"
        command = ["rsync", "--archive", "--delete", "--fsync", f"{self.music}/", target]
        subprocess.run([*self.homes.owner.prefix(), *command], check=True)


class Syncthing:
    """It scans only in sync(), so start it while the folder is empty."""

    name = "Syncthing"

    def __init__(self, homes: Homes, music: Path) -> None:
        self.homes, self.music, self.copy = homes, music, homes.friend.home / "copy"
        self.copy.mkdir()
        ids = {host: self.generate(host) for host in (homes.owner, homes.friend)}
        for host, other, folder in ((homes.owner, homes.friend, music), (homes.friend, homes.owner, self.copy)):
            (host.home / "config.xml").write_text(SYNCTHING_CONFIG.format(
                folder=folder, own=ids[host], other=ids[other], address=host.addresses[0],
                other_address=other.addresses[0]))
            start_daemon(homes, host, ("127.0.0.1", 8384), "syncthing", "serve", f"--home={host.home}", "--no-browser",
                         "--no-restart", "--no-upgrade")
        self.friend_id = ids[homes.friend]
        wait_until(lambda: self.call("GET", "system/connections").json()["connections"][self.friend_id]["connected"],
                   "Syncthing is connected", 180)

    @staticmethod
    def generate(host: Host) -> str:
        def run(*arguments: str) -> str:
            return subprocess.check_output([*host.prefix(), "syncthing", *arguments, f"--home={host.home}"], text=True)

        run("generate", "--no-default-folder", "--skip-port-probing")
        return run("serve", "--device-id").strip()

    def call(self, method: str, path: str) -> Any:
        with requests.Session() as session:
            session.trust_env = False
            reply = self.homes.owner.call(session.request, method, f"http://127.0.0.1:8384/rest/{path}",
                                          headers={"X-API-Key": "bench"}, timeout=SYNC_SECONDS_MAX)
        reply.raise_for_status()
        return reply

    def sync(self) -> None:
        def sizes(folder: Path) -> dict[Path, int]:
            return {path.relative_to(folder): path.stat().st_size for path in files_in(folder)}

        def is_complete() -> bool:
            """A file gets its name when it is whole. Syncthing's own completion can be reported before that."""
            with contextlib.suppress(FileNotFoundError):
                return sizes(self.copy) == wanted
            return False

        wanted = sizes(self.music)
        self.call("POST", "db/scan?folder=music")
        wait_until(is_complete, "Syncthing has copied the folder", SYNC_SECONDS_MAX)
