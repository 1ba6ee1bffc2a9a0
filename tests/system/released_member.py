# SPDX-License-Identifier: AGPL-3.0-or-later
"""The stored data of a cluster's only member, with a library folder, a smart playlist, an import and a domain.

The archive has no key. The member's are the patterns below, and it becomes an issuer again without its authorities.
"""
import base64
import hashlib
import json
import plistlib
import socket
import ssl
import tarfile
import time
from datetime import datetime

import compatibility
from cluster import base32
from domains import DESEC_NAME, TOKEN, Services
from fixtures import formats, mp3
from hosts import HTTP_PORT, RPC_PORT
from kadenza import BINARY, wait_until
from machines import operate

# The host's own folder is mounted here, so that the stored path is the same on every machine.
MOUNT = "/mnt"
ED25519_PKCS8_PREFIX = bytes.fromhex("302e020100300506032b657004220420")
ARCHIVED = ("blobs", "cluster-document", "folders", "library.db", "membership", "references.log", "search")
ITUNES = plistlib.dumps({
    "Tracks": {"1": {"Name": "Piece 1", "Artist": "The Folders", "Album": "In Place", "Play Count": 5, "Rating": 80,
                     "Loved": True, "Play Date UTC": datetime(2020, 1, 1), "Date Added": datetime(2010, 1, 1)},
               "2": {"Name": "Piece 2", "Artist": "The Folders", "Album": "In Place"}},
    "Playlists": [{"Name": "Imported", "Playlist Items": [{"Track ID": 2}, {"Track ID": 1}]}]})


def write_keys(data, key_number=0):
    key = base64.b64encode(ED25519_PKCS8_PREFIX + bytes(range(key_number, key_number + 32))).decode()
    cluster_keys = f"cluster {base32(bytes([1] * 32))}\naccount {base32(bytes([2] * 32))}\n"
    label = "PRIVATE KEY"
    data.mkdir(mode=0o700, exist_ok=True)
    for name, text in (("node.key", f"-----BEGIN {label}-----\n{key}\n-----END {label}-----\n"),
                       ("cluster.key", f"kadenza-cluster-keys 2\nrevision 1\nstage settled\n{cluster_keys}")):
        (data / name).write_text(text)
        (data / name).chmod(0o600)


def member_on(host, binary, name="attic", key_number=0):
    node = host.node("--rpc", f"0.0.0.0:{RPC_PORT}", "--http", f"0.0.0.0:{HTTP_PORT}", "--https", "--name", name,
                     binary=binary)
    node.name = name
    plain = host.prefix
    host.prefix = lambda: ["unshare", "--mount", "sh", "-c", f'mount --bind "$0" {MOUNT} && exec "$@"',
                           str(host.home / "mnt"), *plain()]
    (host.home / "mnt").mkdir()
    write_keys(node.data, key_number)
    return node


def found_cluster(node):
    (node.data / "cluster.key").unlink()  # a new cluster makes its own
    assert node.start().stop() == 0
    write_keys(node.data)
    return node.start()


def import_itunes(node):
    answer = node.request("POST", "/me/import", data=ITUNES)
    assert answer.ok, answer.text
    return answer.json()


def served_certificate(node):
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with node.host.call(socket.create_connection, (node.host.addresses[0], HTTP_PORT), 60) as plain:
        with context.wrap_socket(plain, server_hostname=DESEC_NAME) as secure:
            return hashlib.sha256(secure.getpeercert(binary_form=True)).hexdigest()


def observe(node):
    """What the node serves of that data."""
    def command(*words):
        return json.loads(operate(node, *words, "--json").stdout)

    operate(node, "folder", "scan")
    paths = ["/songs?order=title", "/me/annotations", "/playlists"]
    paths += [f"/playlists/{one['id']}" for one in node.json("/playlists")["items"]]
    paths += [f"/songs/{one['id']}/{part}" for one in node.json("/songs")["items"] for part in ("audio", "cover")]
    (folder,) = command("folder", "status", "--files")["folders"]
    return {path: compatibility.content(node, path) for path in paths} | {
        "folder": {key: folder[key] for key in ("id", "path", "owner", "exclude", "files")},
        "domain": {key: command("cluster", "domain", "show")["domain"][key] for key in ("name", "provider")},
        "certificate": served_certificate(node)}


def record(internet, binary, archive_path):
    """Writes the archive; returns the section of the record."""
    services = Services(internet)
    try:
        node = found_cluster(member_on(services.client(internet.host()), binary))
        album = node.home / "mnt/Music/The Folders/In Place"
        album.mkdir(parents=True)
        (album / "cover.jpg").write_bytes(formats.cover_jpeg(48))
        for track, genre in enumerate(("Jazz", "Rock", "Jazz"), 1):
            # The last path has over 256 bytes: 0.5.0 wrote such a list, but could not read it again.
            (album / f"{track:02}{'.' * 240 * (track == 3)}.mp3").write_bytes(mp3.tune(
                track, title=f"Piece {track}", artist="The Folders", album="In Place", track=track, genre=genre))
        operate(node, "folder", "add", f"{MOUNT}/Music", "--exclude", "Demos")
        wait_until(lambda: node.json("/totals")["songs"] == 3, "the folder is read")
        for song in node.json("/songs")["items"]:
            wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").ok, "the song is analysed", 120)
        rules = {"all": [{"is": {"genre": "jazz"}}], "sort": "-title"}
        assert node.request("POST", "/playlists", json={"name": "Jazz", "rules": rules}).ok
        assert import_itunes(node)["matched"] == 2
        (node.home / "token").write_text(TOKEN)
        private = served_certificate(node)
        operate(node, "cluster", "domain", "set", DESEC_NAME, "--provider", "desec",
                "--token-file", node.home / "token", *services.options(), "--yes")
        wait_until(lambda: served_certificate(node) != private, "the domain's certificate is served")
        section = {"time": int(time.time()), "served": observe(node)}
        assert node.stop() == 0
    finally:
        services.close()
    with tarfile.open(archive_path, "w:xz") as archive:
        archive.add(node.home / "mnt/Music", "mnt/Music")
        for name in ARCHIVED:
            archive.add(node.data / name, f"data/{name}")
    return section


def restored(internet, archive_path, section):
    """Runs at the time of the recording, when its certificates are valid."""
    host = internet.host()
    host.set_clock(section["time"] + 3600 - time.time())
    node = member_on(host, BINARY)
    with tarfile.open(archive_path) as archive:
        archive.extractall(node.home)
    return node.start()
