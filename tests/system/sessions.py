# SPDX-License-Identifier: AGPL-3.0-or-later
"""Stand-ins for open web players: they poll for events and send commands to listening sessions."""
import contextlib
import http.client
import itertools
import json
import select
import socket
from urllib.parse import urlencode, urlsplit

from kadenza import wait_until
from listening import PASSWORD, ids

SEQUENCE = itertools.count(1)


class Poll:
    """A poll that has been sent, on its own connection."""

    def __init__(self, connection):
        self.connection = connection

    def __del__(self):
        self.connection.close()

    def is_answered(self, within=0):
        readable = select.poll()
        readable.register(self.connection, select.POLLIN)
        return bool(readable.poll(within * 1000))

    def reply(self):
        """The status and the JSON body."""
        with contextlib.closing(self.connection), http.client.HTTPResponse(self.connection) as response:
            response.begin()
            return response.status, json.load(response)

    def events(self):
        """Fails if the reply comes only because the wait of 25 s is over."""
        assert self.is_answered(within=20), "the poll was not woken"
        status, events = self.reply()
        assert status == 200, events
        return events


class Player:
    """One device of a user, on one node. `state` is what its polls report."""

    def __init__(self, node, user, token, device="laptop", **state):
        self.node, self.user, self.token, self.device, self.state = node, user, token, device, state

    @classmethod
    def sign_in(cls, node, user, password=PASSWORD, **state):
        answer = node.request("POST", "/session", json={"user": user, "password": password})
        assert answer.status_code == 201, answer.text
        return cls(node, user, answer.json()["token"], **state)

    @classmethod
    def of_new_user(cls, node, user, **state):
        created = node.request("POST", "/users", json={"user": user, "password": PASSWORD})
        assert created.status_code == 201, created.text
        return cls.sign_in(node, user, **state)

    def at(self, node):
        """The same device after a failover."""
        moved = Player(node, self.user, self.token, self.device, **self.state)
        wait_until(lambda: moved.request("GET", "/session").ok, f"the node knows {self.user}")
        return moved

    def other_device(self, device, **state):
        return Player(self.node, self.user, self.token, device, **state)

    def request(self, method, path, **options):
        headers = {"Authorization": f"Bearer {self.token}", "Prefer": "respond-async"}
        return self.node.request(method, path, headers=headers, **options)

    def try_command(self, action, **members):
        host = self.state.get("following", self.user)
        return self.request("POST", f"/listening/{host}/commands", json={"action": action} | members)

    def command(self, action, **members):
        answer = self.try_command(action, **members)
        assert answer.status_code == 200, answer.text
        return answer.json()

    def host(self, songs, paused=True):
        """Loads the songs into the user's session, and opens it."""
        self.state["following"] = self.user
        self.command("load", songs=ids(songs), device=self.device, paused=paused)
        self.command("open")
        return self.poll()["session"]

    def join(self, host):
        self.state["following"] = host.user
        self.wait_session(lambda session: session["open"])
        return self.command("output", device=self.device)

    def query(self, **more):
        return {"device": self.device, "name": self.device, "sequence": next(SEQUENCE)} | self.state | more

    def try_poll(self, **more):
        return self.request("GET", "/me/events", params=self.query(**more))

    def poll(self, **more):
        answer = self.try_poll(**more)
        assert answer.status_code == 200, answer.text
        return answer.json()

    def wait_events(self, condition):
        def matching():
            events = self.poll()
            return condition(events) and events

        return wait_until(matching, f"{self.user}'s {self.device} gets the expected events", 120)

    def wait_session(self, condition):
        return self.wait_events(lambda events: events["session"] and condition(events["session"]))["session"]

    def poll_head(self, prefix="", port=None, **more):
        return (f"GET {prefix}/api/v1/me/events?{urlencode(self.query(**more), doseq=True)} HTTP/1.1\r\n"
                f"Host: 127.0.0.1:{port or self.node.port}\r\nAuthorization: Bearer {self.token}\r\n\r\n").encode()

    def send_poll(self, through="", **more):
        """`through` is the URL of a proxy on loopback."""
        proxy = urlsplit(through)
        connection = socket.create_connection(("127.0.0.1", proxy.port), 60) if through else self.node.connect()
        connection.sendall(self.poll_head(proxy.path, proxy.port, **more))
        return Poll(connection)

    def waiting_poll(self, through="", seconds=0.5):
        """A poll that has stayed unanswered for `seconds`."""
        def attempt():
            poll = self.send_poll(through, version=self.poll()["version"])
            return not poll.is_answered(within=seconds) and poll

        return wait_until(attempt, "a poll waits")


def queued(session):
    return [entry["song_id"] for entry in session["entries"]]
