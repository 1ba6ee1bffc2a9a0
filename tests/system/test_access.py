# SPDX-License-Identifier: AGPL-3.0-or-later
"""Every REST route, called as anonymous, a listener, another listener, an uploader and an admin.

The listener owns the private data and the uploader owns the songs. A new route needs a row in ROUTES."""
import functools
import itertools
import json
import re
from dataclasses import dataclass, field

import pytest
import yaml
from cluster import Cluster
from fixtures import formats, mp3
from kadenza import REPOSITORY, wait_until
from listening import PASSWORD, User

ROLES = ("anonymous", "listener", "other", "uploader", "admin")
PRIVATE = "private-to-the-listener"


def anyone(status):
    return (status,) * 5


def users(status):
    return (401, status, status, status, status)


def listener_only(status):
    return (401, status, 404, 404, 404)


def uploaders(status):
    return (401, 403, 403, status, status)


def admins(status):
    return (401, 403, 403, 403, status)


@dataclass
class Call:
    """What fills a route's {…} (by name if there are two), and the options of the request."""
    argument: str | dict = ""
    options: dict = field(default_factory=dict)
    user: User | None = None  # instead of the role's usual session


def call(argument="", user=None, **options):
    return Call(argument, options, user)


class World:
    """One node with the five callers. Methods named new_* make something that a call may destroy."""

    def __init__(self, node):
        self.node, self.numbers = node, itertools.count(1)
        self.callers = {"anonymous": User(node)} | {
            role: User.create(node, f"the-{role}", "listener" if role == "other" else role) for role in ROLES[1:]}
        self.listener, self.uploader, self.admin = (self.callers[role] for role in ("listener", "uploader", "admin"))
        self.song, self.favourite = self.new_song(), self.new_song()
        self.album, self.artist = self.song["album_id"], self.song["artist_id"]
        self.playlist = self.new_playlist()
        self.share = self.new_share()
        self.listener.do("PUT", f"/songs/{self.favourite['id']}/star")
        self.listener.play(self.favourite, 1_704_100_000_000)
        self.listener.do("PUT", f"/me/bookmarks/{self.favourite['id']}", {"comment": PRIVATE})
        self.listener.do("PUT", "/me/queue", {"songs": [self.favourite["id"]], "client": PRIVATE})
        self.listener.do("POST", f"/listening/{self.listener.name}/commands",
                         {"action": "load", "songs": [self.favourite["id"]], "device": PRIVATE})

    def new_name(self):
        return f"name{next(self.numbers)}"

    def new_tune(self):
        name = self.new_name()
        return mp3.tune(next(self.numbers), cover=formats.cover_jpeg(), title=name, artist=name, album=name,
                        genre="Jazz")

    def new_song(self):
        return self.uploader.request("POST", "/songs", data=self.new_tune()).json()["song"]

    def new_playlist(self):
        return self.listener.new_playlist(PRIVATE, [self.favourite])["id"]

    def new_share(self):
        return self.listener.share("song", self.song["id"], description=f"{PRIVATE} and to who has the link")

    def new_station(self):
        return self.admin.do("POST", "/radio-stations", STATION)["id"]

    def new_session(self, user):
        if not user.token:
            return user
        code = user.do("POST", "/session/code")["code"]
        return User(self.node, User(self.node).do("POST", "/session", {"code": code})["token"], user.name)

    def new_session_id(self):
        return next(one["id"] for one in self.new_session(self.listener).items("/sessions") if one["current"])

    def new_user(self):
        return self.admin.do("POST", "/users", {"user": self.new_name(), "password": PASSWORD})["user"]

    def new_app_password(self):
        return self.listener.do("POST", "/app-passwords", {"label": f"{PRIVATE} {self.new_name()}"})["id"]

    def new_invitation(self):
        return self.admin.do("POST", "/invitations", {})

    def new_removed_song(self):
        song = self.new_song()
        self.uploader.do("DELETE", f"/songs/{song['id']}")
        return song

    def new_replaced_song(self):
        song = self.new_song()
        assert self.uploader.request("POST", "/songs", data=self.new_tune(), params={"replace": song["id"]}).ok
        return song["id"]

    def new_alternate(self):
        song = self.new_replaced_song()
        entry = next(one for one in self.admin.items("/trash") if one["song"]["id"] == song)
        self.admin.do("POST", f"/trash/{entry['id']}/restore")
        return {"id": song, "hash": entry["hash"]}

    def new_song_with_lyrics(self):
        song = self.new_song()["id"]
        assert self.uploader.request("PUT", f"/songs/{song}/lyrics", data=b"la la").ok
        return song

    def new_image(self):
        return self.uploader.request("POST", "/uploads/images", data=self.new_tune()).json()["image"]

    @functools.cached_property
    def analysed(self):
        wait_until(lambda: self.admin.request("GET", f"/songs/{self.song['id']}/waveform").ok, "the song is analysed")
        return self.song


