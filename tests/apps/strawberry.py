#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Runs Strawberry under Xvfb against a lone node: it signs in, syncs, fetches covers, and plays.

Not part of ./test. Needs: apt-get install strawberry xvfb xdotool dbus iproute2 gstreamer1.0-plugins-good
"""
import base64
import contextlib
import os
import re
import signal
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS), str(TESTS / "system")]

from fixtures import formats, mp3  # noqa: E402
from kadenza import Node, wait_until  # noqa: E402
from subsonic import new_app  # noqa: E402

TITLES = ["Mañana <&>", "Noon", "Without an Album"]
# Screen positions in Strawberry 1.0's default layout.
SUBSONIC_TAB, REFRESH_BUTTON, FIRST_ARTIST, FIRST_TRACK = (41, 610), (166, 66), (166, 108), (340, 84)


def configure(home, app):
    settings = home / ".config/strawberry/strawberry.conf"
    settings.parent.mkdir(parents=True)
    settings.write_text(
        f"""[Subsonic]
enabled=true
url={app.url}
username={app.user}
password=@ByteArray({base64.b64encode(app.password.encode()).decode()})
authmethod=1
downloadalbumcovers=true
serversidescrobbling=true

[Scrobbler]
enabled=true

[Backend]
engine=gstreamer
output=fakesink

[MainWindow]
do_not_show_sponsor_message=true
"""
    )


def synced_titles(home):
    with contextlib.closing(sqlite3.connect(home / ".local/share/strawberry/strawberry/strawberry.db")) as database:
        return sorted(title for (title,) in database.execute("SELECT title FROM subsonic_songs"))


def main():
    with tempfile.TemporaryDirectory() as scratch, contextlib.ExitStack() as cleanup:
        home = Path(scratch)
        node = Node(home / "node")
        cleanup.callback(node.destroy)
        node.start()
        for number, title in enumerate(TITLES, 1):
            node.stored(
                mp3.tune(
                    number,
                    40,
                    cover=formats.cover_jpeg(),
                    title=title,
                    artist="Ana Ruiz",
                    track=number,
                    album="First Light" if number < len(TITLES) else None,
                )
            )
        app = new_app(node, "ana")
        configure(home, app)
        environment = {"HOME": str(home), "PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8"}
        environment["DBUS_SYSTEM_BUS_ADDRESS"] = f"unix:path={home}/no-system-bus"

        def start(*command, **options):
            process = subprocess.Popen(command, env=environment, start_new_session=True, **options)
            cleanup.callback(process.wait)
            cleanup.callback(os.killpg, process.pid, signal.SIGTERM)
            return process

        def run(*command):
            return subprocess.run(command, env=environment, capture_output=True, text=True).stdout

        screen = start(
            "Xvfb",
            "-displayfd",
            "1",
            "-nolisten",
            "tcp",
            "-screen",
            "0",
            "1280x900x24",
            stdout=subprocess.PIPE,
            text=True,
        )
        environment["DISPLAY"] = ":" + screen.stdout.readline().strip()
        start("dbus-run-session", "strawberry", stdout=(home / "strawberry.log").open("w"), stderr=subprocess.STDOUT)
        wait_until(
            lambda: run("xdotool", "search", "--onlyvisible", "--name", "Strawberry Music Player"),
            "Strawberry's window",
        )

        def click(position, times=1):
            run("xdotool", "mousemove", *map(str, position), "click", "--repeat", str(times), "1")

        def refresh():
            click(SUBSONIC_TAB)
            click(REFRESH_BUTTON)
            return "getAlbumList2" in node.log()

        def play():
            click(FIRST_ARTIST, times=2)
            click(FIRST_TRACK, times=2)
            return "/rest/stream" in node.log()

        wait_until(refresh, "Strawberry asks for the albums")
        wait_until(lambda: synced_titles(home) == sorted(TITLES), "Strawberry has all songs")
        assert re.search(r'/rest/getCoverArt\S*" 200', node.log())
        wait_until(play, "Strawberry requests a song")
        wait_until(lambda: app.getNowPlaying()["nowPlaying"]["entry"], "Strawberry reports what it plays")
        print(run("strawberry", "--version").strip(), "signed in, synced, fetched covers and played.")


if __name__ == "__main__":
    # Strawberry looks up lyrics and covers on the internet, so it gets a network with only loopback.
    if sys.argv[1:] != ["--isolated"]:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", sys.executable, __file__, "--isolated"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main()
