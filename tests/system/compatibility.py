# SPDX-License-Identifier: AGPL-3.0-or-later
"""Observes a binary's public interface. record_release.py stores a release's; test_compatibility.py compares."""
import hashlib
import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

import test_access
from cluster import Cluster
from fixtures import formats, mp3
from kadenza import wait_until
from listening import User
from subsonic import App

RELEASED = Path(__file__).parent / "released"
USER = {"user": "listener", "password": "only a test fixture"}


@dataclass(frozen=True)
class Release:
    commit: str

    def __str__(self):
        return self.commit[:7]

    @property
    def library(self):
        return RELEASED / str(self) / "library.tar.xz"

    @property
    def member(self):
        return RELEASED / str(self) / "member.tar.xz"

    @property
    def pair(self):
        return RELEASED / str(self) / "pair.tar.xz"

    @property
    def friends(self):
        return RELEASED / str(self) / "friends.tar.xz"

    @property
    def attic(self):
        return RELEASED / str(self) / "attic.tar.xz"

    @property
    def zones(self):
        return RELEASED / str(self) / "zones.tar.xz"

    @property
    def record(self):
        return RELEASED / str(self) / "record.json"


RELEASES = [Release(commit) for commit in (RELEASED / "commits").read_text().split()]


def command(node, *arguments, text=""):
    """Runs a command on the node's host, with `text` as its input."""
    environment = node.environment(KADENZA_SERVER=node.url, KADENZA_DATA=str(node.data))
    return subprocess.run([node.binary, *map(str, arguments)], env=environment, input=text, capture_output=True,
                          text=True, timeout=120)


def differences(old, new, path=""):
    """What `new` lacks or changes of `old`. Objects may gain fields."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from differences(value, new[key], f"{path} {key}") if key in new else [f"{path} {key}: missing"]
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new)):
            yield from differences(*pair, f"{path}[{index}]")
    elif old != new:
        yield f"{path}: was {old!r}, is {new!r}"


def fields(value, path="$"):
    """{path: JSON type} of everything in a document. Null counts only where no array element has a value."""
    names = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}
    found = {path: names.get(type(value))}
    if isinstance(value, dict):
        for key, inner in value.items():
            found |= fields(inner, f"{path}.{key}")
    elif isinstance(value, list):
        for inner in value:
            found |= {name: kind or found.get(name) for name, kind in fields(inner, f"{path}[]").items()}
    return found


def content(client, path):
    """What a GET returns: the JSON document, or the SHA-256 of other bytes."""
    response = client.request("GET", path)
    assert response.status_code == 200, f"{path}: {response.text}"
    if "json" in response.headers["Content-Type"]:
        return response.json()
    return hashlib.sha256(response.content).hexdigest()


def log_in(node, credentials=USER):
    return User(node, User(node).do("POST", "/session", credentials)["token"], credentials["user"])


def write_personal_data(node, songs):
    """Gives USER one of each kind of personal data. Returns the paths that show it, and an app password."""
    user = log_in(node)
    first, second, third = songs
    private = user.new_playlist("Viaje", [first, second, first, third], comment="Con repetición")
    user.edit(private, remove=[private["entries"][1]["id"]], move=[{"entry": private["entries"][3]["id"], "index": 0}])
    shared = user.new_playlist("Shared", [second], visibility="collaborative")
    user.do("DELETE", f"/playlists/{user.new_playlist('Deleted', visibility='shared')['id']}")
    for path in (f"songs/{first['id']}", f"songs/{second['id']}", f"albums/{first['album_id']}",
                 f"artists/{first['artist_id']}"):
        user.do("PUT", f"/{path}/star")
    user.do("DELETE", f"/songs/{second['id']}/star")
    user.do("PUT", f"/songs/{third['id']}/rating", {"rating": 4})
    user.play(first, 1_704_100_000_000, 1_707_100_000_000)
    user.do("PUT", f"/me/bookmarks/{third['id']}", {"position_ms": 300, "comment": "Here"})
    user.do("PUT", "/me/queue", {"songs": [third["id"], first["id"]], "current": 1, "client": "fixture"})
    user.share("album", first["album_id"], description="Album", expires=None)
    user.share("playlist", private["id"], description="Playlist", expires=None)
    user.do("DELETE", f"/shares/{user.share('song', first['id'])['id']}")
    password = user.do("POST", "/app-passwords", {"label": "fixture"})["password"]
    return ["/playlists", f"/playlists/{private['id']}", f"/playlists/{shared['id']}", "/me/annotations", "/me/plays",
            "/me/bookmarks", "/me/queue", "/shares", "/app-passwords"], password


def write_corrections(node, edited, replaced, removed):
    """Returns the paths that show them."""
    for method, path, options in (
            ("PATCH", f"/songs/{edited['id']}", {"json": {"title": "Corrected", "year": 1959}}),
            ("PUT", f"/songs/{edited['id']}/cover", {"data": formats.cover_jpeg(48)}),
            ("PUT", f"/songs/{edited['id']}/lyrics", {"data": b"[00:00.10]la la"}),
            ("POST", f"/songs?replace={replaced['id']}", {"data": mp3.tune(99, title="Other", artist="Rip")})):
        assert node.request(method, path, **options).ok, path
    if removed:
        assert node.request("DELETE", f"/songs/{removed['id']}").ok
    return [f"/songs/{edited['id']}{part}" for part in ("", "/cover", "/lyrics")] + [f"/songs/{replaced['id']}/audio"]


def personal_differences(node, served, app_password):
    """What differs from `served`, the content of write_personal_data()'s paths. Links and the app must work too."""
    user = log_in(node)
    now = {path: content(user, path) for path in served}
    # Links are issued as /share/TOKEN now; test_share_page.py checks that the earlier form still opens.
    recorded, now = json.loads(json.dumps([served, now]).replace("/share?token=", "/share/"))
    # A recorded link has the port of the node that was recorded.
    for share in recorded["/shares"]["items"]:
        if "url" in share:
            share["url"] = re.sub(r"^http://127\.0\.0\.1:\d+", node.url, share["url"])
    found = list(differences(recorded, now))
    for share in served["/shares"]["items"]:
        opened = User(node).request("HEAD", "/shared", params={"token": share["token"]})  # counts no visit
        found += [] if opened.ok else [f"the link to {share['description']}: {opened.status_code}"]
    if App(node.url, USER["user"], app_password).error("getStarred2") is not None:
        found.append("the app password is refused")
    return found