STATION = {"name": "Radio", "stream_url": "https://radio.example/"}


def plain(_world, _user):
    return call()


def song(world, _user):
    return call(world.song["id"])


def album(world, _user):
    return call(world.album)


def artist(world, _user):
    return call(world.artist)


def deleted_playlist(world, _user):
    playlist = world.new_playlist()
    world.listener.do("DELETE", f"/playlists/{playlist}")
    return call(playlist)


def shared_song(world, _user):
    return call(world.song["id"], params={"token": world.share["token"], "format": "mp3"})


def shared_lyrics(world, _user):
    song_id = world.new_song_with_lyrics()
    return call(song_id, params={"token": world.listener.share("song", song_id)["token"]})


def inspection(_world, _user):
    head = json.dumps({"files": [{"path": "a.lrc", "size": 2, "ranges": [[0, 2]]}]}).encode()
    return call(data=len(head).to_bytes(4, "big") + head + b"la")


# Route: (the status for each of ROLES, a function from the world and the caller to a valid call)
ROUTES = {
    "GET /healthz": (anyone(200), plain),
    "GET /readyz": (anyone(200), plain),
    "GET /ca.pem": (anyone(404), plain),  # this node serves no HTTPS
    "GET /metrics": (users(200), lambda w, u: call(headers={"X-Forwarded-For": "192.0.2.1"})),
    "GET /doctor": (admins(200), plain),
    "GET /domain": (admins(200), plain),
    "PUT /domain": (admins(400), lambda w, u: call(json={})),
    "DELETE /domain": (admins(200), plain),
    # These nodes are not in a namespace: no call may get as far as a request to a service.
    "GET /scrobbling": (users(200), plain),
    "PUT /scrobbling/{service}": (users(404), lambda w, u: call("unknown", json={})),
    "DELETE /scrobbling/{service}": (users(204), lambda w, u: call("lastfm")),
    "POST /scrobbling/{service}/approval": (users(404), lambda w, u: call("unknown")),
    "GET /scrobbling-services": (admins(200), plain),
    "PATCH /scrobbling-services/{service}": (admins(200), lambda w, u: call("lastfm", json={})),
    "GET /health": (admins(200), plain),
    "GET /folders": (admins(200), plain),
    "POST /folders/scan": (admins(202), plain),
    "GET /folders/{id}/changes": (admins(404), lambda w, u: call("none")),
    "POST /folders/{id}/accept": (admins(404), lambda w, u: call("none", json={"paths_base32": ["me"]})),
    "GET /folders/{id}/controls": (admins(404), lambda w, u: call("none")),
    "PATCH /folders/{id}/controls": (admins(404), lambda w, u: call("none", json={"browsable": True})),
    "POST /folders/{id}/verify": (admins(404), lambda w, u: call("none")),
    "GET /problems": (admins(200), plain),
    "GET /safety": (admins(200), plain),

    "POST /session": (anyone(201), lambda w, u: call(json={"user": w.callers["other"].name, "password": PASSWORD})),
    "GET /session": (users(200), plain),
    "DELETE /session": (users(204), lambda w, u: call(user=w.new_session(u))),
    "POST /session/code": (users(201), plain),
    "GET /sessions": (users(200), plain),
    "DELETE /sessions": (users(204), plain),
    "DELETE /sessions/{id}": (listener_only(204), lambda w, u: call(w.new_session_id())),
    "PUT /account/password": (users(200), lambda w, u: call(json={"current_password": PASSWORD, "password": PASSWORD})),
    "POST /app-passwords": (users(201), lambda w, u: call(json={"label": w.new_name()})),
    "GET /app-passwords": (users(200), lambda w, u: w.new_app_password() and call()),
    "DELETE /app-passwords/{id}": (listener_only(204), lambda w, u: call(w.new_app_password())),
    "GET /users": (admins(200), plain),
    "POST /users": (admins(201), lambda w, u: call(json={"user": w.new_name(), "password": PASSWORD})),
    "PATCH /users/{name}": (admins(200), lambda w, u: call(w.listener.name, json={"role": "listener"})),
    "DELETE /users/{name}": (admins(204), lambda w, u: call(w.new_user() if u is w.admin else w.listener.name)),
    "POST /users/{name}/import": (
        admins(200), lambda w, u: call(w.listener.name, json={"format": "kadenza-personal-data", "version": 1})),
    "GET /invitations": (admins(200), plain),
    "POST /invitations": (admins(201), lambda w, u: call(json={})),
    "DELETE /invitations/{id}": (admins(204), lambda w, u: call(w.new_invitation()["id"])),
    "POST /signup/check": (anyone(200), lambda w, u: call(json={"code": w.new_invitation()["code"]})),
    "POST /signup": (anyone(201), lambda w, u: call(
        json={"code": w.new_invitation()["code"], "user": w.new_name(), "password": PASSWORD})),

    "GET /network": (users(200), plain),
    "GET /network/lookup/{key}": (users(200), song),
    "POST /network/invitations": (admins(201), lambda w, u: call(json={})),
    "GET /songs/{id}/holders": (users(200), song),
    "GET /songs/{id}/copies": (users(200), song),
    "GET /songs/{id}/sources": (users(200), song),

    "GET /songs": (users(200), plain),
    "GET /songs/{id}": (users(200), song),
    "GET /songs/{id}/audio": (users(200), song),
    "GET /songs/{id}/cover": (users(200), song),
    "GET /songs/{id}/transcode": (users(200), lambda w, u: call(w.song["id"], params={"format": "mp3"})),
    "GET /songs/{id}/waveform": (users(200), lambda w, u: call(w.analysed["id"])),
    "GET /songs/{id}/lyrics": (users(200), lambda w, u: call(w.new_song_with_lyrics())),
    "GET /search": (users(200), lambda w, u: call(params={"q": "name"})),
    "GET /albums": (users(200), plain),
    "GET /albums/{id}": (users(200), album),
    "GET /albums/{id}/loudness": (users(200), lambda w, u: call(w.analysed["album_id"])),
    "GET /artists": (users(200), plain),
    "GET /artists/{id}": (users(200), artist),
    "GET /artists/{id}/picture": (users(404), artist),
    "GET /artists/{id}/fetched-picture": (users(404), artist),
    "GET /artists/{id}/fetched-info": (users(200), artist),
    "GET /songs/{id}/fetched-lyrics": (users(200), song),
    **{f"{method} {path}/{flag}": (who(404), item)
       for method in ("PUT", "DELETE")
       for path, item in (("/songs/{id}/fetched-lyrics", song), ("/artists/{id}/fetched-info", artist))
       for flag, who in (("hidden", users), ("removed", admins))},
    "GET /directories": (users(200), plain),
    "GET /directories/{id}": (users(404), lambda w, u: call("dir-1000000-0")),
    "GET /directories/{id}/songs": (users(404), lambda w, u: call("dir-1000000-0")),
    "GET /songs/{id}/directories": (users(200), song),
    "GET /genres": (users(200), plain),
    "GET /genres/{name}": (users(200), lambda w, u: call("Jazz")),
    "GET /totals": (users(200), plain),

    "POST /songs": (uploaders(201), lambda w, u: call(data=w.new_tune())),
    "GET /audio/{hash}": (uploaders(200), lambda w, u: call(w.song["audio_hash"])),
    "POST /uploads/inspect": (uploaders(200), inspection),
    "POST /uploads/plan": (uploaders(200), lambda w, u: call(json={"files": [{"path": "cover.jpg", "size": 9}]})),
    "POST /uploads/check": (uploaders(200), lambda w, u: call(json={"songs": [w.song["id"]]})),
    "POST /uploads/songs": (uploaders(201), lambda w, u: call(data=w.new_tune())),
    "PUT /uploads/songs": (uploaders(201), lambda w, u: call(data=w.new_tune())),
    "POST /uploads/images": (uploaders(201), lambda w, u: call(data=w.new_tune())),
    "DELETE /uploads/images/{id}": (uploaders(204), lambda w, u: call(w.new_image())),
    "PATCH /songs/{id}": (uploaders(200), lambda w, u: call(w.song["id"], json={"year": 1999})),
    "DELETE /songs/{id}": (uploaders(204), lambda w, u: call(w.new_song()["id"])),
    "POST /songs/{id}/restore": (uploaders(200), lambda w, u: call(w.new_removed_song()["id"])),
    "POST /songs/{id}/revert-audio": (uploaders(200), lambda w, u: call(w.new_replaced_song())),
    "PUT /songs/{id}/cover": (uploaders(200), lambda w, u: call(w.song["id"], data=formats.cover_jpeg())),
    "DELETE /songs/{id}/cover": (uploaders(200), lambda w, u: call(w.new_song()["id"])),
    "PUT /songs/{id}/lyrics": (uploaders(200), lambda w, u: call(w.song["id"], data=b"la la")),
    "DELETE /songs/{id}/lyrics": (uploaders(200), lambda w, u: call(w.new_song_with_lyrics())),
    "GET /removed": (uploaders(200), plain),
    "GET /songs/{id}/alternates": (users(200), lambda w, u: call(w.new_alternate())),
    "POST /songs/{id}/alternates/{hash}/choose": (uploaders(200), lambda w, u: call(w.new_alternate())),
    "DELETE /songs/{id}/alternates/{hash}": (uploaders(204), lambda w, u: call(w.new_alternate())),
    "GET /trash": (admins(200), lambda w, u: w.new_removed_song() and call()),
    "GET /trash/{id}": (admins(200), lambda w, u: call(w.new_removed_song()["id"])),
    "POST /trash/{id}/restore": (admins(200), lambda w, u: call(w.new_removed_song()["id"])),
    "POST /trash/empty": (admins(200), lambda w, u: call(json={"ids": [w.new_removed_song()["id"]]})),
    "PATCH /albums/{id}": (uploaders(200), lambda w, u: call(w.album, json={"year": 2001})),
    "DELETE /albums/{id}": (uploaders(204), lambda w, u: call(w.new_song()["album_id"])),
    "POST /albums/{id}/restore": (uploaders(200), lambda w, u: call(w.new_removed_song()["album_id"])),
    "PUT /albums/{id}/cover": (uploaders(200), lambda w, u: call(w.album, data=formats.cover_jpeg())),
    "DELETE /albums/{id}/cover": (uploaders(200), lambda w, u: call(w.new_song()["album_id"])),

    "GET /playlists": (users(200), plain),
    "POST /playlists": (users(201), lambda w, u: call(json={"name": "New"})),
    "POST /playlists/import": (users(201), lambda w, u: call(data=b"a.mp3", params={"name": "Imported"})),
    "PUT /playlists/import": (
        users(200), lambda w, u: call(data=f"/songs/{w.song['id']}".encode(), params={"source": "/Road.m3u"})),
    "POST /playlists/nsp": (users(201), lambda w, u: call(data=b'{"all":[]}', params={"name": w.new_name()})),
    "POST /playlists/preview": (users(200), lambda w, u: call(json={"rules": {"all": []}})),
    "GET /playlists/{id}/nsp": (
        listener_only(200), lambda w, u: call(w.listener.new_playlist(PRIVATE, rules={"all": []})["id"])),
    "GET /playlists/{id}": (listener_only(200), lambda w, u: call(w.playlist)),
    "GET /playlists/{id}/cover": (listener_only(200), lambda w, u: call(w.playlist)),
    "GET /playlists/{id}/m3u": (listener_only(200), lambda w, u: call(w.playlist)),
    "PATCH /playlists/{id}": (listener_only(200), lambda w, u: call(w.playlist, json={"add": [w.song["id"]]})),
    "GET /playlists/{id}/similar": (listener_only(200), lambda w, u: call(w.playlist)),
    "GET /playlists/{id}/removals": (listener_only(200), lambda w, u: call(w.playlist)),
    "POST /playlists/{id}/restore": (listener_only(200), deleted_playlist),
    "GET /me/deleted-playlists": (users(200), deleted_playlist),
    "DELETE /playlists/{id}": (listener_only(204), lambda w, u: call(w.new_playlist())),

    "PUT /songs/{id}/star": (users(204), song),
    "DELETE /songs/{id}/star": (users(204), song),
    "PUT /albums/{id}/star": (users(204), album),
    "DELETE /albums/{id}/star": (users(204), album),
    "PUT /artists/{id}/star": (users(204), artist),
    "DELETE /artists/{id}/star": (users(204), artist),
    "PUT /songs/{id}/rating": (users(204), lambda w, u: call(w.song["id"], json={"rating": 3})),
    "PUT /albums/{id}/rating": (users(204), lambda w, u: call(w.album, json={"rating": 3})),
    "PUT /artists/{id}/rating": (users(204), lambda w, u: call(w.artist, json={"rating": 3})),
    "GET /songs/{id}/similar": (users(200), song),
    "GET /albums/{id}/similar": (users(200), album),
    "GET /artists/{id}/similar": (users(200), artist),
    "GET /artists/{id}/top": (users(200), artist),
    "GET /artists/{id}/similar-artists": (users(200), artist),
    "GET /me/unplayed-albums": (users(200), plain),
    "GET /albums/{id}/similar-albums": (users(200), album),
    "GET /me/shuffle": (users(200), plain),
    "GET /me/mixes": (users(200), plain),
    "GET /me/hidden": (users(200), plain),
    "PATCH /me/hidden": (users(200), lambda w, u: call(json={"only_mine": False})),
    "GET /me/profile": (users(200), plain),
    "PATCH /me/profile": (users(200), lambda w, u: call(json={"name": ""})),
    "GET /people": (users(200), plain),
    "GET /people/{user}": (users(200), lambda w, u: call(u.name or "nobody")),
    "GET /me/privacy": (users(200), plain),
    "PUT /me/privacy": (users(204), lambda w, u: call(json={"show_playing": True})),
    "GET /me/annotations": (users(200), plain),
    "GET /me/songs": (users(200), plain),
    "GET /me/albums": (users(200), lambda w, u: call(params={"order": "recent"})),
    "GET /me/artists": (users(200), lambda w, u: call(params={"order": "frequent"})),
    "GET /me/plays": (users(200), plain),
    "POST /me/plays": (users(204), lambda w, u: call(json={"plays": [{"song": w.song["id"]}]})),
    "GET /me/queue": (users(200), plain),
    "PUT /me/queue": (users(204), lambda w, u: call(
        json={"songs": [(w.favourite if u is w.listener else w.song)["id"]]})),
    "GET /me/bookmarks": (users(200), plain),
    "PUT /me/bookmarks/{id}": (users(204), lambda w, u: call(w.song["id"], json={"position_ms": 1})),
    "DELETE /me/bookmarks/{id}": (users(204), song),
    "PUT /me/now-playing": (users(204), lambda w, u: call(json={"song": w.song["id"]})),
    "DELETE /me/now-playing": (users(204), plain),
    "GET /now-playing": (users(200), plain),
    "GET /me/export": (users(200), plain),
    "POST /me/import": (users(200), lambda w, u: call(json={"format": "kadenza-personal-data", "version": 1})),

    "GET /me/events": (users(200), lambda w, u: call(
        params={"device": PRIVATE if u is w.listener else "phone", "following": w.listener.name})),
    "DELETE /me/devices/{id}": (users(204), lambda w, u: call("phone")),
    "GET /listening/{user}": (listener_only(200), lambda w, u: call(w.listener.name)),
    "POST /listening/{user}/commands": (
        listener_only(200), lambda w, u: call(w.listener.name, json={"action": "pause"})),
    "POST /songs/lookup": (users(200), lambda w, u: call(json={"songs": [w.song["id"]]})),

    "GET /shares": (users(200), plain),
    "POST /shares": (listener_only(201), lambda w, u: call(json={"items": [{"type": "playlist", "id": w.playlist}]})),
    "PATCH /shares/{id}": (listener_only(200), lambda w, u: call(w.share["id"], json={"expires": None})),
    "DELETE /shares/{id}": (listener_only(204), lambda w, u: call(w.new_share()["id"])),
    "GET /users/{name}/shares": (admins(200), lambda w, u: call(u.name or w.listener.name)),
    "DELETE /users/{name}/shares/{id}": (
        admins(204), lambda w, u: call({"name": w.listener.name, "id": w.new_share()["id"]})),
    "GET /share-policy": (users(200), plain),
    "PUT /share-policy": (admins(204), lambda w, u: call(json={"enabled": True})),
    "GET /shared": (anyone(200), lambda w, u: call(params={"token": w.listener.share("album", w.album)["token"]})),
    "GET /shared/songs/{id}/audio": (anyone(200), shared_song),
    "GET /shared/songs/{id}/cover": (anyone(200), shared_song),
    "GET /shared/songs/{id}/waveform": (anyone(200), lambda w, u: w.analysed and shared_song(w, u)),
    "GET /shared/songs/{id}/lyrics": (anyone(200), shared_lyrics),
    "GET /shared/songs/{id}/transcode": (anyone(200), shared_song),

    "GET /radio-stations": (users(200), plain),
    "POST /radio-stations": (admins(201), lambda w, u: call(json=STATION)),
    "PUT /radio-stations/{id}": (admins(200), lambda w, u: call(w.new_station(), json=STATION)),
    "DELETE /radio-stations/{id}": (admins(204), lambda w, u: call(w.new_station())),
}


