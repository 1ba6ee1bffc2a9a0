# SPDX-License-Identifier: AGPL-3.0-or-later
"""Clients that make every kind of write through random nodes, and the state that a node then serves.

Keys of the History and of state() are the same tuples. Each round of faults has a song, a playlist and a user of its
own, so that its writes meet on stale nodes and no later round overwrites what it got wrong."""
import collections
import dataclasses
import datetime
import hashlib
import io
import itertools
import time

import requests
from fixtures import mp3
from folder_workload import ARTIST
from history import History, Write
from machines import PASSWORD
from PIL import Image

FIRST_PLAY_MS = 1_704_100_000_000
# With `Prefer: respond-async`, even a node that is cut off accepts these.
ALWAYS_ACCEPTED = {"star", "rating", "play", "queue", "year"}


def digest(data):
    return hashlib.sha256(data).hexdigest()


class Unavailable(Exception):
    """A node did not serve its state."""


@dataclasses.dataclass
class Objects:
    song: str
    album: str
    removable: str
    replaceable: str
    playlist: str
    user: str


class Workload:
    """Its requests must be made from a thread on a host of the nodes' LAN."""

    def __init__(self, nodes, folder):
        self.folder = folder
        self.nodes, self.history, self.numbers = nodes, History(), itertools.count(1)
        self.began, self.token = time.monotonic(), None
        self.outcomes = collections.defaultdict(collections.Counter)  # by kind of write
        self.wrong_answers, self.objects, self.round = [], [], 0
        self.created = collections.defaultdict(list)  # by kind: (number, response), until a client takes it to delete

    def request(self, node, method, path, headers=None, token=None, **options):
        with requests.Session() as session:
            session.trust_env = False
            headers = {"Authorization": f"Bearer {token or self.token}"} | (headers or {})
            return session.request(method, f"https://{node.host.addresses[0]}:4747/api/v1{path}", headers=headers,
                                   verify=False, timeout=90, **options)

    def read(self, node, path, absent=(), **options):
        """The response, or None for a status in `absent`."""
        response = self.request(node, "GET", path, **options)
        if response.status_code in absent:
            return None
        if not response.ok:
            raise Unavailable(f"{node.name}: GET {path}: {response.status_code} {response.text[:300]}")
        return response

    def write(self, node, key, value, method, path, headers=None, may_not_exist=False, **options):
        """Records the write. Returns the response if it was acknowledged."""
        write = Write(value, time.monotonic() - self.began, note=f"through {node.name}")
        self.history.writes[key].append(write)
        try:
            response = self.request(node, method, path, headers, **options)
        except requests.RequestException as error:
            if not isinstance(error, requests.Timeout):
                write.end = time.monotonic() - self.began
            self.outcomes[key[0]]["no response"] += 1
            return None
        write.end, write.acknowledged = time.monotonic() - self.began, response.ok
        write.note += f" {response.status_code} {response.headers.get('Kadenza-Replicated', '')}"
        self.outcomes[key[0]][response.status_code] += 1
        if 400 <= response.status_code < 500:
            self.history.writes[key].remove(write)
        if (response.status_code == 500 or (response.status_code == 404 and not may_not_exist)
                or (not response.ok and headers and key[0] in ALWAYS_ACCEPTED)):
            self.wrong_answers.append(f"{write.start:.1f} {node.name}: {method} {path}: {response.text[:300]}")
        return response if response.ok else None

    # ---- before the faults

    def set_up(self, rounds):
        node = self.nodes[0]
        self.token = self.request(node, "POST", "/session", json={"user": "ana", "password": PASSWORD}).json()["token"]
        for number in range(rounds):
            song, removable, replaceable = self.upload(node), self.upload(node, False), self.upload(node, False)
            playlist = self.request(node, "POST", "/playlists", json={"name": "Base"}).json()["id"]
            user = self.request(node, "POST", "/users", json={"user": f"ben{number}", "password": PASSWORD}).json()
            made = Objects(song["id"], song["album_id"], removable["id"], replaceable["id"], playlist, user["user"])
            self.objects.append(made)
            initial = {("removed", made.removable): False, ("audio", made.replaceable): replaceable["audio"],
                       ("role", made.user): "listener", ("disabled", made.user): False, ("name", playlist): "Base",
                       ("visibility", playlist): "private"}
            for key, value in initial.items():
                self.history.writes[key].append(Write(value, -1, -1, True, "at the start"))
        self.playlists = [made.playlist for made in self.objects]

    def upload(self, node, recorded=True, **tags):
        number = next(self.numbers)
        tune = mp3.tune(number, **{"title": f"Tune {number}", "artist": "Faults", "album": f"Album {number}"} | tags)
        if not recorded:
            return self.request(node, "POST", "/songs", data=tune).json()["song"] | {"audio": digest(tune)}
        response = self.write(node, ("song", digest(tune)), True, "POST", "/songs", data=tune)
        if response and not response.json()["added"]:  # the node says that it has skipped this recording
            del self.history.writes["song", digest(tune)]
        return response and response.json()["song"]

    # ---- one random write

    def step(self, random):
        node, number = random.choice(self.nodes), next(self.numbers)
        headers = {"Prefer": "respond-async"} if random.random() < 0.7 else {}
        song, album, removable, replaceable, playlist, user = dataclasses.astuple(self.objects[self.round])
        flag = random.random() < 0.5

        def write(key, value, method, path, body=None, **options):
            return self.write(node, key, value, method, path, headers, json=body, **options)

        def create(kind, path, body):
            if response := write((kind, number), True, "POST", path, body):
                self.created[kind].append((number, response.json()))

        def delete(kind, path, name="id"):
            try:
                created, made = self.created[kind].pop()
            except IndexError:
                return
            # It may still be on fallback replicas, or on the node that was cut off.
            write((kind, created), None, "DELETE", f"{path}/{made[name]}", may_not_exist=True)

        def set_cover():
            picture = io.BytesIO()
            Image.new("RGB", (8 + number % 200, 8 + number // 200)).save(picture, "PNG")
            write(("cover", song), digest(picture.getvalue()), "PUT", f"/songs/{song}/cover", data=picture.getvalue())

        def replace_audio():
            tune = mp3.tune(number, title="Rip", artist="Faults")
            write(("audio", replaceable), digest(tune), "POST", f"/songs?replace={replaceable}", data=tune)

        def list_playlists():
            try:
                response = self.request(node, "GET", "/playlists")
            except requests.RequestException:
                return
            if response.ok and not set(self.playlists) <= {item["id"] for item in response.json()["items"]}:
                self.wrong_answers.append(f"{node.name} lists no playlist that it has served before")

        role, visibility = random.choice(("listener", "uploader")), random.choice(("private", "shared"))
        year, rating, text = 1900 + number % 120, random.randrange(1, 6), str(number)
        star = "PUT" if flag else "DELETE"
        random.choice([
            lambda: self.upload(node),
            lambda: self.upload(node, title="Intro", album="Live", track=1, year=1000 + number),
            lambda: write(("year", song), year, "PATCH", f"/songs/{song}", {"year": year}),
            lambda: write(("lyrics", song), text, "PUT", f"/songs/{song}/lyrics", data=text),
            set_cover,
            replace_audio,
            lambda: write(("removed", removable), True, "DELETE", f"/songs/{removable}", may_not_exist=True),
            lambda: write(("removed", removable), False, "POST", f"/songs/{removable}/restore"),
            lambda: write(("star", song), flag or None, star, f"/songs/{song}/star"),
            lambda: write(("star", album), flag or None, star, f"/albums/{album}/star"),
            lambda: write(("rating", song), rating, "PUT", f"/songs/{song}/rating", {"rating": rating}),
            lambda: write(("play", number), True, "POST", "/me/plays",
                          {"plays": [{"song": song, "time": FIRST_PLAY_MS + 1000 * number}]}),
            lambda: write(("queue",), number, "PUT", "/me/queue", {"songs": [song], "current": 0, "client": text}),
            lambda: write(("bookmark", song), number, "PUT", f"/me/bookmarks/{song}", {"comment": text}),
            lambda: write(("bookmark", song), None, "DELETE", f"/me/bookmarks/{song}", may_not_exist=True),
            lambda: write(("name", playlist), text, "PATCH", f"/playlists/{playlist}", {"name": text}),
            lambda: write(("visibility", playlist), visibility, "PATCH", f"/playlists/{playlist}",
                          {"visibility": visibility}),
            lambda: write(("entry", playlist, number), True, "PATCH", f"/playlists/{playlist}", {"add": [song]}),
            lambda: create("playlist", "/playlists", {"name": text, "visibility": visibility, "songs": [song]}),
            lambda: delete("playlist", "/playlists"),
            lambda: create("share", "/shares", {"items": [{"type": "song", "id": song}], "description": text}),
            lambda: delete("share", "/shares"),
            lambda: create("station", "/radio-stations", {"name": text, "stream_url": "https://radio.example/"}),
            lambda: delete("station", "/radio-stations"),
            lambda: create("app", "/app-passwords", {"label": text}),
            lambda: delete("app", "/app-passwords"),
            lambda: create("user", "/users", {"user": f"user{number}", "password": PASSWORD}),
            lambda: delete("user", "/users", "user"),
            lambda: write(("role", user), role, "PATCH", f"/users/{user}", {"role": role}),
            lambda: write(("disabled", user), flag, "PATCH", f"/users/{user}", {"disabled": flag}),
            list_playlists,
            lambda: self.folder.change(random),
            lambda: self.folder.change(random),
            lambda: self.folder.play(self, node, random),
        ])()

    # ---- afterwards

    def library(self, node):
        """The uploaded songs."""
        return [song for song in self.read(node, "/songs?limit=500").json()["items"] if song["artist"] != ARTIST]

    def state(self, node):
        """{key: value} as the node serves it, and the entries of each playlist."""
        def items(path):
            return self.read(node, path).json()["items"]

        def content(path):
            response = self.read(node, path, absent=[404])
            return response and response.content

        songs = {song["id"]: song for song in self.library(node)}
        state = {}
        for made in self.objects:
            songs.pop(made.replaceable, None)
            state["removed", made.removable] = songs.pop(made.removable, None) is None
            state["audio", made.replaceable] = digest(content(f"/songs/{made.replaceable}/audio") or b"")
        state |= {("song", digest(content(f"/songs/{song}/audio") or b"")): True for song in songs}
        for song in (made.song for made in self.objects if made.song in songs):
            cover, lyrics = content(f"/songs/{song}/cover"), self.read(node, f"/songs/{song}/lyrics", absent=[404])
            state |= {("year", song): songs[song]["year"], ("cover", song): cover and digest(cover),
                      ("lyrics", song): lyrics and lyrics.json()["text"].strip()}
        annotations = self.read(node, "/me/annotations").json()
        for item, marks in (annotations["songs"] | annotations["albums"]).items():
            state |= {("star", item): bool(marks["starred"]) or None, ("rating", item): marks["rating"] or None}
        for play in items("/me/plays?limit=500"):
            played = datetime.datetime.fromisoformat(play["time"]).timestamp()
            state["play", round(played - FIRST_PLAY_MS / 1000)] = True
        queue = self.read(node, "/me/queue", absent=[404])
        state["queue",] = int(queue.json().get("client") or 0) or None if queue and queue.content else None
        state |= {("bookmark", mark["song"]["id"]): int(mark["comment"]) for mark in items("/me/bookmarks")}
        entries = {}
        for playlist in items("/playlists"):
            whole = self.read(node, f"/playlists/{playlist['id']}").json()
            if playlist["id"] in self.playlists:
                state |= {(field, playlist["id"]): whole[field] for field in ("name", "visibility")}
                entries[playlist["id"]] = [entry["id"] for entry in whole["entries"]]
            else:
                state["playlist", int(whole["name"])] = True
        for kind, path, name in (("share", "/shares", "description"), ("station", "/radio-stations", "name"),
                                 ("app", "/app-passwords", "label")):
            state |= {(kind, int(item[name])): True for item in items(path)}
        for user in items("/users"):
            if user["user"].startswith("ben"):
                state |= {(field, user["user"]): user[field] for field in ("role", "disabled")}
            elif user["user"].startswith("user"):
                state["user", int(user["user"].removeprefix("user"))] = True
        return {key: value for key, value in state.items() if value is not None}, entries

    def violations(self, state, entries, ordered):
        history = History()
        history.writes.update({key: writes for key, writes in self.history.writes.items() if key[0] != "entry"})
        yield from history.violations(state, ordered)
        for playlist in self.playlists:
            added = [write for key, writes in self.history.writes.items() if key[:2] == ("entry", playlist)
                     for write in writes]
            least, found = sum(write.acknowledged for write in added), len(entries.get(playlist, []))
            if not least <= found <= len(added):
                yield f"a playlist has {found} entries after {least} acknowledged additions of {len(added)}"