def flags(node, *words):
    """{command: flags} of a command and all below it, from their help."""
    text = command(node, *words, "--help").stdout
    if "--help-all" in text:
        text = command(node, *words, "--help-all").stdout
    found = {" ".join(["kadenza", *words]): sorted(
        flag for names in re.findall(r"^  (-[-\w]+(?:, ?-[-\w]+)*)", text, re.M) for flag in re.split(", ?", names))}
    for name in re.findall(r"^  ([a-z][-a-z]*)  ", text, re.M):
        found |= flags(node, *words, name)
    return found


def knows_setting(node, key):
    """Whether the configuration file may have this key. `account list` checks all keys and uses none of the values."""
    file = node.home / "one_key.toml"
    file.write_text(f'{key} = "1"\n')
    return command(node, "account", "list", "--data", node.data, "--config", file).returncode == 0


def shape(response):
    """Its status, media type and fields; and its JSON."""
    kind = response.headers.get("Content-Type", "").partition(";")[0]
    body = response.json() if "json" in kind else {}
    result = {"status": response.status_code, "type": kind} | ({} if response.ok else {"code": body["code"]})
    return result | {"fields": fields(body)}, body


def table_routes(new_node, wanted):
    """{route: its shape} for these rows of test_access.ROUTES, called by the least role that may."""
    world, seen = test_access.World(Cluster(new_node).add()), {}
    for route in wanted:
        statuses = test_access.ROUTES[route][0]
        caller = world.callers[test_access.ROLES[statuses.index(min(statuses[1:]), 1)]]
        seen[route], body = shape(test_access.send(world, route, caller))
        if route == "PUT /account/password":
            caller.token = body["token"]
    return seen


def has_endpoint(node, name):
    return "no such Subsonic endpoint" not in App(node.url).raw(name).text


