#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Writes the archives and record.json of the last commit in released/commits, with its binary.

Usage: tests/system/record_release.py "$(scripts/build_released)"
"""
import contextlib
import json
import re
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import compatibility  # noqa: E402
import released_attic  # noqa: E402
import released_friends  # noqa: E402
import released_member  # noqa: E402
import released_pair  # noqa: E402
import released_zones  # noqa: E402
import test_access  # noqa: E402
from fixtures import formats, mp3  # noqa: E402
from hosts import Hosts  # noqa: E402
from kadenza import REPOSITORY, Node, wait_until  # noqa: E402
from routers import Internet  # noqa: E402

# Named one by one, so that no key can get into the repository.
ARCHIVED = ("accounts", "blobs", "library.db", "search")
RELEASE = compatibility.RELEASES[-1]


def released_file(path):
    return subprocess.check_output(["git", "show", f"{RELEASE.commit}:{path}"], cwd=REPOSITORY, text=True)


def write_library(node):
    """Fills a standalone node and archives its data. Returns the sections of the record on what it serves."""
    cover = formats.cover_jpeg(64)
    songs = [node.stored(formats.make(node.home / f"{one.name}.{one.suffix}", one, formats.TAGS[one.name], seconds=0.5,
                                      cover=cover if one.cover else None)) for one in formats.FORMATS]
    songs += [node.stored(mp3.tune(track, cover=cover, title=f"Part {track}", artist="The Fixtures", album="Released",
                                   track=track, year=1999, genre="Rock")) for track in (2, 1, 3)]
    compatibility.command(node, "account", "add", compatibility.USER["user"], "--password-stdin",
                          text=compatibility.USER["password"]).check_returncode()
    paths = ["/totals", "/songs?order=title", "/albums?order=title", "/artists", "/genres", "/search?q=corazon",
             "/search?q=月亮", f"/albums/{songs[-1]['album_id']}", f"/songs/{songs[0]['id']}/cover"]
    personal, app_password = compatibility.write_personal_data(node, songs[-3:])
    for song in songs:
        node.finds(song, song["title"])
        wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").ok, "the song is analysed", 120)
        paths += [f"/songs/{song['id']}/audio", f"/songs/{song['id']}/waveform"]
    others = [node.stored(mp3.tune(10 + number, title=f"Take {number}", artist="Corrections")) for number in range(3)]
    paths += compatibility.write_corrections(node, *others)
    node.finds(others[0], "Corrected")
    for song in others[:2]:
        wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").ok, "the song is analysed", 120)
    user = compatibility.log_in(node)
    served = {"library": {path: compatibility.content(node, path) for path in paths},
              "personal": {path: compatibility.content(user, path) for path in personal},
              "fixture": {"app_password": app_password}}
    assert node.stop() == 0
    with tarfile.open(RELEASE.library, "w:xz") as archive:
        for name in ARCHIVED:
            archive.add(node.data / name, name)
    return served


def documented_settings():
    places = ["docs/reference/configuration.md", "docs/configuration.md"]  # the second up to 0.5.0
    command = ["git", "ls-tree", "--name-only", RELEASE.commit, *places]
    page = subprocess.check_output(command, cwd=REPOSITORY, text=True)
    cells = re.findall(r"^\| (`[^|]+)\|", released_file(page.strip()), re.M)
    return re.findall(r"`([^`]+)`", " ".join(cells))


def documented_routes():
    blocks = re.findall(r"^  (/\S*):\n((?:    .*\n)+)", released_file("docs/openapi.yaml"), re.M)
    return {f"{method.upper()} {path}" for path, block in blocks for method in re.findall(r"^    (\w+):", block, re.M)}


def subsonic_endpoints():
    found = subprocess.check_output(["git", "grep", "-ohE", '"/rest/[a-zA-Z0-9]+",', RELEASE.commit, "--",
                                     "src/views/subsonic"], cwd=REPOSITORY, text=True)
    return sorted(set(re.findall(r"/rest/(\w+)", found)))


def one_entry_per_line(record):
    def section(entries):
        return ",\n".join("  " + json.dumps({key: value}, ensure_ascii=False)[1:-1] for key, value in entries.items())
    return "{\n" + ",\n".join(f' "{name}": {{\n{section(entries)}\n }}' for name, entries in record.items()) + "\n}\n"


def main(binary):
    RELEASE.record.parent.mkdir(exist_ok=True)
    with contextlib.ExitStack() as stack:
        def new_node(*options, start=True, **more):
            node = Node(stack.enter_context(tempfile.TemporaryDirectory()), *options, binary=binary, **more)
            stack.callback(node.destroy)
            return node.start() if start else node

        def new_hosts():
            hosts = Hosts(stack.enter_context(tempfile.TemporaryDirectory()), [])
            stack.callback(hosts.close)
            return hosts

        node = new_node(standalone=True)
        record = {"flags": compatibility.flags(node),
                  "settings": {key: compatibility.knows_setting(node, key) for key in documented_settings()},
                  "responses": compatibility.responses(new_node),
                  "routes": compatibility.table_routes(new_node, test_access.ROUTES),
                  "subsonic": {name: compatibility.has_endpoint(node, name) for name in subsonic_endpoints()},
                  **write_library(node)}
        record["member"] = released_member.record(Internet(new_hosts()), binary, RELEASE.member)
        record["pair"] = released_pair.record(new_hosts(), binary, RELEASE.pair)
        record["friends"] = released_friends.record(new_hosts(), binary, RELEASE.friends)
        record["attic"] = released_attic.record(new_hosts(), binary, RELEASE.attic)
        record["zones"] = released_zones.record(new_hosts(), binary, RELEASE.zones)
    assert all(record["settings"].values()), record["settings"]
    assert record["subsonic"] and all(record["subsonic"].values()), record["subsonic"]
    missing = {route.replace("/api/v1", "") for route in documented_routes()} - set(record["routes"])
    assert not missing, f"add these to test_access.ROUTES: {missing}"
    RELEASE.record.write_text(one_entry_per_line(record))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve())
