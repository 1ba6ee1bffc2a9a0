# SPDX-License-Identifier: AGPL-3.0-or-later
"""Users of a node, and their personal data over REST."""
import json
import subprocess

import requests
from kadenza import wait_until

PASSWORD = "a long enough password"


class User:
    """Sends requests to one node with one token; without a token, anonymously."""

    def __init__(self, node, token=None, name=None):
        self.node, self.token, self.name = node, token, name
        self.http = requests.Session()
        self.http.trust_env = False

    @classmethod
    def create(cls, node, name, role="listener"):
        operate(node, "account", "add", name, "--role", role, "--password-stdin", text=PASSWORD)
        answer = cls(node).request("POST", "/session", json={"user": name, "password": PASSWORD})
        assert answer.status_code == 201, answer.text
        return cls(node, answer.json()["token"], name)

    def at(self, node):
        """The same session through another node."""
        user = User(node, self.token, self.name)
        wait_until(lambda: user.request("GET", "/session").ok, f"{node.url} knows {self.name}")
        return user

    def request(self, method, path, **options):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        base = "" if path.startswith(("/healthz", "/readyz", "/metrics", "/ca.pem")) else "/api/v1"
        return self.http.request(method, self.node.url + base + path, timeout=120,
                                 headers=headers | options.pop("headers", {}), **options)

    def do(self, method, path, body=None, **params):
        """The JSON answer to a request that must succeed."""
        answer = self.request(method, path, json=body, params=params)
        assert answer.ok, f"{method} {path}: {answer.status_code} {answer.text}"
        return answer.json() if answer.content else None

    def get(self, path, **params):
        return self.do("GET", path, **params)

    def items(self, path, **params):
        return self.get(path, **params)["items"]

    def new_playlist(self, name, songs=(), **more):
        return self.do("POST", "/playlists", {"name": name, "songs": ids(songs)} | more)

    def edit(self, playlist, **changes):
        return self.do("PATCH", f"/playlists/{playlist['id']}", changes)

    def playlist(self, playlist):
        return self.get(f"/playlists/{playlist['id']}")

    def play(self, song, *times):
        self.do("POST", "/me/plays", {"plays": [{"song": song["id"], "time": time} for time in times]})

    def share(self, kind, item_id, **more):
        return self.do("POST", "/shares", {"items": [{"type": kind, "id": item_id}]} | more)

    def cli(self, *arguments):
        """Runs a command logged in as this user."""
        own = self.node.token_file.read_text()
        self.node.token_file.write_text(self.token)
        try:
            return self.node.cli(*arguments)
        finally:
            self.node.token_file.write_text(own)

    def cli_json(self, *arguments):
        result = self.cli(*arguments, "--json")
        assert result.returncode == 0, result.stdout + result.stderr
        return json.loads(result.stdout)


def operate(node, *arguments, text=""):
    result = subprocess.run([node.binary, *arguments, "--data", node.data], env=node.environment(), input=text,
                            capture_output=True, text=True, timeout=120, check=False)
    assert result.returncode == 0, result.stdout + result.stderr


def ids(items):
    return [item["id"] for item in items]


def titles(playlist):
    return [entry["song"]["title"] for entry in playlist["entries"]]