@pytest.fixture(scope="module")
def world(new_module_node):
    """A cluster of one, because a standalone node has no network routes."""
    cluster = Cluster(new_module_node)
    yield World(cluster.add())
    cluster.close()


def send(world, route, caller, **more):
    method, pattern = route.split()
    made = ROUTES[route][1](world, caller)
    options = made.options | {"params": made.options.get("params", {}) | more}
    by_name = isinstance(made.argument, dict)
    path = pattern.format(**made.argument) if by_name else re.sub(r"\{\w+}", made.argument, pattern)
    return (made.user or caller).request(method, path, **options)


def test_the_table_has_every_documented_route():
    paths = yaml.safe_load((REPOSITORY / "docs/openapi.yaml").read_text())["paths"]
    documented = {f"{method.upper()} {path.removeprefix('/api/v1')}"
                  for path, methods in paths.items() for method in methods if method != "parameters"}
    assert documented - ROUTES.keys() == set()


@pytest.mark.parametrize("route", ROUTES)
def test_a_route_admits_whom_it_should(world, route):
    answers = {role: send(world, route, world.callers[role]) for role in ROLES}
    if route == "PUT /account/password":
        for role in ROLES[1:]:
            world.callers[role].token = answers[role].json()["token"]
    assert tuple(answer.status_code for answer in answers.values()) == ROUTES[route][0], [
        answer.text[:200] for answer in answers.values()]

    secrets = [PRIVATE, world.playlist, world.share["token"], world.listener.token]
    impersonal = ("/privacy", "/profile", "/hidden", "/unplayed-albums", "/shuffle", "/mixes")  # settings, public music
    if " /me/" in route and not route.endswith(impersonal):
        secrets += [world.favourite[key] for key in ("id", "album_id", "artist_id")]
        if route.startswith("GET"):
            assert any(secret in answers["listener"].text for secret in secrets)
    if route == "GET /me/export":  # an admin's lists every song, for its date added
        favourite = world.favourite["id"]
        (listed,) = [song for song in answers["admin"].json()["songs"] if song["id"] == favourite]
        assert listed.keys().isdisjoint({"starred", "rating", "plays", "base_count"})
        secrets.remove(favourite)
    for role in set(ROLES) - {"listener"}:
        assert [secret for secret in secrets if secret.encode() in answers[role].content] == [], role


@pytest.mark.parametrize("route", [
    "GET /sessions", "GET /app-passwords", "DELETE /sessions/{id}", "DELETE /app-passwords/{id}"])
def test_only_an_admin_manages_another_users_credentials(world, route):
    statuses = [send(world, route, world.callers[role], user=world.listener.name).status_code for role in ROLES[2:]]
    assert statuses == [403, 403, ROUTES[route][0][1]]


def test_a_share_token_opens_nothing_else(world):
    token = world.share["token"]
    for route, (statuses, _) in ROUTES.items():
        method, pattern = route.split()
        path = re.sub(r"\{\w+}", world.favourite["id"], pattern)
        if statuses[0] == 401 or pattern.startswith("/shared/"):
            answer = User(world.node).request(
                method, path, params={"token": token}, headers={"X-Forwarded-For": "192.0.2.1"})
            assert answer.status_code == (401 if statuses[0] == 401 else 404), route
    assert User(world.node, token).request("GET", "/songs").status_code == 401
