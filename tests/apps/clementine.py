#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Runs Clementine under Xvfb against a lone node: it signs in and loads the whole library.

Not part of ./test. Needs: apt-get install clementine xvfb xdotool dbus iproute2
"""
import contextlib
import os
import signal
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS), str(TESTS / "system")]

from fixtures import mp3  # noqa: E402
from kadenza import Node, wait_until  # noqa: E402
from subsonic import new_app  # noqa: E402

SONGS = [
    dict(title="Mañana <&>", artist="Ana Ruiz feat. Guest", album="First Light", track=1, genre="Folk"),
    dict(title="Noon", artist="Ana Ruiz", album="First Light", track=2, genre="Folk"),
    dict(title="Hammer", artist="The Anvils", album="Iron", genre="Rock"),
    dict(title="Without an Album", artist="Zora"),
]
SUBSONIC_EXPANDER = (81, 357)  # in the Internet tab of the default layout


def configure(home, app):
    settings = home / ".config/Clementine/Clementine.conf"
    settings.parent.mkdir(parents=True)
    settings.write_text(f"""[Subsonic]
server={app.url}
username={app.user}
password={app.password}

[MainWindow]
current_tab=4
""")


def synced_titles(home):
    with contextlib.closing(sqlite3.connect(home / ".config/Clementine/clementine.db")) as database:
        return sorted(title for (title,) in database.execute("SELECT title FROM subsonic_songs"))


def main():
    with tempfile.TemporaryDirectory() as scratch, contextlib.ExitStack() as cleanup:
        home = Path(scratch)
        node = Node(home / "node")
        cleanup.callback(node.destroy)
        node.start()
        for number, tags in enumerate(SONGS, 1):
            node.stored(mp3.tune(number, **tags))
        configure(home, new_app(node, "ana"))
        environment = {"HOME": str(home), "PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8",
                       "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={home}/no-system-bus"}

        def start(*command, **options):
            process = subprocess.Popen(command, env=environment, start_new_session=True, **options)
            cleanup.callback(process.wait)
            cleanup.callback(os.killpg, process.pid, signal.SIGTERM)
            return process

        def run(*command):
            return subprocess.run(command, env=environment, capture_output=True, text=True).stdout

        screen = start("Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x900x24",
                       stdout=subprocess.PIPE, text=True)
        environment["DISPLAY"] = ":" + screen.stdout.readline().strip()
        start("dbus-run-session", "clementine", stdout=(home / "clementine.log").open("w"), stderr=subprocess.STDOUT)
        wait_until(lambda: "c=Clementine" in node.log(), "Clementine signs in")
        wait_until(lambda: run("xdotool", "search", "--onlyvisible", "--name", "Clementine"), "Clementine's window")

        def open_service():
            run("xdotool", "mousemove", *map(str, SUBSONIC_EXPANDER), "click", "1")
            return "getAlbumList2" in node.log()

        wait_until(open_service, "Clementine asks for the albums")
        titles = sorted(tags["title"] for tags in SONGS)
        wait_until(lambda: synced_titles(home) == titles, "Clementine has all songs")
        print(f"Clementine signed in and loaded all {len(titles)} songs.")


if __name__ == "__main__":
    # Clementine contacts services on the internet, so it gets a network with only loopback.
    if sys.argv[1:] != ["--isolated"]:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, __file__, "--isolated"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main()