def routes(node, song):
    """{request: its shape}, for the routes and parameters of the first release."""
    seen = {}

    def call(route, query="", label="", value=song["id"], **options):
        method, path = route.split()
        response = node.http.request(method, node.url + re.sub(r"\{\w+\}", value, path), params=query, timeout=60,
                                     **options)
        seen[f"{route} {label}".strip()], body = shape(response)
        return body

    for path in ("/healthz", "/readyz", "/metrics", "/ca.pem"):
        call(f"GET {path}")
    for path in ("session", "totals", "network", "network/lookup/{key}", "songs/{id}", "songs/{id}/waveform",
                 "songs/{id}/holders"):
        call(f"GET /api/v1/{path}")
    token = call("POST /api/v1/session", json={"code": call("POST /api/v1/session/code")["code"]})["token"]
    anonymous = {"Authorization": None}
    call("GET /api/v1/songs/{id}/audio", f"download=1&access_token={token}", headers=anonymous)
    call("GET /api/v1/songs/{id}/audio", label="(range)", headers={"Range": "bytes=1-9"})
    call("GET /api/v1/songs/{id}/cover", f"size=64&access_token={token}", headers=anonymous)
    call("DELETE /api/v1/session", headers={"Authorization": f"Bearer {token}"})
    call("GET /api/v1/audio/{hash}", {name: song[name] for name in ("title", "artist", "album")},
         value=song["audio_hash"])
    call("GET /api/v1/search", "q=probe&limit=5&songs=5&albums=5&artists=5")
    call("GET /api/v1/songs", "order=random&seed=1&genre=Rock&from=1990&to=2010&limit=5")
    call("GET /api/v1/songs", f"order=title&artist={song['artist_id']}", "(of an artist)")
    call("GET /api/v1/albums", "order=random&seed=1&genre=Rock&limit=5")
    call("GET /api/v1/albums", "order=year&from=1990&to=2010", "(by year)")
    call("GET /api/v1/albums/{id}", value=song["album_id"])
    call("GET /api/v1/artists", "limit=5")
    call("GET /api/v1/artists/{id}", value=song["artist_id"])
    call("GET /api/v1/genres", "limit=5")
    call("GET /api/v1/genres/{name}", value="Rock")
    call("POST /api/v1/songs", "title=T&artist=A&album=B&album_artist=C&track=1&disc=1&year=2001&genre=Pop&guess=1"
         "&path=A/B/T.mp3", data=mp3.tune(2))
    call("POST /api/v1/songs", label="(not audio)", data=b"plain text" * 100)
    call("GET /api/v1/songs/{id}", label="(unknown)", value="a" * 51 + "q")
    call("GET /api/v1/songs", "limit=x", "(bad parameter)")
    call("GET /api/v1/songs", label="(not logged in)", headers=anonymous)
    return seen


def commands(node, song):
    """{command: its exit code and the fields of its JSON}. Ends by removing node1."""
    seen = {}

    def call(words, *more, text=""):
        result = command(node, *words.split(), *more, "--json", text=text)
        seen[f"kadenza {words}"] = {"exit": result.returncode, "fields": fields(json.loads(result.stdout))}

    file = node.home / "new.mp3"
    file.write_bytes(mp3.tune(3, title="New", artist="Other"))
    call("upload", file)
    call("get", song["id"], "-o", node.home / "song.mp3")
    call(f"get {'a' * 51}q")
    for words in ("search probe", "search probe --limit x", "lookup --hash text", "rpc node1 Node.Describe {}",
                  "account link", "account list", "cluster invite", "cluster members", "cluster issuer add node1"):
        call(words)
    for words in ("account add guest --role uploader", "account password", "login"):
        call(f"{words} --password-stdin", text=USER["password"])
    call("account remove guest")
    call("cluster export --passphrase-stdin", node.home / "export", text=USER["password"])
    call("cluster remove node1")
    return seen


def responses(new_node):
    """The routes and commands of a new cluster of two."""
    cluster = Cluster(new_node)
    node, _ = cluster.grow(2)
    song = node.stored(mp3.tune(1, 4, cover=formats.cover_jpeg(100), title="Probe", artist="Probe", album="Probe",
                                genre="Rock", year=2000, track=1))
    node.finds(song, "probe")
    wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").ok, "the song is analysed", 60)
    return routes(node, song) | commands(node, song)
